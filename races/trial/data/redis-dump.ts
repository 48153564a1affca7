/** Reads all values of a Redis server at one instant. */

import { isUtf8 } from 'node:buffer';
import { connect } from 'node:net';
import { ownStatementTag } from '../../model/own-statements.ts';

const rowsMax = 200_000;

const dumpScript = `-- ${ownStatementTag}
local rows = {}
for number in redis.call('INFO', 'keyspace'):gmatch('db(%d+):') do
  redis.call('SELECT', number)
  for _, key in ipairs(redis.call('KEYS', '*')) do
    local kind, lifetime = redis.call('TYPE', key).ok, redis.call('PTTL', key)
    local function add(field, value) rows[#rows + 1] = cjson.encode({ number, key, kind, lifetime, field, value }) end
    local function addPairs(list) for i = 1, #list, 2 do add(list[i], list[i + 1]) end end
    local function addItems(list) for _, item in ipairs(list) do add(true, item) end end
    if kind == 'string' then add(false, redis.call('GET', key))
    elseif kind == 'hash' then addPairs(redis.call('HGETALL', key))
    elseif kind == 'zset' then addPairs(redis.call('ZRANGE', key, 0, -1, 'WITHSCORES'))
    elseif kind == 'list' then addItems(redis.call('LRANGE', key, 0, -1))
    elseif kind == 'set' then addItems(redis.call('SMEMBERS', key))
    elseif kind == 'stream' then
      for _, entry in ipairs(redis.call('XRANGE', key, '-', '+')) do add(true, cjson.encode(entry[2])) end
    end
    if #rows > ${rowsMax} then return redis.error_reply('it has more than ${rowsMax} values, which is the limit') end
  end
end
return '[' .. table.concat(rows, ',') .. ']'`;

/** The lifetime is negative if the key does not expire. The field is false for a string, and true for an item without a name. */
type DumpedRow = readonly [
  database: string,
  key: string,
  kind: string,
  lifetimeMs: number,
  field: string | boolean,
  value: string,
];

/** Decodes UTF-8. In any other bytes, those that are not printable are escaped, as in `\xcc`. */
function textOf(latin1: string): string {
  const bytes = Buffer.from(latin1, 'latin1');
  if (isUtf8(bytes)) return bytes.toString();
  return latin1.replace(/[^ -~]|\\/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

const encodeCommand = (...words: readonly string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`;

/** Runs a Lua script that returns one line, and resolves with a character for each of its bytes. */
export async function runScript(name: string, { hostname, port, password }: URL, script: string): Promise<string> {
  const socket = connect({ host: hostname, port: Number(port) });
  const login = password === '' ? '' : encodeCommand('AUTH', decodeURIComponent(password));
  socket.write(login + encodeCommand('EVAL', script, '0') + encodeCommand('QUIT'));
  const [status = '', line = ''] = Buffer.concat(await socket.toArray())
    .toString('latin1')
    .split('\r\n')
    .slice(login === '' ? 0 : 1);
  if (!status.startsWith('$')) throw new Error(`cannot read the data of ${name}: ${status.slice(1)}`);
  return line;
}

export async function dumpRedis(name: string, url: URL): Promise<readonly DumpedRow[]> {
  const json = await runScript(name, url, dumpScript);
  if (!/[\x80-\xff]/.test(json)) return JSON.parse(json);
  return JSON.parse(json, (_, value) => (typeof value === 'string' ? textOf(value) : value));
}
