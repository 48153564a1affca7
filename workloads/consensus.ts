/**
 * A sequence of consensus decisions. Clients on all nodes propose values for one key at the same time, and then move to
 * the next key. Other ops learn decisions or propose for keys that were decided long ago. The final reads ask every
 * node about the latest keys and those with unanswered proposals.
 */
import { consensus } from '../checkers/properties/consensus.ts';
import { each, eachThread, ignoringEvents, observed } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, runMemory, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Op, Process } from '../history/op.ts';

/** Each key gets at least this many concurrent proposals, plus a random number below twice the cluster size. */
const proposalsMin = 2;

/** The numbers of recent keys, older keys, and keys with unanswered proposals that the load revisits. */
const recentMax = 4;
const oldMax = 50;
const recentUnansweredMax = 3;

/** The numbers of latest keys and keys with unanswered proposals that the final reads cover. */
const latestMax = 40;
const unansweredMax = 60;

/** The state of a run. Keys are numbered from 1, and each value is proposed once. */
const decisionsOf = runMemory(() => ({
  keys: 0,
  values: 0,
  /** The number of proposals left for the current key. */
  proposalsLeft: 0,
  /**
   * The key of each client's in-flight proposal. Completions after the load are not observed, so their entries remain.
   */
  inFlightKeys: new Map<Process, number>(),
  /** All keys with an unanswered proposal. `recentUnanswered` holds the latest few. */
  unanswered: new Set<number>(),
  recentUnanswered: [] as readonly number[],
}));

/**
 * Proposes a value for the current key, or for a new key if the current one has enough proposals. For half of the keys,
 * one node usually learns instead, so that it must find out about a decision in which it had no proposal.
 */
function proposeNext(context: Context, nodeIndex: number): OpDraft {
  const memory = decisionsOf(context);
  if (memory.proposalsLeft === 0) {
    memory.keys++;
    memory.proposalsLeft = proposalsMin + context.stream(stream).below(2 * context.nodeIds.length);
  }
  const isLearner = memory.keys % (2 * context.nodeIds.length) === nodeIndex;
  if (isLearner && context.stream(stream).chance(9, 10)) return { f: 'learn', key: memory.keys, value: null };
  memory.proposalsLeft--;
  return { f: 'propose', key: memory.keys, value: ++memory.values };
}

/** Returns one of the latest `count` keys. */
function recentKey(context: Context, count: number): number {
  const { keys } = decisionsOf(context);
  return keys - context.stream(stream).below(Math.min(count, keys));
}

/** Returns the current key or the next, so that a learn races with the decision. */
const undecidedKey = (context: Context): number => decisionsOf(context).keys + context.stream(stream).below(2);

/** Returns a key with a recent unanswered proposal, or an older key. */
function earlierKey(context: Context): number {
  const random = context.stream(stream);
  const { recentUnanswered } = decisionsOf(context);
  return recentUnanswered.length > 0 && random.chance(1, 2)
    ? random.pick(recentUnanswered)
    : recentKey(context, oldMax);
}

/**
 * Half of the ops are for the current key. The others learn a decision, or propose for an earlier key to check that
 * its decision is stable.
 */
function nextOp(context: Context, nodeIndex: number): OpDraft {
  const random = context.stream(stream);
  const choice = decisionsOf(context).keys === 0 ? 0 : random.below(8);
  if (choice < 4) return proposeNext(context, nodeIndex);
  if (choice === 4) return { f: 'learn', key: undecidedKey(context), value: null };
  if (choice === 5) return { f: 'learn', key: recentKey(context, recentMax), value: null };
  const key = earlierKey(context);
  return choice === 6 ? { f: 'learn', key, value: null } : { f: 'propose', key, value: ++decisionsOf(context).values };
}

const ops: Generator = each((context) => {
  // Choose a random client, so that concurrent proposals go to different nodes.
  const thread = context.stream(stream).pick(context.free);
  return { ...nextOp(context, Number(thread) % context.nodeIds.length), process: context.process(thread) };
});

/** Tracks the keys with an unanswered proposal, which may have left a partial decision. */
function track(context: Context, { type, f, key, process }: Op): void {
  if (f !== 'propose' || typeof key !== 'number') return;
  const memory = decisionsOf(context);
  if (type === 'invoke') memory.inFlightKeys.set(process, key);
  else memory.inFlightKeys.delete(process);
  if (type !== 'info') return;
  memory.unanswered.add(key);
  memory.recentUnanswered = [...memory.recentUnanswered.slice(1 - recentUnansweredMax), key];
}

/** Returns the keys for the final reads. */
function finalKeys(context: Context): readonly number[] {
  const { keys, inFlightKeys, unanswered } = decisionsOf(context);
  const latest = Array.from({ length: Math.min(keys, latestMax) }, (_, i) => keys - i);
  return [...new Set([...[...unanswered].slice(-unansweredMax), ...inFlightKeys.values(), ...latest])];
}

/** Makes one client per node learn every such key. Thread i talks to node i mod n. */
function finalLearns(position = 0, cachedKeys?: readonly number[]): Generator {
  return ignoringEvents((context) => {
    const [thread] = context.threads;
    if (typeof thread !== 'number' || thread >= context.nodeIds.length) return null;
    const keys = cachedKeys ?? finalKeys(context);
    if (position >= keys.length) return null;
    return [{ f: 'learn', key: keys[position]!, value: null }, finalLearns(position + 1, keys)];
  });
}

/** Each probe uses a fresh key, because an earlier one may have decided its key. */
const keyOfProbe = freshNumbers();

export const consensusWorkload: Workload = {
  name: 'consensus',
  summary:
    'Proposes competing values on several nodes. Checks that all clients learn the same decision and that it never changes.',
  service: 'consensus',
  keepsToNode: true,
  checksAnyOps: true,
  create: () => ({
    generator: observed(track, ops),
    needsEveryOp: true,
    probes: [
      {
        f: 'propose',
        generator: each((context) => ({ f: 'propose', key: `recovery ${keyOfProbe(context)}`, value: 0 })),
      },
      {
        f: 'learn',
        generator: each((context) => ({ f: 'learn', key: `recovery ${keyOfProbe(context)}`, value: null })),
      },
    ],
    finalReads: eachThread(finalLearns()),
    checkers: [consensus],
  }),
};
