/** Formats each group's shards, contents, and in-doubt transactions for transcripts. */
import type { Options } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { rewrite as rewriteIn } from '../../../shared/machines/testing/transcript.ts';
import type { Forward } from '../../../shared/replicated-log/log-clients.ts';
import type { Entry, Messages } from '../../raft/messages.ts';
import type { ShardedConfig } from '../config.ts';
import type { ShardedBody } from '../messages.ts';
import type { ShardedStore } from '../sharded-kv.ts';
import { Cluster } from './cluster.ts';

/** Runs a transcript's commands and returns it with fresh output. Comments and blank lines are preserved. */
export const rewrite = (transcript: string): string =>
  rewriteIn(transcript, {
    begin: (options) => ledBy('n1', options),
    // A timeout makes the node the leader of all groups.
    timeout: (cluster, id) => (cluster as Cluster).elect(id),
    state,
    shown(name, value) {
      if (name === 'entries') return `[${(value as readonly Entry[]).map(entry).join(' ')}]`;
      if (name !== 'body') return undefined;
      const { command, entries = [] } = value as Partial<Forward & Messages['append-entries']>;
      return command === undefined ? `[${entries.map(entry).join(' ')}]` : JSON.stringify(command.request);
    },
  });

/** Returns a cluster in which `id` already leads all groups. Raft's transcripts cover elections. */
function ledBy(id: string, options: Options<ShardedConfig, ShardedBody>): Cluster {
  let isLed = false;
  const cluster = new Cluster({
    ...options,
    onEffect: (node, effect) => {
      if (isLed) options.onEffect?.(node, effect);
    },
  });
  cluster.elect(id);
  isLed = true;
  return cluster;
}

const entry = ({ command }: Entry): string => (command === null ? 'no-op' : JSON.stringify(command.request));

function state(node: ShardedStore): string {
  const groups = node.groups.slice(1).map((_, i) => {
    const { shards, contents, prepared } = node.stateOf(i + 1);
    const own = [...shards].map(([shard, { isFrozen }]) => (isFrozen ? `${shard} (frozen)` : shard));
    const held = [...contents].map(([key, value]) => `${key}=${JSON.stringify(value)}`);
    return `group ${i + 1} shards [${own.join(' ')}] holds [${held.join(' ')}] in doubt [${[...prepared.keys()].join(' ')}]`;
  });
  return groups.join('; ');
}
