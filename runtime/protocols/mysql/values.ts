/** Decodes the values of MySQL's rows and parameters (https://mariadb.com/docs/server/reference/clientserver-protocol). */

import { textOfBytes } from '../../../application/sql/mysql-client.ts';
import { type WireValue, wireText } from '../decoder.ts';
import { Fields } from './packets.ts';

export interface ValueType {
  readonly code: number;
  readonly isUnsigned: boolean;
}

export interface Column extends ValueType {
  readonly name: string;
}

const codes = { float: 4, double: 5, null: 6, timestamp: 7, date: 10, time: 11, dateTime: 12 };
/** TINY, SHORT, LONG, LONGLONG, INT24, and YEAR. */
const integerBytes: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 8: 8, 9: 4, 13: 2 };
const unsignedColumnFlag = 0x20;
const uuidBytes = 16;

/** Reads a column's definition. Its last twelve bytes are fixed, whatever MariaDB has added before them. */
export function columnOf(definition: Buffer): Column {
  const fields = new Fields(definition);
  const [, , , , name] = Array.from({ length: 5 }, () => fields.string());
  const tail = definition.subarray(-12);
  return { name: name!.toString(), code: tail[6]!, isUnsigned: (tail[7]! & unsignedColumnFlag) !== 0 };
}

/** Many applications store UUIDs as BINARY(16). */
export const stringOf = (bytes: Buffer): Buffer =>
  bytes.length === uuidBytes ? Buffer.from(textOfBytes(bytes)) : bytes;

function integerText(bytes: Buffer, isUnsigned: boolean): string {
  const value = BigInt(`0x${Buffer.from(bytes).reverse().toString('hex')}`);
  return String(isUnsigned ? value : BigInt.asIntN(8 * bytes.length, value));
}

const padded = (value: number, digits = 2): string => String(value).padStart(digits, '0');

/** Reads hours, minutes, seconds, and microseconds. */
function clockText(fields: Fields, days = 0): string {
  const [hours, minutes, seconds] = [24 * days + fields.integer(1), fields.integer(1), fields.integer(1)];
  const microseconds = fields.integer(4);
  return `${padded(hours)}:${padded(minutes)}:${padded(seconds)}${microseconds === 0 ? '' : `.${padded(microseconds, 6)}`}`;
}

/** A date or time leaves out the zeros at its end. */
const withZeros = (bytes: Buffer): Fields => new Fields(Buffer.concat([bytes], 12));

function dateText(fields: Fields, hasTime: boolean): string {
  const date = `${padded(fields.integer(2), 4)}-${padded(fields.integer(1))}-${padded(fields.integer(1))}`;
  return hasTime ? `${date} ${clockText(fields)}` : date;
}

/** Reads a value of the binary protocol. */
export function readBinary(fields: Fields, { code, isUnsigned }: ValueType): WireValue {
  if (code in integerBytes) return integerText(fields.bytes(integerBytes[code]), isUnsigned);
  switch (code) {
    case codes.null:
      return null;
    case codes.float:
      return String(Number(fields.bytes(4).readFloatLE().toPrecision(6)));
    case codes.double:
      return String(fields.bytes(8).readDoubleLE());
    case codes.date:
    case codes.dateTime:
    case codes.timestamp:
      return dateText(withZeros(fields.string()), code !== codes.date);
    case codes.time: {
      const time = withZeros(fields.string());
      return `${time.integer(1) === 1 ? '-' : ''}${clockText(time, time.integer(4))}`;
    }
    default:
      return stringOf(fields.string());
  }
}

export const isBitSet = (bitmap: Buffer, index: number): boolean =>
  ((bitmap[index >> 3] ?? 0) >> (index & 7)) % 2 === 1;

/** Stands for a value that is beyond the decoded part of a long payload. */
export const cutOff = '…';

export function rowOf(payload: Buffer, columns: readonly Column[], isBinary: boolean): readonly string[] {
  const fields = new Fields(payload, isBinary ? 1 : 0);
  // The first two bits are reserved.
  const nulls = fields.bytes(isBinary ? (columns.length + 9) >> 3 : 0);
  return columns.map((column, i) => {
    if (isBitSet(nulls, i + 2)) return 'NULL';
    if (fields.isAtEnd) return cutOff;
    if (isBinary) return wireText(readBinary(fields, column));
    const value = fields.stringOrNull();
    return wireText(value && stringOf(value));
  });
}
