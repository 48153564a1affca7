/**
 * Lets a group's leader resolve transactions whose node is down or slow. An in-doubt participant asks the coordinator
 * and never decides alone. A coordinator resends a commit until all participants have applied it.
 */
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { ShardedConfig } from './config.ts';
import type { GroupState } from './shard-group.ts';
import type { Groups, Transactions } from './transactions.ts';

export const scanTimer = 'look';

export function abandonedTransactions(config: ShardedConfig, out: Outbox, groups: Groups, transactions: Transactions) {
  /** The transactions that were open at the previous scan. Those that are still open count as abandoned. */
  let open = new Set<string>();

  /** Scans the groups that this node leads. */
  function scan(led: readonly { readonly group: number; readonly state: GroupState }[]): void {
    out.setTimer(scanTimer, config.lookEveryMs);
    const before = open;
    open = new Set();
    const isAbandoned = (group: number, tx: string): boolean => {
      const name = `${group} ${tx}`;
      open.add(name);
      return before.has(name);
    };
    for (const { group, state } of led) {
      for (const { tx, coordinator } of state.prepared.values()) {
        if (isAbandoned(group, tx)) resolve(group, tx, coordinator);
      }
      for (const [tx, participants] of state.committed) {
        if (!isAbandoned(group, tx)) continue;
        out.cover('commit-repeated');
        transactions.conclude(tx, group, participants);
      }
    }
  }

  function resolve(group: number, tx: string, coordinator: number): void {
    out.cover('in-doubt');
    if (config.bug === 'aborts-in-doubt') {
      groups.ask(group, { type: 'conclude', txs: [tx], decision: 'abort' }, () => {});
      return;
    }
    groups.ask(coordinator, { type: 'resolve', tx }, (answer) => {
      if (answer.type !== 'decided') return;
      groups.ask(group, { type: 'conclude', txs: [tx], decision: answer.decision }, () => {});
    });
  }

  return { scan };
}
