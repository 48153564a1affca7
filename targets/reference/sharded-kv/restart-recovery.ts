/**
 * Resolves the transactions of a restarted node's earlier incarnations in one batch. Every group first fences them, so
 * that none of their parts can execute later. Any that a coordinator has not committed by then are aborted.
 */
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { Decision, GroupReply } from './messages.ts';
import type { Groups } from './transactions.ts';

type Fenced = GroupReply & { readonly type: 'fenced' };

export class RestartRecovery {
  readonly #node: string;
  readonly #out: Outbox;
  readonly #groups: Groups;
  /** Each shard group's reply to the fence. */
  readonly #fenceReplies = new Map<number, Fenced>();

  constructor(node: string, out: Outbox, groups: Groups) {
    this.#node = node;
    this.#out = out;
    this.#groups = groups;
  }

  /** Resolves the transactions of incarnations before `incarnation`. `groups` must list every shard group. */
  recover(incarnation: number, groups: readonly number[]): void {
    for (const group of groups) {
      this.#fence(group, incarnation, (fenced) => {
        this.#fenceReplies.set(group, fenced);
        if (this.#fenceReplies.size === groups.length) this.#conclude();
      });
    }
  }

  #fence(group: number, life: number, then: (fenced: Fenced) => void): void {
    this.#groups.ask(group, { type: 'fence', node: this.#node, life }, (answer) => {
      if (answer.type === 'fenced') then(answer);
      else this.#fence(group, life, then);
    });
  }

  #conclude(): void {
    const committed = new Set([...this.#fenceReplies.values()].flatMap((fenced) => fenced.committed));
    let remaining = 1;
    const concluded = (): void => {
      if (--remaining === 0) this.#forget();
    };
    for (const [group, { prepared }] of this.#fenceReplies) {
      for (const decision of ['commit', 'abort'] as const satisfies readonly Decision[]) {
        const txs = prepared.filter((tx) => committed.has(tx) === (decision === 'commit'));
        if (txs.length === 0) continue;
        this.#out.cover('former-life-ended');
        remaining++;
        this.#groups.ask(group, { type: 'conclude', txs, decision }, ({ type }) => {
          if (type !== 'error') concluded();
        });
      }
    }
    concluded();
  }

  /** Lets the coordinators drop their commit records, once all participants have applied the decisions. */
  #forget(): void {
    for (const [group, { committed }] of this.#fenceReplies) {
      if (committed.length > 0) this.#groups.ask(group, { type: 'forget', txs: committed }, () => {});
    }
  }
}
