/** The report of an etcd robustness test: a folder with a subfolder `client-N` for each client. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { type Gap, Gaps } from '../../gaps.ts';

const operationsFile = 'operations.json';
const watchFile = 'watch.json';

export const isClientFolder = (name: string): boolean => /^client-\d+$/.test(name);

const clientsIn = (folder: string): readonly string[] =>
  readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && isClientFolder(entry.name))
    .map(({ name }) => name)
    .sort();

const filesNamed = (name: string, folder: string): readonly string[] =>
  clientsIn(folder)
    .map((client) => join(folder, client, name))
    .filter((file) => existsSync(file));

/** Returns the files with the report's requests, or none if the folder is not a report. */
export const operationFilesIn = (folder: string): readonly string[] => filesNamed(operationsFile, folder);

export const watchFilesIn = (folder: string): readonly string[] => filesNamed(watchFile, folder);

/** The folder of the report to which a client's file of operations belongs, or undefined for any other file. */
export function reportOf(file: string): string | undefined {
  const client = dirname(resolve(file));
  return basename(file) === operationsFile && isClientFolder(basename(client)) ? dirname(client) : undefined;
}

/** Returns a gap for each kind of client file in a report that is not among the files that were read. */
export function unreadFilesIn(folder: string, read: readonly string[]): readonly Gap[] {
  const gaps = new Gaps();
  const isRead = new Set(read.map((file) => resolve(file)));
  for (const client of clientsIn(folder)) {
    for (const name of readdirSync(join(folder, client))) {
      const file = resolve(folder, client, name);
      if (name.startsWith('.') || isRead.has(file) || statSync(file, { throwIfNoEntry: false })?.size === 0) continue;
      if (name === watchFile) gaps.add('valid', 'the report has watches: check its whole folder');
      else if (name === operationsFile)
        gaps.add('both', 'the report has operations of other clients: check its whole folder');
      else gaps.add('both', `the file client-*/${name} is not supported`);
    }
  }
  return gaps.list;
}
