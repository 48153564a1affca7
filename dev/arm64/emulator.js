/** Runs a shell script on an emulated arm64 machine, which has one processor and no network device. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const processors = {
  /** It has every optional feature, such as SVE, RNDR, and pointer authentication, which are slow to emulate. */
  complete: 'max,pauth-impdef=on',
  plain: 'neoverse-n1',
};

/**
 * Returns whether the script succeeded. Its output goes to stdout, and its changes to the disk are discarded.
 *
 * @param kernel A folder that `buildKernel` has filled.
 * @param shared A folder that the machine sees as /shared.
 */
export function runEmulated({ processor, kernel, disk, shared }, script) {
  const exitCode = join(shared, 'exit-code');
  rmSync(exitCode, { force: true });
  writeFileSync(join(shared, 'job.sh'), script);
  const args = [
    ['-machine', 'virt', '-cpu', processor, '-smp', '1', '-m', '4G'],
    // Each instruction takes 1 ns of the machine's time, so that timeouts do not depend on the speed of the emulation.
    ['-icount', 'shift=0'],
    ['-nic', 'none', '-display', 'none', '-monitor', 'none', '-serial', 'stdio', '-no-reboot'],
    ['-kernel', join(kernel, 'kernel'), '-initrd', join(kernel, 'initrd'), '-append', 'quiet panic=-1 mitigations=off'],
    ['-drive', `file=${disk},format=raw,if=virtio,snapshot=on`],
    ['-virtfs', `local,path=${shared},mount_tag=shared,security_model=none`],
  ];
  spawnSync('nice', ['qemu-system-aarch64', ...args.flat()], { stdio: ['ignore', 'inherit', 'inherit'] });
  return existsSync(exitCode) && readFileSync(exitCode, 'utf8') === '0\n';
}
