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

export class Balancer {
  readonly #config: ShardedConfig;
  readonly #out: Outbox;
  readonly #groups: Groups;
  readonly #configure: (command: ConfigurationCommand) => void;
  /** The load at the last move. Nothing moves until the load changes. */
  #loadAtLastMove = 0;

  /** `configure` submits a command to the configuration service. */
  constructor(config: ShardedConfig, out: Outbox, groups: Groups, configure: (command: ConfigurationCommand) => void) {
    this.#config = config;
    this.#out = out;
    this.#groups = groups;
    this.#configure = configure;
  }

  /** Starts or resumes a move. `load` is a counter that grows while clients write. */
  balance(isLeader: boolean, load: number): void {
    this.#out.setTimer(balanceTimer, this.#config.moveEveryMs);
    if (!isLeader) return;
    const { number, moving } = this.#groups.configuration();
    if (moving !== null) {
      this.#executeMove(moving, number);
    } else if (load !== this.#loadAtLastMove) {
      this.#loadAtLastMove = load;
      this.#configure({ type: 'move', number });
      // The shard is unavailable until the move completes, so continue soon.
      this.#retrySoon();
    }
  }

  #executeMove({ shard, from, to }: Move, number: number): void {
    const move = { shard, number };
    const end = (): void => this.#configure({ type: 'moved', number });
    this.#groups.ask(from, { type: 'freeze', ...move }, (answer) => {
      if (answer.type === 'locked') {
        // Retry soon: the locks are short-lived, and the frozen shard is unavailable in the meantime.
        this.#out.cover('shard-locked');
        this.#retrySoon();
      } else if (answer.type === 'frozen') {
        const { contents } = answer;
        if (contents === null) end();
        else {
          this.#groups.ask(to, { type: 'install', ...move, contents }, ({ type }) => {
            if (type === 'error') return;
            this.#out.cover('shard-moved');
            this.#groups.ask(from, { type: 'delete', ...move }, end);
          });
        }
      }
    });
  }

  #retrySoon(): void {
    this.#out.setTimer(balanceTimer, this.#config.retryMaxMs);
  }
}
