/**
 * Short runs without what makes them tests: thousands in a second. Clients ask under any order, and then it is over: no
 * heal, no recovery, no final reads, no verdict but that of the workload's own checkers and of the invariants. What
 * looks wrong is for a whole run with the same seed to decide, which begins with exactly these steps and ops.
 */
import { checkSafely, type Validity, worst } from '../checkers/checker.ts';
import type { Execution, Journal } from '../harness/ports.ts';
import { type Registry, resolveTest, type Test } from '../harness/resolved-test.ts';
import type { Results } from '../harness/results.ts';
import { interpret } from '../harness/run.ts';
import type { TestSpec } from '../harness/spec.ts';
import { type History, HistoryBuilder } from '../history/history.ts';
import { executeUntil } from '../runtime/stepped/any-order.ts';

type Sight = Pick<Results, 'valid' | 'marks' | 'nodeChanges' | 'faults'>;

const faults = { 'any-order': 1 };
const wrong: Sight = { valid: false, marks: {}, nodeChanges: [], faults };

/** Of runs in which hardly anybody is answered the beginning tells nothing. */
const uselessMax = 4;

/** At runs with one spec, which only differ in their seeds. */
export class FirstLooks {
  readonly #test: Test;
  /** None where they judge whole runs only: then there is nothing to be seen before the end. */
  readonly #checkers: Test['checkers'];
  /** Without them the end of a run shows its checkers no more than its beginning. */
  readonly #hasFinalReads: boolean;
  #looks = 0;
  /** That led to no verdict, or to a wrong one. */
  #useless = 0;

  /** Throws a SpecError as resolveTest does. */
  constructor(spec: TestSpec, registry: Registry) {
    this.#test = resolveTest(spec, registry);
    // Nothing is asked in the end, as where all ops are given.
    const schedule = { file: '', options: [], faults: [], ops: [] };
    const setting = { ...this.#test, spec: { ...this.#test.spec, schedule } };
    const workload = registry.workloads.get(spec.workload);
    this.#checkers = workload?.judgesAnyOps ? workload.create(setting).checkers : [];
    this.#hasFinalReads = workload?.create(this.#test).finalReads !== undefined;
  }

  /** Undefined once looks have turned out to say too little of such runs. */
  at(seed: number): Sight | undefined {
    if (this.#checkers.length === 0) return undefined;
    if (this.#useless > uselessMax && this.#useless * 2 > this.#looks) return undefined;
    this.#looks++;
    try {
      const { execution, history } = beginningOf({ ...this.#test, spec: { ...this.#test.spec, seed } });
      const valid = execution.brokenInvariants.length > 0 ? false : this.#judge(history);
      if (valid === 'unknown' && this.#hasFinalReads) this.#useless++;
      return { valid, marks: execution.marks, nodeChanges: execution.nodeChanges, faults };
    } catch {
      // A node has thrown: the whole run says what.
      return wrong;
    }
  }

  /** The whole run had no violation. */
  wasWrong(): void {
    this.#useless++;
  }

  #judge(history: History): Validity {
    return worst(this.#checkers.map((checker) => checkSafely(checker, history).valid));
  }
}

/** A run under any order up to its time limit, step by step and op by op as it is in the whole run. */
export function beginningOf(test: Test): { readonly execution: Execution; readonly history: History } {
  const lines = new HistoryBuilder();
  const journal: Journal = { record: (op) => lines.push(op), log() {}, flush() {} };
  const execution = executeUntil(test.spec.timeLimitMs, {
    test,
    journal,
    begin: (view) => interpret(test, view, journal),
  });
  return { execution, history: lines.build() };
}
