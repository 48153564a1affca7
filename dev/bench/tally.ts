/** Aggregates the results of many runs of one target, independently of their order. */
import { type Quantiles, quantilesOf } from '../../checkers/properties/quantiles.ts';
import type { RecoveryVerdict } from '../../checkers/properties/recovery.ts';
import type { Results } from '../../harness/results/results.ts';

/** The total count of an event, and the number of runs in which it occurred. */
export interface Frequency {
  readonly total: number;
  readonly runs: number;
}

export class Tally {
  runs = 0;
  valid = 0;
  invalid = 0;
  /** The number of runs whose violations are all known limitations. They do not count as invalid. */
  knownLimitations = 0;
  unknown = 0;
  /** The number of runs without a verdict, because the harness or a node threw. */
  errors = 0;
  readonly ops = { invoke: 0, ok: 0, fail: 0, info: 0 };
  simulatedMs = 0;
  readonly #recoveryMs: number[] = [];
  readonly #coveragePoints = new Map<string, Frequency>();
  readonly #faults = new Map<string, Frequency>();

  add(results: Results): void {
    this.runs++;
    if (results.valid === 'unknown') this.unknown++;
    else if (results.valid) this.valid++;
    else if (results.expected === 'limit') this.knownLimitations++;
    else this.invalid++;
    for (const outcome of ['invoke', 'ok', 'fail', 'info'] as const) this.ops[outcome] += results.stats[outcome];
    this.simulatedMs += results.simulatedMs;
    const { recoveredAfterMs } = (results.checkers.recovery ?? {}) as Partial<RecoveryVerdict>;
    if (recoveredAfterMs !== undefined) this.#recoveryMs.push(recoveredAfterMs);
    count(this.#coveragePoints, results.coveragePoints);
    count(this.#faults, results.faults);
  }

  addError(): void {
    this.runs++;
    this.errors++;
  }

  /** The time from the heal until every client was served. Undefined if no run recovered. */
  get recoveryMs(): Quantiles | undefined {
    return quantilesOf(this.#recoveryMs);
  }

  coveragePoint(name: string): Frequency {
    return this.#coveragePoints.get(name) ?? { total: 0, runs: 0 };
  }

  /** The fault frequencies, sorted by name. */
  get faults(): readonly (readonly [name: string, frequency: Frequency])[] {
    return [...this.#faults].sort(([a], [b]) => (a < b ? -1 : 1));
  }
}

function count(frequencies: Map<string, Frequency>, counts: Readonly<Record<string, number>>): void {
  for (const [name, occurrences] of Object.entries(counts)) {
    if (occurrences === 0) continue;
    const { total, runs } = frequencies.get(name) ?? { total: 0, runs: 0 };
    frequencies.set(name, { total: total + occurrences, runs: runs + 1 });
  }
}
