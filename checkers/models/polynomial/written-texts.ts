/** An index of the distinct texts that calls put or append. */
import { firstWhere } from '../../binary-search.ts';
import type { Calls } from '../calls.ts';
import { NOBODY } from './register-calls.ts';

/** The writer of a text that more than one call may have written. */
export const SEVERAL = -3;

export interface WrittenTexts {
  /** The distinct texts in ascending order. */
  readonly texts: readonly string[];
  /** The call that puts each text, or NOBODY or SEVERAL. */
  readonly put: readonly number[];
  /** The calls that append each text, in ascending order. */
  readonly appends: readonly (readonly number[])[];
  /** All calls that put or append a nonempty text. */
  readonly writers: readonly number[];
  /** Returns the number of the text that occurs at this offset of a string, or -1. */
  find(string: string, at: number): number;
}

/**
 * Indexes the written texts, ignoring empty appends. Returns undefined if one text is a prefix of another, which would
 * make parsing ambiguous, or if there is an empty put, a non-string value, or an unsupported op.
 */
export function writtenTexts({ length, f, input }: Calls): WrittenTexts | undefined {
  const writers: number[] = [];
  for (let call = 0; call < length; call++) {
    if (f[call] === 'get') continue;
    const text = input[call];
    if ((f[call] !== 'put' && f[call] !== 'append') || typeof text !== 'string') return undefined;
    if (text !== '') writers.push(call);
    else if (f[call] === 'put') return undefined;
  }
  const textOf = (call: number): string => input[call] as string;
  const sorted = writers.slice().sort((a, b) => (textOf(a) < textOf(b) ? -1 : textOf(a) > textOf(b) ? 1 : a - b));
  const texts: string[] = [];
  const put: number[] = [];
  const appends: number[][] = [];
  for (const call of sorted) {
    const text = textOf(call);
    const last = texts.at(-1);
    if (last !== text) {
      if (last !== undefined && text.startsWith(last)) return undefined;
      texts.push(text);
      put.push(NOBODY);
      appends.push([]);
    }
    const number = texts.length - 1;
    if (f[call] === 'append') appends[number]!.push(call);
    else put[number] = put[number] === NOBODY ? call : SEVERAL;
  }
  return { texts, put, appends, writers, find: (string, at) => find(texts, string, at) };
}

/** The texts are prefix-free, so the only candidate is the last one that does not sort after the rest of the string. */
function find(texts: readonly string[], string: string, at: number): number {
  const last = firstWhere(0, texts.length, (i) => isAfter(texts[i]!, string, at)) - 1;
  return last >= 0 && string.startsWith(texts[last]!, at) ? last : -1;
}

/** Whether the text sorts after the string's suffix from `at`. */
function isAfter(text: string, string: string, at: number): boolean {
  for (let i = 0; i < text.length; i++) {
    if (at + i >= string.length) return true;
    const difference = text.charCodeAt(i) - string.charCodeAt(at + i);
    if (difference !== 0) return difference > 0;
  }
  return false;
}
