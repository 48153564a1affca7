/** Finds the files from which a database is prepared, so that its cached data is rebuilt when they change. */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { SpecError } from '../../../harness/spec.ts';
import type { PostgresDatabase } from '../../../harness/systems/databases.ts';

const filesMax = 20_000;

/** The files that a migration tool may read. */
const sourceFile =
  /\.(?:sql|prisma|[cm]?[jt]s|py|rb|go|rs|java|kt|cs|php|exs?|hcl|xml|toml|ini|lock|json|ya?ml|env|sh|[ct]sv|mod|sum|txt)$|^(?:Make|Rake|Gem|just)file$/i;

/** A new version of a library may bring other tables. */
const lockFiles = ['package-lock.json', 'pnpm-lock.yaml', 'yarn.lock', 'bun.lock'];

/** The files that mark a Python environment, and a folder of stored runs. */
const marks = ['pyvenv.cfg', 'latest/test.json'];

const isSkipped = (folder: string, name: string): boolean =>
  /^(?:\.|node_modules$|__pycache__$)/.test(name) || marks.some((mark) => existsSync(join(folder, name, mark)));

/** Returns the matching files at or below a path, with numbers in their names in numeric order. */
export function filesAt(path: string, names: RegExp): readonly string[] {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) throw SpecError.fileAccess(`cannot prepare the database, because ${path} does not exist`);
  if (!stats.isDirectory()) return [path];
  const files: string[] = [];
  const visited = new Set<string>();
  const visit = (folder: string): void => {
    visited.add(realpathSync(folder));
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const child = join(folder, entry.name);
      const isFolder = (entry.isSymbolicLink() ? statSync(child, { throwIfNoEntry: false }) : entry)?.isDirectory();
      if (!isFolder && names.test(entry.name)) files.push(child);
      else if (isFolder && !isSkipped(folder, entry.name) && !visited.has(realpathSync(child))) visit(child);
      if (files.length > filesMax) {
        throw SpecError.invalidDefinition(
          `${path} has more than ${filesMax} source files: list the migrations in the database's inputs`,
        );
      }
    }
  };
  visit(path);
  const padded = (file: string): string => file.replace(/\d+/g, (digits) => digits.padStart(20, '0'));
  return files.sort((a, b) => (padded(a) < padded(b) ? -1 : 1));
}

/** Scripts that undo a migration are left out. */
export const schemaFilesAt = (path: string): readonly string[] => filesAt(path, /^(?!(?:.*[._])?down\.sql$).*\.sql$/i);

/** The hash of each file, which is valid while its size and time are. */
const hashes = new Map<string, { readonly stamp: string; readonly hash: string }>();

function hashOf(file: string): string {
  const { size, ctimeMs } = statSync(file, { throwIfNoEntry: false }) ?? {};
  const stamp = `${process.cwd()} ${size} ${ctimeMs}`;
  if (hashes.get(file)?.stamp !== stamp) {
    hashes.set(file, {
      stamp,
      hash: createHash('sha1')
        .update(size ? readFileSync(file) : '')
        .digest('hex'),
    });
  }
  return `${file} ${hashes.get(file)?.hash}`;
}

export function inputsHashOf({ schema, migrate, inputs }: PostgresDatabase): string {
  const migrations =
    inputs?.flatMap((path) => filesAt(path, /./)) ?? (migrate === undefined ? [] : filesAt('.', sourceFile));
  const isFile = (word: string): boolean => existsSync(word) && statSync(word).isFile();
  const named = migrate === undefined ? [] : [...migrate, ...lockFiles].filter(isFile);
  const files = [...(schema === undefined ? [] : schemaFilesAt(schema)), ...migrations, ...named];
  return createHash('sha1').update(files.map(hashOf).join('\n')).digest('hex');
}
