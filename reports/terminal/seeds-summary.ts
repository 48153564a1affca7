/** What a person reads when many runs have ended. */
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { displayCount, displayList, plural } from '../../history/display.ts';
import { type Style, SummaryWriter, type Terminal } from './summary-writer.ts';

interface ToldRun {
  readonly seed: number;
  readonly reason: string;
  readonly reproduce: string;
}

export interface SeedsSummary {
  /** Those that count: all, or up to the first violation. */
  readonly seeds: readonly { readonly first: number; readonly last: number }[];
  readonly runs: number;
  /** How many runs were asked for; absent where only time is limited. */
  readonly asked?: number | undefined;
  /** Whether to go on after a violation. */
  readonly keepGoing: boolean;
  readonly failed: number;
  readonly unknown: number;
  /** Some of the invalid ones, the worst first. */
  readonly failedRuns: readonly ToldRun[];
  /** Some of the unknown ones, the lowest seeds first. */
  readonly unknownRuns: readonly ToldRun[];
  /** The first invalid run, of which more is told elsewhere. */
  readonly firstFailure: { readonly seed: number } | null;
  /** What all runs together left untested: sentences. */
  readonly untested: readonly string[];
  /** Whether that makes the verdict unknown. */
  readonly isStrict: boolean;
  readonly interrupted: boolean;
  /** Such as `3/4`. */
  readonly missingShards?: readonly string[];
}

/** Of each kind; more are left to `--json`. */
const shownMax = 10;

/** Lines ending with a newline. */
export function renderSeeds(summary: SeedsSummary, terminal: Terminal): string {
  const {
    seeds,
    asked = Number.POSITIVE_INFINITY,
    keepGoing,
    runs,
    failed,
    unknown,
    untested,
    isStrict,
    interrupted,
  } = summary;
  const { failedRuns, unknownRuns, firstFailure, missingShards = [] } = summary;
  const writer = new SummaryWriter(terminal);
  const valid = runs - failed - unknown;
  const words = [`${plural(runs, 'run')}${describeSeeds(seeds)}`, `${valid} valid`, `${failed} invalid`];
  writer.paragraph([...words, `${unknown} unknown`, ...(interrupted ? ['interrupted'] : [])].join(', '));
  if (missingShards.length > 0) writer.paragraph(describeMissing(missingShards));
  else if (runs < asked && !interrupted) {
    if (failed > 0 && !keepGoing) writer.paragraph('Stopped at the first violation: --keep-going goes on.');
    else if (Number.isFinite(asked)) writer.paragraph(`The time was over before all ${displayCount(asked)} runs.`);
  }
  if (untested.length > 0) {
    writer.paragraph(`${isStrict ? 'Unknown, as --strict asks for more: ' : ''}${untested.join(' ')}`);
  }
  const others = failedRuns.filter(({ seed }) => seed !== firstFailure?.seed);
  const told = firstFailure === null ? 0 : 1;
  writeRuns(writer, others, failed - told, 'invalid', 'red');
  writeRuns(writer, unknownRuns, unknown, 'unknown', 'yellow');
  return writer.toString();
}

/** @param shards such as `3/4`. */
export const describeMissing = (shards: readonly string[]): string =>
  shards.length === 1 ? `Shard ${shards[0]} is missing.` : `Shards ${displayList(shards)} are missing.`;

/** ` from seed 1 to 60`, or nothing. */
function describeSeeds(ranges: SeedsSummary['seeds']): string {
  const words = ranges.map(({ first, last }) => (first === last ? `${first}` : `${first} to ${last}`));
  return words.length === 0 ? '' : ` from seed ${displayList(words)}`;
}

/** @param count of all of them. */
function writeRuns(
  writer: SummaryWriter,
  runs: readonly ToldRun[],
  count: number,
  verdict: string,
  style: Style,
): void {
  for (const { seed, reason, reproduce } of runs.slice(0, shownMax)) {
    writer.line();
    writer.paragraph(`Seed ${seed} is ${verdict}: ${reason}.`, '', '  ', style);
    // Never wrapped: it is there to be copied.
    writer.line(`  ${asTyped(reproduce)}`);
  }
  if (count > shownMax) {
    writer.line();
    writer.line(`${plural(count - shownMax, 'more run')} ${verdict}: --json lists up to 100.`);
  }
}
