/** The test inputs that are not in the repository. A test that lacks its input is reported as skipped. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'vitest';

const folder = process.env.FTEST_RECORDED ?? fileURLToPath(new URL('../../../shared', import.meta.url));

/** Returns a path in the folder of other people's recorded histories. */
export const recordedPath = (...names: readonly string[]): string => join(folder, ...names);

export const hasRecorded = existsSync(recordedPath('histories'));

/** Returns the cases if they can run. Otherwise registers a skipped test in their place, and returns none. */
export function casesIf<Case>(canRun: boolean, title: string, cases: () => readonly Case[]): readonly Case[] {
  if (canRun) return cases();
  test.skip(title, () => {});
  return [];
}

/** Returns the paths that an environment variable lists, separated by colons. */
export const pathsIn = (variable: string): readonly string[] =>
  casesIf(Boolean(process.env[variable]), `with each path in ${variable}`, () => process.env[variable]!.split(':'));
