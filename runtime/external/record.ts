/**
 * What a run does to a cluster that ran before it, written down before it is done: a run that is killed leaves it to the
 * next, and to `ftest clean`. A file for each run, in the folder for states of programs that a machine keeps
 * (XDG Base Directory Specification); it goes when all is undone.
 */
import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, rmSync, writeSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { Endpoint } from '../../harness/systems/container-system.ts';
import { RuntimeFailed } from '../failure.ts';
import type { Labels } from '../os/labels.ts';
import type { Injected } from './injected.ts';

export interface Left {
  readonly format: 1;
  readonly run: string;
  /** Of the process whose run it is. */
  readonly labels: Labels;
  readonly target: string;
  /** The configuration that the target comes from; null where a program gave it. */
  readonly config: string | null;
  /** The folder in which ftest ran. */
  readonly folder: string;
  readonly nodes: readonly Endpoint[];
  /** They may be there, or not yet, or no longer. */
  readonly faults: readonly Injected[];
}

const folder = (): string =>
  join(process.env.XDG_STATE_HOME || join(homedir(), '.local', 'state'), 'ftest', 'clusters');

/** Whoever has undone it by hand may remove it. */
export const pathOf = (run: string): string => join(folder(), `${run}.json`);

/** On disk when it returns. Throws a RuntimeFailed. */
export function writeLeft(left: Left): void {
  const path = pathOf(left.run);
  try {
    mkdirSync(folder(), { recursive: true });
    const temporary = `${path}.partial`;
    const fd = openSync(temporary, 'w');
    try {
      writeSync(fd, `${JSON.stringify(left, null, 2)}\n`);
      fsyncSync(fd);
    } finally {
      closeSync(fd);
    }
    renameSync(temporary, path);
  } catch (error) {
    const words = error instanceof Error ? error.message : String(error);
    throw new RuntimeFailed(`no fault is injected that is not written down first, and that cannot be: ${words}`);
  }
}

export const forget = (run: string): void => rmSync(pathOf(run), { force: true });

/** What is written down of all runs. */
export async function listLeft(): Promise<readonly Left[]> {
  const names = await readdir(folder()).catch(() => []);
  const texts = await Promise.all(
    names
      .filter((name) => name.endsWith('.json'))
      .map((name) => readFile(join(folder(), name), 'utf8').catch(() => '')),
  );
  return texts.flatMap((text) => {
    // Another run may just have ended, or be of a later version.
    const left = text === '' ? undefined : (JSON.parse(text) as Left);
    return left?.format === 1 ? [left] : [];
  });
}
