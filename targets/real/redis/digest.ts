/**
 * A checksum of all keys. A replication id and an offset identify one version of the data, and a transaction reads both together
 * with the checksum. A script computes it, because `DEBUG DIGEST` is disabled by default.
 *
 * @see https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
 */
import type { ReplicaDigest } from '../../../checkers/properties/convergence.ts';
import { reachPort } from '../../../harness/systems/reach.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { hasRedis, redisPort } from './client.ts';
import { runAtomically, withConnection } from './connection.ts';

const checksumScript = `local function sorted(items) table.sort(items) return items end
local readers = {
  string = function(key) return redis.call('GET', key) end,
  list = function(key) return redis.call('LRANGE', key, 0, -1) end,
  set = function(key) return sorted(redis.call('SMEMBERS', key)) end,
  stream = function(key) return redis.call('XRANGE', key, '-', '+') end,
  hash = function(key)
    local fields = sorted(redis.call('HKEYS', key))
    for i, field in ipairs(fields) do fields[i] = {field, redis.call('HGET', key, field)} end
    return fields
  end,
}
local checksum = redis.sha1hex('')
for _, key in ipairs(sorted(redis.call('KEYS', '*'))) do
  local read = readers[redis.call('TYPE', key).ok]
  checksum = redis.sha1hex(cjson.encode({checksum, key, read and read(key)}))
end
return checksum`;

async function digestOf(endpoint: Endpoint, signal: AbortSignal): Promise<readonly ReplicaDigest[]> {
  const commands = [
    ['info', 'replication'],
    ['info', 'keyspace'],
    ['eval', checksumScript, '0'],
  ];
  const replies = await withConnection(reachPort(endpoint, redisPort), signal, (redis) =>
    runAtomically(redis, commands),
  );
  const [replication, keyspace, checksum] = replies as [string, string, string];
  const field = (name: string): string | undefined => new RegExp(`^${name}:(\\S+)`, 'm').exec(replication)?.[1];
  // A replica keeps its former offset while it replaces its data, and a master without a backlog does not count its writes.
  if (field('master_link_status') === 'down' || field('repl_backlog_active') !== '1') return [];
  // Each server hides expired keys by its own clock. Only a custom client can have written such keys.
  if (/expires=[1-9]/.test(keyspace)) return [];
  const position = `offset ${field('master_repl_offset')} of ${field('master_replid')}`;
  return [{ node: endpoint.node, position, digest: checksum.slice(0, 12) }];
}

export const digests = async (endpoints: readonly Endpoint[], signal: AbortSignal): Promise<readonly ReplicaDigest[]> =>
  (await Promise.all(endpoints.filter(hasRedis).map((endpoint) => digestOf(endpoint, signal)))).flat();
