/**
 * Quick runs: any-order runs that stop at the time limit, so that thousands fit in a second. They skip the heal,
 * recovery, and final reads, and only the workload's checkers and the invariants examine them. A suspicious result must
 * be confirmed by a full run with the same seed, which begins with exactly the same steps and ops.
 */
import { checkSafely, type Validity, worst } from '../../checkers/checker.ts';
import type { Test } from '../../harness/parts/test.ts';
import type { Execution } from '../../harness/results/execution.ts';
import type { Results } from '../../harness/results/results.ts';
import type { Journal } from '../../harness/run/interfaces.ts';
import { type Registry, resolveTest } from '../../harness/run/resolved-test.ts';
import { interpret } from '../../harness/run/run.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { type History, HistoryBuilder } from '../../history/history.ts';
import { executeUntil } from '../../runtime/sim/any-order/any-order.ts';

type QuickResult = Pick<Results, 'valid' | 'coveragePoints' | 'nodeChanges' | 'faults'>;

const faults = { 'any-order': 1 };
const failedResult: QuickResult = { valid: false, coveragePoints: {}, nodeChanges: [], faults };

/** Quick runs are abandoned once more than this many, and more than half, were useless, as when few ops get a reply. */
const uselessMax = 4;

/** Performs quick runs of one spec with different seeds. */
export class QuickRuns {
  readonly #test: Test;
  /** Empty if the workload's checkers need a full run, in which case quick runs are pointless. */
  readonly #checkers: Test['checkers'];
  /** Without final reads, a full run would give the checkers no more evidence than a quick run. */
  readonly #hasFinalReads: boolean;
  #runCount = 0;
  /** The number of quick runs that were inconclusive or false alarms. */
  #useless = 0;

  /** @throws SpecError if `resolveTest` rejects the spec. */
  constructor(spec: TestSpec, registry: Registry) {
    this.#test = resolveTest(spec, registry);
    // A schedule with explicit ops makes the workload create checkers that do not expect final reads.
    const schedule = { file: '', options: [], faults: [], ops: [] };
    const setting = { ...this.#test, spec: { ...this.#test.spec, schedule } };
    const workload = registry.workloads.get(spec.workload);
    this.#checkers = workload?.checksAnyOps ? workload.create(setting).checkers : [];
    this.#hasFinalReads = workload?.create(this.#test).finalReads !== undefined;
  }

  /** Performs a quick run. Returns undefined if quick runs are impossible or have proved useless for this spec. */
  run(seed: number): QuickResult | undefined {
    if (this.#checkers.length === 0) return undefined;
    if (this.#useless > uselessMax && this.#useless * 2 > this.#runCount) return undefined;
    this.#runCount++;
    try {
      const { execution, history } = runUntilTimeLimit({ ...this.#test, spec: { ...this.#test.spec, seed } });
      const valid = execution.brokenInvariants.length > 0 ? false : this.#check(history);
      if (valid === 'unknown' && this.#hasFinalReads) this.#useless++;
      return { valid, coveragePoints: execution.coveragePoints, nodeChanges: execution.nodeChanges, faults };
    } catch {
      // A node threw. The full run will report the error.
      return failedResult;
    }
  }

  /** Records a false alarm: the full run had no violation. */
  recordFalseAlarm(): void {
    this.#useless++;
  }

  #check(history: History): Validity {
    return worst(this.#checkers.map((checker) => checkSafely(checker, history).valid));
  }
}

/** Executes an any-order run up to its time limit. Its steps and ops are a prefix of those of the full run. */
export function runUntilTimeLimit(test: Test): { readonly execution: Execution; readonly history: History } {
  const lines = new HistoryBuilder();
  const journal: Journal = { record: (op) => lines.push(op), log() {}, flush() {} };
  const execution = executeUntil(test.spec.timeLimitMs, {
    test,
    journal,
    begin: (view) => interpret(test, view, journal),
  });
  return { execution, history: lines.build() };
}
