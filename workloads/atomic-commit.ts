/**
 * Atomic commitment. A third of the ops start a transaction, and in a fifth of those one node votes no. The other ops
 * inspect recent transactions on individual nodes. The final reads inspect the latest transactions and all whose
 * outcome was late or unknown, and retry until each node has decided.
 */

import { getOrInsert } from '../checkers/group-by.ts';
import { atomicCommitment } from '../checkers/properties/atomic-commitment.ts';
import { each, eachThread, observed, sequence, sleep } from '../harness/generators/combinators.ts';
import type { Context, Emission, Generator, OpDraft } from '../harness/generators/generator.ts';
import { runMemory, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Op, Process } from '../history/op.ts';
import type { Value } from '../history/value.ts';

/** The number of recent transactions that are inspected during the load. */
const recentMax = 10;

/** The number of recent transactions that the final reads inspect. */
const latestMax = 300;

/** An outcome that takes longer than this is suspicious, because a healthy cluster is much faster. */
const lateNs = 200_000_000;

/** After the heal, a node that voted yes may need this long to learn the decision. The final reads wait for it. */
const settlingMs = 3000;

/** The pause before an undecided transaction is inspected again. */
const retryNs = 200_000_000;

/** The transactions of a run, numbered from 1. */
const transactionsOf = runMemory(() => ({
  count: 0,
  /** The in-flight op of each client. Completions after the load are not observed, so their entries remain. */
  pending: new Map<Process, Op>(),
  /** The transactions whose client learned the outcome late or never. */
  inDoubt: new Set<number>(),
  /** For each node, the transactions on which it voted yes but did not know the decision. */
  undecided: new Map<string, Set<number>>(),
  /** The cached list of each node's final inspections. */
  finalKeysByNode: new Map<string, readonly number[]>(),
}));

function transact(context: Context, nodeIds: readonly string[]): OpDraft {
  const random = context.stream(stream);
  const noVoters = random.chance(1, 5) ? [random.pick(nodeIds)] : [];
  return { f: 'transact', key: ++transactionsOf(context).count, value: noVoters };
}

/**
 * Generates an inspection. Half of them revisit the node's oldest undecided transaction, to measure how long it blocks.
 */
function inspect(context: Context, nodeIds: readonly string[]): OpDraft {
  const random = context.stream(stream);
  const { count, undecided } = transactionsOf(context);
  const thread = random.pick(context.free) as number;
  const [oldest] = undecided.get(nodeIds[thread % nodeIds.length]!) ?? [];
  const revisit = random.chance(1, 2) && oldest !== undefined;
  const key = revisit ? oldest : count - random.below(Math.min(recentMax, count));
  return { f: 'inspect', key, value: null, process: context.process(thread) };
}

/** Tracks the transactions that the final reads must inspect. */
function track(context: Context, op: Op): void {
  const { pending, inDoubt, undecided } = transactionsOf(context);
  const { type, f, key, value, node, process, time } = op;
  if (type === 'invoke') {
    pending.set(process, op);
    return;
  }
  const invocation = pending.get(process);
  pending.delete(process);
  const transaction = key as number;
  if (f === 'transact') {
    if (type === 'info' || invocation === undefined || time - invocation.time > lateNs) inDoubt.add(transaction);
    return;
  }
  if (type !== 'ok' || node === undefined) return;
  const nodeUndecided = getOrInsert(undecided, node, () => new Set());
  if (isUndecided(value)) nodeUndecided.add(transaction);
  else if ((value as unknown as InspectReply).decision !== null) nodeUndecided.delete(transaction);
}

interface InspectReply {
  readonly vote: string | null;
  readonly decision: string | null;
}

function isUndecided(value: Value): boolean {
  const { vote, decision } = value as unknown as InspectReply;
  return vote === 'yes' && decision === null;
}

/** Returns the transactions that the final reads inspect on a node. */
function finalTransactions(context: Context, node: string): readonly number[] {
  const { count, pending, inDoubt, undecided, finalKeysByNode } = transactionsOf(context);
  const cached = finalKeysByNode.get(node);
  if (cached !== undefined) return cached;
  const inFlight = [...pending.values()].filter((op) => op.f === 'transact' || op.node === node);
  const latest = Array.from({ length: Math.min(count, latestMax) }, (_, i) => count - i);
  const candidates = [
    ...inDoubt,
    ...inFlight.map(({ key }) => key as number),
    ...(undecided.get(node) ?? []),
    ...latest,
  ];
  const distinct = [...new Set(candidates)];
  finalKeysByNode.set(node, distinct);
  return distinct;
}

/** Returns one client's share of its node's final inspections. Thread i talks to node i mod n. */
function shareOf(context: Context, thread: number, concurrency: number): readonly number[] {
  const { nodeIds } = context;
  const clients = Math.ceil((concurrency - (thread % nodeIds.length)) / nodeIds.length);
  const clientIndex = Math.floor(thread / nodeIds.length);
  return finalTransactions(context, nodeIds[thread % nodeIds.length]!).filter((_, i) => i % clients === clientIndex);
}

interface Round {
  /** The keys that are left. Undefined until the first inspection. */
  readonly keys?: readonly number[];
  readonly retryKeys: readonly number[];
  /** The time of the last completion. */
  readonly lastNs: number;
}

/**
 * Inspects one client's share of the transactions in order. Undecided and failed inspections are repeated in rounds
 * until they succeed or the final reads time out.
 */
function finalInspections(concurrency: number, round: Round): Generator {
  const inspectFirst = ([key, ...keys]: readonly number[], retryKeys: readonly number[], time: number): Emission => [
    { f: 'inspect', key: key!, value: null, time },
    finalInspections(concurrency, { ...round, keys, retryKeys }),
  ];
  return {
    op(context) {
      // Wait for the reply, because it may require another inspection.
      if (context.freeCount === 0) return ['pending', this];
      const { keys = shareOf(context, context.threads[0] as number, concurrency), retryKeys, lastNs } = round;
      if (keys.length > 0) return inspectFirst(keys, retryKeys, context.time);
      return retryKeys.length === 0 ? null : inspectFirst(retryKeys, [], lastNs + retryNs);
    },
    update(_context, { type, f, key, value, time }) {
      if (f !== 'inspect' || type === 'invoke') return this;
      const retryKeys = type === 'ok' && !isUndecided(value) ? round.retryKeys : [...round.retryKeys, key as number];
      return finalInspections(concurrency, { ...round, retryKeys, lastNs: time });
    },
  };
}

export const atomicCommitWorkload: Workload = {
  name: 'atomic-commit',
  summary: 'Runs transactions on which all nodes vote. Checks that either every node commits or none does.',
  service: 'atomic-commit',
  keepsToNode: true,
  checksAnyOps: true,
  create: ({ nodeIds, spec }) => ({
    generator: observed(
      track,
      each((context) => {
        const startsTransaction = transactionsOf(context).count === 0 || context.stream(stream).chance(1, 3);
        return startsTransaction ? transact(context, nodeIds) : inspect(context, nodeIds);
      }),
    ),
    needsEveryOp: true,
    probes: [
      {
        f: 'transact',
        generator: each((context) => ({ f: 'transact', key: ++transactionsOf(context).count, value: [] })),
      },
    ],
    finalReads: eachThread(
      sequence(sleep(settlingMs), finalInspections(spec.concurrency, { retryKeys: [], lastNs: 0 })),
    ),
    // A schedule with explicit ops has no final reads that wait for decisions.
    checkers: [atomicCommitment({ mustDecide: spec.schedule?.ops === undefined, settlingMs })],
  }),
};
