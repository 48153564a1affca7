/** Checks how a scenario ended. harness/systems/scenario.ts describes its ops. */
import type { History } from '../../history/history.ts';
import type { Checker, Verdict } from '../checker.ts';
import { countFaults } from './faults.ts';

/** A request that failed just before the scenario threw. */
export interface ErrorReply {
  /** A clause such as `POST /orders got 503`. */
  readonly text: string;
  /** Whether the status blames the request, as 404 does. */
  readonly isRefusal: boolean;
}

/** The value of the last op of a scenario that threw. */
export interface ScenarioError {
  readonly location?: string;
  readonly isNetworkError?: boolean;
  /**
   * Absent for a failed expectation and for a network error. `prepare` is any error in `prepare`, and `test` is one that the
   * application cannot cause. An HTTP client throws a `reply` because of a status. A TypeError or the like is `unexpected`.
   * `hold` replaces the outcome if a hold was not reached, or not released in time.
   */
  readonly kind?: 'prepare' | 'test' | 'reply' | 'unexpected' | 'hold' | undefined;
  readonly errorReply?: ErrorReply;
}

/** The number of a scenario's requests to the application after `prepare`. */
export interface RequestCounts {
  readonly sent: number;
  /** Those with a reply other than a 404 or a server error. */
  readonly answered: number;
  /** Those that got a server error or no reply while faults were being injected. */
  readonly disturbed: number;
  /** The distinct methods and paths, without their ids, that succeeded before `eventually`. */
  readonly servedKinds: number;
}

export interface ScenarioVerdict extends Verdict {
  /** Set if the test itself is wrong. */
  readonly isTestError?: boolean;
  /** The verdict that applies if the scenario passes in other runs. Present only after an unexpected error. */
  readonly ifOthersPass?: Verdict;
  /** Absent if the scenario uses clients whose requests ftest does not see. */
  readonly requests?: RequestCounts;
  /** The time for which the nemeses could inject faults, in milliseconds. */
  readonly faultPeriodMs?: number;
  /** The ways in which the scenario tested less than it seems to, one sentence each. */
  readonly gaps?: readonly ScenarioGap[];
}

export interface ScenarioGap {
  /** `misuse` is a flaw in the scenario's code. Another run can make up for the other kinds. */
  readonly kind: 'no-success' | 'no-overlap' | 'late-requests' | 'misuse';
  readonly warning: string;
}

/** Returns undefined if the run had no scenario. */
export const scenarioVerdictOf = (run: {
  readonly checkers: Readonly<Record<string, Verdict>>;
}): ScenarioVerdict | undefined => run.checkers.scenario;

/** @param failsOnError Whether an unexpected error is a violation, because the scenario is known to pass in other runs. */
export const scenarioResult = (failsOnError: boolean): Checker => ({
  name: 'scenario',
  check(history) {
    const verdict = checkScenario(history);
    return (failsOnError && verdict.ifOthersPass) || verdict;
  },
});

const unknown = (reason: string): ScenarioVerdict => ({ valid: 'unknown', reason });

function checkScenario(history: History): ScenarioVerdict {
  const ops = [...history.clientInvocations()];
  const line = ops.at(-1);
  const completion = line === undefined ? -1 : history.completionOf(line);
  const { type, value, error } = completion < 0 ? {} : history.op(completion);
  if (value === 'passed') return { valid: true };
  if (error === undefined) return unknown('the scenario did not finish');
  if (error === 'timeout' && type === 'info')
    return unknown('the scenario did not finish: give its requests a timeout, or raise --op-timeout');

  const { location, isNetworkError, kind, errorReply } = (value ?? {}) as ScenarioError;
  const place = location === undefined ? '' : ` at ${location}`;
  const violation = { valid: false, reason: `Scenario failed${place}: ${error}`, location, ops };
  const hadFault = Object.keys(countFaults(history, completion)).length > 0;
  if (kind === 'prepare') {
    const advice = hadFault ? '. Faults had begun before it, so call prepare first' : '';
    return {
      ...unknown(`prepare failed${place}, which is an error of the test: ${error}${advice}`),
      isTestError: true,
    };
  }
  if (kind === 'hold') {
    const note = hadFault ? '. This run had faults, which can stop or delay a request' : '';
    return unknown(`${location === undefined ? '' : `${location}: `}${error}${note}`);
  }
  if (kind === 'test') return { ...unknown(`the test has an error${place}: ${error}`), isTestError: true };
  if (isNetworkError && hadFault) {
    return unknown(
      `the scenario did not catch a network error${place} (${error}). Faults cause such errors, so it is not a bug of the application: wrap the request in attempt, or in prepare or eventually`,
    );
  }
  // Broken connections can still cause server errors after the heal, but not refusals.
  const isHealed = ops.length > 1 && history.value(history.completionOf(ops.at(-2) as number)) === 'heal';
  const isExcused = hadFault && errorReply !== undefined && !(errorReply.isRefusal && isHealed);
  if (type === 'fail') {
    if (!isExcused || errorReply.isRefusal) return violation;
    const advice = `${errorReply.text} after a fault. If the application may fail then, move the request into prepare or eventually.`;
    return { ...violation, advice };
  }
  if (isExcused) {
    return unknown(
      `the scenario threw${place} (${error}) after ${errorReply.text}. Faults cause such failures, so it is not a bug of the application: check the reply before using it, or move the request into prepare or eventually`,
    );
  }
  if (kind === 'reply') return violation;
  const reason = `the scenario ended with an error that is not a failed expectation${place}: ${error}`;
  if (kind !== 'unexpected') return unknown(reason);
  return {
    ...unknown(
      `${reason}. It counts as a violation if the scenario passes in another run of --runs or explore, or with --fail-on-error`,
    ),
    ifOthersPass: violation,
  };
}
