/** The terminal summary of a multi-seed run. */

import { groupBy } from '../../checkers/group-by.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { describeActivity } from '../../harness/results/activity.ts';
import { describeEvidenceGap } from '../../harness/results/gaps.ts';
import type { ListedRun, RunsResults } from '../../harness/results/results.ts';
import { isRoutineGap } from '../../harness/results/run-gap-kinds.ts';
import { displayCount, displayList, plural } from '../../history/display.ts';
import { listAtMost } from '../explain/field-text.ts';
import { type Style, SummaryWriter, type Terminal } from './summary-writer.ts';

export interface SeedsSummary extends RunsResults {
  /** The number of runs requested. Absent if there is only a time limit. */
  readonly requestedRuns?: number | undefined;
  /** Whether the runs continue after a violation. */
  readonly keepGoing: boolean;
  /** Whether coverage gaps make the verdict unknown. */
  readonly isStrict: boolean;
}

/** The maximum number of runs listed per verdict. `--json` has more. */
const shownMax = 10;

/** Renders the summary, with a trailing newline. */
export function renderSeeds(summary: SeedsSummary, terminal: Terminal): string {
  const { seeds, runs, failed, unknown, failedRuns, unknownRuns, firstFailure, untested, interrupted } = summary;
  const { requestedRuns = Number.POSITIVE_INFINITY, keepGoing, isStrict, missingShards = [], activity } = summary;
  const writer = new SummaryWriter(terminal);
  const valid = runs - failed - unknown;
  const words = [`${plural(runs, 'run')}${describeSeeds(seeds)}`, `${valid} valid`, `${failed} invalid`];
  writer.paragraph([...words, `${unknown} unknown`, ...(interrupted ? ['interrupted'] : [])].join(', '));
  if (activity !== undefined) writer.paragraph(`In total: ${describeActivity(activity)}`);
  if (missingShards.length > 0) writer.paragraph(describeMissing(missingShards));
  else if (runs < requestedRuns && !interrupted) {
    if (failed > 0 && !keepGoing) writer.paragraph('Stopped at the first violation. Use --keep-going to continue.');
    else if (Number.isFinite(requestedRuns))
      writer.paragraph(
        `${unknown > 0 ? 'Stopped' : 'Reached the time limit'} before finishing all ${displayCount(requestedRuns)} runs.`,
      );
  }
  // Gaps in the coverage qualify a pass, but would only delay the report of a violation.
  if (untested.length > 0 && failed === 0) {
    writer.paragraph(
      `${isStrict ? 'Unknown, because --strict requires complete coverage: ' : ''}${untested.join(' ')}`,
    );
  }
  for (const gap of failed === 0 ? (summary.gaps ?? []) : [])
    if (!gap.preventsPass && !isRoutineGap(gap)) writer.paragraph(`Set aside: ${describeEvidenceGap(gap)}`);
  if (activity !== undefined) {
    writeReasons(writer, failedRuns, firstFailure?.seed, 'invalid', 'red');
    writeReasons(writer, unknownRuns, undefined, 'unknown', 'yellow');
    return writer.toString();
  }
  const others = failedRuns.filter(({ seed }) => seed !== firstFailure?.seed);
  const detailedCount = firstFailure === null ? 0 : 1;
  writeRuns(writer, others, failed - detailedCount, 'invalid', 'red');
  writeRuns(writer, unknownRuns, unknown, 'unknown', 'yellow');
  return writer.toString();
}

/** @param shards Shard names, such as `3/4`. */
export const describeMissing = (shards: readonly string[]): string =>
  shards.length === 1 ? `Shard ${shards[0]} is missing.` : `Shards ${displayList(shards)} are missing.`;

/** Returns a phrase such as ` (seeds 1 to 60)`, or '' if there are no seeds. */
function describeSeeds(ranges: SeedsSummary['seeds']): string {
  const words = ranges.map(({ first, last }) => (first === last ? `${first}` : `${first} to ${last}`));
  const isOne = ranges.length === 1 && ranges[0]?.first === ranges[0]?.last;
  return words.length === 0 ? '' : ` (${isOne ? 'seed' : 'seeds'} ${displayList(words)})`;
}

/**
 * Lists each reason once, because an application usually fails in the same way with many seeds.
 *
 * @param detailedSeed The run whose summary follows.
 */
function writeReasons(
  writer: SummaryWriter,
  runs: readonly ListedRun[],
  detailedSeed: number | undefined,
  verdict: string,
  style: Style,
): void {
  const groups = [...groupBy(runs, ({ reason }) => reason)];
  for (const [reason, group] of groups.slice(0, shownMax)) {
    const seeds = group.flatMap(({ seed }) => (seed === detailedSeed ? [] : `${seed}`));
    if (seeds.length === 0) continue;
    const subject = seeds.length === 1 ? `Seed ${seeds[0]} is` : `Seeds ${listAtMost(seeds, shownMax)} are`;
    const isDetailed = seeds.length < group.length;
    writer.line();
    writer.paragraph(
      `${subject} ${verdict}${isDetailed ? ` at the same check as seed ${detailedSeed}` : `: ${reason}`}.`,
      '',
      '  ',
      style,
    );
    if (!isDetailed) writer.line(`  ${asTyped(group[0]!.reproduce)}`);
  }
  if (groups.length > shownMax)
    writer.line(`${plural(groups.length - shownMax, 'more reason')} not shown. --json lists up to 100 runs.`);
}

/** @param count The total number of runs with this verdict, of which `runs` is a sample. */
function writeRuns(
  writer: SummaryWriter,
  runs: readonly ListedRun[],
  count: number,
  verdict: string,
  style: Style,
): void {
  for (const { seed, reason, reproduce } of runs.slice(0, shownMax)) {
    writer.line();
    writer.paragraph(`Seed ${seed} is ${verdict}: ${reason}.`, '', '  ', style);
    // The command is not wrapped, so that it can be copied.
    writer.line(`  ${asTyped(reproduce)}`);
  }
  if (count > shownMax) {
    writer.line();
    writer.line(`${plural(count - shownMax, `more ${verdict} run`)} not shown. --json lists up to 100.`);
  }
}
