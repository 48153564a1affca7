/** Builds a service on Redis. A slot is a string, or a hash if the service also stores incidental values. */

import type { Connection, Parameter } from './connections.ts';
import { generate } from './noise.ts';
import { type Action, isRefused, jobAction, patterns, readingPatterns, usesSlots } from './patterns.ts';
import type { Design, Form, Service } from './service.ts';
import { valueKinds, valueToWrite } from './values.ts';

type Command = readonly [name: string, key: string, ...Parameter[]];

interface RedisAction {
  readonly read: Command;
  /** Returns no commands if the request is refused. */
  writes(seen: string | null): readonly Command[];
}

interface RedisForm extends Form {
  perform(action: RedisAction, connection: Connection): Promise<boolean>;
}

/** Resolves with false if a watched key has changed. */
async function multi(commands: readonly Command[], { send }: Connection): Promise<boolean> {
  const replies = await Promise.all([send('MULTI'), ...commands.map((command) => send(...command)), send('EXEC')]);
  return replies.at(-1)![0] !== null;
}

const watching = (when: 'before-read' | 'after-read' | 'never', retries = true): RedisForm => ({
  hasRace: when !== 'before-read',
  patterns: readingPatterns,
  async perform({ read, writes }, connection) {
    do {
      if (when === 'before-read') await connection.send('WATCH', read[1]);
      const [seen = null] = await connection.send(...read);
      const commands = writes(seen);
      if (commands.length === 0) return connection.send('UNWATCH').then(() => false);
      if (when === 'after-read') await connection.send('WATCH', read[1]);
      if (await multi(commands, connection)) return true;
    } while (retries);
    return false;
  },
});

/** Writes in a Lua script. If it `compares`, the script first checks that the read still has the same result. */
const scripted = (compares: boolean): RedisForm => ({
  hasRace: !compares,
  patterns: readingPatterns,
  async perform({ read, writes }, { send }) {
    for (;;) {
      const [seen = null] = await send(...read);
      const commands = writes(seen);
      if (commands.length === 0) return false;
      const keys: string[] = [];
      const values: Parameter[] = [Buffer.from(seen ?? '', 'latin1')];
      const call = ([name, key, ...rest]: Command): string => {
        const parts = [`'${name}'`, `KEYS[${keys.push(key)}]`, ...rest.map((value) => `ARGV[${values.push(value)}]`)];
        return `redis.call(${parts.join(', ')})`;
      };
      const check = compares ? [`if tostring(${call(read)} or '') ~= ARGV[1] then return 0 end`] : [];
      const script = [...check, ...commands.map(call), 'return 1'].join('\n');
      const [written] = await send('EVAL', script, String(keys.length), ...keys, ...values);
      if (written === '1') return true;
    }
  },
});

export const redisForms: Readonly<Record<string, RedisForm>> = {
  separate: {
    hasRace: true,
    patterns: readingPatterns,
    async perform({ read, writes }, { send }) {
      const [seen = null] = await send(...read);
      const replies = await Promise.all(writes(seen).map((command) => send(...command)));
      return replies.length > 0;
    },
  },
  'multi-without-watch': watching('never'),
  'late-watch': watching('after-read'),
  'script-of-read-value': scripted(false),
  watch: watching('before-read'),
  'watch-and-refuse': watching('before-read', false),
  'comparing-script': scripted(true),
};

const keyOf = ({ table }: Design, slot?: number): string => `${table}:${slot ?? 'list'}`;

const readSlot = (design: Design, slot: number): Command =>
  design.noise.length > 0 ? ['HGET', keyOf(design, slot), design.column] : ['GET', keyOf(design, slot)];

function readOf(design: Design, { slot, limit }: Action): Command {
  if (slot === undefined) return limit === undefined ? ['LINDEX', keyOf(design), '-1'] : ['LLEN', keyOf(design)];
  return limit === undefined ? readSlot(design, slot) : ['EXISTS', keyOf(design, slot === 1 ? 2 : 1)];
}

function writesOf(design: Design, action: Action, seen: string | null): readonly Command[] {
  if (isRefused(action, seen)) return [];
  const { noise, ttlSeconds } = design;
  const key = keyOf(design, action.slot);
  const value = valueToWrite(valueKinds[design.value]!, action.writes, seen);
  const expiry: Command[] = ttlSeconds > 0 ? [['EXPIRE', key, String(ttlSeconds)]] : [];
  if (action.slot === undefined) return [['RPUSH', key, value], ...expiry];
  if (noise.length > 0)
    return [['HSET', key, design.column, value, ...Object.entries(generate(noise)).flat()], ...expiry];
  return [ttlSeconds > 0 ? ['SET', key, value, 'EX', String(ttlSeconds)] : ['SET', key, value]];
}

export function redisService(design: Design): Service {
  const perform = (action: Action, connection: Connection): Promise<boolean> =>
    redisForms[design.hasBug && action.isAlwaysSafe ? 'watch' : design.form]!.perform(
      { read: readOf(design, action), writes: (seen) => writesOf(design, action, seen) },
      connection,
    );
  const reads: readonly Command[] = usesSlots(design.pattern)
    ? [readSlot(design, 1), readSlot(design, 2)]
    : [['LRANGE', keyOf(design), '0', '-1']];
  return {
    schema: [],
    reset: ['FLUSHDB'],
    perform: (name, connection) => perform(patterns[design.pattern].actions[name]!, connection),
    job: (tick, connection) => perform(jobAction(tick), connection),
    async values({ send }) {
      const replies = await Promise.all(reads.map((command) => send(...command)));
      return replies.flat().filter((value) => value !== null);
    },
  };
}
