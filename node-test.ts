/**
 * The integration with `node:test`. It has the functions of `ftest/vitest`, without the matchers.
 *
 *     import { scenarioTest } from 'ftest/node-test'
 */
import { test } from 'node:test';
import { type TestFunctions, testFunctionsFor } from './test-runners/test-functions.ts';

export type { FaultTest, ScenarioTest } from './test-runners/test-functions.ts';

export const { faultTest, scenarioTest, racesTest }: TestFunctions = testFunctionsFor({
  register(name, timeoutMs, perform) {
    void test(name, { timeout: timeoutMs }, async ({ signal }) => {
      const failure = await perform({ signal });
      if (failure !== undefined) throw new Error(failure);
    });
  },
});
