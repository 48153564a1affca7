import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { hasPython, onMachines, python } from '../testing/machines.ts';

const changed = ['allocated', 'appended', 'overwritten', 'renamed', 'truncated'];

const script = `
import os
files = {name: [os.open(name, os.O_RDWR) for _ in range(2)] for name in sorted(os.listdir())}
inodes = {name: os.fstat(fd).st_ino for name, (fd, _) in files.items()}
os.posix_fallocate(files['allocated'][0], 0, 9)
os.read(files['appended'][0], 99); os.write(files['appended'][0], b'!')
os.set_inheritable(files['overwritten'][0], True)
for offset, fd in enumerate(files['overwritten']): os.pwritev(fd, [b'x'], offset)
os.rename('renamed', 'moved'); os.pwrite(files['renamed'][0], b'y', 1); os.rename('moved', 'renamed')
os.ftruncate(files['truncated'][0], 2)
for name, (fd, other) in files.items():
  os.fsync(other)
  print(name, os.pread(other, 99, 0), os.lseek(other, 0, os.SEEK_END), os.get_inheritable(fd), os.stat(name).st_ino == inodes[name])
try: os.write(os.open('read', os.O_RDONLY), b'z')
except OSError as error: print(error)
`;

test.runIf(hasPython)('a shared volume copies only the files that are written, and behaves as on Linux', async () => {
  const folder = mkdtempSync(`${tmpdir()}/ftest-volume-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const name of [...changed, 'read']) writeFileSync(`${folder}/${name}`, 'first');

  const { result } = await onMachines(1, async (add) => {
    const node = add('n1', { hasDiskFaults: false });
    node.disk.unpack('/data', [], folder);
    const { output } = await node.python(script).ended;
    return { output, copies: [...node.disk.fileVersions().keys()].filter((path) => path.startsWith('/data/')) };
  });

  expect(result.copies.sort()).toEqual(changed.map((name) => `/data/${name}`));
  for (const name of changed) expect(readFileSync(`${folder}/${name}`, 'utf8')).toBe('first');
  expect(result.output).toBe(execFileSync(python, ['-c', script], { cwd: folder, encoding: 'utf8' }).trim());
});
