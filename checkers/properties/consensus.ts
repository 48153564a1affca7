/**
 * Checks consensus: exactly one proposed value is decided, permanently (Lamport, Paxos Made Simple, 2001, section 2.1;
 * Chandra and Toueg, Unreliable Failure Detectors for Reliable Distributed Systems, 1996). Each key is a separate
 * instance. The replies must satisfy:
 *
 * - *Agreement*: all clients learn the same value. Different values are a `disagreement` if the calls overlap, and
 *   otherwise the decision `changed` (integrity).
 * - *Validity*: the decided value was proposed by a call that did not fail and that began before any client learned the
 *   decision. A crashed proposal may be decided.
 * - *Durability*: once a client has learned the decision, no later call returns nil.
 *
 * Together these make the object linearizable, with the first proposal winning. Other checkers cover termination.
 */
import { fieldOf, formatValue, type Json, toJson, type Value, valueKey } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { type Calls, RETURNED } from '../models/calls.ts';
import { Findings } from './findings.ts';
import { type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { expectCalls, unexpectedInput, unexpectedResult } from './uncheckable-ops.ts';

export interface ConsensusVerdict extends ObjectVerdict {
  /** The number of proposals that did not fail. */
  readonly proposalCount: number;
  /** The number of calls that returned a decision. */
  readonly toldCount: number;
  /** The first 10 distinct decided values, in the order in which clients learned them. */
  readonly decided: readonly Json[];
}

/**
 * Checks a history of these ops:
 *
 * - `propose` takes a non-nil value and returns the decided value, either directly or in the field `decided`.
 * - `learn` and `read` return the decided value, or nil if there is none.
 *
 * Takes linear time per distinct decided value.
 */
export const consensus: Checker = objectChecker('consensus', check);

const headlines = {
  disagreement: { name: 'Conflicting decisions', at: 'all', isOld: true },
  changed: { name: 'Decision changed', at: 'all', isOld: true },
  'not-proposed': { name: 'Decided value was never proposed' },
  forgotten: { name: 'Decision forgotten' },
} as const;

export const consensusProperty: Property = {
  name: 'consensus',
  summary: 'For each key, one of the proposed values is decided and the decision never changes.',
  fs: ['propose', 'learn', 'read'],
  checker: () => consensus,
  checkedFor: 'consensus',
  headlines,
};

const decidedMax = 10;

/** A decided value and the earliest-completing call that returned it. */
interface Decision {
  readonly value: Value;
  first: number;
}

function check({ history, key, calls, failed }: ObjectCalls): ConsensusVerdict {
  expectCalls(calls, 'consensus', ['propose', 'learn', 'read']);
  const nilProposal = calls.f.findIndex((f, call) => f === 'propose' && calls.input[call] === null);
  if (nilProposal >= 0) unexpectedInput(calls, nilProposal, 'a value that is not nil');
  const { completion, invocation, process } = calls;
  const findings = new Findings<typeof headlines>();
  const decidedIn = Array.from({ length: calls.length }, (_, call) => decisionOf(calls, call));
  const decisions = decisionsOf(calls, decidedIn);
  const [decision] = decisions;
  const linesOf = (call: number): number[] => [invocation[call]!, completion[call]!];
  const describeLearned = (call: number): string =>
    `Process ${process[call]} learned ${formatWhen(history, completion[call]!)} that ${formatValue(decidedIn[call]!)} was decided`;

  for (const { first } of decisions.slice(1)) {
    const firstCall = decision!.first;
    const isLater = invocation[first]! > completion[firstCall]!;
    findings.add(isLater ? 'changed' : 'disagreement', () => ({
      lines: [...linesOf(firstCall), ...linesOf(first)],
      sentence: `${describeLearned(firstCall)}, but process ${process[first]} learned ${formatValue(decidedIn[first]!)} ${formatWhen(history, completion[first]!)}.`,
    }));
  }

  for (const { value, first } of decisions) {
    const proposal = proposalOf(calls, value);
    if (proposal !== undefined && invocation[proposal]! < completion[first]!) continue;
    const failedLine = failed.find('propose', key, value);
    const cause =
      proposal !== undefined
        ? `it was first proposed ${formatWhen(history, invocation[proposal]!)}`
        : failedLine === undefined
          ? 'no client had proposed it'
          : `its proposal, invoked ${formatWhen(history, failedLine)}, had failed`;
    const line = proposal === undefined ? (failedLine ?? -1) : invocation[proposal]!;
    findings.add('not-proposed', () => ({
      lines: [...linesOf(first), line, history.completionOf(line)],
      sentence: `${describeLearned(first)}, but ${cause}.`,
    }));
  }

  for (let call = 0; call < calls.length && decision !== undefined; call++) {
    const { first } = decision;
    if (calls.fate[call] !== RETURNED || decidedIn[call] !== null) continue;
    if (invocation[call]! < completion[first]!) continue;
    findings.add('forgotten', () => ({
      lines: [...linesOf(first), ...linesOf(call)],
      sentence: `${describeLearned(first)}, but a request by process ${process[call]} ${formatWhen(history, invocation[call]!)} returned no decision.`,
    }));
  }

  return {
    ...verdictFrom(findings.reason(['disagreement', 'changed', 'not-proposed', 'forgotten'])),
    proposalCount: calls.f.filter((f) => f === 'propose').length,
    toldCount: decidedIn.filter((value) => value !== null).length,
    decided: decisions.slice(0, decidedMax).map(({ value }) => toJson(value)),
    findings: findings.reported,
  };
}

/** Returns the decision that a call learned, or null if there was none yet or the call did not return. */
function decisionOf(calls: Calls, call: number): Value {
  if (calls.fate[call] !== RETURNED) return null;
  const output = calls.output[call]!;
  if (calls.f[call] !== 'propose') return output;
  const field = fieldOf(output, 'decided');
  const decided = field === undefined ? output : field;
  if (decided === null) unexpectedResult(calls, call, 'the value that was decided');
  return decided;
}

/** Returns the decided values in the order in which they were first learned. */
function decisionsOf({ completion }: Calls, decidedIn: readonly Value[]): Decision[] {
  const decisions = new Map<string, Decision>();
  for (const [call, value] of decidedIn.entries()) {
    if (value === null) continue;
    const id = valueKey(value);
    const existing = decisions.get(id);
    if (existing === undefined) decisions.set(id, { value, first: call });
    else if (completion[call]! < completion[existing.first]!) existing.first = call;
  }
  return [...decisions.values()].sort((a, b) => completion[a.first]! - completion[b.first]!);
}

/** Returns the first proposal of `value` that did not fail. */
function proposalOf({ f, input, length }: Calls, value: Value): number | undefined {
  const id = valueKey(value);
  for (let call = 0; call < length; call++) {
    if (f[call] === 'propose' && valueKey(input[call]!) === id) return call;
  }
  return undefined;
}
