/** Splits a reply into named fields, so that two replies can be compared: the leaves of JSON, or else the words of the text. */
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import type { Reply } from '../transports/transport.ts';
import { base64Value, integerKeyOf } from './wire-values.ts';

export interface Fields {
  readonly reply: Reply;
  readonly isJson: boolean;
  /** The text of each field. The request's key is replaced in names and texts. */
  readonly texts: ReadonlyMap<string, string>;
  /** The status and the names of the fields. */
  readonly outline: string;
  /** The fields of `reply.withoutLog`. */
  readonly withoutLog: Fields | undefined;
}

const depthMax = 32;

export function fieldsOf(reply: Reply, key: string | undefined): Fields {
  const text = key === undefined ? reply.text : withoutKey(reply.text, key);
  const json: unknown = /^\s*[[{]/.test(text) ? orUndefined(() => JSON.parse(text)) : undefined;
  const words = (): readonly (readonly [string, string])[] =>
    (text.match(/\S+/g) ?? []).map((word, i) => [`${i}`, word]);
  const entries = json === undefined ? words() : [...leavesOf(json, '', 0)];
  const texts = new Map(entries);
  return {
    reply,
    isJson: json !== undefined,
    texts,
    outline: JSON.stringify([reply.status, [...texts.keys()].sort()]),
    withoutLog: reply.withoutLog && fieldsOf(reply.withoutLog, key),
  };
}

function withoutKey(text: string, key: string): string {
  const bytes = Buffer.from(key);
  const encoded = `\\b(?:${bytes.toString('base64')}|${bytes.toString('hex')})(?!\\w)`;
  // The Base64 of a value may contain a short key.
  const valueOrKey = new RegExp(`(${base64Value.source})|${key}(?!\\d)|${encoded}`, 'g');
  const integer = new RegExp(`(?<!\\d)${integerKeyOf(key)}(?!\\d)`, 'g');
  // An integer stays one, so that JSON stays valid.
  return text.replace(valueOrKey, (_, value?: string) => value ?? 'KEY').replace(integer, '1');
}

/** Rust's serializers write bytes as a list of numbers. */
const isTextInBytes = (value: unknown): value is number[] =>
  Array.isArray(value) && value.length > 1 && value.every((byte) => Number.isInteger(byte) && byte >= 32 && byte < 127);

function* leavesOf(value: unknown, path: string, depth: number): Generator<readonly [string, string]> {
  if (isTextInBytes(value)) yield [path, Buffer.from(value).toString()];
  else if (typeof value !== 'object' || value === null)
    yield [value === null ? `${path}:null` : path, String(value ?? '')];
  // Many serializers write an error as {}, so each kind of empty value gives its field another name.
  else if (Object.keys(value).length === 0 || depth === depthMax)
    yield [`${path}:${Array.isArray(value) ? '[]' : '{}'}`, ''];
  else for (const [name, child] of Object.entries(value)) yield* leavesOf(child, `${path}.${name}`, depth + 1);
}

/** Dates, times, durations, addresses, names of nodes, and long ids, none of which is a result code. */
const incidental =
  /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\d+(?:[-.:/T]\d+)+(?:e-?\d+)?(?:[nµum]?s\b)?|\d+[nµum]?s\b|[\da-f]{8,}|\bn\d+\b/gi;

export const withoutIncidentals = (text: string): string => text.split(base64Value).join('#').replace(incidental, '#');

export const withoutNumbers = (text: string): string => text.replace(/[\d#]+/g, '#');
