/** Checks that each call that changes or syncs a file reaches the disk model. */
import { beforeAll, describe, expect, test } from 'vitest';
import { describeContract } from '../testing/contract.ts';
import { hasPython, onMachines } from '../testing/machines.ts';

describeContract('file-changes.py', {
  knownDifferences: { unmodelled_transfers: { simulated: ['EINVAL', 'ENOTSUP'], reason: 'they are only reported' } },
  reported: [
    'a write with RWF_NOWAIT',
    'fallocate with FALLOC_FL_COLLAPSE_RANGE',
    'fallocate with FALLOC_FL_INSERT_RANGE',
    'splice with a socket or a device',
    'pwritev2 with flags on a socket, pipe, or device',
  ],
});

const prelude = `
import ctypes, mmap, time
from os import *
libc = ctypes.CDLL(None); libc.mmap.restype = ctypes.c_void_p
far = 8192
def new(name, text=b'new'): fd = open(name, O_CREAT | O_RDWR); pwrite(fd, text, 0); return fd
def piped(): reader, writer = pipe(); write(writer, b'new'); return reader
def temporary(): fd = open('.', O_TMPFILE | O_RDWR); write(fd, b'new'); return fd
def publish(fd): unlink('a'); link(f'/proc/self/fd/{fd}', 'a', dst_dir_fd=here); fsync(here)
def allocate(mode, offset, length): libc.fallocate(a, mode, ctypes.c_long(offset), ctypes.c_long(length))
def exchange(): libc.renameat2(here, b'a', here, b'b', 2)
def protected():
    at = ctypes.c_void_p(libc.mmap(None, 4096, mmap.PROT_READ, mmap.MAP_SHARED, a, 0))
    libc.mprotect(at, 4096, 3); ctypes.memmove(at, b'new', 3); libc.munmap(at, 4096)
`;

/**
 * Each case runs in a folder `here` with the durable files `a` and `folder/b`. The last column is the start of `a` after a
 * power failure. The cases that leave a name unsynced come last, because any later sync would commit the journal.
 */
const cases = [
  ['a write without a sync', "write(a, b'new')", 'old'],
  ['fsync', "write(a, b'new'); fsync(a)", 'new'],
  ['fdatasync', "writev(a, [b'n', b'ew']); fdatasync(a)", 'new'],
  ['sync_file_range', "write(a, b'new'); libc.sync_file_range(a, 0, 0, 7)", 'old'],
  ['O_DSYNC', "write(open('a', O_WRONLY | O_DSYNC), b'new')", 'new'],
  ['O_SYNC', "pwrite(open('a', O_WRONLY | O_SYNC), b'new', 0)", 'new'],
  ['O_DSYNC in the same page', "write(a, b'new'); pwrite(open('a', O_WRONLY | O_DSYNC), b'x', 99)", 'new'],
  ['O_DSYNC in another page', "write(a, b'new'); pwrite(open('a', O_WRONLY | O_DSYNC), b'x', far)", 'old'],
  ['pwritev2 without flags', "pwritev(a, [b'new'], 0)", 'old'],
  ['RWF_DSYNC', "pwritev(a, [b'new'], 0, RWF_DSYNC)", 'new'],
  ['RWF_SYNC with RWF_APPEND', "ftruncate(a, 1); pwritev(a, [b'ne'], 0, RWF_SYNC | RWF_APPEND)", 'one'],
  ['a store without a sync', "mmap.mmap(a, 0)[:3] = b'new'", 'old'],
  ['msync of a part of the page', "m = mmap.mmap(a, 0); m[:3] = b'new'; m.flush(0, 1)", 'new'],
  ['msync of another page', "write(a, b'new'); mmap.mmap(a, 0).flush(far, 1)", 'old'],
  ['msync without a name', "t = temporary(); m = mmap.mmap(t, 0); m[:1] = b'f'; m.flush(); publish(t)", 'few'],
  ['mprotect and fsync', 'protected(); fsync(a)', 'new'],
  ['mprotect without a sync', 'protected()', 'old'],
  ['O_TMPFILE and a sync of the folder', 'publish(temporary())', ''],
  ['O_TMPFILE and both syncs', 't = temporary(); fsync(t); publish(t)', 'new'],
  ['a hole', 'allocate(3, 1, 1); fsync(a)', 'o\0d'],
  ['a hole without a sync', 'allocate(3, 0, 4096)', 'old'],
  ['a zeroed range', 'ftruncate(a, 2); allocate(16, 1, 2); fsync(a)', 'o\0\0'],
  ['copy_file_range', "copy_file_range(new('b'), a, 2, 0, 1); fsync(a); write(a, b'x')", 'one'],
  ['copy_file_range without a sync', "copy_file_range(new('b'), a, 3)", 'old'],
  ['splice with O_DSYNC', "splice(piped(), open('a', O_WRONLY | O_DSYNC), 3); write(a, b'x')", 'new'],
  ['splice without a sync', 'splice(piped(), a, 3)', 'old'],
  ['sendfile without a sync', "sendfile(a, new('b'), 0, 3)", 'old'],
  ['ftruncate', 'ftruncate(a, 1); fsync(a)', 'o'],
  ['truncate', "truncate('a', 1); fsync(a)", 'o'],
  ['O_TRUNC', "fsync(open('a', O_WRONLY | O_TRUNC))", ''],
  ['a rename', "new('b'); rename('b', 'a'); fsync(here)", 'new'],
  ['RENAME_EXCHANGE', "fsync(new('b')); exchange(); fsync(here)", 'new'],
  ['RENAME_EXCHANGE with unsynced data', "new('b'); exchange(); fsync(here)", ''],
  ['ftruncate without a sync', 'ftruncate(a, 1)', 'old'],
  ['a rename without a sync', "new('b'); rename('b', 'a')", 'old'],
  ['RENAME_EXCHANGE with a folder, without a sync', "rename('folder', 'b'); exchange()", 'old'],
  ['a write through a new hard link', "link('a', 'b'); new('b')", 'old'],
  ['removals without a sync', "unlink('a'); unlink('folder/b'); rmdir('folder')", 'old'],
];

describe.runIf(hasPython)('a power failure', () => {
  const found = [];
  const inEachFolder = (code) => `${prelude}\nfor i in range(${cases.length}):\n    ${code}\n`;

  beforeAll(async () => {
    const prepare = "makedirs(f'{i}/folder'); new(f'{i}/a', b'old' + bytes(far)); new(f'{i}/folder/b', b'other')";
    const changes = cases.map(
      ([, code], i) => `chdir('/data/${i}'); here = open('.', 0); a = open('a', O_RDWR); ${code}`,
    );
    const show = "print(*(read(open(f'{i}/{name}', 0), 3).decode() for name in ('folder/b', 'a')), sep=':')";
    await onMachines(1, async (add) => {
      const node = add();
      for (const script of [`${inEachFolder(prepare)}sync()`, prelude + changes.join('\n'), inEachFolder(show)]) {
        const { code, output } = await node.python(script).ended;
        if (code !== 0) throw new Error(output);
        if (output !== '') found.push(...output.split('\n'));
        await node.disk.failPower();
      }
    });
  });

  test.for(cases.map(([name, , expected], i) => [name, expected, i]))('after %s leaves %j', ([, expected, i]) => {
    expect(found[i]).toBe(`oth:${expected}`);
  });
});

test.runIf(hasPython)('a sync of prepared data is quick, and still covers a store through a mapping', async () => {
  const script = `${prelude}
a = open('a', O_RDWR); mmap.mmap(a, 0)[:3] = b'new'
start = time.monotonic()
for attempt in range(100): fsync(a)
print(time.monotonic() - start < 0.1)`;
  const { result } = await onMachines(1, async (add) => {
    const node = add();
    node.disk.unpack('/data', [{ path: 'a', mode: 0o644, bytes: Buffer.from('old') }]);
    const { output } = await node.python(script).ended;
    await node.disk.failPower();
    return [output, (await node.sh('cat a').ended).output];
  });
  expect(result).toEqual(['True', 'new']);
});

test.runIf(hasPython)('a synchronous write takes time, even without disk faults', async () => {
  const script = `${prelude}
for flags, call_flags in (0, 0), (O_DSYNC, 0), (0, RWF_DSYNC):
    fd, durations = open('a', O_CREAT | O_WRONLY | flags), []
    for attempt in range(5):
        start = time.monotonic()
        pwritev(fd, [b'a'], 0, call_flags) if call_flags else (pwrite(fd, b'a', 0) if attempt % 2 else write(fd, b'a'))
        durations.append(time.monotonic() - start)
    print(min(durations) > 0.0003)`;
  const { result } = await onMachines(1, (add) => add('n1', { hasDiskFaults: false }).python(script).ended);
  expect(result.output).toBe('False\nTrue\nTrue');
});

test.skipIf(!hasPython)('a sync may miss a write that another thread makes while it waits', async () => {
  const script = `
import _thread, os, time
for name in range(20):
    fd = os.open(str(name), os.O_CREAT | os.O_RDWR)
    for late in b'a', b'b':
        _thread.start_new_thread(lambda: (time.sleep(0.1), os.write(fd, late)), ())
        os.fsync(fd)`;
  const { result } = await onMachines(1, async (addMachine) => {
    const { disk, python } = addMachine();
    await disk.inject({ f: 'slow-disk', nodes: ['n1'], factor: 500 });
    await python(script).ended;
    await disk.failPower();
    return disk.pack('/data').map(({ bytes }) => String(bytes));
  });
  expect(new Set(result)).toEqual(new Set(['a', 'ab']));
});
