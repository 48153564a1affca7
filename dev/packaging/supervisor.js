/** Packs the supervisor. If a package lacks the executable for a processor, ftest compiles the source on first use. */
import { spawnSync } from 'node:child_process';
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

const folder = 'runtime/sim/linux/supervisor';

/** Debian's name for the cross compiler of each value of `process.arch`. */
const crossCompilers = { x64: 'x86_64-linux-gnu-gcc', arm64: 'aarch64-linux-gnu-gcc' };

const executableOf = (dist, processor) => join(dist, `${folder}-linux-${processor}`);

const isNative = (processor) => process.platform === 'linux' && process.arch === processor;

/** The executable is linked statically, so that it runs on any distribution. Returns whether the compiler succeeded. */
function compile(dist, processor) {
  const args = [join(dist, folder, 'build.sh'), executableOf(dist, processor), '-static', '-s'];
  const env = isNative(processor) ? process.env : { ...process.env, CC: crossCompilers[processor] };
  return spawnSync('sh', args, { env }).status === 0;
}

export const supervisorSources = (root) =>
  readdirSync(join(root, folder), { recursive: true })
    .filter((name) => name.includes('.'))
    .map((name) => `${folder}/${name}`);

export function packSupervisorSource(root, dist) {
  rmSync(join(dist, folder), { recursive: true, force: true });
  cpSync(join(root, folder), join(dist, folder), { recursive: true });
}

/** Adds the supervisor's source, and on Linux the executable for this machine. */
export function packSupervisor(root, dist) {
  packSupervisorSource(root, dist);
  for (const processor of Object.keys(crossCompilers)) {
    rmSync(executableOf(dist, processor), { force: true });
    if (isNative(processor)) compile(dist, processor);
  }
}

/** Adds the executables for other machines to a build. Returns the cross compilers that are missing or have failed. */
export const crossCompileSupervisor = (dist) =>
  Object.entries(crossCompilers).flatMap(([processor, compiler]) =>
    isNative(processor) || compile(dist, processor) ? [] : [compiler],
  );
