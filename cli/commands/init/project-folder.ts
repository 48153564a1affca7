/** Reads and writes the current folder for `ftest init`. */
import { appendFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { makeFolder } from '../../../engine/runs/writable.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';

/** Throws a BadInput if any of the files exists. */
export function refuseToReplace(names: readonly string[]): void {
  const existingFiles = [...new Set(names)].filter((name) => existsSync(name));
  if (existingFiles.length === 0) return;
  throw BadInput.conflict(
    `${existingFiles.join(', ')} already ${existingFiles.length === 1 ? 'exists' : 'exist'}, and init never overwrites files: move them, or run init in another folder`,
  );
}

/** Creates a file, which is executable if it starts with `#!`. */
export function write(name: string, content: string | Buffer): void {
  withWriteErrors(name, () => {
    makeFolder(dirname(name));
    const isScript = typeof content === 'string' && content.startsWith('#!');
    // The flag guards against a file that was created since the check, and against symlinks.
    writeFileSync(name, content, { flag: 'wx', mode: isScript ? 0o777 : 0o666 });
  });
}

/** Returns the folder for runs. The project may have a `store` of its own, such as a Django application. */
export function storeFolder(): string {
  const entries = orUndefined(() => readdirSync('store')) ?? [];
  return entries.length === 0 || entries.includes('latest') ? 'store' : 'ftest-store';
}

/** Returns the option that selects that folder, unless it is the default. */
export const storeOption = (): readonly string[] => (storeFolder() === 'store' ? [] : ['--store', storeFolder()]);

/**
 * Keeps files out of the project's TypeScript build, if that compiles the whole folder. They would otherwise move its output into
 * a subfolder, or fail to compile. Returns a sentence about the change.
 */
export function excludeFromBuild(names: readonly string[]): string | undefined {
  const file = ['tsconfig.build.json', 'tsconfig.json'].find((name) => existsSync(name));
  if (file === undefined) return undefined;
  const text = readFileSync(file, 'utf8');
  const base = orUndefined(() => readFileSync('tsconfig.json', 'utf8')) ?? '';
  const included = /"(?:include|files)"\s*:\s*\[([^\]]*)/.exec(text + base)?.[1];
  if (included !== undefined && !/"(?:\.\/)?(?:\*|\.?")/.test(included)) return undefined;
  const entries = names.map((name) => JSON.stringify(name)).join(', ');
  const lists = [...text.matchAll(/(?<=[{,]\s*)"exclude"\s*:\s*\[(?=\s*")/g)];
  if (lists.length !== 1) return `Add ${entries} to "exclude" in ${file}, so that your build does not compile them.`;
  const end = lists[0]!.index + lists[0]![0].length;
  withWriteErrors(file, () => writeFileSync(file, `${text.slice(0, end)}${entries}, ${text.slice(end)}`));
  return `Added to "exclude" in ${file}: ${entries}`;
}

/** Appends the patterns that .gitignore lacks, and returns them. */
export function ignoreInGit(patterns: readonly string[]): readonly string[] {
  const name = '.gitignore';
  return withWriteErrors(name, () => {
    const text = existsSync(name) ? readFileSync(name, 'utf8') : '';
    const normalize = (pattern: string): string => pattern.trim().replace(/^\/|\/$/g, '');
    const added = patterns.filter((pattern) => !text.split('\n').map(normalize).includes(normalize(pattern)));
    if (added.length > 0) appendFileSync(name, `${/[^\n]$/.test(text) ? '\n' : ''}${added.join('\n')}\n`);
    return added;
  });
}

function withWriteErrors<Result>(name: string, action: () => Result): Result {
  try {
    return action();
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? String(error);
    throw BadInput.fileAccess(`cannot write ${name} (${code}): run init in a writable folder`);
  }
}

/** Whether the project has an npm lock file, which `npm ci` requires. */
export const hasLockFile = (): boolean => ['package-lock.json', 'npm-shrinkwrap.json'].some((name) => existsSync(name));

interface Manifest {
  readonly dependencies?: object;
  readonly devDependencies?: object;
}

/** Returns the contents of package.json, or nothing if it is missing or invalid. */
const readManifest = (): Manifest => orUndefined(() => JSON.parse(readFileSync('package.json', 'utf8'))) ?? {};

/** Whether the project's package.json installs ftest. */
export const dependsOnFtest = (): boolean => projectDependencies().includes('ftest');

export function projectDependencies(): readonly string[] {
  const { dependencies, devDependencies } = readManifest();
  return Object.keys({ ...dependencies, ...devDependencies });
}
