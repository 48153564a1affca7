/** Applies `expect.assertions` and `expect.hasAssertions` to each run of a scenario. Vitest and Jest apply them to the whole test. */

import type { Scenario, ScenarioContext } from '../harness/scenarios/scenario.ts';

interface ExpectState {
  assertionCalls: number;
  expectedAssertionsNumber: number | null;
  isExpectingAssertions: boolean;
}

/** The part of `expect` that both runners have. */
export interface CountingExpect {
  getState(): {
    readonly assertionCalls: number;
    readonly expectedAssertionsNumber?: number | null;
    readonly isExpectingAssertions?: boolean;
  };
  setState(state: Partial<ExpectState>): void;
}

type Guard = <Result>(work: () => Result | Promise<Result>) => Result | Promise<Result>;

/** @param guard Surrounds the scenario, and each call of a check of `eventually`. */
export function withOwnExpectations(
  scenario: Scenario,
  expect: CountingExpect,
  guard: Guard = (work) => work(),
): Scenario {
  return async (context) => {
    const callsBefore = expect.getState().assertionCalls;
    const eventually: ScenarioContext['eventually'] = (check, options) => {
      if (typeof check !== 'function') return context.eventually(check, options);
      const { assertionCalls } = expect.getState();
      return context.eventually(() => {
        // The assertions of a check that is retried count once.
        expect.setState({ assertionCalls });
        return guard(check);
      }, options);
    };
    try {
      await guard(() => scenario({ ...context, eventually }));
      const { assertionCalls, expectedAssertionsNumber, isExpectingAssertions } = expect.getState();
      const calls = assertionCalls - callsBefore;
      // A wrong count may be the test's error or the application's, so it is not an AssertionError.
      if (calls !== (expectedAssertionsNumber ?? calls) || (isExpectingAssertions && calls === 0))
        throw new RangeError(`expected ${expectedAssertionsNumber ?? 'some'} assertions in this run, but got ${calls}`);
    } finally {
      expect.setState({ expectedAssertionsNumber: null, isExpectingAssertions: false });
    }
  };
}
