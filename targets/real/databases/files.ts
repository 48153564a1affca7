/** Lists the files of a project. */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';

const filesMax = 20_000;

/** The files that mark a Python environment, and a folder of stored runs. */
const marks = ['pyvenv.cfg', 'latest/test.json', 'latest/race-search.json'];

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
  return sortedBy(files, paddedNumbers);
}

/** Makes the numbers in a text sort in numeric order. */
export const paddedNumbers = (text: string): string => text.replace(/\d+/g, (digits) => digits.padStart(40, '0'));

export const sortedBy = (files: readonly string[], keyOf: (file: string) => string): readonly string[] =>
  files
    .map((file) => ({ file, key: keyOf(file) }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ file }) => file);
