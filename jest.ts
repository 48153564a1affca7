/**
 * The Jest integration, for CommonJS and ES modules. It has the functions of `ftest/vitest`, without the matchers.
 *
 *     const { scenarioTest } = require('ftest/jest')
 */

import type { Scenario } from './harness/scenarios/scenario.ts';
import type { ServerDefinition } from './harness/systems/server-definition.ts';
import type { CountingExpect } from './test-runners/expectations.ts';
import { intoSandbox, loadOutside } from './test-runners/jest-sandbox.ts';
import type { TestFunctions } from './test-runners/test-functions.ts';

export type { FaultTest, ScenarioTest } from './test-runners/test-functions.ts';

/** Jest answers this itself, even if `injectGlobals` is off. */
const { expect, test } = require('@jest/globals') as {
  readonly expect: CountingExpect;
  test(name: string, perform: () => Promise<void>, timeoutMs: number): void;
};

const { defineTarget, testFunctionsFor, withOwnExpectations } = loadOutside();

const tests = testFunctionsFor({
  register(name, timeoutMs, perform) {
    const adapt = (scenario: Scenario): Scenario => withOwnExpectations(withSandboxValues(scenario), expect);
    const performOrThrow = async (): Promise<void> => {
      const failure = await perform({ signal: AbortSignal.timeout(timeoutMs), adapt });
      // The frames of this file would only add noise.
      if (failure !== undefined) throw Object.assign(new Error(failure), { stack: failure });
    };
    test(name, performOrThrow, timeoutMs);
  },
  warn: (text) => console.warn(text),
});

const withSandboxValues =
  (scenario: Scenario): Scenario =>
  (context) =>
    scenario({
      ...context,
      sql: async (...args) => intoSandbox(await context.sql(...args)),
      calls: (host) => intoSandbox(context.calls(host)),
      mail: () => intoSandbox(context.mail()),
    });

/** An ES module that imports 'ftest' gets a copy in the sandbox, whose code for databases could not run in the simulator. */
function withOutsideTarget<Options extends { readonly target: unknown }>(options: Options): Options {
  const { target } = options;
  const hasDatabases = typeof target === 'object' && target !== null && 'databases' in target;
  return hasDatabases ? { ...options, target: defineTarget(target as ServerDefinition) } : options;
}

export const faultTest: TestFunctions['faultTest'] = (name, options) =>
  tests.faultTest(name, withOutsideTarget(options));

export const scenarioTest: TestFunctions['scenarioTest'] = (name, options, scenario) =>
  tests.scenarioTest(name, withOutsideTarget(options), scenario);

export const racesTest: TestFunctions['racesTest'] = (name, options, scenario) =>
  tests.racesTest(name, withOutsideTarget(options), scenario);
