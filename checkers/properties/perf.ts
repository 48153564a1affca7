/** Measures outcomes, throughput, and latency, overall and per time window (Jepsen, checker/perf.clj). */

import { failCode, type History, okCode } from '../../history/history.ts';
import type { Checker, Verdict } from '../checker.ts';
import { getOrInsert } from '../group-by.ts';
import { verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { type Quantiles, quantilesOf } from './quantiles.ts';

export interface PerfOptions {
  /** The window length. Defaults to 10 s, and is doubled until there are at most 1,000 windows. */
  readonly windowNs?: number;
}

/** Op counts by outcome. `info` includes ops that never completed. */
export interface Measure {
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
  readonly okPerSecond?: number;
  /** The latency of successful ops. */
  readonly latencyNs?: Quantiles;
}

export interface PerfWindow {
  readonly fromNs: number;
  readonly byF: Readonly<Record<string, Measure>>;
}

export interface PerfVerdict extends Verdict {
  /** 0 if the history has no timestamps. */
  readonly durationNs: number;
  /** Per f, in the order of first appearance. */
  readonly byF: Readonly<Record<string, Measure>>;
  readonly windowNs: number;
  /** Ops by invocation time. Empty windows are omitted, and a history without timestamps has none. */
  readonly windows: readonly PerfWindow[];
}

const windowNsDefault = 10e9;
const windowsMax = 1000;

/** Never invalid, and unknown if no op succeeded. Takes O(n log n) time. */
export function checkPerf(history: History, options: PerfOptions = {}): PerfVerdict {
  const { startNs, endNs } = spanOf(history);
  const durationNs = endNs - startNs;
  let windowNs = options.windowNs ?? windowNsDefault;
  if (!(windowNs > 0)) throw new TypeError(`windowNs must be greater than 0, got ${windowNs}`);
  while (durationNs / windowNs >= windowsMax) windowNs *= 2;

  const total = new Map<string, Sample>();
  const windows = new Map<number, Map<string, Sample>>();
  let ok = 0;
  for (const invocation of history.clientInvocations()) {
    const f = history.f(invocation);
    const completion = history.completionOf(invocation);
    const type = completion < 0 ? undefined : history.types[completion];
    if (type === okCode) ok++;
    const invokedNs = history.time(invocation);
    const latencyNs = type === okCode ? history.time(completion) - invokedNs : Number.NaN;
    sampleOf(total, f).add(type, latencyNs);
    if (!Number.isFinite(invokedNs)) continue;
    const index = Math.floor((invokedNs - startNs) / windowNs);
    const window = getOrInsert(windows, index, () => new Map());
    sampleOf(window, f).add(type, latencyNs);
  }
  const measures = (samples: ReadonlyMap<string, Sample>, lengthNs: number): Record<string, Measure> =>
    Object.fromEntries([...samples].map(([f, sample]) => [f, sample.measure(lengthNs)]));
  const sortedWindows = [...windows].sort(([a], [b]) => a - b);
  const invoked = history.clientInvocations().length;
  return {
    ...verdictFrom(undefined, {
      untested: ok === 0 ? `no op succeeded (${invoked} invoked), so nothing was tested` : undefined,
    }),
    durationNs,
    byF: measures(total, durationNs),
    windowNs,
    windows: sortedWindows.map(([index, samples]) => ({
      fromNs: startNs + index * windowNs,
      // The last window ends with the history.
      byF: measures(samples, Math.min(windowNs, endNs - startNs - index * windowNs)),
    })),
  };
}

export const perf = (options: PerfOptions = {}): Checker => ({
  name: 'perf',
  check: (history) => checkPerf(history, options),
});

export const perfProperty: Property = {
  name: 'perf',
  summary: 'Reports throughput and latency, overall and per time window. Accepts any ops and is never invalid.',
  fs: [],
  checker: () => perf(),
  checkedFor: 'rates and latencies',
};

class Sample {
  #ok = 0;
  #fail = 0;
  #info = 0;
  readonly #latencies: number[] = [];

  add(type: number | undefined, latencyNs: number): void {
    if (type === okCode) this.#ok++;
    else if (type === failCode) this.#fail++;
    else this.#info++;
    if (latencyNs >= 0) this.#latencies.push(latencyNs);
  }

  measure(lengthNs: number): Measure {
    const latencyNs = quantilesOf(this.#latencies);
    return {
      ok: this.#ok,
      fail: this.#fail,
      info: this.#info,
      ...(lengthNs > 0 ? { okPerSecond: this.#ok / (lengthNs / 1e9) } : {}),
      ...(latencyNs === undefined ? {} : { latencyNs }),
    };
  }
}

const sampleOf = (samples: Map<string, Sample>, f: string): Sample => getOrInsert(samples, f, () => new Sample());

/** Returns the minimum and maximum time. Timestamps in third-party histories may go backwards. */
function spanOf({ times }: History): { readonly startNs: number; readonly endNs: number } {
  let startNs = Number.POSITIVE_INFINITY;
  let endNs = Number.NEGATIVE_INFINITY;
  for (const time of times) {
    if (time < startNs) startNs = time;
    if (time > endNs) endNs = time;
  }
  return endNs >= startNs ? { startNs, endNs } : { startNs: 0, endNs: 0 };
}
