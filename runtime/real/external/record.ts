/**
 * A write-ahead record of a run's changes to an existing cluster. If the run is killed, the next run or `ftest clean`
 * uses the record to undo them. Each run has one file in the state folder of the XDG Base Directory Specification,
 * which is removed once everything is undone.
 */

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { writeAtomically } from '../../../harness/support/write-atomically.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import type { Labels } from '../../os/labels.ts';
import type { InjectedFault } from './injected.ts';

export interface RunRecord {
  readonly format: 1;
  readonly run: string;
  /** Labels that identify the run's process. */
  readonly labels: Labels;
  readonly target: string;
  /** The config file that defines the target, or null if it was passed through the API. */
  readonly config: string | null;
  /** The run's working folder. */
  readonly folder: string;
  readonly nodes: readonly Endpoint[];
  /** The faults that may be active. */
  readonly faults: readonly InjectedFault[];
}

const folder = (): string =>
  join(process.env.XDG_STATE_HOME || join(homedir(), '.local', 'state'), 'ftest', 'clusters');

/** Returns the path of a run's record. A user who has undone the faults manually may delete the file. */
export const pathOf = (run: string): string => join(folder(), `${run}.json`);

/** Writes a record atomically and syncs it. Throws a RuntimeFailed on failure. */
export function writeRecord(record: RunRecord): void {
  const path = pathOf(record.run);
  try {
    mkdirSync(folder(), { recursive: true });
    const text = `${JSON.stringify(record, null, 2)}\n`;
    writeAtomically(path, (partial) => writeFileSync(partial, text, { flush: true }));
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new RuntimeFailed(`cannot write the record that ftest needs to undo its faults: ${reason}`);
  }
}

export const removeRecord = (run: string): void => rmSync(pathOf(run), { force: true });

/** Reads the records of all runs. */
export async function listRecords(): Promise<readonly RunRecord[]> {
  const names = await readdir(folder()).catch(() => []);
  const texts = await Promise.all(
    names
      .filter((name) => name.endsWith('.json'))
      .map((name) => readFile(join(folder(), name), 'utf8').catch(() => '')),
  );
  return texts.flatMap((text) => {
    // Skip records that were just removed or that have a newer format.
    const record = text === '' ? undefined : (JSON.parse(text) as RunRecord);
    return record?.format === 1 ? [record] : [];
  });
}
