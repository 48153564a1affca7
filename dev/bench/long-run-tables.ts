/** Formats the results of `npm run long -- safe`: third-party systems with safe settings. */
import { code, markdownTable } from '../docs/markdown.ts';

export interface SafeRuns {
  readonly target: string;
  readonly options: string;
  /** For each run, `valid`, or the verdict followed by the checkers that gave it. */
  readonly verdicts: readonly string[];
  readonly measured: string;
}

export const safeTable = (rows: readonly SafeRuns[]): string =>
  markdownTable([
    ['system', 'verdicts', 'extra options'],
    ...rows.map(({ target, options, verdicts }) => [target, verdicts.join('; '), options && code(options)]),
  ]);
