/** An index of the distinct texts that calls put or append. */
import { firstWhere } from '../../binary-search.ts';
import type { Calls } from '../calls.ts';
import { NO_WRITER } from './register-calls.ts';

/** The writer of a text that more than one call may have written. */
export const SEVERAL_WRITERS = -3;

export interface WrittenTexts {
  /** The distinct texts in ascending order. */
  readonly texts: readonly string[];
  /** The call that puts each text, or NO_WRITER or SEVERAL_WRITERS. */
  readonly put: readonly number[];
  /** The calls that append each text, in ascending order. */
  readonly appends: readonly (readonly number[])[];
  /** All calls that put or append a nonempty text. */
  readonly writers: readonly number[];
  /** Returns the number of the text that occurs at this offset of a string, or -1. */
  find(string: string, offset: number): number;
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
      put.push(NO_WRITER);
      appends.push([]);
    }
    const textId = texts.length - 1;
    if (f[call] === 'append') appends[textId]!.push(call);
    else put[textId] = put[textId] === NO_WRITER ? call : SEVERAL_WRITERS;
  }
  return { texts, put, appends, writers, find: (string, offset) => find(texts, string, offset) };
}

/** The texts are prefix-free, so the only candidate is the last one that does not sort after the rest of the string. */
function find(texts: readonly string[], string: string, offset: number): number {
  const last = firstWhere(0, texts.length, (i) => isAfter(texts[i]!, string, offset)) - 1;
  return last >= 0 && string.startsWith(texts[last]!, offset) ? last : -1;
}

/** Whether the text sorts after the string's suffix from `offset`. */
function isAfter(text: string, string: string, offset: number): boolean {
  for (let i = 0; i < text.length; i++) {
    if (offset + i >= string.length) return true;
    const difference = text.charCodeAt(i) - string.charCodeAt(offset + i);
    if (difference !== 0) return difference > 0;
  }
  return false;
}
