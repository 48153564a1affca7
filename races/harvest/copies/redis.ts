/** Copies the keys of Redis with DUMP and RESTORE. A table stands for one numbered database. */

import { connect } from 'node:net';
import { groupBy } from '../../../checkers/group-by.ts';
import type { DatabaseCopy } from '../../model/harvest/harvest.ts';
import { ownStatementTag } from '../../model/own-statements.ts';
import { redisQueues } from '../../model/queues/redis-queues.ts';
import { type Copier, rowsReadMax } from './copier.ts';

const columns = ['key', 'lifetimeMs', 'dump'];

const readScript = `-- ${ownStatementTag}
local function hex(bytes) return (bytes:gsub('.', function(byte) return string.format('%02x', byte:byte()) end)) end
local rows = {}
for number in redis.call('INFO', 'keyspace'):gmatch('db(%d+):') do
  redis.call('SELECT', number)
  local keys = redis.call('KEYS', '*')
  table.sort(keys)
  for at = 1, math.min(#keys, ${rowsReadMax}) do
    local key = keys[at]
    local lifetime = string.format('%d', math.max(0, redis.call('PTTL', key)))
    rows[#rows + 1] = cjson.encode({ number, hex(key), lifetime, hex(redis.call('DUMP', key)) })
  end
end
return '[' .. table.concat(rows, ',') .. ']'`;

const workerRegistries = redisQueues.flatMap(({ registries = [] }) => registries);

const loadScript = `-- ${ownStatementTag}
local function bytes(hex) return (hex:gsub('..', function(pair) return string.char(tonumber(pair, 16)) end)) end
local kept = {}
for number in redis.call('INFO', 'keyspace'):gmatch('db(%d+):') do
  redis.call('SELECT', number)
  for _, pattern in ipairs(cjson.decode(ARGV[2])) do
    for _, key in ipairs(redis.call('KEYS', pattern)) do
      local lifetime = string.format('%d', math.max(0, redis.call('PTTL', key)))
      kept[#kept + 1] = { number = number, key = key, lifetime = lifetime, dump = redis.call('DUMP', key) }
    end
  end
end
redis.call('FLUSHALL')
for _, database in ipairs(cjson.decode(ARGV[1])) do
  redis.call('SELECT', database.name)
  for _, row in ipairs(database.rows) do redis.call('RESTORE', bytes(row[1]), row[2], bytes(row[3])) end
end
for _, each in ipairs(kept) do
  redis.call('SELECT', each.number)
  redis.call('RESTORE', each.key, each.lifetime, each.dump, 'REPLACE')
end
return ''`;

/** Runs a script whose arguments and result are ASCII. */
async function evaluate(url: string, script: string, ...values: readonly string[]): Promise<string> {
  const { hostname, port } = new URL(url);
  const encode = (words: readonly string[]): string =>
    `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
  const socket = connect({ host: hostname, port: Number(port) });
  socket.write(encode(['EVAL', script, '0', ...values]) + encode(['QUIT']));
  const [status = '', result = ''] = Buffer.concat(await socket.toArray())
    .toString('latin1')
    .split('\r\n');
  if (!status.startsWith('$')) throw new Error(`Redis reports: ${status.slice(1)}`);
  return result;
}

export const redisCopier: Copier = {
  async read(url): Promise<DatabaseCopy> {
    const keys: readonly (readonly string[])[] = JSON.parse(await evaluate(url, readScript));
    const tables = [...groupBy(keys, ([number]) => number!)].map(([name, rows]) => ({
      name,
      columns,
      rows: rows.map((row) => row.slice(1)),
    }));
    return { tables, sequences: {} };
  },
  async load(url, { tables }) {
    await evaluate(url, loadScript, JSON.stringify(tables), JSON.stringify(workerRegistries));
  },
};
