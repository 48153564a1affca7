/** Measures a history's throughput and latency in a single pass. */
import { getOrInsert } from '../../checkers/group-by.ts';
import { type Quantiles, quantilesOf } from '../../checkers/properties/quantiles.ts';
import type { PageThroughput } from '../html/page-data.ts';
import { type Lines, type Outcome, outcomeOf } from './spans.ts';

/** Outcome counts and latency quantiles for one `f`. */
export interface Latency extends Readonly<Record<Outcome | 'invoke', number>> {
  readonly f: string;
  /** The quantiles cover only ok ops, and are undefined if there are none. */
  readonly quantilesNs: Quantiles | undefined;
}

export interface Measurements {
  readonly durationNs: number;
  readonly latencies: readonly Latency[];
  readonly throughput: PageThroughput;
}

const binsMax = 120;
const binWidthsMs = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000, 20_000, 60_000];

const binWidthMs = (durationMs: number): number =>
  binWidthsMs.find((width) => durationMs / width <= binsMax) ?? Math.ceil(durationMs / binsMax);

const newTally = () => ({ counts: { invoke: 0, ok: 0, fail: 0, info: 0, refused: 0 }, okNs: [] as number[] });

export function measure(lines: Lines): Measurements {
  let durationNs = 0;
  for (let index = Math.max(0, lines.length - 1000); index < lines.length; index++) {
    durationNs = Math.max(durationNs, lines.op(index).time);
  }
  const binMs = binWidthMs(durationNs / 1e6);
  const bins = Math.max(1, Math.ceil(durationNs / 1e6 / binMs));
  const counts = { binMs, ok: zeros(bins), fail: zeros(bins), info: zeros(bins), refused: zeros(bins) };
  const okNs = Array.from({ length: bins }, (): number[] => []);
  const tallies = new Map<string, ReturnType<typeof newTally>>();
  const startTimes = new Map<number, number>();
  for (let index = 0; index < lines.length; index++) {
    const op = lines.op(index);
    if (op.process === 'nemesis') continue;
    const tally = getOrInsert(tallies, op.f, newTally);
    if (op.type === 'invoke') {
      tally.counts.invoke++;
      startTimes.set(op.process, op.time);
      continue;
    }
    const bin = Math.min(bins - 1, Math.max(0, Math.floor(op.time / 1e6 / binMs)));
    const outcome = outcomeOf(op);
    tally.counts[outcome]++;
    counts[outcome][bin] = (counts[outcome][bin] ?? 0) + 1;
    const start = startTimes.get(op.process);
    startTimes.delete(op.process);
    if (op.type !== 'ok' || start === undefined) continue;
    const latencyNs = Math.max(0, op.time - start);
    tally.okNs.push(latencyNs);
    okNs[bin]?.push(latencyNs);
  }
  const quantiles = okNs.map(quantilesOf);
  const inMs = (name: keyof Quantiles): (number | null)[] =>
    quantiles.map((ofBin) => (ofBin === undefined ? null : Number((ofBin[name] / 1e6).toPrecision(3))));
  const throughput = { ...counts, medianMs: inMs('p50'), p99Ms: inMs('p99') };
  const latencies = [...tallies].map(([f, tally]) => ({ f, ...tally.counts, quantilesNs: quantilesOf(tally.okNs) }));
  return { durationNs, throughput, latencies };
}

const zeros = (length: number): number[] => Array.from({ length }, () => 0);
