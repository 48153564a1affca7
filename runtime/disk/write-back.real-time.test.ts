/** Lists all states that power failures leave, and compares them with those that the disk model allows. */
import { expect, test } from 'vitest';
import { randomStream } from '../../harness/support/random.ts';
import { Disk, File, Folder } from './disk.ts';
import { pageBytes } from './file-content.ts';

const attributes = () => ({ mode: 0, uid: 0, gid: 0, readMs: 0, changedMs: 0 });

/** Shows a page as its letter, as `0` if it has zeros, and as `/` if it is torn. */
function pagesOf({ content }) {
  const page = Buffer.alloc(pageBytes);
  return Array.from({ length: Math.ceil(content.size / pageBytes) }, (_, i) => {
    if (content.read(i * pageBytes, page) < pageBytes || page[0] !== page.at(-1)) return '/';
    return page[0] === 0 ? '0' : String.fromCharCode(page[0]);
  }).join('');
}

/** Each file starts with `sizes[i]` durable pages of `o`, and `write` fills one with `n`. Returns each seed's state. */
function statesAfter({ model = 'ext4', torn = false, sizes }, change) {
  return Array.from({ length: 800 }, (_, seed) => {
    const disk = Object.assign(new Disk(attributes(), randomStream(seed, 'disk')), { model });
    const volume = new Folder(attributes());
    disk.root.set('1', volume);
    const files = sizes.map((size, i) => {
      const file = new File(attributes());
      disk.link(volume, `${i}`, file);
      disk.write(file, 0, Buffer.alloc(size * pageBytes, 'o'));
      return file;
    });
    disk.syncAll();
    const suffix = change(
      (page, i = 0) => disk.write(files[i], page * pageBytes, Buffer.alloc(pageBytes, 'n')),
      disk,
      files[0],
    );
    disk.failPower(torn);
    return sizes.map((_, i) => pagesOf(volume.get(`${i}`))).join('+') + (suffix?.() ?? '');
  });
}

const distinct = (states) => [...new Set(states)].sort().join(' ');

const writing =
  (...pages) =>
  (write) => {
    for (const page of pages) write(page);
  };

test.for([
  ['ext4', false, [0, 1, 2], 'nno non noo onn ono oon ooo'],
  ['ext4', true, [0, 1, 2], 'nn/ nnn nno non noo onn ono oon ooo'],
  ['ext4', false, [3, 0], 'noo ooo'],
  ['posix', false, [3, 4], 'ooo'],
  ['ext4', true, [3, 4], 'ooo ooon ooon/ ooonn'],
  ['xfs', true, [3, 4], 'ooo ooon ooon/ ooonn'],
  ['posix', true, [3, 4], 'ooo ooo0 ooo00 ooo0n ooon ooon/ ooon0 ooonn'],
])('%s, torn: %s, after writes to the pages %j of ooo', ([model, torn, pages, expected]) => {
  expect(distinct(statesAfter({ model, torn, sizes: [3] }, writing(...pages)))).toBe(expected);
});

test('a torn write reorders the writes to different files', () => {
  const states = statesAfter({ torn: true, sizes: [1, 1] }, (write) => void [write(0, 0), write(0, 1)]);
  expect(distinct(states)).toBe('n+n n+o o+/ o+n o+o');
});

test('a sync of one page is a barrier for that page only', () => {
  const states = statesAfter({ sizes: [3] }, (write, disk, file) => {
    writing(0, 1, 2)(write);
    disk.sync(file, { offset: pageBytes + 1, length: 1 });
  });
  expect(distinct(states)).toBe('nno onn ono');
});

test('pages from before and after a truncation never mix', () => {
  const states = statesAfter({ model: 'xfs', torn: true, sizes: [2] }, (write, disk, file) => {
    disk.resize(file, 0);
    writing(0, 1)(write);
  });
  expect(distinct(states)).toBe(' n n/ nn oo');
});

test('most plain power failures lose every unsynced page', () => {
  const states = statesAfter({ sizes: [3] }, writing(0, 1, 2));
  expect(states.filter((state) => state === 'ooo').length).toBeGreaterThan(states.length / 2);
});

test('an observer learns which writes have survived', () => {
  const states = statesAfter({ sizes: [2] }, (write, disk) => {
    const [tests, answers] = [[], []];
    disk.observer = {
      changed: (isDurable) => tests.push(isDurable),
      beforePowerFailure: () => answers.push(...tests.map((isDurable) => isDurable())),
    };
    writing(0, 1)(write);
    return () => `:${answers}`;
  });
  expect(distinct(states)).toBe('no:true,false on:false,true oo:false,false');
});
