/**
 * The Vitest integration: `faultTest` and `scenarioTest` run a system under faults, and matchers check histories and runs. A failure
 * message explains the violation and how to reproduce it.
 *
 *     import { faultTest } from 'ftest/vitest'
 *
 *     faultTest('the store is linearizable under partitions', { target: store, nemesis: ['partition'], runs: 20 })
 */
import { expect, type TestContext, test } from 'vitest';
import type { Verdict } from './checkers/checker.ts';
import type { Model } from './checkers/models/model.ts';
import { casRegister } from './checkers/models/register.ts';
import { type CheckHistoryOptions, type CheckTransactionsOptions, check } from './engine/check/check.ts';
import type { TestedRun } from './engine/runs/perform.ts';
import type { RunOptions } from './engine/runs/run.ts';
import type { Scenario } from './harness/scenarios/scenario.ts';
import { History } from './history/history.ts';
import type { Body } from './node-contract/message.ts';
import type { Description } from './node-contract/node.ts';
import type { RacesOptions } from './races/command/races.ts';
import { evidenceOf } from './reports/explain/verdict.ts';
import { renderSummary } from './reports/terminal/terminal.ts';
import { withOwnExpectations } from './test-runners/expectations.ts';
import { type FaultTest, type ScenarioTest, testFunctionsFor } from './test-runners/test-functions.ts';

export { casRegister, register } from './checkers/models/register.ts';
export type { FaultTest, ScenarioTest } from './test-runners/test-functions.ts';

/** The options of `toBeValid` for a history, which are the same as for `check`. */
export type HistoryOptions = CheckHistoryOptions | CheckTransactionsOptions;

interface FaultMatchers<R> {
  /** Asserts that a history is linearizable. The default model is a register with read, write, and cas. */
  toBeLinearizable(model?: Model | string): R;
  /** Asserts that a history, a run, or a verdict is valid. An unknown verdict fails, even with `not`. */
  toBeValid(options?: HistoryOptions): R;
}

declare module 'vitest' {
  // biome-ignore lint/suspicious/noExplicitAny: vitest's own type parameter, which a declaration has to repeat.
  interface Matchers<T = any> extends FaultMatchers<T> {}
}

const tests = testFunctionsFor({
  register(name, timeoutMs, perform) {
    test(name, { timeout: timeoutMs }, async ({ signal, task }) => {
      const adapt = (scenario: Scenario): Scenario =>
        withOwnExpectations(scenario, expect, (work) => throwingSoftFailures(task, work));
      const failure = await perform({ signal, adapt });
      if (failure !== undefined) expect.fail(failure);
    });
  },
});

/**
 * Registers a test that fails unless every run is valid. It stores the first failing run with its report and logs,
 * shrinks it if it ran in the simulator, and names the paths in the failure message.
 */
export function faultTest<State, Config, B extends Body, D extends Description>(
  name: string,
  options: FaultTest<State, Config, B, D> | (RunOptions<State, Config, B, D> & { readonly runs?: number }),
): void {
  tests.faultTest(name, options);
}

/** Registers a test that runs a scenario once with each seed, and fails as `faultTest` does. */
export function scenarioTest(name: string, options: ScenarioTest, scenario: Scenario): void {
  tests.scenarioTest(name, options, scenario);
}

/**
 * Registers a test that fails unless a search for races is valid. It races the requests of `scenario`, or otherwise those
 * of the test command or the target's scenarios.
 */
export function racesTest(name: string, options: RacesOptions, scenario?: Scenario): void {
  tests.racesTest(name, options, scenario);
}

/** Takes the failures of `expect.soft` during `work` from the test's result, and throws the first. */
async function throwingSoftFailures<Result>(
  { result }: TestContext['task'],
  work: () => Result | Promise<Result>,
): Promise<Result> {
  const { state = 'run', errors: { length: errorsBefore } = [] } = result ?? {};
  const throwFirst = (): void => {
    const [first] = result?.errors?.splice(errorsBefore) ?? [];
    if (result === undefined || first === undefined) return;
    result.state = state;
    throw Object.assign(new Error(first.message), { name: 'AssertionError', stack: first.stack });
  };
  try {
    return await work();
  } finally {
    throwFirst();
  }
}

expect.extend({
  toBeLinearizable(received: unknown, model: Model | string = casRegister()) {
    const verdict = check(historyIn(received, 'toBeLinearizable'), { workload: model });
    return matcherResult(verdict.valid, () => evidenceOf(verdict), 'linearizable', this.isNot);
  },
  toBeValid(received: unknown, options?: HistoryOptions) {
    if (isRun(received)) {
      const text = (): string => renderSummary(received, { colours: false, columns: 120 });
      return matcherResult(received.results.valid, text, 'valid', this.isNot);
    }
    if (isVerdict(received)) return matcherResult(received.valid, () => evidenceOf(received), 'valid', this.isNot);
    const history = historyIn(received, 'toBeValid');
    const verdict = options === undefined ? check(history) : check(history, options as CheckHistoryOptions);
    return matcherResult(verdict.valid, () => evidenceOf(verdict), 'valid', this.isNot);
  },
});

/** An unknown verdict fails both with and without `not`, because it proves neither outcome. */
function matcherResult(valid: Verdict['valid'], text: () => string, word: string, isNot: boolean) {
  const pass = valid === 'unknown' ? isNot : valid;
  const expected = `expected ${isNot ? 'a violation' : `it to be ${word}`}, but it is ${valid === 'unknown' ? 'unknown' : valid ? word : `not ${word}`}`;
  return { pass, message: () => `${expected}:\n\n${text()}` };
}

function historyIn(received: unknown, matcher: string): History {
  if (received instanceof History) return received;
  throw new TypeError(`${matcher} expects a History, as returned by readHistory, parseHistory, or run`);
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

const isRun = (value: unknown): value is TestedRun =>
  isObject(value) && isObject(value.results) && value.history instanceof History;

const isVerdict = (value: unknown): value is Verdict =>
  isObject(value) && (typeof value.valid === 'boolean' || value.valid === 'unknown');
