import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, lstatSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { cacheFolder } from '../../harness/support/cache-folder.ts';
import { removeUnpackedImages } from './image-cache.ts';
import { releaseAll } from './leased-folders.ts';
import {
  expectRefusal,
  file,
  folder,
  hardLink,
  layoutOf,
  listing,
  load,
  loadLayers,
  newPath,
  saved,
  symlink,
  useEmptyCache,
} from './testing/sample-images.ts';

useEmptyCache();

test.each([
  ['a whiteout', [file('a/b'), file('c')], [file('.wh.a')], '/ /c'],
  ['a whiteout of a new file', [], [file('a'), file('.wh.a')], '/ /a'],
  ['whiteouts of . and ..', [file('a/b')], [file('a/.wh..'), file('.wh...')], '/ /a /a/b'],
  ['an early opaque marker', [file('a/b/c')], [file('a/.wh..wh..opq'), file('a/b/d')], '/ /a /a/b /a/b/d'],
  ['a late opaque marker', [file('a/b/c')], [file('a/b/d'), file('a/.wh..wh..opq')], '/ /a /a/b /a/b/d'],
  ['a late whiteout of a link', [symlink('a', 'b')], [file('a/c'), file('.wh.a')], '/ /a /a/c'],
  ['a late whiteout of a loop', [symlink('a', 'a')], [file('a/c'), file('.wh.a')], '/ /a /a/c'],
  ['a whiteout below an old link', [file('b/c'), symlink('a', 'b')], [file('a/.wh.c')], '/ /a /b'],
  ['a whiteout below a new link', [file('a/c'), file('b/c')], [symlink('a', 'b'), file('a/.wh.c')], '/ /a /b /b/c'],
  ['changes of type', [file('a/b'), file('c')], [file('a'), folder('c'), file('c/d')], '/ /a /c /c/d'],
  ['a file below a link', [symlink('lib', 'usr/lib')], [file('lib/a')], '/ /lib /usr /usr/lib /usr/lib/a'],
  [
    'special files',
    [file('a')],
    [{ name: 'a', type: 'fifo' }, { name: 'b', type: 'block-device' }, hardLink('c', 'b')],
    '/',
  ],
])('applies %s', async (_, lower, upper, paths) => {
  expect(Object.keys(listing(await loadLayers(lower, upper))).join(' ')).toBe(paths);
});

test('hard links share a file across layers, and keep it when one name is replaced', async () => {
  const image = await loadLayers([file('a', 'old'), hardLink('b', 'a')], [hardLink('c', '/b'), file('a', 'new')]);
  expect(listing(image)).toMatchObject({ '/a': '0:0 644 new', '/c': '0:0 644 old' });
  expect(lstatSync(join(image.root, 'b')).nlink).toBe(2);
});

test('owners, modes, and times do not depend on the umask or a setgid folder', async () => {
  if (process.geteuid() === 0) chownSync(process.env.XDG_CACHE_HOME, 0, 77);
  chmodSync(process.env.XDG_CACHE_HOME, 0o2777);
  const umask = process.umask(0o077);
  onTestFinished(() => void process.umask(umask));
  const image = await loadLayers([
    folder('./', { uid: 1, mode: 0o3055 }),
    file('a', 'x', { mode: 0o6011, pax: { uid: '4000000000', mtime: '12.9' } }),
    file('b', 'y', { mode: 0o044 }),
    symlink('c', 'a', { gid: 5 }),
  ]);
  expect(listing(image)).toEqual({
    '/': '1:0 3055 /',
    '/a': '4000000000:0 6011 x',
    '/b': '0:0 44 y',
    '/c': '0:5 777 -> a',
  });
  const stats = ['.', 'a', 'b', 'c'].map((name) => lstatSync(join(image.root, name)));
  expect(stats.map(({ mode }) => mode & 0o7777)).toEqual([0o1755, 0o711, 0o644, 0o777]);
  for (const each of stats) expect(each).toMatchObject({ uid: process.geteuid(), gid: process.getegid() });
  expect(stats[1].mtimeMs).toBe(12_000);
  expect(lstatSync(cacheFolder('images')).mode & 0o7777).toBe(0o700);
});

test.runIf(process.platform === 'linux').each(['gnu', 'pax'])(
  'reads long and binary names in the %s format',
  async (format) => {
    const [source, long] = [newPath(), 'ü'.repeat(100)];
    const binaryIn = (root) => Buffer.concat([Buffer.from(`${root}/`), Buffer.from([0xff])]);
    saved('long', join(source, long));
    symlinkSync(long, join(source, 'link'));
    writeFileSync(binaryIn(source), 'binary');
    const { root } = await load(
      layoutOf([execFileSync('tar', ['c', `--format=${format}`, '-C', source, '.'])]).write(),
    );
    expect(readFileSync(join(root, 'link'), 'utf8')).toBe('long');
    expect(readFileSync(binaryIn(root), 'utf8')).toBe('binary');
  },
);

test('nothing is written or linked outside the root', async () => {
  const kept = saved('kept', join(newPath(), 'kept'));
  const outside = dirname(kept);
  const { mode } = lstatSync(kept);
  const links = [symlink('a', outside), symlink('b', '../'.repeat(20) + outside), symlink('c', kept)];
  const image = await loadLayers(links, [
    file('a/.wh.kept'),
    file('a/x'),
    file('b/y'),
    { ...hardLink('d', 'c'), mode: 1 },
    file('c'),
  ]);
  expect(readdirSync(join(image.root, outside))).toEqual(['x', 'y']);
  await expectRefusal(() => loadLayers(links, [hardLink('d', 'a/kept')]), 'not a file of the image');
  expect(readdirSync(outside)).toEqual(['kept']);
  expect(lstatSync(kept)).toMatchObject({ mode, size: 4, nlink: 1 });
});

test.each([
  ['"../\ufffdx" leads out of the root', [file('../\u001bx')]],
  ['leads out of the root', [hardLink('a', 'b/../../owners')]],
  ['loop of symbolic links', [symlink('a', 'a'), file('a/b')]],
  ['root of a layer is not a folder', [symlink('.', 'a')]],
  ['name too long', [file('a'.repeat(300))]],
  ['null byte', [file('ü\0')]],
  ['invalid uid', [file('a', '', { pax: { uid: '-1' } })]],
  ['sparse', [file('a', '', { pax: { 'GNU.sparse.major': '1' } })]],
])('refuses a layer: %s', (message, entries) => expectRefusal(() => loadLayers(entries), message));

/** A map from paths to files, which applies a layer's whiteouts first. Links lead to /x or /y, which are always folders. */
class Model {
  files = new Map([['/', { text: '0:0 755 /' }]]);

  removeBelow(path) {
    for (const other of this.files.keys())
      if (other !== path && other.startsWith(join(path, '/'))) this.files.delete(other);
  }

  hide({ parents, name, isOpaque }) {
    const parent = join('/', ...parents);
    if (!this.files.get(parent)?.text.endsWith('/')) return [];
    this.removeBelow(isOpaque ? parent : join(parent, name));
    if (!isOpaque) this.files.delete(join(parent, name));
    return [file(join(parent, isOpaque ? '.wh..wh..opq' : `.wh.${name}`))];
  }

  add({ parents, name, type, uid, mode, target }) {
    let parent = '/';
    for (const step of parents) {
      parent = join('/', this.files.get(join(parent, step))?.target ?? join(parent, step));
      if (!this.files.get(parent)?.text.endsWith('/')) this.files.set(parent, { text: '0:0 755 /' });
    }
    const [path, written] = [join(parent, name), join(...parents, name)];
    const owner = `${uid}:0 ${mode.toString(8)}`;
    if (type !== 'folder') this.removeBelow(path);
    const [original, shared] = [...this.files].find(([, { content }]) => content) ?? [];
    if (type === 'hard-link' && shared) {
      this.files.set(path, Object.assign(shared, { text: `${owner} ${shared.content}` }));
      return { ...hardLink(written, original), uid, mode };
    }
    const [inode, entry] = {
      folder: [{ text: `${owner} /` }, folder(written)],
      symlink: [{ text: `${uid}:0 777 -> ${target}`, target }, symlink(written, target)],
    }[type] ?? [{ text: `${owner} ${written}`, content: written }, file(written, written)];
    this.files.set(path, inode);
    return { ...entry, uid, mode };
  }
}

test('random stacks of layers agree with a model', async () => {
  const name = fc.constantFrom('a', 'b');
  const place = { name, parents: fc.array(name, { maxLength: 2 }) };
  const addition = fc.record({
    ...place,
    type: fc.constantFrom('file', 'folder', 'symlink', 'hard-link'),
    uid: fc.nat(2),
    mode: fc.integer({ min: 1, max: 0o7777 }),
    target: fc.constantFrom('/x', '../../../y'),
  });
  const whiteout = fc.record({ ...place, isOpaque: fc.boolean(), position: fc.nat(6) });
  const layer = fc.tuple(fc.array(whiteout, { maxLength: 2 }), fc.array(addition, { maxLength: 6 }));
  const property = fc.asyncProperty(fc.array(layer, { minLength: 2, maxLength: 4 }), async (stack) => {
    const model = new Model();
    const layers = stack.map(([whiteouts, additions]) => {
      const markers = whiteouts.map((each) => [each.position, model.hide(each)]);
      const entries = additions.map((each) => model.add(each));
      for (const [position, marker] of markers) entries.splice(position, 0, ...marker);
      return entries;
    });
    const expected = Object.fromEntries([...model.files].map(([path, { text }]) => [path, text]));
    expect(listing(await loadLayers(...layers))).toEqual(expected);
    releaseAll();
    await removeUnpackedImages();
  });
  await fc.assert(property, { numRuns: numRuns / 4 });
});
