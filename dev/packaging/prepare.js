/**
 * `npm run prepare`, which npm runs after `npm ci`, before `npm pack`, and for whoever installs ftest from a folder or by a git
 * URL: builds dist/. `npm install ../ftest` only links the folder, and installs nothing in it, so that is done here first.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Options of the npm that runs this come as variables: those that would change what is installed here are set back. */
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
// `npm ci` ends with this script, which then finds everything and builds.
if (!npm(isInstalled ? ['run', 'build'] : installHere)) {
  const remedy = isInstalled ? 'npm run build there shows why' : 'run npm ci there, then install again';
  process.stderr.write(`ftest could not be built in ${root}: ${remedy}\n`);
  process.exitCode = 1;
}
