/** Checks, in linear time, that every echo returns unchanged. An echo may fail only after a fault has hit its node. */

import type { History } from '../../history/history.ts';
import { entriesOf, fieldOf, formatValue, isArray, type Value, valuesEqual } from '../../history/value.ts';
import type { Checker, Verdict } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { isInjectedFault } from './faults.ts';
import { type Finding, Findings } from './findings.ts';
import { verdictFrom } from './object-checker.ts';

const mismatchesMax = 10;

/** An echo that returned a different value. `invocation` and `completion` are line indexes. */
export interface Mismatch {
  readonly invocation: number;
  readonly completion: number;
  readonly sent: string;
  readonly received: string;
}

export interface EchoVerdict extends Verdict {
  /** The number of successful echoes. */
  readonly ops: number;
  /** The first 10 mismatches. */
  readonly mismatches: readonly Mismatch[];
  /** The number of echoes that failed or timed out although no fault had hit their node. */
  readonly unansweredCount: number;
  readonly findings: readonly Finding[];
}

export interface EchoOptions {
  /** The cluster's nodes. An echo sent elsewhere, such as to a load balancer, may fail after any fault. */
  readonly nodeIds: readonly string[];
  /** Whether an echo may fail after a fault on a link between nodes. Maelstrom does not allow this. */
  readonly linkFaultsExcuse: boolean;
}

export const echoHeadlines = { 'unanswered-echo': { name: 'Echo request not answered' } } as const;

export const echo = (options: EchoOptions): Checker => ({ name: 'echo', check: (history) => check(history, options) });

function check(history: History, options: EchoOptions): EchoVerdict {
  const firstFaultOn = firstFaults(history, options);
  const findings = new Findings<typeof echoHeadlines>();
  const mismatches: Mismatch[] = [];
  let ops = 0;
  let mismatchCount = 0;
  for (const invocation of history.clientInvocations()) {
    const completion = history.completionOf(invocation);
    if (history.f(invocation) !== 'echo' || completion < 0) continue;
    const sent = history.value(invocation);
    if (history.type(completion) !== 'ok') {
      const node = history.node(invocation);
      if (firstFaultOn(node) < completion) continue;
      const error = history.error(completion);
      const faults = options.linkFaultsExcuse ? 'no fault' : 'no fault other than on links between nodes';
      findings.add('unanswered-echo', () => ({
        lines: [invocation, completion],
        sentence: `${node ?? 'The node'} did not echo ${formatValue(sent)}, sent ${formatWhen(history, invocation)}${error === undefined ? '' : ` (error ${formatValue(error)})`}${history.nemesisLines().some((line) => isFault(history, line)) ? `, although ${faults} had hit it` : ''}.`,
      }));
      continue;
    }
    ops++;
    const received = history.value(completion);
    if (valuesEqual(sent, received)) continue;
    mismatchCount++;
    if (mismatches.length === mismatchesMax) continue;
    mismatches.push({ invocation, completion, sent: formatValue(sent), received: formatValue(received) });
  }
  const [first] = mismatches;
  const reason =
    first === undefined
      ? findings.reason(['unanswered-echo'])
      : `${mismatchCount} of ${ops} echoes returned a different value; the first sent ${first.sent} and received ${first.received}`;
  const evidence = { ops, mismatches, unansweredCount: findings.count('unanswered-echo'), findings: findings.reported };
  return { ...verdictFrom(reason), ...evidence };
}

/** `finish-upgrade` ends a fault, but it also restarts nodes. */
function isFault(history: History, line: number): boolean {
  const f = history.f(line);
  return f === 'finish-upgrade' || (f !== 'phase' && isInjectedFault(f, history.value(line), undefined));
}

/** Returns a function from a node to the line of the first fault that hit it. A fault that names no node hits all. */
function firstFaults(history: History, { nodeIds, linkFaultsExcuse }: EchoOptions): (node?: string) => number {
  const first = new Map<string, number>();
  let firstOfAll = Number.POSITIVE_INFINITY;
  for (const line of history.nemesisLines()) {
    if (!isFault(history, line)) continue;
    const value = history.value(line);
    if (!linkFaultsExcuse && (fieldOf(value, 'cut') ?? fieldOf(value, 'links')) !== undefined) continue;
    firstOfAll = Math.min(firstOfAll, line);
    const names = namesIn(value);
    const namedNodes = nodeIds.filter((id) => names.has(id));
    for (const id of namedNodes.length > 0 ? namedNodes : nodeIds) if (!first.has(id)) first.set(id, line);
  }
  return (node) =>
    node !== undefined && nodeIds.includes(node) ? (first.get(node) ?? Number.POSITIVE_INFINITY) : firstOfAll;
}

/** Collects all strings in a value, including map keys. */
function namesIn(value: Value): ReadonlySet<string> {
  const names = new Set<string>();
  const pending: Value[] = [value];
  for (const each of pending) {
    if (typeof each === 'string') names.add(each);
    else for (const part of isArray(each) ? each : (entriesOf(each) ?? [])) pending.push(part);
  }
  return names;
}
