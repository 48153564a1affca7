/**
 * The balancer runs on the leader of the configuration service. It moves a shard by freezing it in the source group,
 * installing it in the destination, and deleting it from the source. The configuration records the move in progress and
 * every step is idempotent, so a new leader can resume the move.
 */
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { ShardedConfig } from './config.ts';
import type { Move } from './configuration.ts';
import type { ConfigurationCommand } from './messages.ts';
import type { Groups } from './transactions.ts';

export const balanceTimer = 'balance';

/** `configure` submits a command to the configuration service. */
export function balancer(
  config: ShardedConfig,
  out: Outbox,
  groups: Groups,
  configure: (command: ConfigurationCommand) => void,
) {
  /** The load at the last move. Nothing moves until the load changes. */
  let loadAtLastMove = 0;

  /** Starts or resumes a move. `load` is a counter that grows while clients write. */
  function balance(isLeader: boolean, load: number): void {
    out.setTimer(balanceTimer, config.moveEveryMs);
    if (!isLeader) return;
    const { number, moving } = groups.configuration();
    if (moving !== null) {
      executeMove(moving, number);
    } else if (load !== loadAtLastMove) {
      loadAtLastMove = load;
      configure({ type: 'move', number });
      // The shard is unavailable until the move completes, so continue soon.
      retrySoon();
    }
  }

  function executeMove({ shard, from, to }: Move, number: number): void {
    const move = { shard, number };
    const end = (): void => configure({ type: 'moved', number });
    groups.ask(from, { type: 'freeze', ...move }, (answer) => {
      if (answer.type === 'locked') {
        // Retry soon: the locks are short-lived, and the frozen shard is unavailable in the meantime.
        out.cover('shard-locked');
        retrySoon();
      } else if (answer.type === 'frozen') {
        const { contents } = answer;
        if (contents === null) end();
        else {
          groups.ask(to, { type: 'install', ...move, contents }, ({ type }) => {
            if (type === 'error') return;
            out.cover('shard-moved');
            groups.ask(from, { type: 'delete', ...move }, end);
          });
        }
      }
    });
  }

  function retrySoon(): void {
    out.setTimer(balanceTimer, config.retryMaxMs);
  }

  return { balance };
}
