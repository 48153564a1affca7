/** Checks how a scenario ended. harness/systems/scenario.ts describes its ops. */
import type { Checker } from '../checker.ts';
import { countFaults } from './faults.ts';

export const scenarioResult: Checker = {
  name: 'scenario',
  check(history) {
    const ops = [...history.clientInvocations()];
    const line = ops.at(-1);
    const completion = line === undefined ? -1 : history.completionOf(line);
    const { type, value, error } = completion < 0 ? {} : history.op(completion);
    if (value === 'passed') return { valid: true };
    if (error === undefined) return { valid: 'unknown', reason: 'the scenario did not finish' };
    if (error === 'timeout')
      return {
        valid: 'unknown',
        reason: 'the scenario did not finish: give its requests a timeout, or raise --op-timeout',
      };
    const { location, isNetworkError } = (value ?? {}) as { location?: string; isNetworkError?: boolean };
    const place = location === undefined ? '' : ` at ${location}`;
    if (type === 'fail') return { valid: false, reason: `Scenario failed${place}: ${error}`, location, ops };
    const isDueToFault = isNetworkError && Object.keys(countFaults(history)).length > 0;
    const reason = isDueToFault
      ? `the scenario did not catch a network error${place} (${error}). Faults cause such errors, so it is not a bug of the application: catch it, as with Promise.allSettled`
      : `the scenario ended with an error that is not a failed expectation${place}: ${error}`;
    return { valid: 'unknown', reason };
  },
};
