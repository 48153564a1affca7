/** The terminal summary of a multi-seed run. */
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import type { ListedRun, RunsResults } from '../../harness/results/results.ts';
import { displayCount, displayList, plural } from '../../history/display.ts';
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
  const { requestedRuns = Number.POSITIVE_INFINITY, keepGoing, isStrict, missingShards = [] } = summary;
  const writer = new SummaryWriter(terminal);
  const valid = runs - failed - unknown;
  const words = [`${plural(runs, 'run')}${describeSeeds(seeds)}`, `${valid} valid`, `${failed} invalid`];
  writer.paragraph([...words, `${unknown} unknown`, ...(interrupted ? ['interrupted'] : [])].join(', '));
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
