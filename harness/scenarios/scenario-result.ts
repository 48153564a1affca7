/** Checks how a scenario ended. harness/scenarios/scenario.ts describes its ops. */

import type { Checker, Verdict } from '../../checkers/checker.ts';
import { countFaults } from '../../checkers/properties/faults.ts';
import { connectivityOf } from '../../checkers/properties/majorities.ts';
import type { History } from '../../history/history.ts';
import { isClockFault } from '../spec/fault.ts';

/** The header with which a test command declares that it handles the failure of a request, as `attempt` does in a scenario. */
export const attemptHeader = 'Ftest-Attempt';

/** A request of the scenario that failed. */
export type FailedRequest = {
  /** A clause such as `POST /orders got 503`. */
  readonly text: string;
  /** Whether the status blames the request, as 404 does. */
  readonly isRefusal: boolean;
  /** Nanoseconds since the run began. */
  readonly startNs: number;
};

/** The value of the last op of a scenario that threw. */
export interface ScenarioError {
  readonly location?: string;
  readonly isNetworkError?: boolean;
  /**
   * Absent for a failed expectation and for a network error. `prepare` is any error in `prepare`, and `test` is one that the
   * application cannot cause. An HTTP client throws a `reply` because of a status. A TypeError or the like is `unexpected`.
   * `hold` replaces the outcome if a hold was not reached, or not released in time. `command` is the failure of a test command.
   */
  readonly kind?: 'prepare' | 'test' | 'reply' | 'unexpected' | 'hold' | 'command' | undefined;
  /** A connection of a test command that was open while faults could occur, and whose errors ftest cannot see. */
  readonly unwatchedConnection?: string;
  /** A request that failed just before the error. For a test command, the first that failed and was not an attempt. */
  readonly lastFailure?: FailedRequest;
  /** The last request before `eventually` that got a server error or no reply. */
  readonly earlierFailure?: FailedRequest;
  /** Set if the scenario had called `eventually` since it last injected a fault. */
  readonly isAfterHeal?: boolean;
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
  /** The message of the scenario's error, with its line breaks. `reason` has only its start, on one line. */
  readonly message?: string;
  /** Set if the test itself is wrong. */
  readonly isTestError?: boolean;
  /** Set if the run is unknown for a reason that its faults do not explain, so that it may hide a bug. */
  readonly isUnexplained?: boolean;
  /** The verdict that applies if the scenario passes in other runs. Present only after an unexpected error. */
  readonly ifOthersPass?: Verdict;
  /** Absent if the scenario uses only clients whose requests ftest does not see, or if it held the application. */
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
export const scenarioResult = (nodeIds: readonly string[], failsOnError: boolean): Checker => ({
  name: 'scenario',
  check(history) {
    const verdict = checkScenario(history, nodeIds);
    return (failsOnError && verdict.ifOthersPass) || verdict;
  },
});

const unknown = (reason: string): ScenarioVerdict => ({ valid: 'unknown', reason });
const unexplained = (reason: string): ScenarioVerdict => ({ ...unknown(reason), isUnexplained: true });

/** Pools hand out broken connections for a while after a fault. */
const aftermathNs = 5e9;

function checkScenario(history: History, nodeIds: readonly string[]): ScenarioVerdict {
  const ops = [...history.clientInvocations()];
  const line = ops.at(-1);
  const completion = line === undefined ? -1 : history.completionOf(line);
  const { type, value, error } = completion < 0 ? {} : history.op(completion);
  if (value === 'passed') return { valid: true };
  if (error === undefined) return unknown('the scenario did not finish');
  if (error === 'timeout' && type === 'info')
    return unexplained('the scenario did not finish: give its requests a timeout, or raise --op-timeout');

  const details = (value ?? {}) as ScenarioError;
  const { location, isNetworkError, kind, lastFailure, earlierFailure, isAfterHeal } = details;
  const place = location === undefined ? '' : ` at ${location}`;
  const violation = { valid: false, reason: `Scenario failed${place}: ${error}`, location, ops };
  const faultsEndNs = endOfFaults(history, nodeIds, completion);
  const hadFault = faultsEndNs > Number.NEGATIVE_INFINITY;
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
  if (kind === 'command')
    return (
      checkCommand(details, String(error), faultsEndNs) ?? { ...violation, reason: `The test command failed: ${error}` }
    );
  if (isNetworkError) {
    const reason = `the scenario did not catch a network error${place} (${error})`;
    return (lastFailure?.startNs ?? history.time(completion)) <= faultsEndNs + aftermathNs
      ? unknown(`${reason}. Faults cause such errors, so wrap the request in attempt, prepare, or eventually`)
      : unexplained(
          `${reason}, although no fault was active. Wrap the request in eventually to see whether the application recovers`,
        );
  }

  const threwAfter = ({ text }: FailedRequest): string =>
    `the scenario threw${place} (${error}) after ${text}. Faults can cause such failures, so check the reply before using it, or move the request into prepare or eventually`;
  if (type !== 'fail' && lastFailure !== undefined && isDuringFault(lastFailure, details, faultsEndNs))
    return unknown(threwAfter(lastFailure));
  const serverError = hadFault && lastFailure?.isRefusal === false ? lastFailure : undefined;
  if (type === 'fail' || kind === 'reply') {
    if (serverError === undefined) return violation;
    const advice = `${serverError.text} after a fault. If the application may fail then, move the request into prepare or eventually.`;
    return { ...violation, advice };
  }
  // The error may come from the application's state, or from the scenario's reading of a reply that a fault broke.
  const broken = hadFault ? earlierFailure : undefined;
  const doubt = serverError ?? (isAfterHeal ? undefined : broken);
  if (doubt !== undefined) return unexplained(threwAfter(doubt));

  const reason = `the scenario ended with an error that is not a failed expectation${place}: ${error}`;
  if (kind !== 'unexpected') return unknown(reason);
  const advice = broken && { advice: `Earlier, ${broken.text}. The scenario must allow for that under faults.` };
  return {
    ...unknown(
      `${reason}. It counts as a violation if the scenario passes in another run of --runs or explore, or with --fail-on-error`,
    ),
    ifOthersPass: { ...violation, ...advice },
  };
}

/** An exit code does not say why a command failed. Returns the verdict if a fault or a network error may be the reason. */
function checkCommand(
  { isNetworkError, lastFailure, unwatchedConnection }: ScenarioError,
  error: string,
  faultsEndNs: number,
): ScenarioVerdict | undefined {
  const failed = `the test failed (${error})`;
  const advice = `If the test handles that, send such requests with the header ${attemptHeader}: 1`;
  if (lastFailure !== undefined && lastFailure.startNs <= faultsEndNs + aftermathNs)
    return unknown(`${failed} after ${lastFailure.text}, which faults can cause. ${advice}`);
  if (isNetworkError)
    return unexplained(`${failed} after ${lastFailure?.text}, although no fault was active. ${advice}`);
  if (unwatchedConnection === undefined || faultsEndNs === Number.NEGATIVE_INFINITY) return undefined;
  return unknown(
    `${failed}, and a fault may have broken its ${unwatchedConnection}. Use such connections only before /prepared or after /eventually, or query through /sql`,
  );
}

/** A fault that has ended causes a refusal only by way of another request that it broke, such as a log-in. */
function isDuringFault(
  request: FailedRequest,
  { earlierFailure, isAfterHeal }: ScenarioError,
  faultsEndNs: number,
): boolean {
  const hasAftermath = !request.isRefusal || earlierFailure !== undefined;
  return !isAfterHeal && request.startNs <= faultsEndNs + (hasAftermath ? aftermathNs : 0);
}

/** Returns the last time before a line at which a fault was active, or -Infinity if none had been injected. */
function endOfFaults(history: History, nodeIds: readonly string[], line: number): number {
  const faults = Object.keys(countFaults(history, line));
  if (faults.length === 0) return Number.NEGATIVE_INFINITY;
  // Connectivity does not include clocks, whose effects also outlast their repair.
  if (faults.some(isClockFault)) return history.time(line);
  const intervals = connectivityOf(history, nodeIds).filter(({ from }) => from < line);
  const last = intervals.findLastIndex(
    ({ groups: [group] }) => group?.members.length !== nodeIds.length || !group.isFullyConnected || !group.isFaultFree,
  );
  return history.time(intervals[last + 1]?.from ?? line);
}
