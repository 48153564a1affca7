/** Parses the results of gets into the puts and appends that produced them. */
import { lastUpTo } from '../../binary-search.ts';
import { type Calls, CRASHED } from '../calls.ts';
import { IGNORED, NO_WRITER, NOTHING_EXPECTED, READ, WRITE } from './register-calls.ts';
import { SEVERAL_WRITERS, type WrittenTexts } from './written-texts.ts';

export interface ParsedGets {
  /**
   * The kind of each call, followed by that of each *occurrence* of a text that several calls
   * appended. Gets are READ, and puts, appends, and occurrences are WRITE. Unconstrained calls and those that occurrences replace
   * are IGNORED.
   */
  readonly kind: Uint8Array;
  /**
   * For a get, the call or occurrence that wrote its last part. For an observed append or occurrence, the one that wrote the
   * preceding part. Encoded like `RegisterCalls.source`.
   */
  readonly source: Int32Array;
  /** The appends and occurrences that some get observed, each listed after its source. */
  readonly observed: readonly number[];
  readonly repeated: readonly RepeatedText[];
}

/** An observed text that several calls appended. */
export interface RepeatedText {
  /** The calls that appended the text, in ascending order. */
  readonly calls: readonly number[];
  readonly occurrences: readonly number[];
}

/**
 * Attributes each part of each get result to a writer. Returns undefined if that is ambiguous: a part could come from
 * several puts, or from either a put or an append, or one call's text occurs in two places. `isLate` says whether the
 * string was already nonempty when a call was invoked. Takes O(n log t) time for input size n and t distinct texts.
 */
export function parseGets(
  { length, f, fate, output, events }: Calls,
  texts: WrittenTexts,
  isLate: (call: number) => boolean,
): ParsedGets | undefined {
  const kinds = new Array<number>(length).fill(IGNORED);
  const source = new Array<number>(length).fill(NOTHING_EXPECTED);
  const observed: number[] = [];
  const repeated = new Map<number, { readonly calls: readonly number[]; readonly occurrences: number[] }>();
  for (const writer of texts.writers) kinds[writer] = WRITE;

  /** Returns the writer of text `textId` when it follows the part that `previous` wrote, or NO_WRITER or SEVERAL_WRITERS. */
  const writerOf = (textId: number, previous: number): number => {
    const [put, appends] = [texts.put[textId]!, texts.appends[textId]!];
    if (previous === emptySource && put !== NO_WRITER) {
      // An append that began after a completed write cannot be the start of the string.
      return appends.every(isLate) ? put : SEVERAL_WRITERS;
    }
    if (appends.length > 1) return occurrenceOf(textId, previous);
    const [append = NO_WRITER] = appends;
    if (append === NO_WRITER || source[append] === previous) return append;
    if (source[append] !== NOTHING_EXPECTED) return SEVERAL_WRITERS;
    source[append] = previous;
    observed.push(append);
    return append;
  };

  const occurrenceOf = (textId: number, previous: number): number => {
    let text = repeated.get(textId);
    if (text === undefined) {
      text = { calls: texts.appends[textId]!, occurrences: [] };
      repeated.set(textId, text);
      for (const call of text.calls) kinds[call] = IGNORED;
    }
    const known = text.occurrences.find((occurrence) => source[occurrence] === previous);
    if (known !== undefined) return known;
    const place = source.push(previous) - 1;
    kinds.push(WRITE);
    text.occurrences.push(place);
    observed.push(place);
    return place;
  };

  // Cache the parse of the longest recent string, because most other results are prefixes or extensions of it.
  let longest = '';
  let parts: number[] = [];
  let ends: number[] = [];
  for (const event of events) {
    const call = event >>> 1;
    if ((event & 1) === 0 || f[call] !== 'get' || fate[call] === CRASHED) continue;
    const text = output[call] ?? '';
    if (typeof text !== 'string') return undefined;
    kinds[call] = READ;
    if (!longest.startsWith(text)) {
      if (!text.startsWith(longest)) [parts, ends] = [[], []];
      longest = text;
      for (let offset = ends.at(-1) ?? 0; offset < text.length; ends.push(offset)) {
        const textId = texts.find(text, offset);
        const part = textId < 0 ? NO_WRITER : writerOf(textId, parts.at(-1) ?? emptySource);
        if (part === SEVERAL_WRITERS) return undefined;
        if (part === NO_WRITER) break;
        offset += texts.texts[textId]!.length;
        parts.push(part);
      }
    }
    source[call] = text === '' ? emptySource : (parts[positionOf(ends, text.length)] ?? NO_WRITER);
  }
  return {
    kind: Uint8Array.from(kinds),
    source: Int32Array.from(source, (from) => (from === emptySource ? source.length : from)),
    observed,
    repeated: [...repeated.values()],
  };
}

/** The source that represents the initial empty string. */
const emptySource = -4;

/** Returns the item's index in a sorted list, or -1. */
function positionOf(ascending: readonly number[], item: number): number {
  const index = lastUpTo(ascending, item);
  return ascending[index] === item ? index : -1;
}
