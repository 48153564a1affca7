/**
 * The maintenance operations that an operator runs on a live server. A forced failover is not among them, because it may lose
 * acknowledged writes.
 *
 * @see https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
 */

import { reachPort } from '../../../harness/systems/reach.ts';
import type { SystemOperation } from '../../../harness/systems/server-definition.ts';
import { hasRedis, redisPort } from './client.ts';
import { withConnection } from './connection.ts';

const command =
  (name: string, ...args: readonly string[]): SystemOperation['run'] =>
  async (endpoint, signal) => {
    if (!hasRedis(endpoint)) throw new Error(`${endpoint.node} runs only a Sentinel`);
    await withConnection(reachPort(endpoint, redisPort), signal, (redis) => redis.call(name, ...args));
  };

export const operations: readonly SystemOperation[] = [
  { name: 'rewrite-aof', summary: 'Starts a rewrite of the append-only file.', run: command('BGREWRITEAOF') },
  { name: 'snapshot', summary: 'Starts to save an RDB file.', run: command('BGSAVE', 'SCHEDULE') },
  { name: 'rewrite-config', summary: 'Rewrites the configuration file.', run: command('CONFIG', 'REWRITE') },
  { name: 'flush-scripts', summary: 'Empties the cache of Lua scripts.', run: command('SCRIPT', 'FLUSH') },
  {
    name: 'resync',
    summary: "Closes a replica's connection to its master, so that it synchronizes again.",
    nodesMin: 2,
    run: command('CLIENT', 'KILL', 'TYPE', 'master'),
  },
];
