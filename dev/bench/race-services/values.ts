/** The kinds of value that a generated service stores. Each is a progression, so an invariant can count its steps. */

import { randomInt, randomUUID } from 'node:crypto';
import type { Action } from './patterns.ts';

export type Dialect = 'postgres' | 'mysql';

/** Values are text in the application. Bytes are Latin-1 text. */
export interface ValueKind {
  /** The column's type in each dialect that has one. */
  readonly types: Partial<Record<Dialect, string>>;
  /** The reason why it differs between runs, if it does. */
  readonly varies?: 'clock' | 'random';
  readonly isBinary?: true;
  first(): string;
  next(value: string): string;
  /** Returns the number of steps from the first value to this one. */
  steps(value: string): number;
  /** Computes `next` in SQL. NULL stands for the first value. */
  nextInSql?(value: string): string;
}

const typesOf = (postgres: string, mysql = postgres): ValueKind['types'] => ({ postgres, mysql });
const text = typesOf('text', 'varchar(200)');
const json = typesOf('jsonb', 'json');
const hourMs = 3_600_000;

/** A progression that is the same in every run. */
function fixed(types: ValueKind['types'], at: (step: number) => string): ValueKind {
  // PostgreSQL adds spaces to JSON.
  const compact = (value: string): string => value.replaceAll(' ', '');
  const all = Array.from({ length: 8 }, (_, step) => compact(at(step)));
  function steps(value: string): number {
    const step = all.indexOf(compact(value));
    if (step === -1) throw new RangeError(`expected one of ${all.join(', ')}, got ${value}`);
    return step;
  }
  return { types, steps, first: () => at(0), next: (value) => at(steps(value) + 1) };
}

/** `first` and `step` are in units of the last decimal place. */
function amount(types: ValueKind['types'], first: bigint, step: bigint, places = 0): ValueKind {
  function format(units: bigint): string {
    const digits = String(units).padStart(places + 1, '0');
    return places === 0 ? digits : `${digits.slice(0, -places)}.${digits.slice(-places)}`;
  }
  return {
    ...fixed(types, (steps) => format(first + BigInt(steps) * step)),
    nextInSql: (value) => `coalesce(${value}, ${format(first)}) + ${format(step)}`,
  };
}

const bytes = (at: (step: number) => readonly number[]): ValueKind => ({
  ...fixed(typesOf('bytea', 'varbinary(32)'), (step) => String.fromCharCode(...at(step))),
  isBinary: true,
});

interface Spelling {
  readonly types: ValueKind['types'];
  format(time: Date): string;
  parseMs(value: string): number;
}

export const timeSpellings = {
  timestamp: {
    types: typesOf('timestamptz', 'datetime(3)'),
    format: (time) => time.toISOString().slice(0, -1).replace('T', ' '),
    parseMs: (value) => Date.parse(`${value.replace('+00', '')}Z`),
  },
  iso: { types: text, format: (time) => time.toISOString(), parseMs: Date.parse },
  offset: {
    types: text,
    format: (time) => `${new Date(time.getTime() + 2 * hourMs).toISOString().slice(0, 19)}+02:00`,
    parseMs: Date.parse,
  },
  http: { types: text, format: (time) => time.toUTCString(), parseMs: Date.parse },
  compact: {
    types: text,
    format: (time) => time.toISOString().slice(0, 19).replaceAll(/\D/g, ''),
    parseMs: (value) => Date.parse(value.replace(/(....)(..)(..)(..)(..)(..)/, '$1-$2-$3T$4:$5:$6Z')),
  },
  seconds: {
    types: typesOf('bigint'),
    format: (time) => String(Math.floor(time.getTime() / 1000)),
    parseMs: (value) => Number(value) * 1000,
  },
  milliseconds: { types: typesOf('bigint'), format: (time) => String(time.getTime()), parseMs: Number },
  json: {
    types: json,
    format: (until) => JSON.stringify({ plan: 'pro', until }),
    parseMs: (value) => Date.parse(JSON.parse(value).until),
  },
} satisfies Record<string, Spelling>;

/** Times that are `minutes` apart. They begin at `start`, or otherwise at the time of the first request. */
function time(spelling: Spelling, minutes: number, start?: string): ValueKind {
  const { types, format, parseMs } = spelling;
  const stepMs = minutes * 60_000;
  const startMs = (): number => (start === undefined ? Date.now() : Date.parse(`${start}Z`));
  const startInSql = start === undefined ? 'now()' : `TIMESTAMP '${start}'`;
  return {
    types,
    ...(start === undefined && { varies: 'clock' }),
    first: () => format(new Date(startMs())),
    next: (value) => format(new Date(parseMs(value) + stepMs)),
    steps: (value) => Math.round((parseMs(value) - startMs()) / stepMs),
    ...(spelling === timeSpellings.timestamp && {
      nextInSql: (value) => `coalesce(${value}, ${startInSql}) + INTERVAL '${minutes}' MINUTE`,
    }),
  };
}

const times = Object.entries(timeSpellings).flatMap(([name, spelling], index): [string, ValueKind][] => [
  [`fixed-time-${name}`, time(spelling, 30, '2031-03-04 09:00:00')],
  [`clock-time-${name}`, time(spelling, index % 2 === 0 ? 120 : 15)],
]);

const seats = [0, 1, 2, 3, 4, 5, 6, 7];

export const valueKinds: Readonly<Record<string, ValueKind>> = {
  counter: amount(typesOf('integer'), 0n, 1n),
  balance: amount(typesOf('integer'), 100n, -10n),
  cents: amount(typesOf('bigint'), 735_000_000n, 250n),
  gigabytes: amount(typesOf('bigint'), 1_750_000_000n, 4096n),
  terabytes: amount(typesOf('bigint'), 1_750_000_000_000n, 512n),
  'beyond-doubles': amount(typesOf('bigint'), 2n ** 60n, 1n),
  price: amount(typesOf('decimal(12,2)'), 1999n, 5n, 2),
  'long-decimal': amount(typesOf('decimal(36,18)'), 10n ** 21n, 1n, 18),
  float: fixed(typesOf('double precision'), (step) => String(0.125 + step / 4)),
  'packed-number': bytes((step) => [0xcc, 0x80 + step]),
  bitmap: bytes((step) => [0, 0xff & (0xff80 >> step)]),
  'invoice-number': fixed(text, (step) => `INV-00004${step}`),
  state: fixed(
    text,
    (step) => 'drafted submitted reviewed approved scheduled delivered invoiced archived'.split(' ')[step]!,
  ),
  'appended-text': {
    ...fixed(text, (step) => `log${';entry'.repeat(step)}`),
    nextInSql: (value) => `concat(coalesce(${value}, 'log'), ';entry')`,
  },
  'fixed-uuid': fixed(typesOf('uuid', 'char(36)'), (step) => `3f2b8c1${step}-9d4e-4a7b-8c5d-1e6f0a9b7c2${step}`),
  'fixed-hex': fixed(text, (step) => `9e107d9d372bb682${step}bd81d3542a419d6`),
  date: fixed(typesOf('date'), (step) => `2031-03-1${step}`),
  'time-of-day': fixed(typesOf('time'), (step) => `09:1${step}:00`),
  'json-counter': fixed(json, (views) => JSON.stringify({ stats: { views } })),
  'json-list': fixed(json, (step) => JSON.stringify(Array(step).fill('item'))),
  'json-order': fixed(json, (step) => JSON.stringify([...seats.slice(step), ...seats.slice(0, step)])),
  'seat-map': fixed({ postgres: 'integer[]' }, (step) => `{${seats.map((seat) => Number(seat === step))}}`),
  'random-uuids': {
    types: json,
    varies: 'random',
    first: () => '[]',
    next: (value) => JSON.stringify([...JSON.parse(value), randomUUID()]),
    steps: (value) => JSON.parse(value).length,
  },
  'random-amount': {
    types: typesOf('integer'),
    varies: 'random',
    first: () => '0',
    next: (value) => String(Number(value) + randomInt(1000, 1100)),
    steps: (value) => Math.floor(Number(value) / 1000),
  },
  ...Object.fromEntries(times),
};

/** Returns the value that an action writes after it has read `seen`, as a parameter for a driver. */
export function valueToWrite(kind: ValueKind, writes: Action['writes'], seen: string | null): string | Buffer {
  const base = writes === 'constant' || seen === null ? kind.first() : seen;
  const value = writes === 'same' ? base : kind.next(base);
  return kind.isBinary ? Buffer.from(value, 'latin1') : value;
}
