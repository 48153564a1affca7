/**
 * Lets a group's leader resolve transactions whose node is down or slow. An in-doubt participant asks the coordinator
 * and never decides alone. A coordinator resends a commit until all participants have applied it.
 */
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { ShardedConfig } from './config.ts';
import type { GroupState } from './shard-group.ts';
import type { Groups, Transactions } from './transactions.ts';

export const scanTimer = 'look';

export class AbandonedTransactions {
  readonly #config: ShardedConfig;
  readonly #out: Outbox;
  readonly #groups: Groups;
  readonly #transactions: Transactions;
  /** The transactions that were open at the previous scan. Those that are still open count as abandoned. */
  #open = new Set<string>();

  constructor(config: ShardedConfig, out: Outbox, groups: Groups, transactions: Transactions) {
    this.#config = config;
    this.#out = out;
    this.#groups = groups;
    this.#transactions = transactions;
  }

  /** Scans the groups that this node leads. */
  scan(led: readonly { readonly group: number; readonly state: GroupState }[]): void {
    this.#out.setTimer(scanTimer, this.#config.lookEveryMs);
    const before = this.#open;
    this.#open = new Set();
    const isAbandoned = (group: number, tx: string): boolean => {
      const name = `${group} ${tx}`;
      this.#open.add(name);
      return before.has(name);
    };
    for (const { group, state } of led) {
      for (const { tx, coordinator } of state.prepared.values()) {
        if (isAbandoned(group, tx)) this.#resolve(group, tx, coordinator);
      }
      for (const [tx, participants] of state.committed) {
        if (!isAbandoned(group, tx)) continue;
        this.#out.cover('commit-repeated');
        this.#transactions.conclude(tx, group, participants);
      }
    }
  }

  #resolve(group: number, tx: string, coordinator: number): void {
    this.#out.cover('in-doubt');
    if (this.#config.bug === 'aborts-in-doubt') {
      this.#groups.ask(group, { type: 'conclude', txs: [tx], decision: 'abort' }, () => {});
      return;
    }
    this.#groups.ask(coordinator, { type: 'resolve', tx }, (answer) => {
      if (answer.type !== 'decided') return;
      this.#groups.ask(group, { type: 'conclude', txs: [tx], decision: answer.decision }, () => {});
    });
  }
}
