import { failCode, type History, infoCode, okCode } from '../../history/history.ts';
import { isRefusal, isUnsupported } from '../../history/refusal.ts';
import { formatValue } from '../../history/value.ts';
import type { Checker, Verdict } from '../checker.ts';
import { lineOfHeal } from './phases.ts';
import { type Quantiles, quantilesOf } from './quantiles.ts';

/** Op counts by outcome. An op that never completed counts as `info`. */
interface Counts {
  readonly invoke: number;
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
  /** The failures that were caused by a precondition, as when a cas finds a different value. */
  readonly refused: number;
}

/** Nearest-rank latency quantiles of successful ops, in nanoseconds. */
type Latencies = Omit<Quantiles, 'min'>;

export interface StatsVerdict extends Verdict, Counts {
  /** Counts per `f`, in order of first appearance. `latencyNs` requires a successful op and timestamps. */
  readonly byF: Readonly<Record<string, Counts & { readonly latencyNs?: Latencies }>>;
}

/** An `f` counts as untested if it was invoked this many times without success. */
const triesMin = 10;

/** The maximum length of a quoted error. */
const errorLengthMax = 200;

/**
 * Reports the outcomes and latencies of client ops. The verdict is unknown if no op succeeded, overall or for some `f`.
 * An `f` that the system reports as unsupported is exempt, even if other attempts hit nodes that were down.
 */
export function stats(options: StatsOptions = {}): Checker {
  return { name: 'stats', check: (history) => checkStats(history, options) };
}

export interface StatsOptions {
  /**
   * Whether an `f` that never succeeds is a violation, as in Jepsen's `stats`, even if it is unsupported. Defaults to
   * false.
   */
  readonly mustSucceed?: boolean;
}

export function checkStats(history: History, { mustSucceed = false }: StatsOptions = {}): StatsVerdict {
  const total = { invoke: 0, ok: 0, fail: 0, info: 0, refused: 0 };
  const tallies = new Map<string, Tally>();
  const { fIds, types, pairs, times } = history;
  const tallyOf: Tally[] = [];
  const heal = lineOfHeal(history);
  for (const line of history.clientInvocations()) {
    const f = fIds[line]!;
    let tally = tallyOf[f];
    if (tally === undefined) {
      tally = {
        counts: { invoke: 0, ok: 0, fail: 0, info: 0, refused: 0 },
        latencies: [],
        unsupported: 0,
        invokedUnderLoad: 0,
        okUnderLoad: 0,
      };
      tallyOf[f] = tally;
      tallies.set(history.f(line), tally);
    }
    const completion = pairs[line]!;
    const outcome = outcomeOf(completion < 0 ? infoCode : types[completion]!);
    tally.counts.invoke++;
    tally.counts[outcome]++;
    if (line < heal) tally.invokedUnderLoad++;
    if (line < heal && outcome === 'ok') tally.okUnderLoad++;
    total.invoke++;
    total[outcome]++;
    if (outcome === 'fail' && isRefusal(history.error(completion))) {
      tally.counts.refused++;
      total.refused++;
    }
    if (outcome === 'fail' && isUnsupported(history.error(completion))) tally.unsupported++;
    const latency = outcome === 'ok' ? times[completion]! - times[line]! : Number.NaN;
    if (latency >= 0) tally.latencies.push(latency);
  }
  const reason = reasonOf(history, total, tallies, mustSucceed);
  const failingValidity = mustSucceed && total.invoke > 0 ? false : 'unknown';
  const byF = Object.fromEntries([...tallies].map(([f, tally]) => [f, summaryOf(tally)]));
  return {
    valid: reason === undefined ? true : failingValidity,
    ...(reason === undefined ? {} : { reason }),
    ...total,
    byF,
  };
}

interface Tally {
  readonly counts: { -readonly [Name in keyof Counts]: number };
  readonly latencies: number[];
  unsupported: number;
  /** The number of ops invoked before the heal, and how many of them succeeded. */
  invokedUnderLoad: number;
  okUnderLoad: number;
}

const outcomeOf = (type: number): 'ok' | 'fail' | 'info' =>
  type === okCode ? 'ok' : type === failCode ? 'fail' : 'info';

function reasonOf(
  history: History,
  total: Counts,
  tallies: ReadonlyMap<string, Tally>,
  mustSucceed: boolean,
): string | undefined {
  if (total.ok === 0)
    return `no op succeeded (${total.invoke} invoked${commonestError(history)}), so nothing was tested`;
  if (!succeededUnderLoad(history)) return 'no op succeeded before the heal, so nothing was tested';
  // A failed precondition shows that the system served the request.
  const isAnswered = ({ counts, unsupported }: Tally): boolean => (mustSucceed ? counts.refused : unsupported) > 0;
  const neverSucceeded = [...tallies].filter(
    ([, tally]) => tally.counts.ok === 0 && tally.counts.invoke >= triesMin && !isAnswered(tally),
  );
  if (neverSucceeded.length > 0)
    return neverSucceeded.map(([f, { counts }]) => `no ${f} succeeded (${counts.invoke} invoked)`).join(', ');
  // Recovery probes do not count, because they use separate keys.
  const failedUnderLoad = [...tallies].filter(
    ([, tally]) => tally.okUnderLoad === 0 && tally.invokedUnderLoad >= triesMin && !isAnswered(tally),
  );
  if (mustSucceed || failedUnderLoad.length === 0) return undefined;
  return failedUnderLoad
    .map(([f, { invokedUnderLoad }]) => `no ${f} succeeded before the heal (${invokedUnderLoad} invoked)`)
    .join(', ');
}

/** Returns a clause that names the most frequent error, or an empty string if there were no errors. */
function commonestError(history: History): string {
  const counts = new Map<string, number>();
  for (const line of history.clientInvocations()) {
    const completion = history.completionOf(line);
    const error = completion < 0 ? undefined : history.error(completion);
    if (error !== undefined && error !== null) {
      const text = typeof error === 'string' ? error : formatValue(error);
      counts.set(text, (counts.get(text) ?? 0) + 1);
    }
  }
  const [first] = [...counts].sort(([, a], [, b]) => b - a);
  return first === undefined ? '' : `, most often with the error ${JSON.stringify(first[0].slice(0, errorLengthMax))}`;
}

/** Whether an op succeeded before the `heal` phase, if any. Later ops only observe the final state. */
function succeededUnderLoad(history: History): boolean {
  const end = lineOfHeal(history);
  for (let line = 0; line < end; line++) if (history.types[line] === okCode && history.isClient(line)) return true;
  return false;
}

function summaryOf({ counts, latencies }: Tally): Counts & { latencyNs?: Latencies } {
  if (latencies.length === 0) return counts;
  const { min: _, ...latencyNs } = quantilesOf(latencies)!;
  return { ...counts, latencyNs };
}
