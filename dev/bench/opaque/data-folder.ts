/** The files of an opaque server, whose disk has the faults of a real file system. */
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { writeAtomically } from '../../../harness/support/write-atomically.ts';
import type { ServiceName } from '../../../node-contract/service.ts';
import { decodeRecords } from '../../../runtime/host/records.ts';

function sync(path: string): void {
  const descriptor = openSync(path, 'r');
  fsyncSync(descriptor);
  closeSync(descriptor);
}

function replaceDurably(path: string, contents: string | Buffer): void {
  const write = (partial: string): void => {
    writeFileSync(partial, contents);
    sync(partial);
  };
  writeAtomically(path, write, `${path}.tmp`);
  sync(dirname(path));
}

export function readService(folder: string): ServiceName | undefined {
  const path = join(folder, 'service');
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
}

export const writeService = (folder: string, service: ServiceName): void =>
  replaceDurably(join(folder, 'service'), service);

/**
 * Replaces the journal with a copy of its valid records. A power failure can leave garbage after those, and a failed
 * sync can leave records that are readable but not durable.
 */
export function recoverJournal(folder: string): void {
  const path = join(folder, 'journal');
  if (!existsSync(path)) return;
  const bytes = readFileSync(path);
  replaceDurably(path, bytes.subarray(0, decodeRecords(bytes).end));
}
