/**
 * `npm run prepare`: builds dist/ after `npm ci`, before `npm pack`, and on installation from a folder or a git URL.
 * `npm install ../ftest` only creates a link, so this script first installs the dependencies if they are missing.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { crossCompileSupervisor } from './supervisor.js';

const root = fileURLToPath(new URL('../..', import.meta.url));

/**
 * The calling npm passes its options through the environment, so these flags override those that affect installation.
 */
const installHere = [
  'ci',
  '--include=dev',
  '--include=optional',
  '--no-global',
  '--no-dry-run',
  '--no-audit',
  '--no-fund',
];

/** @param {readonly string[]} args */
function npm(args) {
  const program = process.env.npm_execpath;
  const [command, first] = program?.endsWith('.js') ? [process.execPath, [program]] : ['npm', []];
  return spawnSync(command, [...first, ...args], { cwd: root, stdio: 'inherit' }).status === 0;
}

const isInstalled = existsSync(new URL('../../node_modules/typescript/package.json', import.meta.url));

// `npm ci` runs this script again, which then finds the dependencies and builds.
if (!npm(isInstalled ? ['run', 'build'] : installHere)) {
  const remedy = isInstalled ? 'run npm run build there to see why' : 'run npm ci there, then install again';
  process.stderr.write(`ftest could not be built in ${root}: ${remedy}\n`);
  process.exitCode = 1;
} else if (['pack', 'publish'].includes(process.env.npm_command)) {
  for (const compiler of await crossCompileSupervisor(root, join(root, 'dist')))
    process.stderr.write(
      `The tarball lacks the supervisor that ${compiler} builds. It is compiled on first use instead.\n`,
    );
}
