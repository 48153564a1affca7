import type { History } from '../../history/history.ts';
import { formatValue, type Value } from '../../history/value.ts';
import type { Checker, Validity, Verdict } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { type Explained, explainedBy, explanationOf } from '../explained.ts';
import { type Calls, RETURNED } from '../models/calls.ts';
import { failedWriteClause } from '../models/failed-writes.ts';
import { inferInitialValue } from '../models/infer-initial-value.ts';
import { initialValueByKey, isUnknown, unknownValue } from '../models/initial-values.ts';
import { objectsOf } from '../models/objects.ts';
import type { RegisterOptions } from '../models/register.ts';
import { registerWords } from '../models/register-wording.ts';
import {
  type Finding,
  type GuaranteeResult,
  type Inconclusive,
  monotonicReads,
  monotonicWrites,
  readYourWrites,
  type SessionGuarantee,
  writesFollowReads,
} from './guarantees.ts';
import { NONE, UNWRITTEN, type Versions, versionsOf } from './versions.ts';

/** The result of checking a session guarantee. It is plain JSON. */
export interface SessionVerdict extends Verdict {
  /** The guarantee that was checked. */
  readonly guarantee: SessionGuarantee;
  /** A note that each key was checked separately. */
  readonly note: string;
  /** The number of registers checked. */
  readonly keys: number;
  /** The number of client ops in the history, including failed ones. */
  readonly ops: number;
  /** The registers that violate the guarantee, earliest first. At most ten. */
  readonly failures: readonly SessionFailure[];
  /** The registers for which the history is inconclusive. At most ten. */
  readonly undecided: readonly { readonly key: Value; readonly reason: string }[];
}

/** The counterexample for one register that violates a session guarantee. */
export interface SessionFailure extends Explained {
  /** The register's key, or null if there is a single register. */
  readonly key: Value;
  /** The invocation lines of the violating ops and of the writes that they read, in ascending order. */
  readonly conflict: readonly number[];
  /** A value that was read but never written, and so may be the initial value. */
  readonly firstValue?: Value;
}

const listedMax = 10;

const guaranteeChecks: Readonly<Record<SessionGuarantee, (versions: Versions) => GuaranteeResult>> = {
  'read-your-writes': readYourWrites,
  'monotonic-reads': monotonicReads,
  'monotonic-writes': monotonicWrites,
  'writes-follow-reads': writesFollowReads,
};

/**
 * Creates a checker for a session guarantee on registers (Terry et al. 1994; Viotti and Vukolić 2016, section 3.3;
 * jepsen.io/consistency). A session is a process, and each key is checked separately. These rules apply to all four
 * guarantees:
 *
 * - As in those papers, a register's versions are assumed to have one fixed order that all replicas follow. It need not
 *   match real time.
 * - Versions are observed only through reads, and a client cannot distinguish a reordered write from a non-monotonic
 *   read. Monotonic writes and writes-follow-reads therefore use only readers whose reads of the key appear monotonic.
 *   A reported violation may still be caused by a violation of monotonic reads.
 * - Writes to a key must have distinct values that differ from the initial one, so that a read identifies its write.
 *   Ambiguous reads are ignored, and the verdict is unknown unless the other reads show a violation.
 * - A read of a value that was never written, or written only by a failed op, violates every guarantee.
 * - An unknown initial value is assumed to differ from all written values.
 * - A crashed write may have taken effect. It creates a version, but its process is not required to see it.
 *
 * A system that provides the guarantee, and monotonic reads if they are needed, is never reported invalid. A system
 * that does not may still pass. The check throws a ModelMismatch for ops other than read, write, and cas. It takes
 * near-linear time: seconds for a million ops.
 */
export function session(guarantee: SessionGuarantee, options: RegisterOptions = {}): Checker {
  return { name: guarantee, check: (history) => checkSession(history, guarantee, options) };
}

/** Checks a history for a session guarantee. See `session`. */
export function checkSession(
  history: History,
  guarantee: SessionGuarantee,
  options: RegisterOptions = {},
): SessionVerdict {
  const { keys, calls, ops } = objectsOf(history);
  const failures: SessionFailure[] = [];
  const undecided: { key: Value; reason: string }[] = [];
  const initialOf = initialValueByKey(options.initial, keys);
  calls.forEach((keyCalls, object) => {
    const versions = versionsOf(keyCalls, {
      ...options,
      initial: resolveInitial(keyCalls, initialOf(keys[object]!), options),
    });
    const explainer = explainerFor(history, keys[object]!, versions);
    const unwritten = versions.read.indexOf(UNWRITTEN);
    if (unwritten >= 0) {
      failures.push(explainer.unwritten(unwritten));
      return;
    }
    const { violation, inconclusive } = guaranteeChecks[guarantee](versions);
    if (violation !== undefined) failures.push(explainer.violation(violation));
    else if (versions.ambiguous.length > 0) undecided.push({ key: keys[object]!, reason: explainer.ambiguous() });
    else if (inconclusive !== undefined)
      undecided.push({ key: keys[object]!, reason: explainer.inconclusive(inconclusive) });
  });

  failures.sort((a, b) => a.conflict.at(-1)! - b.conflict.at(-1)!);
  const valid: Validity = failures.length > 0 ? false : undecided.length > 0 ? 'unknown' : true;
  const note = `${guarantee} is checked on each key separately; use the causal model to check dependencies across keys`;
  const counts = { guarantee, note, keys: keys.length, ops };
  const evidence = { failures: failures.slice(0, listedMax), undecided: undecided.slice(0, listedMax) };
  if (valid === true) return { valid, ...counts, ...evidence };
  return { valid, reason: reasonOf(guarantee, failures, undecided), ...counts, ...evidence };
}

/**
 * Resolves the initial value. An unknown one becomes a value that was read but never written, or else a placeholder.
 */
function resolveInitial(
  calls: Calls,
  givenInitial: Value | undefined,
  { nilReadIsUnknown = false }: RegisterOptions,
): Value {
  if (!isUnknown(givenInitial)) return givenInitial ?? null;
  const { value, isCertain } = inferInitialValue(calls, nilReadIsUnknown, false);
  return isCertain ? value! : unknownValue;
}

function reasonOf(
  guarantee: SessionGuarantee,
  failures: readonly SessionFailure[],
  undecided: readonly { readonly reason: string }[],
): string {
  const [failure] = failures;
  if (failure === undefined) {
    const remainder = undecided.length > 1 ? `, and ${undecided.length - 1} more` : '';
    return `${undecided[0]!.reason}${remainder}`;
  }
  const otherFailures = failures.length > 1 ? ` (and ${failures.length - 1} more)` : '';
  return `${describeKey(failure.key)}${otherFailures} violates ${guarantee}: ${explanationOf(failure).at(-1)!}`;
}

const describeKey = (key: Value): string => (key === null ? 'the register' : `key ${formatValue(key)}`);

/** Turns the findings on one register into sentences. */
function explainerFor(history: History, key: Value, versions: Versions) {
  const { calls, read, writer } = versions;
  return { unwritten, violation, ambiguous, inconclusive };

  function unwritten(call: number): SessionFailure {
    const value = registerWords.expects!(calls, call)!;
    const failedClause = failedWriteClause(history, key, value);
    const sentence = `${describeCall(call)}, but nothing ever wrote ${formatValue(value)}${failedClause}.`;
    return { ...failure([call], [sentence]), firstValue: value };
  }

  function violation(finding: Finding): SessionFailure {
    switch (finding.kind) {
      case 'first': {
        const { earlier, later } = finding;
        const sequence = `${describeCall(earlier)} and then ${pastTense(later)}`;
        return failure([earlier, later], [`${sequence}, which is the initial value.`]);
      }
      case 'cycle': {
        const steps = finding.steps.map(({ version, earlier, later }) => {
          const order = `${value(version)} comes before ${value(versions.read[later]!)}`;
          return `${describeCall(earlier)} and then ${pastTense(later)}, so ${order}.`;
        });
        const values = finding.steps.map(({ version }) => value(version));
        const last = `No order of the versions ${formatList(values)} satisfies all of these constraints.`;
        return failure(
          finding.steps.flatMap(({ earlier, later }) => [earlier, later]),
          [...steps, last],
        );
      }
      case 'order': {
        const { before, after, sawAfter, sawBefore } = finding;
        const first =
          before === after ? `${describeCall(after)}.` : `${describeCall(before)} and then ${pastTense(after)}.`;
        const second = `${describeCall(sawAfter)} and then ${pastTense(sawBefore)}, which is the opposite order.`;
        return failure([before, after, sawAfter, sawBefore], [first, second]);
      }
    }
  }

  function ambiguous(): string {
    const { ambiguous } = versions;
    const [first, second] = ambiguous;
    const value = formatValue(registerWords.leaves!(calls, first!)!);
    const writers =
      second === undefined
        ? `is the initial value and was also written ${timeText(first!)}`
        : `was written ${timeText(first!)} and ${timeText(second)}`;
    return `${describeKey(key)} undecided: ${value} ${writers}, so a read of it is ambiguous`;
  }

  function inconclusive({ earlier, later, because }: Inconclusive): string {
    const sequence = `${describeCall(earlier)} and then ${pastTense(later)}`;
    return because === 'reads-go-back'
      ? `${describeKey(key)} undecided: ${sequence}, but its reads are not monotonic, so they do not reveal the order of the writes`
      : `${describeKey(key)} undecided: ${sequence}, which is its own earlier write; this violates either read-your-writes or monotonic-writes`;
  }

  function failure(calls: readonly number[], explanation: readonly string[]): SessionFailure {
    const reported = new Set(calls);
    for (const call of calls) {
      const version = read[call]!;
      if (version >= 0 && writer[version] !== NONE) reported.add(writer[version]!);
    }
    const lines = [...reported].sort((a, b) => a - b).map((call) => versions.calls.invocation[call]!);
    return { key, conflict: lines, ...explainedBy(explanation) };
  }

  function value(version: number): string {
    return formatValue(versions.value[version]!);
  }

  function describeCall(call: number): string {
    return `Process ${history.process(versions.calls.invocation[call]!)} ${pastTense(call)}`;
  }

  /** Describes a call with its time: `read 4 at 12.4 s`. */
  function pastTense(call: number): string {
    return `${registerWords.past(versions.calls, call)} ${timeText(call)}`;
  }

  function timeText(call: number): string {
    const { completion, invocation, fate } = versions.calls;
    return formatWhen(history, fate[call] === RETURNED ? completion[call]! : invocation[call]!);
  }
}

/** Formats the distinct items as `1, 2 and 3`. */
function formatList(items: readonly string[]): string {
  const distinct = [...new Set(items)];
  const last = distinct.pop()!;
  return distinct.length === 0 ? last : `${distinct.join(', ')} and ${last}`;
}
