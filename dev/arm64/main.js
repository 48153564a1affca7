/**
 * `npm run nightly -- arm64`: tests the build on emulated arm64 machines. It needs Debian on x86-64, root, Go, PostgreSQL, and
 * the packages qemu-system-arm, gcc-aarch64-linux-gnu, mmdebstrap, kmod, and cpio. Arguments select checks of checks.sh.
 */
import { chmodSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { processors, runEmulated } from './emulator.js';
import { prepareHostResults } from './from-host.js';
import { copyCheckout, installDependencies } from './project.js';
import { buildDisk, buildKernel, buildRoot } from './system.js';

const machines = [
  {
    kernel: 'linux-6.12',
    processor: processors.plain,
    checks: ['probes', 'programs', 'checkpoints', 'raft', 'races', 'finding', 'stored_run', 'holds', 'go', 'python'],
  },
  { kernel: 'linux-6.12-16k', processor: processors.complete, checks: ['processor', 'checkpoints'] },
  { kernel: 'linux-6.1', processor: processors.plain, checks: ['processor', 'old_kernel'] },
];

const known = new Set(machines.flatMap(({ checks }) => checks));
const chosen = process.argv.length > 2 ? process.argv.slice(2) : [...known];
if (!chosen.every((name) => known.has(name)))
  throw new Error(`expected some of these checks: ${[...known].join(', ')}`);

const folder = mkdtempSync(join(tmpdir(), 'ftest-arm64-'));
try {
  const [root, disk, shared] = ['root', 'disk', 'shared'].map((name) => join(folder, name));
  // apt downloads as another user.
  chmodSync(folder, 0o755);
  mkdirSync(shared);
  prepareHostResults(shared);
  buildRoot(root);
  await copyCheckout(join(root, 'home/tester/ftest'));
  installDependencies(join(root, 'home/tester/ftest'));
  buildDisk(root, disk);
  for (const { kernel, processor, checks } of machines) {
    const names = checks.filter((name) => chosen.includes(name));
    if (names.length === 0) continue;
    buildKernel(kernel, root, join(folder, kernel));
    const machine = { processor, kernel: join(folder, kernel), disk, shared };
    if (!runEmulated(machine, `cd ftest && bash dev/arm64/checks.sh ${names.join(' ')}`)) process.exitCode = 1;
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
