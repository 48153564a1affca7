/** Detects a file's format from its first bytes. */
import type { Buffer } from 'node:buffer';
import { columnsOf } from './csv.ts';
import { jepsenLine } from './jepsen-text.ts';
import { withoutColours } from './line-reader.ts';

export type Format =
  | 'edn'
  | 'json'
  | 'porcupine'
  | 'dbcop'
  | 'dbcop-text'
  | 'csv'
  | 'jepsen-text'
  | 'session-text'
  | 'awdit-test'
  /** Unrecognized. */
  | 'none';

/** The maximum number of leading whitespace, comment, and bracket bytes to skip during detection. */
export const headLengthMax = 1 << 16;

/** Jepsen's logs begin with the test's options, which can be long. */
const logHeadLengthMax = 1 << 20;

/**
 * Returns the format, or undefined if more bytes are needed. Unrecognized content falls back to `promised`, the format
 * suggested by the file name, so that its reader can report a precise error.
 */
export function formatOf(bytes: Buffer, final: boolean, promised: 'edn' | 'json' | undefined): Format | undefined {
  const isEnough = final || bytes.length > headLengthMax;
  const undecided = isEnough ? (promised ?? 'edn') : undefined;
  let at = skipComments(bytes, 0, isEnough);
  if (at === bytes.length) return undecided;
  const head = bytes.toString('utf8', at, at + tagLengthMax);
  if (/^(?:[-\s]|\/\/.*\n)*\[\s*[\p{L}\p{N}_]+[:=]=/u.test(head)) return 'dbcop-text';
  if (!isEnough && /^[-\s]*(?:\[\s*(?:[\p{L}\p{N}_]+[:=]?)?)?$/u.test(head) && head.length < tagLengthMax)
    return undefined;
  if (!brackets.has(bytes[at]!) && !beginsEdn(bytes, at)) {
    return (
      textFormat(bytes, at, final) ?? (final || bytes.length > logHeadLengthMax ? (promised ?? 'none') : undefined)
    );
  }
  for (const opening of ['[', '{']) {
    at = skipComments(bytes, at, isEnough);
    if (at === bytes.length) return undecided;
    if (bytes[at] === opening.charCodeAt(0)) at++;
    else if (opening === '{') return withinArray(bytes, at, isEnough) ?? undecided;
  }
  at = skipComments(bytes, at, isEnough);
  if (at === bytes.length) return undecided;
  if (bytes[at] === 0x7d) return 'json';
  return bytes[at] === 0x22 ? objectFormat(bytes, at, isEnough) : 'edn';
}

const brackets = new Set([...'[({'].map((character) => character.charCodeAt(0)));

/** Whether the bytes start with a discard or a tagged collection. */
const beginsEdn = (bytes: Buffer, at: number): boolean =>
  /^(?:#_|#[A-Za-z][^\s{([]*\s*[{([])/.test(bytes.toString('latin1', at, at + tagLengthMax));

const tagLengthMax = 256;

/** Detects the format from an array's first non-object element. A nested array is a dbcop session. */
function withinArray(bytes: Buffer, at: number, isEnough: boolean): Format | undefined {
  if (bytes[at] === 0x5d) return 'json';
  if (bytes[at] !== 0x5b) return 'edn';
  const begin = /^\[\s*(?:\]|\{\s*"|\[\s*")/.exec(bytes.toString('latin1', at, at + tagLengthMax));
  if (begin !== null) return 'dbcop';
  return isEnough || bytes.length > at + tagLengthMax ? 'edn' : undefined;
}

/** Distinguishes the JSON formats by their first field names. */
function objectFormat(bytes: Buffer, at: number, isEnough: boolean): Format | undefined {
  const text = bytes.toString('latin1', at, at + tagLengthMax);
  const name = /^"([^"]{0,64})"/.exec(text)?.[1];
  if (name === undefined) return isEnough || text.length > 65 ? 'json' : undefined;
  if (/^(?:client_?id|input|call|output|return|metadata)$/i.test(name)) {
    if (!/^client_?id$/i.test(name)) return 'porcupine';
    // Ordinary ops may use this field name too.
    const next = /^"[^"]*"\s*:\s*"?[^",}]*"?\s*,\s*"([^"]*)"/.exec(text)?.[1];
    if (next === undefined) return isEnough || text.length === tagLengthMax ? 'json' : undefined;
    return /^(?:input|call|output|return|metadata)$/i.test(next) ? 'porcupine' : 'json';
  }
  if (name !== 'params' && name !== 'data') return 'json';
  if (name === 'data')
    return /^"data"\s*:\s*\[\s*\[/.test(text) ? 'dbcop' : isEnough || text.length > 64 ? 'json' : undefined;
  return /"n_(?:node|variable|transaction)"/.test(text)
    ? 'dbcop'
    : isEnough || text.length === tagLengthMax
      ? 'json'
      : undefined;
}

/** Detects a line-based format from the first line, or from any line in the case of Jepsen logs. */
function textFormat(bytes: Buffer, at: number, final: boolean): Format | undefined {
  const lineEnd = bytes.subarray(at).findIndex((byte) => byte === 0x0a || byte === 0x0d);
  if (lineEnd < 0 && !final && bytes.length < headLengthMax) return undefined;
  const first = bytes.toString('utf8', at, lineEnd < 0 ? bytes.length : at + lineEnd).trim();
  if (/^[rw]\s*\(\s*[^,()]+,[^,()]+,[^,()]+,[^,()]+\)/.test(first)) return 'session-text';
  if (/^(?:[rw]\s+\S+\s+\S+|=+|-+)$/.test(first)) return 'awdit-test';
  if (columnsOf(bytes.toString('utf8', at, at + headLengthMax)) !== undefined) return 'csv';
  return jepsenLine.test(withoutColours(bytes.toString('latin1', at))) ? 'jepsen-text' : undefined;
}

/**
 * Skips whitespace, comment lines (`;`, `#`, or `//`), and Markdown fences. Returns the end of the buffer if more bytes
 * are needed.
 */
function skipComments(bytes: Buffer, from: number, isEnough: boolean): number {
  for (let at = from; ; ) {
    while (at < bytes.length && (bytes[at] === 0x20 || (bytes[at]! >= 0x09 && bytes[at]! <= 0x0d))) at++;
    if (bytes[at] !== 0x3b && bytes[at] !== 0x23 && bytes[at] !== 0x2f && bytes[at] !== 0x60) return at;
    const lineEnd = bytes.indexOf(0x0a, at);
    if (lineEnd < 0 && !isEnough && bytes.length - at < tagLengthMax) return bytes.length;
    if (
      !/^(?:;|\/\/|```|#[\s!#]|#[A-Za-z][^{([]*$)/.test(bytes.toString('latin1', at, lineEnd < 0 ? at + 80 : lineEnd))
    )
      return at;
    if (lineEnd < 0) return bytes.length;
    at = lineEnd;
  }
}
