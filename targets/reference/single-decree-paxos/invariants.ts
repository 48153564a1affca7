/**
 * Single-decree Paxos invariants, checked after every event. Monitors remember promises, acceptances, and chosen values
 * across node restarts. A step costs each monitor O(proposals in its instance), except that an incarnation's first step
 * checks every instance.
 */

import type { Json } from '../../../node-contract/message.ts';
import type { Invariant, InvariantMonitor } from '../../../node-contract/system.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import { getOrInsert } from '../../shared/maps.ts';
import { monitorNode } from '../../shared/monitor.ts';
import { formatBallot } from '../paxos/ballot.ts';
import type { InstanceDescription } from './instance.ts';
import type { Proposal } from './messages.ts';
import type { SingleDecreeDescription } from './single-decree-paxos.ts';

type Monitor = InvariantMonitor<SingleDecreeDescription>;

/** Checks one instance on one node and returns the violation, if any. A restart creates new instance objects. */
type InstanceCheck<Memory> = (memory: Memory, instance: InstanceDescription, node: number) => string | undefined;

/** Builds a monitor that checks the instance touched by each step, keeping a separate `Memory` per instance. */
function monitorInstances<Memory>(create: () => Memory, check: InstanceCheck<Memory>): Monitor {
  const memories = new Map<Scalar, Memory>();
  const incarnations: (SingleDecreeDescription | undefined)[] = [];

  function checkInstance(instance: InstanceDescription, node: number): string | undefined {
    const memory = getOrInsert(memories, instance.key, create);
    const reason = check(memory, instance, node);
    return reason === undefined ? undefined : `for key ${JSON.stringify(instance.key)}, ${reason}`;
  }

  return monitorNode((node, changed) => {
    if (incarnations[changed] === node) {
      return node.touched === null ? undefined : checkInstance(node.touched, changed);
    }
    incarnations[changed] = node;
    for (const instance of node.instances.values()) {
      const reason = checkInstance(instance, changed);
      if (reason !== undefined) return reason;
    }
    return undefined;
  });
}

/** Compares values, with identity as the fast path. */
const sameValue = (a: Json, b: Json): boolean => a === b || JSON.stringify(a) === JSON.stringify(b);

const quoted = (value: Json): string => JSON.stringify(value);

/** Converts a value to a Set key by serializing non-scalars. */
const element = (value: Json): Json => (typeof value === 'object' ? JSON.stringify([value]) : value);

/** Each node's last observed ballot, and the highest ballot that it has acknowledged to a proposer. */
interface BallotBounds {
  readonly seen: number[];
  /** The incarnation that `seen` belongs to. A crash may lose unsynced state, which no other node has seen. */
  readonly seenIn: (InstanceDescription | undefined)[];
  readonly acknowledged: number[];
}

const createBounds = (nodeIds: readonly string[]) => (): BallotBounds => ({
  seen: nodeIds.map(() => 0),
  seenIn: nodeIds.map(() => undefined),
  acknowledged: nodeIds.map(() => 0),
});

/** Returns the lowest ballot that the node may now have, and records `ballot` as its latest observation. */
function boundOf(
  { seen, seenIn, acknowledged }: BallotBounds,
  instance: InstanceDescription,
  node: number,
  ballot: number,
): number {
  const bound = seenIn[node] === instance ? Math.max(seen[node]!, acknowledged[node]!) : acknowledged[node]!;
  seen[node] = ballot;
  seenIn[node] = instance;
  return bound;
}

/** Records that the flagged nodes have acknowledged `ballot`. */
function recordAcknowledged({ acknowledged }: BallotBounds, flags: Readonly<Uint8Array>, ballot: number): void {
  for (let i = 0; i < flags.length; i++) if (flags[i] === 1 && acknowledged[i]! < ballot) acknowledged[i] = ballot;
}

/** Returns the known proposal for `found.ballot`, first adding `found` if there is none. */
function proposalOf(known: Proposal[], found: Proposal): Proposal {
  for (const proposal of known) if (proposal.ballot === found.ballot) return proposal;
  known.push(found);
  return found;
}

/** The nodes that have ever accepted each ballot's proposal. */
type Acceptors = Map<number, Set<number>>;

const simple = 'Lamport 2001';

export const invariants: readonly Invariant<SingleDecreeDescription>[] = [
  {
    name: 'agreement',
    violationTitle: 'Two decisions',
    summary: 'No two nodes learn different values for the same instance.',
    source: `${simple}, §2.1`,
    monitor(nodeIds) {
      const create = (): { decided: Proposal | null; node: number } => ({ decided: null, node: -1 });
      return monitorInstances(create, (memory, { decided }, node) => {
        if (decided === null) return undefined;
        if (memory.decided === null) {
          memory.decided = decided;
          memory.node = node;
        } else if (!sameValue(memory.decided.value, decided.value)) {
          return `${nodeIds[memory.node]} learned ${quoted(memory.decided.value)} but ${nodeIds[node]} learned ${quoted(decided.value)}`;
        }
        return undefined;
      });
    },
  },
  {
    name: 'validity',
    summary: 'Every proposed, accepted, or learned value came from a client.',
    source: `${simple}, §2.1`,
    monitor(nodeIds) {
      return monitorInstances(
        () => new Set<Json>(),
        (proposed, { waiting, accepted, proposal, decided }, node) => {
          for (const { value } of waiting) if (value !== null) proposed.add(element(value));
          for (const found of [accepted, proposal, decided]) {
            if (found === null || proposed.has(element(found.value))) continue;
            return `${nodeIds[node]} has ${quoted(found.value)}, which no client has proposed`;
          }
          return undefined;
        },
      );
    },
  },
  {
    name: 'learned-is-chosen',
    violationTitle: 'Decision without a majority',
    summary: 'A node learns a value only after a majority has accepted it in the same ballot.',
    source: `${simple}, §2.1 and §2.3`,
    monitor(nodeIds) {
      const majority = (nodeIds.length >>> 1) + 1;
      return monitorInstances(
        (): Acceptors => new Map(),
        (acceptors, { accepted, decided }, node) => {
          if (accepted !== null) {
            const those = acceptors.get(accepted.ballot);
            if (those === undefined) acceptors.set(accepted.ballot, new Set([node]));
            else those.add(node);
          }
          const count = decided === null ? majority : (acceptors.get(decided.ballot)?.size ?? 0);
          if (decided === null || count >= majority) return undefined;
          return `${nodeIds[node]} learned ${quoted(decided.value)} in ballot ${formatBallot(decided.ballot, nodeIds)}, but only ${count} of ${nodeIds.length} acceptors accepted it`;
        },
      );
    },
  },
  {
    name: 'promises-kept',
    violationTitle: 'Promise broken',
    summary: "An acceptor's promised ballot never decreases.",
    source: `${simple}, §2.2`,
    monitor(nodeIds) {
      return monitorInstances(createBounds(nodeIds), (bounds, instance, node) => {
        const { promised, phase, ballot, promises, acceptors } = instance;
        const bound = boundOf(bounds, instance, node, promised);
        if (promised < bound) {
          return `${nodeIds[node]} promised ballot ${formatBallot(bound, nodeIds)} but regressed to ${formatBallot(promised, nodeIds)}`;
        }
        if (phase === 'prepare' || phase === 'accept') recordAcknowledged(bounds, promises, ballot);
        if (phase === 'accept') recordAcknowledged(bounds, acceptors, ballot);
        return undefined;
      });
    },
  },
  {
    name: 'acceptances-kept',
    violationTitle: 'Accepted value forgotten',
    summary: "The ballot of an acceptor's accepted proposal never decreases.",
    source: `${simple}, §2.2`,
    monitor(nodeIds) {
      return monitorInstances(createBounds(nodeIds), (bounds, instance, node) => {
        const { accepted, phase, ballot, acceptors } = instance;
        const acceptedBallot = accepted?.ballot ?? 0;
        const bound = boundOf(bounds, instance, node, acceptedBallot);
        if (acceptedBallot < bound) {
          return `${nodeIds[node]} accepted a proposal in ballot ${formatBallot(bound, nodeIds)} but regressed to ${formatBallot(acceptedBallot, nodeIds)}`;
        }
        if (phase === 'accept') recordAcknowledged(bounds, acceptors, ballot);
        return undefined;
      });
    },
  },
  {
    name: 'accepts-what-is-promised',
    violationTitle: 'Promise broken',
    summary: 'An acceptor never accepts below its promise, and accepting a ballot also promises it.',
    source: `${simple}, §2.2 (P1a)`,
    monitor(nodeIds) {
      const create = () => ({
        seen: nodeIds.map((): Proposal | null => null),
        seenIn: nodeIds.map((): InstanceDescription | undefined => undefined),
      });
      return monitorInstances(create, ({ seen, seenIn }, instance, node) => {
        const { accepted, promised } = instance;
        const isNew = seenIn[node] !== instance;
        seenIn[node] = instance;
        if (accepted === null || (!isNew && accepted === seen[node])) return undefined;
        seen[node] = accepted;
        // A new acceptance is in the promised ballot. One recovered from disk may be in an earlier ballot.
        if (isNew ? accepted.ballot <= promised : accepted.ballot === promised) return undefined;
        return `${nodeIds[node]} accepted ${quoted(accepted.value)} in ballot ${formatBallot(accepted.ballot, nodeIds)}, but had promised ${formatBallot(promised, nodeIds)}`;
      });
    },
  },
  {
    name: 'one-proposal-per-ballot',
    summary: 'At most one value is proposed for each instance and ballot.',
    source: `${simple}, §2.2`,
    monitor(nodeIds) {
      return monitorInstances(
        (): Proposal[] => [],
        (known, { accepted, proposal, decided }) => {
          for (const found of [accepted, proposal, decided]) {
            if (found === null) continue;
            const other = proposalOf(known, found);
            if (sameValue(other.value, found.value)) continue;
            return `both ${quoted(other.value)} and ${quoted(found.value)} were proposed in ballot ${formatBallot(found.ballot, nodeIds)}`;
          }
          return undefined;
        },
      );
    },
  },
  {
    name: 'chosen-is-stable',
    summary: 'Once a value is chosen, every higher ballot proposes only that value.',
    source: `${simple}, §2.2 (P2b)`,
    monitor(nodeIds) {
      const create = (): { known: Proposal[]; chosen: Proposal | null } => ({ known: [], chosen: null });
      return monitorInstances(create, (memory, { accepted, proposal, decided }) => {
        const before = memory.known.length;
        if (accepted !== null) proposalOf(memory.known, accepted);
        if (proposal !== null) proposalOf(memory.known, proposal);
        const isLearned = decided !== null && (memory.chosen === null || decided.ballot < memory.chosen.ballot);
        if (isLearned) memory.chosen = decided;
        const { known, chosen } = memory;
        if (chosen === null || (!isLearned && known.length === before)) return undefined;
        const other = known.find(({ ballot, value }) => ballot > chosen.ballot && !sameValue(value, chosen.value));
        if (other === undefined) return undefined;
        return `${quoted(chosen.value)} was chosen in ballot ${formatBallot(chosen.ballot, nodeIds)}, but ${quoted(other.value)} was proposed in ballot ${formatBallot(other.ballot, nodeIds)}`;
      });
    },
  },
];
