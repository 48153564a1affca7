/**
 * Multi-Paxos invariants, checked after every event. Monitors remember promises, proposals, and chosen values across
 * node restarts. Each monitor examines every acceptance and chosen slot once, and other steps cost O(1).
 */

import type { Invariant } from '../../../node-contract/system.ts';
import { Ledger, Snapshots } from '../../shared/machines/ledger.ts';
import { monitorNode } from '../../shared/monitor.ts';
import { equalStates } from '../../shared/replicated-log/equal-states.ts';
import type { Command } from '../../shared/replicated-log/sessions.ts';
import { formatBallot } from './ballot.ts';
import type { PValue } from './messages.ts';
import type { PaxosDescription } from './paxos.ts';

/** Identity is the fast path. A value restored from a snapshot or from disk may be an equal copy. */
const sameCommand = (a: Command | null, b: Command | null): boolean =>
  a === b || (a !== null && b !== null && a.client === b.client && a.id === b.id);

const formatValue = ({ command }: PValue): string =>
  command === null ? 'the no-op' : `request ${command.id} of ${command.client}`;

/** A cursor per node that records how far a monitor has checked. It resets when the node restarts. */
class Cursors {
  readonly #nodes: (PaxosDescription | undefined)[];
  readonly #seen: number[];

  constructor(nodeIds: readonly string[]) {
    this.#nodes = nodeIds.map(() => undefined);
    this.#seen = nodeIds.map(() => 0);
  }

  /** Moves a node's cursor to `count` and returns its previous position. */
  advance(changed: number, node: PaxosDescription, count: number): number {
    const seen = this.#nodes[changed] === node ? (this.#seen[changed] as number) : 0;
    this.#nodes[changed] = node;
    this.#seen[changed] = count;
    return seen;
  }

  /** Whether this is the first observation of the node's incarnation. */
  isNew(changed: number, node: PaxosDescription): boolean {
    return this.#nodes[changed] !== node;
  }
}

const simple = 'Lamport 2001';

export const invariants: readonly Invariant<PaxosDescription>[] = [
  {
    name: 'agreement',
    violationTitle: 'Two values chosen for one slot',
    summary: 'No two nodes learn different values for the same slot.',
    source: `${simple}, §2.1`,
    monitor(nodeIds) {
      const learned = new Ledger<{ readonly pvalue: PValue; readonly node: number }>();
      const snapshots = new Snapshots(nodeIds);
      const cursors = new Cursors(nodeIds);
      return monitorNode((node, changed) => {
        const seen = cursors.advance(changed, node, node.chosen);
        if (seen === node.chosen) return undefined;
        const minSnapshot = snapshots.observe(changed, node.snapshotSlot);
        if (minSnapshot !== undefined) learned.dropBefore(minSnapshot);
        for (let slot = Math.max(seen + 1, learned.first); slot <= node.chosen; slot++) {
          // A slot is not observable if it arrived in a snapshot or was compacted in the same step.
          const pvalue = node.at(slot);
          if (pvalue === undefined) continue;
          const other = learned.get(slot);
          if (other === undefined) learned.set(slot, { pvalue, node: changed });
          else if (!sameCommand(other.pvalue.command, pvalue.command)) {
            return `for slot ${slot}, ${nodeIds[other.node]} learned ${formatValue(other.pvalue)} but ${nodeIds[changed]} learned ${formatValue(pvalue)}`;
          }
        }
        return undefined;
      });
    },
  },
  {
    name: 'applied-in-order',
    violationTitle: 'Entries applied out of order',
    summary: 'Nodes apply only chosen values, in slot order and without gaps.',
    source: 'van Renesse and Altinbuken 2015, §2.1',
    /** Checks that every applied slot is chosen and is either in the snapshot or has an accepted value. */
    monitor(nodeIds) {
      const cursors = new Cursors(nodeIds);
      return monitorNode((node, changed) => {
        const seen = cursors.advance(changed, node, node.applied);
        if (node.applied > node.chosen) {
          return `${nodeIds[changed]} applied slot ${node.applied}, but its highest chosen slot is ${node.chosen}`;
        }
        if (node.applied < seen) return `${nodeIds[changed]} regressed from applied slot ${seen} to ${node.applied}`;
        for (let slot = Math.max(seen, node.snapshotSlot) + 1; slot <= node.applied; slot++) {
          if (node.at(slot) === undefined) {
            return `${nodeIds[changed]} applied slot ${node.applied} but has no value for slot ${slot}`;
          }
        }
        return undefined;
      });
    },
  },
  {
    name: 'promises-kept',
    violationTitle: 'Promise broken',
    summary: "An acceptor's promised ballot never decreases.",
    source: `${simple}, §2.2`,
    monitor(nodeIds) {
      const cursors = new Cursors(nodeIds);
      /** The highest promise that a proposer has received from each node. The node must keep it across crashes. */
      const durablePromises = nodeIds.map(() => 0);
      const lastLed = nodeIds.map(() => 0);
      return monitorNode((node, changed) => {
        const seen = cursors.advance(changed, node, node.promised);
        const bound = Math.max(seen, durablePromises[changed] as number);
        if (node.promised < bound) {
          return `${nodeIds[changed]} promised ballot ${formatBallot(bound, nodeIds)} but regressed to ${formatBallot(node.promised, nodeIds)}`;
        }
        if (node.role === 'follower' || lastLed[changed] === node.promised) return undefined;
        // The quorum is complete once the proposer becomes leader, so later promises are irrelevant.
        if (node.role === 'leader') lastLed[changed] = node.promised;
        for (let i = 0; i < nodeIds.length; i++) {
          if (i !== changed && node.promises[i] === 1)
            durablePromises[i] = Math.max(durablePromises[i] as number, node.promised);
        }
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
      const cursors = new Cursors(nodeIds);
      return monitorNode((node, changed) => {
        const isNew = cursors.isNew(changed, node);
        const seen = cursors.advance(changed, node, node.acceptances);
        for (let position = seen + 1; position <= node.acceptances; position++) {
          const pvalue = node.acceptance(position);
          if (pvalue === undefined) continue;
          // A new acceptance is in the promised ballot. One recovered from disk may be in an earlier ballot.
          if (isNew ? pvalue.ballot <= node.promised : pvalue.ballot === node.promised) continue;
          return `${nodeIds[changed]} accepted ${formatValue(pvalue)} for slot ${pvalue.slot} in ballot ${formatBallot(pvalue.ballot, nodeIds)}, but had promised ${formatBallot(node.promised, nodeIds)}`;
        }
        return undefined;
      });
    },
  },
  {
    name: 'one-proposal-per-ballot',
    violationTitle: 'Two proposals in one ballot',
    summary: 'At most one value is proposed for each slot and ballot.',
    source: `${simple}, §2.2`,
    /** Checks that all acceptances with the same slot and ballot have the same command. */
    monitor(nodeIds) {
      const cursors = new Cursors(nodeIds);
      const snapshots = new Snapshots(nodeIds);
      const proposals = new Ledger<PValue[]>();

      function compare(pvalue: PValue): string | undefined {
        const known = proposals.get(pvalue.slot);
        if (known === undefined) {
          proposals.set(pvalue.slot, [pvalue]);
          return undefined;
        }
        const other = known.find(({ ballot }) => ballot === pvalue.ballot);
        if (other === undefined) known.push(pvalue);
        else if (!sameCommand(other.command, pvalue.command)) {
          return `for slot ${pvalue.slot}, both ${formatValue(other)} and ${formatValue(pvalue)} were proposed in ballot ${formatBallot(pvalue.ballot, nodeIds)}`;
        }
        return undefined;
      }

      return monitorNode((node, changed) => {
        const seen = cursors.advance(changed, node, node.acceptances);
        if (seen === node.acceptances) return undefined;
        const minSnapshot = snapshots.observe(changed, node.snapshotSlot);
        if (minSnapshot !== undefined) proposals.dropBefore(minSnapshot);
        for (let position = seen + 1; position <= node.acceptances; position++) {
          const pvalue = node.acceptance(position);
          if (pvalue === undefined || pvalue.slot < proposals.first) continue;
          const reason = compare(pvalue);
          if (reason !== undefined) return reason;
        }
        return undefined;
      });
    },
  },
  {
    name: 'chosen-is-stable',
    violationTitle: 'Chosen value replaced',
    summary: 'Once a value is chosen for a slot, every higher ballot proposes only that value for it.',
    source: `${simple}, §2.2 (P2b)`,
    /** A learned value was chosen no later than its proposal's ballot, so every higher ballot must propose it. */
    monitor(nodeIds) {
      const acceptances = new Cursors(nodeIds);
      const chosen = new Cursors(nodeIds);
      const snapshots = new Snapshots(nodeIds);
      const learned = new Ledger<PValue>();

      function findContradiction(pvalue: PValue): string | undefined {
        const known = learned.get(pvalue.slot);
        if (known === undefined || pvalue.ballot <= known.ballot || sameCommand(known.command, pvalue.command)) {
          return undefined;
        }
        return `for slot ${pvalue.slot}, ${formatValue(known)} was chosen in ballot ${formatBallot(known.ballot, nodeIds)} or earlier, but ${formatValue(pvalue)} was proposed in ballot ${formatBallot(pvalue.ballot, nodeIds)}`;
      }

      return monitorNode((node, changed) => {
        const seen = acceptances.advance(changed, node, node.acceptances);
        for (let position = seen + 1; position <= node.acceptances; position++) {
          const pvalue = node.acceptance(position);
          const reason = pvalue === undefined ? undefined : findContradiction(pvalue);
          if (reason !== undefined) return reason;
        }
        const known = chosen.advance(changed, node, node.chosen);
        if (known === node.chosen) return undefined;
        const minSnapshot = snapshots.observe(changed, node.snapshotSlot);
        if (minSnapshot !== undefined) learned.dropBefore(minSnapshot);
        for (let slot = Math.max(known + 1, learned.first); slot <= node.chosen; slot++) {
          const pvalue = node.at(slot);
          if (pvalue !== undefined && learned.get(slot) === undefined) learned.set(slot, pvalue);
        }
        return undefined;
      });
    },
  },
  equalStates,
];
