/**
 * `npm run prepare`: builds dist/ after `npm ci`, before `npm pack`, and on installation from a folder or a git URL.
 * `npm install ../ftest` only creates a link, so this script first installs the dependencies if they are missing.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, statSync } from 'node:fs';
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

/** Whether anything in the folder, other than installed or generated files, has changed since a time. */
function hasChanged(folder, sinceMs) {
  const ignored = folder === root ? ['.git', 'dist', 'node_modules', 'store'] : [];
  return (
    statSync(folder).mtimeMs >= sinceMs ||
    readdirSync(folder, { withFileTypes: true }).some((entry) => {
      if (ignored.includes(entry.name)) return false;
      const path = join(folder, entry.name);
      return entry.isDirectory()
        ? hasChanged(path, sinceMs)
        : (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) >= sinceMs;
    })
  );
}

const isInstalled = existsSync(new URL('../../node_modules/typescript/package.json', import.meta.url));

// For a git URL, npm runs this script twice: when it installs the clone's dependencies, and when it packs the clone.
const built = statSync(join(root, 'dist/THIRD-PARTY-LICENCES.txt'), { throwIfNoEntry: false });
const isCurrent = isInstalled && built !== undefined && !hasChanged(root, built.mtimeMs);

// `npm ci` runs this script again, which then finds the dependencies and builds.
if (!isCurrent && !npm(isInstalled ? ['run', 'build'] : installHere)) {
  const remedy = isInstalled ? 'run npm run build there to see why' : 'run npm ci there, then install again';
  process.stderr.write(`ftest could not be built in ${root}: ${remedy}\n`);
  process.exitCode = 1;
} else if (['pack', 'publish'].includes(process.env.npm_command)) {
  for (const compiler of crossCompileSupervisor(join(root, 'dist')))
    process.stderr.write(
      `The tarball lacks the supervisor that ${compiler} builds. It is compiled on first use instead.\n`,
    );
}
