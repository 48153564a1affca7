/**
 * Fits the rows of a suite's SQLite database to the tables of a server. SQLite has only numbers, text, and bytes, so the type of the
 * server's column decides what a value means. A value that needs no conversion, or has none, is left for the server to parse or reject.
 */

import { orUndefined } from '../../../harness/support/or-undefined.ts';
import type { DatabaseCopy, TableCopy } from '../../model/harvest/harvest.ts';
import { ForeignCopy } from './copier.ts';

/** Its names may be quoted. */
interface ServerTable {
  readonly name: string;
  readonly columns: readonly string[];
  readonly types: readonly string[];
}

type Convert = (value: string, type: string) => string;

const unquoted = (name: string): string => name.replace(/"((?:[^"]|"")*)"/g, (_, text) => text.replaceAll('""', '"'));

/** Returns the index of the server's name for a table or column, or -1. SQLite ignores case, and has no schemas. */
export function indexOfName(names: readonly string[], wanted: string): number {
  const plain = names.map(unquoted);
  if (plain.includes(wanted)) return plain.indexOf(wanted);
  const similar = plain.filter((name) => `.${name}`.toLowerCase().endsWith(`.${wanted}`.toLowerCase()));
  return similar.length === 1 ? plain.indexOf(similar[0]!) : -1;
}

function fittedTable({ columns, rows }: TableCopy, target: ServerTable, convert: Convert): TableCopy {
  const shared = columns
    .map((name, from) => ({ from, to: indexOfName(target.columns, name) }))
    .filter(({ to }) => to >= 0);
  return {
    name: target.name,
    columns: shared.map(({ to }) => target.columns[to]!),
    rows: rows.map((row) =>
      shared.map(({ from, to }) => (row[from] === null ? null : convert(row[from]!, target.types[to]!))),
    ),
  };
}

/** Returns the copy with the server's names and values. Throws a ForeignCopy if the server has none of its tables. */
export function fitted(copy: DatabaseCopy, targets: readonly ServerTable[], convert: Convert): DatabaseCopy {
  const names = targets.map(({ name }) => name);
  const pairs = copy.tables.flatMap((table) => {
    const target = targets[indexOfName(names, table.name)];
    return target === undefined ? [] : { table, target };
  });
  if (pairs.length === 0)
    throw new ForeignCopy(
      `the target's database has none of its test's tables${copy.tables[0] ? `, such as ${copy.tables[0].name}` : ''}; the target's schema, its migration, or the server must create them there`,
    );
  return {
    ...copy,
    tables: pairs.map(({ table, target }) => fittedTable(table, target, convert)),
    sequences: Object.fromEntries(pairs.map(({ table, target }) => [target.name, copy.sequences[table.name] ?? '0'])),
  };
}

const isBlob = (value: string): boolean => /^\\x[0-9a-f]*$/.test(value);
const isInteger = (value: string): boolean => /^-?\d+$/.test(value);
const hexOf = (value: string): string => (isBlob(value) ? value.slice(2) : Buffer.from(value).toString('hex'));
const uuidOf = (value: string): string => (isBlob(value) ? value.slice(2) : value);

/** Splits a time, because a Date has no microseconds. A time without an offset is in UTC. */
function instantOf(value: string): { readonly wholeMs: number; readonly fraction: string } | undefined {
  const [, day, time, fraction = '', offset = 'Z'] =
    /^(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(\.\d+)? ?(Z|[+-]\d\d:\d\d)?$/.exec(value) ?? [];
  const wholeMs = day === undefined ? Number.NaN : Date.parse(`${day}T${time}${offset}`);
  return Number.isNaN(wholeMs) ? undefined : { wholeMs, fraction };
}

/** A smaller Unix time is in seconds. In milliseconds it would lie within four months of the epoch. */
const unixMsMin = 1e10;

/** Knex stores a time as milliseconds since the epoch, and Drizzle as seconds. */
function withoutUnixTime(value: string): string {
  if (!/^-?\d{1,14}(?:\.0)?$/.test(value)) return value;
  return new Date(Number(value) * (Math.abs(Number(value)) < unixMsMin ? 1000 : 1)).toISOString();
}

/** Both servers parse a date without hyphens. */
const isCompactDate = (value: string): boolean => /^\d{4}(?:0[1-9]|1[0-2])(?:0[1-9]|[12]\d|3[01])$/.test(value);

const dateOf = (value: string): string => (isCompactDate(value) ? value : withoutUnixTime(value).replace(/T.*/, ''));

function inUtc(value: string, suffix = ''): string {
  const instant = instantOf(withoutUnixTime(value));
  if (instant === undefined) return value;
  return `${new Date(instant.wholeMs).toISOString().slice(0, 19).replace('T', ' ')}${instant.fraction}${suffix}`;
}

/** Django stores a duration in microseconds, and SQLAlchemy as a time after the epoch. */
function intervalOf(value: string): string {
  const instant = instantOf(value);
  if (instant === undefined && !isInteger(value)) return value;
  const totalUs = instant
    ? BigInt(instant.wholeMs) * 1000n + BigInt(instant.fraction.slice(1, 7).padEnd(6, '0'))
    : BigInt(value);
  const [secondUs, dayUs] = [1_000_000n, 86_400_000_000n];
  return `${totalUs / dayUs} days ${(totalUs % dayUs) / secondUs} seconds ${totalUs % secondUs} microseconds`;
}

/** Rewrites a JSON array of scalars or arrays token by token, so that large integers stay exact. */
function arrayOf(value: string): string {
  if (!Array.isArray(orUndefined(() => JSON.parse(value)))) return value;
  return value.replace(/"(?:[^"\\]|\\.)*"|[[\]]/g, (token) =>
    token === '[' ? '{' : token === ']' ? '}' : `"${JSON.parse(token).replace(/["\\]/g, '\\$&')}"`,
  );
}

/** @param type As `format_type` spells it. */
export const toPostgres: Convert = (value, type) => {
  if (type.endsWith('[]')) return arrayOf(value);
  if (type === 'bytea') return `\\x${hexOf(value)}`;
  if (type === 'uuid') return uuidOf(value);
  if (/^interval\b/.test(type)) return intervalOf(value);
  if (type === 'date') return dateOf(value);
  return /^timestamp\b/.test(type) ? inUtc(value, '+00') : value;
};

/** Returns bytes in hexadecimal. @param type As `column_type` spells it. */
export const toMysql: Convert = (value, type) => {
  if (/^bit\b/.test(type) && /^\d+$/.test(value)) return BigInt(value).toString(16);
  if (type === 'binary(16)' && /^(?:[0-9a-f]{4}-?){8}$/i.test(value)) return value.replaceAll('-', '');
  if (isBinaryInMysql(type)) return hexOf(value);
  if (type === 'uuid') return uuidOf(value);
  if (type === 'date') return dateOf(value);
  return /^(?:datetime|timestamp)\b/.test(type) ? inUtc(value) : value;
};

export const isBinaryInMysql = (type: string): boolean =>
  /^\w*(?:binary|blob|geom|point|linestring|polygon)|^bit\b/i.test(type);
