/** The queries and responses of DNS (RFC 1035). */
import { uint, vector } from '../tls/encoding.ts';

const headerBytes = 12;
export const recordTypes = { address: 1, pointer: 12 };
const internetClass = 1;
const lifetimeS = 600;
const responseFlags = { found: 0x8180, noSuchName: 0x8183 };
/** Refers to the name in the question. */
const questionName = 0xc000 + headerBytes;

export interface Question {
  readonly name: string;
  readonly type: number;
  readonly bytes: Buffer;
}

export function questionIn(query: Buffer): Question | undefined {
  const labels: string[] = [];
  let at = headerBytes;
  for (; query[at]; at += query[at]! + 1) labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!));
  const end = at + 5;
  if (end > query.length) return undefined;
  return {
    name: labels.join('.').toLowerCase(),
    type: query.readUInt16BE(at + 1),
    bytes: query.subarray(headerBytes, end),
  };
}

/** @param records The data of each record, or undefined if the name does not exist. */
export function responseTo(query: Buffer, question: Question, records: readonly Buffer[] | undefined): Buffer {
  const words = (...values: readonly number[]): Buffer => Buffer.concat(values.map((value) => uint(2, value)));
  const flags = records === undefined ? responseFlags.noSuchName : responseFlags.found;
  return Buffer.concat([
    words(query.readUInt16BE(0), flags, 1, records?.length ?? 0, 0, 0),
    question.bytes,
    ...(records ?? []).flatMap((data) => [
      words(questionName, question.type, internetClass),
      uint(4, lifetimeS),
      vector(2, data),
    ]),
  ]);
}
