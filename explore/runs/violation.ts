/** Classifies the violation of a run, so that findings can be compared. */

import type { Verdict } from '../../checkers/checker.ts';
import type { Finding } from '../../checkers/properties/findings.ts';
import type { RecoveryVerdict } from '../../checkers/properties/recovery.ts';
import type { AssertionsVerdict } from '../../harness/results/assertions.ts';
import { errorsChecker, kindOfError } from '../../harness/results/errors-without-faults.ts';
import type { NodeExit } from '../../harness/results/execution.ts';
import type { Headline, Results } from '../../harness/results/results.ts';
import { startUpChecker } from '../../harness/run/start-up.ts';

/** A violation that `explore` found. */
export interface Violation {
  /** The name of the checker that reported it. */
  readonly checker: string;
  /** The anomaly or invariant. Empty if the checker does not distinguish kinds. */
  readonly kind: string;
  /** The checker's explanation. */
  readonly reason: string;
  /** The message of a scenario's error, if it has several lines. */
  readonly message?: string;
  /** Whether clients could observe it, as a wrong reply or as an outage. */
  readonly isVisible: boolean;
  /** The `effect` of the headline, in a run of servers. */
  readonly effect?: NonNullable<Headline['effect']>;
  /** Set if it is a known limitation of the target. Shrinking never turns a bug into a known limitation. */
  readonly isLimit?: true;
  /** Set if the run ended with an unanswered request on a half-open connection. */
  readonly hasHalfOpenConnection?: true;
}

/** The checkers that examine liveness or internal state. All others examine the replies that clients received. */
const internalCheckers = new Set(['invariants', 'recovery', 'availability', 'nodes', 'convergence']);

/** These checkers are not internal, but say nothing about the data either. */
const otherCheckers = new Set(['thresholds', 'determinism', 'holds', errorsChecker, startUpChecker]);

export const isAboutReplies = (checker: string): boolean =>
  !internalCheckers.has(checker) && !otherCheckers.has(checker);

/** Ranks lost data lowest, then wrong data, then diverged replicas, then whatever else clients can observe. */
export function rankOf({ checker, isVisible, effect }: Violation): number {
  if (effect === 'lost-data') return -1;
  if (isAboutReplies(checker)) return 0;
  if (checker === 'convergence') return 1;
  return isVisible ? 2 : 3;
}

/** Whether the verdict says that clients went unserved for too long. */
const isOutage = (checker: string, verdict: Verdict): boolean =>
  checker === 'availability' ||
  (checker === 'recovery' && ((verdict as Partial<RecoveryVerdict>).notRecovered ?? []).length > 0);

/**
 * Returns the violation of a run, preferring lost data, then wrong data, and then an outage. Returns undefined if there is none. Known
 * limitations are ignored unless `includeLimitations` is set and the run has no other violation.
 */
export function violationOf(results: Results, includeLimitations = false): Violation | undefined {
  const { valid, expected, checkers, brokenInvariants, limitedCheckers = [] } = results;
  if (valid !== false || (expected === 'limit' && !includeLimitations)) return strictErrorOf(results);
  // A program fails `stats` if some kind of op never succeeded, as any program does in a short enough run.
  const violated = Object.keys(checkers).filter(
    (name) => checkers[name]?.valid === false && name !== 'stats' && !limitedCheckers.includes(name),
  );
  const outage = violated.find((name) => isOutage(name, checkers[name] as Verdict));
  const divergence = violated.find((name) => name === 'convergence');
  const effectOf = (name: string): Violation['effect'] =>
    results.clusterTrace !== undefined && results.headline?.checker === name ? results.headline.effect : undefined;
  const checker =
    violated.find((name) => effectOf(name) === 'lost-data') ??
    violated.find((name) => name === 'durable') ??
    violated.find(isAboutReplies) ??
    divergence ??
    violated.find((name) => !internalCheckers.has(name)) ??
    outage ??
    violated[0];
  if (checker === undefined) return undefined;
  const verdict = checkers[checker] as Verdict;
  const { reason = '', message } = verdict;
  const kind = (checker === 'invariants' ? brokenInvariants[0]?.name : kindOf(verdict)) ?? '';
  const isVisible = !internalCheckers.has(checker) || checker === outage;
  const hasHalfOpenConnection = results.halfOpenConnections?.some(({ isUnanswered }) => isUnanswered);
  const effect = effectOf(checker);
  return {
    checker,
    kind,
    reason,
    ...(checker === 'scenario' && typeof message === 'string' && message.includes('\n') && { message }),
    isVisible,
    ...(effect && { effect }),
    ...(expected === 'limit' ? { isLimit: true } : {}),
    ...(hasHalfOpenConnection && { hasHalfOpenConnection }),
  };
}

/** Returns a violation for each checker that the run has failed, except for known limitations. */
export const allViolationsOf = (results: Results): readonly Violation[] =>
  Object.entries(results.checkers).flatMap(
    ([name, verdict]) => violationOf({ ...results, checkers: { [name]: verdict } }) ?? [],
  );

/** With `--strict`, an error without a fault makes a run unknown, but it is a finding of a search. */
function strictErrorOf({ checkers, errorsWithoutFaults: [first] = [] }: Results): Violation | undefined {
  const reason = checkers[errorsChecker]?.reason;
  if (first === undefined || reason === undefined) return undefined;
  return { checker: errorsChecker, kind: kindOfError(first), reason, isVisible: true };
}

/** Returns the first invariant that the run broke, even if clients observed a violation too. */
export function invariantViolationOf(results: Results, includeLimitations = false): Violation | undefined {
  const { invariants } = results.checkers;
  return invariants && violationOf({ ...results, checkers: { invariants } }, includeLimitations);
}

/**
 * Returns the same kind for one key as for several. Otherwise shrinking could never remove the last op on another key.
 */
function kindOf({ findings, results, exits, violated, location }: Verdict): string | undefined {
  if (typeof location === 'string') return location;
  if (Array.isArray(violated)) return (violated as AssertionsVerdict['violated'])[0]?.message;
  if (Array.isArray(exits)) return uncaughtErrorOf(exits[0]);
  if (Array.isArray(findings)) return (findings as readonly Finding[])[0]?.kind;
  const keys = Array.isArray(results) ? (results as readonly { readonly verdict?: Verdict }[]) : [];
  const invalidVerdict = keys.find(({ verdict }) => verdict?.valid === false)?.verdict;
  return invalidVerdict && kindOf(invalidVerdict);
}

/** Identifies a crash by the error that Node printed last, without the numbers in it. */
const uncaughtErrorOf = ({ log }: NodeExit): string | undefined =>
  log.findLast((line) => /^\w*Error\b/.test(line))?.replace(/\d+/g, '#');

/** Whether two violations have the same checker and kind, and are equally visible to clients. Their ops and nodes may differ. */
export const isSameViolation = (a: Violation, b: Violation | undefined): boolean =>
  a.checker === b?.checker && a.kind === b.kind && a.isVisible === b.isVisible;
