/** An invariant of every replicated log: the applied entries determine the state, including client sessions. */
import type { Description } from '../../../node-contract/node.ts';
import type { Invariant } from '../../../node-contract/system.ts';
import { Ledger } from '../machines/ledger.ts';

/** Compares state digests at the index that each step ends on. Steps that apply nothing cost O(1). */
export const equalStates: Invariant<Description> = {
  name: 'equal-states',
  violationTitle: 'Replica states diverged',
  summary: 'Nodes that have applied the same entries have the same state and client sessions.',
  source: 'Ongaro 2014, §2.1 (state machine replication) and §6.3 (sessions are part of the state)',
  monitor(nodeIds) {
    const seen = new Ledger<{ readonly digest: number; readonly node: number }>();
    const appliedIndexes = nodeIds.map(() => 0);
    return {
      observe(changed, descriptions) {
        const node = descriptions[changed];
        const progress = node?.progress ?? 0;
        if (progress === appliedIndexes[changed] || progress === 0) return undefined;
        appliedIndexes[changed] = progress;
        let lowest = progress;
        for (let i = 0; i < appliedIndexes.length; i++) lowest = Math.min(lowest, appliedIndexes[i] as number);
        seen.dropBefore(lowest);
        const digest = node?.digest ?? 0;
        const first = seen.get(progress);
        if (first === undefined) seen.set(progress, { digest, node: changed });
        else if (first.digest !== digest) {
          const [one, other] = [nodeIds[first.node], nodeIds[changed]];
          return one === other
            ? `${one} reached a different state when it reapplied entry ${progress}`
            : `${one} and ${other} have different states after applying entry ${progress}`;
        }
        return undefined;
      },
    };
  },
};
