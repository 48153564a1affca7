/** Puts this checkout, with its build and with dependencies for arm64, into the emulated machine's files. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { crossCompileSupervisor } from '../packaging/supervisor.js';
import { run } from '../testing/run-program.js';

const checkout = join(import.meta.dirname, '../..');

export async function copyCheckout(folder) {
  const names = run('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { cwd: checkout });
  for (const name of [...names.split('\0').filter(Boolean), 'dist'])
    cpSync(join(checkout, name), join(folder, name), { recursive: true, verbatimSymlinks: true });
  const [failed] = await crossCompileSupervisor(checkout, join(folder, 'dist'));
  if (failed !== undefined) throw new Error(`${failed} could not compile the supervisor`);
}

export function installDependencies(folder) {
  run('npm', ['ci', '--silent', '--cpu=arm64', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: folder });
  const env = { ...process.env, GOARCH: 'arm64' };
  run('go', ['build', '-o', 'ids', 'ids.go'], { cwd: join(folder, 'dev/arm64/services'), env });
}
