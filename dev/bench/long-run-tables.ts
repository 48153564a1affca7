/** Formats the results of `npm run long -- safe`: third-party systems with safe settings. */
import { markdownTable } from '../docs/markdown.ts';

export interface SafeRun {
  /** `valid`, or the verdict followed by the checkers that gave it. */
  readonly verdict: string;
  /** The number of ops that succeeded before the heal. */
  readonly ok: number;
  /** Seconds from the start of the command to the first op. */
  readonly startS: number;
  readonly recoveryS: number | null;
}

export interface SafeRuns {
  readonly target: string;
  readonly options: string;
  readonly runs: readonly SafeRun[];
  readonly measured: string;
}

export const safeTable = (rows: readonly SafeRuns[]): string =>
  markdownTable([
    ['system', 'verdicts', 'extra options'],
    ...rows.map(({ target, options, runs }) => [
      target,
      runs.map(({ verdict }) => verdict).join('; '),
      options === '' ? '' : `\`${options}\``,
    ]),
  ]);
