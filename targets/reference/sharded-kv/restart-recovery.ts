/**
 * Resolves the transactions of a restarted node's earlier incarnations in one batch. Every group first fences them, so
 * that none of their parts can execute later. Any that a coordinator has not committed by then are aborted.
 */
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { Decision, GroupReply } from './messages.ts';
import type { Groups } from './transactions.ts';

type Fenced = GroupReply & { readonly type: 'fenced' };

/** Resolves the transactions of incarnations before `incarnation`. `shardGroups` must list every shard group. */
export function recoverTransactions(
  node: string,
  incarnation: number,
  shardGroups: readonly number[],
  groups: Groups,
  out: Outbox,
): void {
  /** Each shard group's reply to the fence. */
  const fenceReplies = new Map<number, Fenced>();
  for (const group of shardGroups) fence(group);

  function fence(group: number): void {
    groups.ask(group, { type: 'fence', node, life: incarnation }, (answer) => {
      if (answer.type !== 'fenced') fence(group);
      else if (fenceReplies.set(group, answer).size === shardGroups.length) conclude();
    });
  }

  function conclude(): void {
    const committed = new Set([...fenceReplies.values()].flatMap((fenced) => fenced.committed));
    let remaining = 1;
    const concluded = (): void => {
      if (--remaining === 0) forget();
    };
    for (const [group, { prepared }] of fenceReplies) {
      for (const decision of ['commit', 'abort'] as const satisfies readonly Decision[]) {
        const txs = prepared.filter((tx) => committed.has(tx) === (decision === 'commit'));
        if (txs.length === 0) continue;
        out.cover('former-life-ended');
        remaining++;
        groups.ask(group, { type: 'conclude', txs, decision }, ({ type }) => {
          if (type !== 'error') concluded();
        });
      }
    }
    concluded();
  }

  /** Lets the coordinators drop their commit records, once all participants have applied the decisions. */
  function forget(): void {
    for (const [group, { committed }] of fenceReplies) {
      if (committed.length > 0) groups.ask(group, { type: 'forget', txs: committed }, () => {});
    }
  }
}
