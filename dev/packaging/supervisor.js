import { spawnSync } from 'node:child_process';
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

const folder = 'runtime/sim/linux/supervisor';

export const supervisorSources = (root) =>
  readdirSync(join(root, folder), { recursive: true })
    .filter((name) => name.includes('.'))
    .map((name) => `${folder}/${name}`);

/**
 * Adds the supervisor's source, and on Linux for x86-64 also its executable. That is linked statically, so that it runs on
 * any distribution. If it cannot be built, ftest compiles the source on first use.
 */
export function packSupervisor(root, dist) {
  cpSync(join(root, folder), join(dist, folder), { recursive: true });
  if (process.platform !== 'linux' || process.arch !== 'x64') return;
  spawnSync('sh', [join(root, folder, 'build.sh'), join(dist, `${folder}-linux-x64`), '-static', '-s']);
}
