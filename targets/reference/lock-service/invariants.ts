/**
 * Safety properties that hold regardless of clocks: those of the Paxos log, and those of locks, sessions, and caches.
 * Checking a step is O(1) unless it acquires a lock or changes a session.
 */

import type { Invariant } from '../../../node-contract/system.ts';
import { monitorNode } from '../../shared/monitor.ts';
import { invariants as ofPaxos } from '../paxos/invariants.ts';
import type { LockServiceDescription } from './lock-service.ts';

const chubby = 'Burrows 2006';

export const invariants: readonly Invariant<LockServiceDescription>[] = [
  ...ofPaxos,
  {
    name: 'one-holder-per-sequencer',
    violationTitle: 'Two holders of one lock',
    summary: 'No sequencer is held in two sessions.',
    source: `${chubby}, §2.4`,
    /** Checks that a sequencer only ever belongs to one session. */
    monitor(nodeIds) {
      const holders = new Map<number, { readonly node: number; readonly session: number }>();
      const seen = nodeIds.map(() => ({ session: 0, acquired: 0 }));
      return monitorNode((node, changed) => {
        const { session, acquired } = node;
        const before = seen[changed]!;
        if (before.session === session && before.acquired === acquired) return undefined;
        seen[changed] = { session, acquired };
        for (const [key, sequencer] of node.held) {
          const holder = holders.get(sequencer);
          if (holder === undefined) holders.set(sequencer, { node: changed, session });
          else if (holder.node !== changed || holder.session !== session) {
            return `sequencer ${sequencer} was held by session ${holder.session} of ${nodeIds[holder.node]}, and then by session ${session} of ${nodeIds[changed]} for lock ${key}`;
          }
        }
        return undefined;
      });
    },
  },
  {
    name: 'locks-have-sessions',
    violationTitle: 'Lock without a holder',
    summary: 'Every held lock belongs to a live session.',
    source: `${chubby}, §2.8`,
    /** Checks a node's locks whenever it applies a change to the sessions. */
    monitor(nodeIds) {
      const seen = nodeIds.map(() => -1);
      return monitorNode((node, changed) => {
        if (node.sessionChanges === seen[changed]) return undefined;
        seen[changed] = node.sessionChanges;
        for (const [key, lock] of node.locks) {
          if (node.sessions.get(lock.node) === lock.session) continue;
          return `on ${nodeIds[changed]}, lock ${key} is held by session ${lock.session} of ${lock.node}, which has ended`;
        }
        return undefined;
      });
    },
  },
  {
    name: 'caches-are-told',
    violationTitle: 'Stale file in a cache',
    summary: 'A file is modified only when no client with a live session has it cached.',
    source: `${chubby}, §2.7`,
    /**
     * Checks the caches whenever a master modifies a file. Deposed masters are ignored, because their writes cannot commit.
     */
    monitor(nodeIds) {
      const seen: LockServiceDescription['changed'][] = [];
      let epoch = 0;
      return {
        observe(at, descriptions) {
          const master = descriptions[at];
          if (master === undefined) return undefined;
          epoch = Math.max(epoch, master.epoch);
          const { changed } = master;
          if (changed === undefined || changed === seen[at]) return undefined;
          seen[at] = changed;
          if (changed.epoch < epoch) return undefined;
          const client = descriptions.findIndex(
            (node, i) => node?.cached.has(changed.key) && master.hasClient(nodeIds[i]!, node.session),
          );
          if (client < 0) return undefined;
          return `${nodeIds[at]} modified file ${changed.key} while ${nodeIds[client]} still had it cached`;
        },
      };
    },
  },
];
