/** Finds the changes in Redis by comparing two dumps. Each field of a hash and each item of a collection is a row. */

import { connect } from 'node:net';
import type { IdColumn } from '../../../checkers/serial/generated-values.ts';
import type { Row } from '../../../checkers/serial/outcome.ts';
import { keyPatternOf } from '../../../harness/races/names.ts';
import type { KeyedChange } from '../../../harness/races/trial.ts';
import { ownStatementTag, type Store } from './store.ts';

const rowsMax = 200_000;

/** A key that expires sooner, such as a lock, is not lasting data. */
const lifetimeMsMin = 65_000;

/** A key that had longer to live and is gone has been deleted. */
const experimentMsMax = 500_000;

const dumpScript = `-- ${ownStatementTag}
local rows = {}
for number in redis.call('INFO', 'keyspace'):gmatch('db(%d+):') do
  redis.call('SELECT', number)
  for _, key in ipairs(redis.call('KEYS', '*')) do
    local kind, lifetime = redis.call('TYPE', key).ok, redis.call('PTTL', key)
    local function add(field, value) rows[#rows + 1] = cjson.encode({ number, key, lifetime, field, value }) end
    local function addPairs(list) for i = 1, #list, 2 do add(list[i], list[i + 1]) end end
    local function addItems(list) for _, item in ipairs(list) do add(true, item) end end
    if lifetime >= 0 and lifetime < ${lifetimeMsMin} then
    elseif kind == 'string' then add(false, redis.call('GET', key))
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

/** The field is false for a string, and true for an item that has no name. */
type DumpedRow = readonly [database: string, key: string, lifetimeMs: number, field: string | boolean, value: string];

interface Entry {
  readonly key: string;
  /** Negative if the key does not expire. */
  readonly lifetimeMs: number;
  readonly row: Row;
}

export class RedisStore implements Store {
  readonly idColumns: Record<string, IdColumn> = {};
  readonly #name: string;
  readonly #url: URL;
  #marked: ReadonlyMap<string, Entry> = new Map();

  constructor(name: string, url: string) {
    this.#name = name;
    this.#url = new URL(url);
  }

  async mark(): Promise<void> {
    this.#marked = await this.#entries();
  }

  async changes(): Promise<readonly KeyedChange[]> {
    const current = await this.#entries();
    return [...new Map([...this.#marked, ...current])].flatMap(([id, { key, lifetimeMs }]): KeyedChange[] => {
      const [before, after] = [this.#marked.get(id), current.get(id)];
      if (JSON.stringify(before?.row) === JSON.stringify(after?.row)) return [];
      const place = { table: `${this.#name} ${keyPatternOf(key)}`, key: id };
      // Queues number their jobs with a counter.
      if (/:\d{1,8}$/.test(key)) this.idColumns[`${place.table}.key`] = { table: place.table, isPrimaryKey: true };
      if (lifetimeMs >= 0 && after !== undefined) return [{ ...place, after: after.row, expires: true }];
      if (lifetimeMs >= 0)
        return before && lifetimeMs > experimentMsMax ? [{ ...place, before: before.row, expires: true }] : [];
      return [{ ...place, ...(before && { before: before.row }), ...(after && { after: after.row }) }];
    });
  }

  async #entries(): Promise<ReadonlyMap<string, Entry>> {
    const entries = new Map<string, Entry>();
    const repeats = new Map<string, number>();
    for (const [database, key, lifetimeMs, field, value] of await this.#dump()) {
      const id = JSON.stringify([database, key, field === true ? value : field]);
      repeats.set(id, (repeats.get(id) ?? 0) + 1);
      // A field's name becomes a part of the value's path, so that a generated value in one field does not hide the others.
      const isNamed = typeof field === 'string' && /^[a-z_]{1,24}$/i.test(field) && keyPatternOf(field) === field;
      const content = isNamed ? { value: { [field]: value } } : { ...(typeof field === 'string' && { field }), value };
      entries.set(`${id} ${repeats.get(id)}`, { key, lifetimeMs, row: { key, ...content, expires: lifetimeMs >= 0 } });
    }
    return entries;
  }

  async #dump(): Promise<readonly DumpedRow[]> {
    const socket = connect({ host: this.#url.hostname, port: Number(this.#url.port) });
    socket.write(`*3\r\n$4\r\nEVAL\r\n$${dumpScript.length}\r\n${dumpScript}\r\n$1\r\n0\r\n*1\r\n$4\r\nQUIT\r\n`);
    const [status = '', json = ''] = Buffer.concat(await socket.toArray())
      .toString()
      .split('\r\n');
    if (!status.startsWith('$')) throw new Error(`cannot read the data of ${this.#name}: ${status.slice(1)}`);
    return JSON.parse(json);
  }
}
