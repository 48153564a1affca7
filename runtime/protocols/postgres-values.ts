/** Shows values in PostgreSQL's binary format, which drivers such as pgx and asyncpg use. */

import type { ExactValue } from '../../harness/recording/decoded-request.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { exactValueOf, valueText } from './decoder.ts';

/** The OIDs of built-in types. */
export const integerTypes = [20, 21, 23];
const textTypes = [17, 18, 19, 25, 114, 142, 705, 1042, 1043];
const arrayTypes = [199, 1000, 1005, 1007, 1009, 1014, 1015, 1016, 1021, 1022, 1115, 1182, 1185, 1231, 2951, 3807];
/** Most custom types are enums, which are sent as text. */
const firstCustomType = 16_384;

const epochMs = Date.UTC(2000, 0);
const usPerDay = 86_400_000_000n;
const arrayItemsMax = 20;

export const integerOf = (value: Buffer): bigint =>
  BigInt.asIntN(8 * value.length, BigInt(`0x${value.toString('hex')}`));

function timestampText(us: bigint): string {
  const fraction = ((us % 1_000_000n) + 1_000_000n) % 1_000_000n;
  const seconds = new Date(epochMs + Number((us - fraction) / 1000n)).toISOString().slice(0, -5).replace('T', ' ');
  return seconds + `.${String(fraction).padStart(6, '0')}`.replace(/\.?0*$/, '');
}

/** The largest and the smallest integer are infinite times. */
function infinityOf(value: Buffer): string | undefined {
  const hex = value.toString('hex');
  return /^7f+$/.test(hex) ? 'infinity' : /^80+$/.test(hex) ? '-infinity' : undefined;
}

/** The header has the count of digits in base 10,000, the exponent of the first, the sign, and the decimal places. */
function numericText(value: Buffer): string {
  const [count, weight, sign, scale] = [value.readUInt16BE(0), value.readInt16BE(2), value[4], value.readUInt16BE(6)];
  if (sign !== 0 && sign !== 0x40) return sign === 0xc0 ? 'NaN' : sign === 0xd0 ? 'Infinity' : '-Infinity';
  const digitAt = (i: number): number => (i >= 0 && i < count ? value.readUInt16BE(8 + 2 * i) : 0);
  const digits = (start: number, length: number): string =>
    Array.from({ length }, (_, i) => String(digitAt(start + i)).padStart(4, '0')).join('');
  const whole = digits(0, weight + 1).replace(/^0+/, '') || '0';
  const fraction = digits(weight + 1, Math.ceil(scale / 4)).slice(0, scale);
  return `${sign === 0 ? '' : '-'}${whole}${fraction && `.${fraction}`}`;
}

/** Uses the fewest digits that identify the number. */
function floatText(value: Buffer): string {
  const number = value.readFloatBE();
  const rounded = [6, 7, 8, 9].map((digits) => Number(number.toPrecision(digits)));
  return String(rounded.find((each) => Math.fround(each) === number) ?? number);
}

function arrayText(value: Buffer): string | undefined {
  const dimensions = value.readInt32BE(0);
  if (dimensions !== 1) return dimensions === 0 ? '{}' : undefined;
  const items: string[] = [];
  let at = 20;
  while (at < value.length && items.length < arrayItemsMax) {
    const length = value.readInt32BE(at);
    at += 4 + Math.max(0, length);
    const item = length < 0 ? 'NULL' : binaryText(value.subarray(at - length, at), value.readUInt32BE(8));
    items.push(/^$|[\s,"{}]/.test(item) ? JSON.stringify(item) : item);
  }
  return `{${items}${at < value.length ? ',…' : ''}}`;
}

type Reader = (value: Buffer) => string | undefined;

const scalarTypes: Readonly<Record<string, readonly [oid: number, read: Reader]>> = {
  bool: [16, (value) => String(value.readUInt8() !== 0)],
  oid: [26, (value) => String(value.readUInt32BE())],
  float4: [700, floatText],
  float8: [701, (value) => String(value.readDoubleBE())],
  date: [1082, (value) => infinityOf(value) ?? timestampText(integerOf(value) * usPerDay).split(' ')[0]],
  time: [1083, (value) => (integerOf(value) === usPerDay ? '24:00:00' : timestampText(integerOf(value)).split(' ')[1])],
  timestamp: [1114, (value) => infinityOf(value) ?? timestampText(integerOf(value))],
  timestamptz: [1184, (value) => infinityOf(value) ?? `${timestampText(integerOf(value))}+00`],
  numeric: [1700, numericText],
  uuid: [2950, (value) => value.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')],
  jsonb: [3802, (value) => valueText(value.subarray(1))],
};

const readers = new Map<number, Reader>([
  ...Object.values(scalarTypes),
  ...integerTypes.map((oid) => [oid, (value: Buffer) => String(integerOf(value))] as const),
  ...arrayTypes.map((oid) => [oid, arrayText] as const),
]);

/** Shows only the size if the type is unknown, or the value is malformed. */
export function binaryText(value: Buffer, type: number): string {
  if (textTypes.includes(type) || type >= firstCustomType) return valueText(value);
  const text = orUndefined(() => readers.get(type)?.(value));
  return text === undefined ? `(${value.length} bytes)` : valueText(Buffer.from(text));
}

/** Like `binaryText`, but loses nothing. A value that cannot be spelled in full keeps its bytes. */
export function exactBinaryOf(value: Buffer, type: number): ExactValue {
  if (textTypes.includes(type) || type >= firstCustomType) return exactValueOf(value);
  if (type === scalarTypes.jsonb![0]) return exactValueOf(value.subarray(1));
  const text = orUndefined(() => readers.get(type)?.(value));
  if (text !== undefined && !text.includes('…')) return text;
  const exact = exactValueOf(value);
  const raw = typeof exact === 'string' ? { sizeBytes: value.length, hex: value.toString('hex') } : exact!;
  return text === undefined ? raw : { ...raw, start: text };
}
