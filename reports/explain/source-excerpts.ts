/** Reads the source code around the lines that a trace names. */

import { readFileSync } from 'node:fs';
import { getOrInsert } from '../../checkers/group-by.ts';
import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import { maskCode } from '../../harness/secrets/code-secrets.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { truncate } from '../../history/display.ts';
import type { Excerpt, Excerpts } from '../html/lane-trace.ts';

const contextLines = 5;
const lineLengthMax = 200;

/** A source map can name any file, and only program text belongs in a report. */
const sourceLocation = /^(.+\.(?:[cm]?[jt]sx?|py|rb|php|go|rs|java|kt|cs|exs?|sql)):(\d+)$/;

export const locationsIn = (steps: readonly ApplicationStep[]): readonly string[] =>
  steps
    .flatMap(({ source, frames = [] }) => [source, ...frames.map(({ location }) => location)])
    .filter((location) => location !== undefined);

/** Takes locations such as `orders.ts:41`, and skips those that cannot be read. Credentials are masked. */
export function readExcerpts(locations: readonly string[]): Excerpts {
  const files = new Map<string, readonly string[]>();
  const excerpts: Record<string, Excerpt> = {};
  for (const location of new Set(locations)) {
    const [, file, number] = sourceLocation.exec(location) ?? [];
    if (file === undefined) continue;
    const all = getOrInsert(files, file, () => orUndefined(() => readFileSync(file, 'utf8').split(/\r?\n/)) ?? []);
    const line = Number(number);
    if (line > all.length) continue;
    const firstLine = Math.max(1, line - contextLines);
    const lines = all.slice(firstLine - 1, line + contextLines).map((text) => truncate(maskCode(text), lineLengthMax));
    excerpts[location] = { firstLine, line, lines };
  }
  return excerpts;
}
