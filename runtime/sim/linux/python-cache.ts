/**
 * Compiles a virtual environment whose installer has not, as uv and Poetry do not. Every start would otherwise compile its
 * packages again. The cache is complete before a run begins, and read-only in it, so no run depends on an earlier one.
 */
import { spawnSync } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, realpathSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { cacheFolder } from '../../../harness/support/cache-folder.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { statOf } from '../../disk/file-tree.ts';

/** Fewer files compile quickly enough in each run. */
const uncompiledFilesMin = 200;

/** With PYTHONPYCACHEPREFIX, Python ignores the standard library's own bytecode, so that is compiled too. */
const compileScript = `
import compileall, os, re, sys
compileall.compile_dir(os.path.dirname(os.__file__), quiet=2, rx=re.compile('/(tests?|idlelib|lib2to3|site-packages)/'))
compileall.compile_dir(sys.argv[1], quiet=2)
`;

/** The results by environment and by the time of its last installation. */
const caches = new Map<string, { readonly folder: string | undefined }>();

const hashOf = (text: string): string => createHash('sha1').update(text).digest('hex');

/** Returns the folder for PYTHONPYCACHEPREFIX, or undefined unless the program is in an environment that needs one. */
export function pythonCacheFor(program: string): string | undefined {
  const environment = dirname(dirname(program));
  if (!existsSync(join(environment, 'pyvenv.cfg'))) return undefined;
  const [version] =
    orUndefined(() => readdirSync(join(environment, 'lib')))?.filter((name) => name.startsWith('python')) ?? [];
  const packages = join(environment, `lib/${version}/site-packages`);
  const installedMs = statOf(packages)?.mtimeMs;
  if (installedMs === undefined) return undefined;
  return getOrInsert(caches, `${packages} ${installedMs}`, () => ({
    folder: prepare(join(environment, 'bin/python'), packages),
  })).folder;
}

function prepare(python: string, packages: string): string | undefined {
  const names = readdirSync(packages, { recursive: true, encoding: 'utf8' });
  const sources = names.filter((name) => name.endsWith('.py')).sort();
  if (sources.length - names.filter((name) => name.endsWith('.pyc')).length < uncompiledFilesMin) return undefined;
  const stamps = [python, ...sources.map((name) => join(packages, name))].map((path) => [path, statOf(path)?.mtimeMs]);
  const versions = join(cacheFolder('python'), hashOf(packages));
  const folder = join(versions, hashOf(stamps.join()));
  if (existsSync(folder)) return realpathSync(folder);
  const partial = `${folder}.${randomUUID()}`;
  mkdirSync(partial, { recursive: true, mode: 0o700 });
  const env = { PYTHONPYCACHEPREFIX: partial, PYTHONHASHSEED: '0' };
  // Without `site`, and outside the project, none of the user's code runs.
  const { status } = spawnSync(python, ['-S', '-c', compileScript, packages], { env, cwd: partial, stdio: 'ignore' });
  // Another thread may have been faster.
  if (status === 0) orUndefined(() => renameSync(partial, folder));
  const outdated = readdirSync(versions)
    .map((name) => join(versions, name))
    .filter((path) => !path.startsWith(folder));
  for (const path of [partial, ...outdated]) rmSync(path, { recursive: true, force: true });
  return existsSync(folder) ? realpathSync(folder) : undefined;
}
