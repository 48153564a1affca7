/**
 * Compiles a virtual environment whose installer has not, as uv and Poetry do not. Every start would otherwise compile its
 * packages again. The cache is complete before a run begins, and read-only in it, so no run depends on an earlier one.
 *
 * A program imports only a small part of a large environment. If an earlier run has already compiled that part, the program gets
 * that run's bytecode instead, and compiles the few other modules at each start.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { cacheFolder } from '../../../harness/support/cache-folder.ts';
import { sha1Of } from '../../../harness/support/hashes.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { writeAtomically } from '../../../harness/support/write-atomically.ts';
import { statOf } from '../../disk/file-tree.ts';

/** Fewer files compile quickly enough in each run. */
const uncompiledFilesMin = 200;

/** An earlier run that leaves fewer files has had another environment, or `-B`. */
const earlierFilesMin = 50;

/** With PYTHONPYCACHEPREFIX, Python ignores the standard library's own bytecode, so that is compiled too. */
const compileScript = `
import compileall, os, re, sys
compileall.compile_dir(os.path.dirname(os.__file__), quiet=2, rx=re.compile('/(tests?|idlelib|lib2to3|site-packages)/'))
compileall.compile_dir(sys.argv[1], quiet=2)
`;

/**
 * Python replaces a link whose file is outdated, and never writes through it. Before 3.8, it would ignore the folder.
 * The project's files are copied, because they may change, and because `compileall` refuses to replace a link.
 */
const linkScript = `
import os, shutil, sys
assert sys.version_info >= (3, 8)
packages, project = sys.argv[1:]
for top, skipped in [(os.path.dirname(os.__file__), ['test', 'idlelib']), (packages, []), (project, ['node_modules'])]:
    for folder, children, names in os.walk(top):
        children[:] = [name for name in children if name[0] != '.' and name not in skipped + ['site-packages']]
        if os.path.basename(folder) != '__pycache__':
            continue
        mirror = '.' + os.path.dirname(folder)
        os.makedirs(mirror, exist_ok=True)
        for name in names:
            if name.endswith(sys.implementation.cache_tag + '.pyc') and not os.path.lexists(mirror + '/' + name):
                (shutil.copyfile if top == project else os.symlink)(folder + '/' + name, mirror + '/' + name)
`;

interface Environment {
  readonly python: string;
  readonly packages: string;
  readonly installedMs: number;
}

/** The results by environment, by the time of its last installation, and by earlier run. */
const caches = new Map<string, { readonly folder: string | undefined }>();

const namesBelow = (folder: string): readonly string[] =>
  orUndefined(() => readdirSync(folder, { recursive: true, encoding: 'utf8' })) ?? [];

function environmentOf(program: string): Environment | undefined {
  const folder = dirname(dirname(program));
  if (!existsSync(join(folder, 'pyvenv.cfg'))) return undefined;
  const [version] =
    orUndefined(() => readdirSync(join(folder, 'lib')))?.filter((name) => name.startsWith('python')) ?? [];
  const packages = join(folder, `lib/${version}/site-packages`);
  const installedMs = statOf(packages)?.mtimeMs;
  return installedMs === undefined ? undefined : { python: join(folder, 'bin/python'), packages, installedMs };
}

/** Returns the names of the packages' source files, unless nearly all have bytecode. */
function uncompiledSourcesOf({ packages }: Environment): readonly string[] | undefined {
  const names = namesBelow(packages);
  const sources = names.filter((name) => name.endsWith('.py')).sort();
  return sources.length - names.filter((name) => name.endsWith('.pyc')).length < uncompiledFilesMin
    ? undefined
    : sources;
}

/**
 * Returns the folder for PYTHONPYCACHEPREFIX, or undefined unless the program is in an environment that needs one.
 *
 * @param earlierBytecode The folder that an earlier run has had in that variable.
 */
export function pythonCacheFor(program: string, earlierBytecode?: string): string | undefined {
  const environment = environmentOf(program);
  if (environment === undefined) return undefined;
  const { packages, installedMs } = environment;
  return getOrInsert(caches, `${packages} ${installedMs} ${earlierBytecode}`, () => {
    const compiled = earlierBytecode === undefined ? [] : namesBelow(join(earlierBytecode, packages));
    const isEnough = compiled.filter((name) => name.endsWith('.pyc')).length >= earlierFilesMin;
    return { folder: isEnough ? realpathSync(earlierBytecode!) : compileAll(environment) };
  }).folder;
}

/**
 * Creates a folder for PYTHONPYCACHEPREFIX with links to the bytecode that the standard library, the packages, and the project
 * have. Returns its real path, or undefined unless the program is in an environment that needs one.
 */
export function linkExistingBytecode(program: string, folder: string): string | undefined {
  const environment = environmentOf(program);
  if (environment === undefined || uncompiledSourcesOf(environment) === undefined) return undefined;
  return fill(folder, environment.python, [linkScript, environment.packages, process.cwd()]);
}

function compileAll(environment: Environment): string | undefined {
  const { python, packages } = environment;
  const sources = uncompiledSourcesOf(environment);
  if (sources === undefined) return undefined;
  const stamps = [python, ...sources.map((name) => join(packages, name))].map((path) => [path, statOf(path)?.mtimeMs]);
  const versions = join(cacheFolder('python'), sha1Of(packages));
  const folder = join(versions, sha1Of(stamps.join()));
  if (existsSync(folder)) return realpathSync(folder);
  const filled = fill(folder, python, [compileScript, packages]);
  const outdated = readdirSync(versions)
    .map((name) => join(versions, name))
    .filter((path) => !path.startsWith(folder));
  for (const path of outdated) rmSync(path, { recursive: true, force: true });
  return filled;
}

/** Runs a script in a new folder, which gets its name once it is complete. Returns its real path, or undefined after a failure. */
function fill(folder: string, python: string, scriptAndArgs: readonly string[]): string | undefined {
  const run = (partial: string): void => {
    mkdirSync(partial, { recursive: true, mode: 0o700 });
    const env = { PYTHONPYCACHEPREFIX: partial, PYTHONHASHSEED: '0' };
    // Without `site`, and outside the project, none of the user's code runs.
    execFileSync(python, ['-S', '-c', ...scriptAndArgs], { env, cwd: partial, stdio: 'ignore' });
  };
  // This also fails if another thread has been faster.
  orUndefined(() => writeAtomically(folder, run));
  return existsSync(folder) ? realpathSync(folder) : undefined;
}
