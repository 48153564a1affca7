/**
 * The state machine of the configuration service, which assigns shards to groups. One shard moves at a time. Each move
 * creates a new configuration, whose number lets groups reject stale commands.
 */
import type { Json } from '../../../node-contract/message.ts';
import type { Reply, Request, StateMachine } from '../../shared/machines/machine.ts';
import type { ShardedConfig } from './config.ts';
import type { ConfigurationCommand } from './messages.ts';
import { firstGroupOf } from './shard-group.ts';

export interface Move {
  readonly shard: number;
  readonly from: number;
  readonly to: number;
}

export interface ConfigurationState {
  number: number;
  /** The group that owns each shard. */
  readonly groups: number[];
  /** The move that created this configuration, or null once it has completed. */
  moving: Move | null;
}

const noted: Reply = { type: 'noted' };

export class Configuration implements StateMachine<ConfigurationState> {
  readonly name = 'configuration';
  readonly #config: ShardedConfig;
  /** The state as applied on this node. */
  state: ConfigurationState;

  constructor(config: ShardedConfig) {
    this.#config = config;
    this.state = this.init();
  }

  init(): ConfigurationState {
    const groups = Array.from({ length: this.#config.shards }, (_, shard) => firstGroupOf(shard, this.#config));
    this.state = { number: 0, groups, moving: null };
    return this.state;
  }

  classify(): 'command' {
    return 'command';
  }

  /** Ignores commands for other configurations, which are stale. */
  apply(state: ConfigurationState, command: Request): Reply {
    const { type, number } = command as ConfigurationCommand;
    if (number !== state.number) return noted;
    if (type === 'moved') state.moving = null;
    else if (state.moving === null) this.#move(state);
    return noted;
  }

  /** Moves the shards in turn, each to the next group. The goal is to exercise migration, not to balance load. */
  #move(state: ConfigurationState): void {
    const shard = state.number % this.#config.shards;
    const from = state.groups[shard]!;
    const to = 1 + (from % this.#config.groups);
    state.number++;
    state.groups[shard] = to;
    state.moving = { shard, from, to };
  }

  query(): Reply {
    throw new Error('the configuration machine has no queries, because nodes read their applied copy');
  }

  snapshot({ number, groups, moving }: ConfigurationState): Json {
    return { number, groups: [...groups], moving: moving === null ? null : { ...moving } };
  }

  restore(snapshot: Json): ConfigurationState {
    const { number, groups, moving } = snapshot as unknown as ConfigurationState;
    this.state = { number, groups: [...groups], moving };
    return this.state;
  }
}
