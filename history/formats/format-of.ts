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
 * Returns the format, or undefined if more bytes are needed. Unrecognized content falls back to `hint`, the format
 * suggested by the file name, so that its reader can report a precise error.
 */
export function formatOf(bytes: Buffer, isFinal: boolean, hint: 'edn' | 'json' | undefined): Format | undefined {
  const hasEnoughInput = isFinal || bytes.length > headLengthMax;
  const fallback = hasEnoughInput ? (hint ?? 'edn') : undefined;
  let offset = skipComments(bytes, 0, hasEnoughInput);
  if (offset === bytes.length) return fallback;
  const head = bytes.toString('utf8', offset, offset + tagLengthMax);
  if (/^(?:[-\s]|\/\/.*\n)*\[\s*[\p{L}\p{N}_]+[:=]=/u.test(head)) return 'dbcop-text';
  if (!hasEnoughInput && /^[-\s]*(?:\[\s*(?:[\p{L}\p{N}_]+[:=]?)?)?$/u.test(head) && head.length < tagLengthMax)
    return undefined;
  if (!brackets.has(bytes[offset]!) && !beginsEdn(bytes, offset)) {
    return (
      textFormat(bytes, offset, isFinal) ?? (isFinal || bytes.length > logHeadLengthMax ? (hint ?? 'none') : undefined)
    );
  }
  for (const opening of ['[', '{']) {
    offset = skipComments(bytes, offset, hasEnoughInput);
    if (offset === bytes.length) return fallback;
    if (bytes[offset] === opening.charCodeAt(0)) offset++;
    else if (opening === '{') return withinArray(bytes, offset, hasEnoughInput) ?? fallback;
  }
  offset = skipComments(bytes, offset, hasEnoughInput);
  if (offset === bytes.length) return fallback;
  if (bytes[offset] === 0x7d) return 'json';
  return bytes[offset] === 0x22 ? objectFormat(bytes, offset, hasEnoughInput) : 'edn';
}

const brackets = new Set([...'[({'].map((character) => character.charCodeAt(0)));

/** Whether the bytes start with a discard or a tagged collection. */
const beginsEdn = (bytes: Buffer, offset: number): boolean =>
  /^(?:#_|#[A-Za-z][^\s{([]*\s*[{([])/.test(bytes.toString('latin1', offset, offset + tagLengthMax));

const tagLengthMax = 256;

/** Detects the format from an array's first non-object element. A nested array is a dbcop session. */
function withinArray(bytes: Buffer, offset: number, hasEnoughInput: boolean): Format | undefined {
  if (bytes[offset] === 0x5d) return 'json';
  if (bytes[offset] !== 0x5b) return 'edn';
  const match = /^\[\s*(?:\]|\{\s*"|\[\s*")/.exec(bytes.toString('latin1', offset, offset + tagLengthMax));
  if (match !== null) return 'dbcop';
  return hasEnoughInput || bytes.length > offset + tagLengthMax ? 'edn' : undefined;
}

/** Distinguishes the JSON formats by their first field names. */
function objectFormat(bytes: Buffer, offset: number, hasEnoughInput: boolean): Format | undefined {
  const text = bytes.toString('latin1', offset, offset + tagLengthMax);
  const name = /^"([^"]{0,64})"/.exec(text)?.[1];
  if (name === undefined) return hasEnoughInput || text.length > 65 ? 'json' : undefined;
  if (/^(?:client_?id|input|call|output|return|metadata)$/i.test(name)) {
    if (!/^client_?id$/i.test(name)) return 'porcupine';
    // Ordinary ops may use this field name too.
    const next = /^"[^"]*"\s*:\s*"?[^",}]*"?\s*,\s*"([^"]*)"/.exec(text)?.[1];
    if (next === undefined) return hasEnoughInput || text.length === tagLengthMax ? 'json' : undefined;
    return /^(?:input|call|output|return|metadata)$/i.test(next) ? 'porcupine' : 'json';
  }
  if (name !== 'params' && name !== 'data') return 'json';
  if (name === 'data')
    return /^"data"\s*:\s*\[\s*\[/.test(text) ? 'dbcop' : hasEnoughInput || text.length > 64 ? 'json' : undefined;
  return /"n_(?:node|variable|transaction)"/.test(text)
    ? 'dbcop'
    : hasEnoughInput || text.length === tagLengthMax
      ? 'json'
      : undefined;
}

/** Detects a line-based format from the first line, or from any line in the case of Jepsen logs. */
function textFormat(bytes: Buffer, offset: number, isFinal: boolean): Format | undefined {
  const lineEnd = bytes.subarray(offset).findIndex((byte) => byte === 0x0a || byte === 0x0d);
  if (lineEnd < 0 && !isFinal && bytes.length < headLengthMax) return undefined;
  const first = bytes.toString('utf8', offset, lineEnd < 0 ? bytes.length : offset + lineEnd).trim();
  if (/^[rw]\s*\(\s*[^,()]+,[^,()]+,[^,()]+,[^,()]+\)/.test(first)) return 'session-text';
  if (/^(?:[rw]\s+\S+\s+\S+|=+|-+)$/.test(first)) return 'awdit-test';
  if (columnsOf(bytes.toString('utf8', offset, offset + headLengthMax)) !== undefined) return 'csv';
  return jepsenLine.test(withoutColours(bytes.toString('latin1', offset))) ? 'jepsen-text' : undefined;
}

/**
 * Skips whitespace, comment lines (`;`, `#`, or `//`), and Markdown fences. Returns the end of the buffer if more bytes
 * are needed.
 */
function skipComments(bytes: Buffer, from: number, hasEnoughInput: boolean): number {
  for (let offset = from; ; ) {
    while (offset < bytes.length && (bytes[offset] === 0x20 || (bytes[offset]! >= 0x09 && bytes[offset]! <= 0x0d)))
      offset++;
    if (bytes[offset] !== 0x3b && bytes[offset] !== 0x23 && bytes[offset] !== 0x2f && bytes[offset] !== 0x60)
      return offset;
    const lineEnd = bytes.indexOf(0x0a, offset);
    if (lineEnd < 0 && !hasEnoughInput && bytes.length - offset < tagLengthMax) return bytes.length;
    if (
      !/^(?:;|\/\/|```|#[\s!#]|#[A-Za-z][^{([]*$)/.test(
        bytes.toString('latin1', offset, lineEnd < 0 ? offset + 80 : lineEnd),
      )
    )
      return offset;
    if (lineEnd < 0) return bytes.length;
    offset = lineEnd;
  }
}
