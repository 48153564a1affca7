/**
 * Checks counters that transactions increment individually and read together (the `monotonic` workload of Jepsen's TiDB
 * tests). Counters only grow, so each key imposes an order on the ops that observed it, and these orders must be
 * compatible. A read that is ahead on one key and behind on another is a violation.
 */
import type { History } from '../../history/history.ts';
import { entriesOf, formatValue, type Value, valueKey } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { addTo } from '../group-by.ts';
import { type Calls, RETURNED } from '../models/calls.ts';
import { shortCycle } from '../short-cycle.ts';
import { Findings } from './findings.ts';
import { type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import { expectCalls, unexpectedResult } from './uncheckable-ops.ts';

export interface GrowingCountersVerdict extends ObjectVerdict {
  /** The number of ops that observed a counter. */
  readonly opCount: number;
}

export const counterHeadlines = { 'no-order': { name: 'Readers disagree on write order', at: 'all' } } as const;

/**
 * Checks `inc` and `read` ops, which return a map from keys to integers, or to nil for a counter that does not exist
 * yet. Takes O(n log n) time.
 */
export const growingCounters: Checker = objectChecker('growing-counters', check);

/** One op's observation of one key. */
interface Observation {
  readonly op: number;
  readonly count: number;
}

function check({ history, calls }: ObjectCalls): GrowingCountersVerdict {
  expectCalls(calls, 'growing-counters', ['inc', 'read']);
  const observations = new Map<string, Observation[]>();
  const ops: number[] = [];
  for (let call = 0; call < calls.length; call++) {
    if (calls.fate[call] !== RETURNED) continue;
    const counts = entriesOf(calls.output[call]!) ?? unexpectedResult(calls, call, 'a map of keys to numbers');
    for (const [key, value] of counts) {
      if (value !== null && typeof value !== 'number') unexpectedResult(calls, call, 'a map of keys to numbers');
      const name = valueKey(key);
      const observation = { op: ops.length, count: value ?? Number.NEGATIVE_INFINITY };
      addTo(observations, name, observation);
    }
    ops.push(call);
  }
  const findings = new Findings<typeof counterHeadlines>();
  const cycle = cycleIn(ops.length, [...observations.values()]);
  if (cycle !== undefined) {
    const cycleCalls = cycle.map((op) => ops[op]!);
    findings.add('no-order', () => ({
      lines: cycleCalls.flatMap((call) => [calls.invocation[call]!, calls.completion[call]!]),
      sentence: `These observations form a cycle: ${cycleCalls.map((call) => describeObservation(history, calls, call)).join('; ')}. Each is behind the next on some key, and the last is behind the first, although counters only grow.`,
    }));
  }
  return {
    ...verdictFrom(findings.reason(['no-order']), { untested: ops.length === 0 ? 'no counter was read' : undefined }),
    opCount: ops.length,
    findings: findings.reported,
  };
}

const describeObservation = (history: History, calls: Calls, call: number): string =>
  `process ${calls.process[call]} saw ${formatValue(calls.output[call] as Value)} ${formatWhen(history, calls.completion[call]!)}`;

/** The number of start nodes to try in the search for a short cycle. */
const startsMax = 100;

/**
 * Finds a cycle of ops in which each observed a lower count of some key than the next, or returns undefined. An
 * auxiliary node separates the ops that observed consecutive counts, which keeps the number of edges linear.
 */
function cycleIn(opCount: number, keys: readonly (readonly Observation[])[]): readonly number[] | undefined {
  let nodes = opCount;
  const from: number[] = [];
  const to: number[] = [];
  const addEdge = (source: number, target: number): void => {
    from.push(source);
    to.push(target);
  };
  for (const observations of keys) {
    const sorted = observations.toSorted((a, b) => (a.count < b.count ? -1 : a.count > b.count ? 1 : 0));
    let [previousNode, nextNode] = [-1, -1];
    for (const [i, { op, count }] of sorted.entries()) {
      if (i > 0 && sorted[i - 1]!.count < count) {
        previousNode = nextNode;
        nextNode = -1;
      }
      if (nextNode < 0) nextNode = nodes++;
      addEdge(op, nextNode);
      if (previousNode >= 0) addEdge(previousNode, op);
    }
  }
  const edges = shortCycle({ nodes, from, to }, startsMax);
  return edges?.map((edge) => from[edge]!).filter((node) => node < opCount);
}
