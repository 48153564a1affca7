/** Parses the results of gets into the puts and appends that produced them. */
import { lastUpTo } from '../../binary-search.ts';
import { type Calls, CRASHED } from '../calls.ts';
import { IDLE, NOBODY, NOTHING_EXPECTED, READ, WRITE } from './register-calls.ts';
import { SEVERAL, type WrittenTexts } from './written-texts.ts';

export interface ParsedGets {
  /**
   * The kind of each call, followed by that of each *place*, which is an occurrence of a text that several calls
   * appended. Gets are READ, and puts, appends, and places are WRITE. Unconstrained calls and those that places replace
   * are IDLE.
   */
  readonly kind: Uint8Array;
  /**
   * For a get, the call or place that wrote its last part. For an observed append or place, the one that wrote the
   * preceding part. Encoded like `RegisterCalls.source`.
   */
  readonly source: Int32Array;
  /** The appends and places that some get observed, each listed after its source. */
  readonly shown: readonly number[];
  readonly repeated: readonly Repeated[];
}

/** An observed text that several calls appended. */
export interface Repeated {
  /** The calls that appended the text, in ascending order. */
  readonly calls: readonly number[];
  readonly places: readonly number[];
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
  const kinds = new Array<number>(length).fill(IDLE);
  const source = new Array<number>(length).fill(NOTHING_EXPECTED);
  const shown: number[] = [];
  const repeated = new Map<number, { readonly calls: readonly number[]; readonly places: number[] }>();
  for (const writer of texts.writers) kinds[writer] = WRITE;

  /** Returns the writer of text `number` when it follows the part that `before` wrote, or NOBODY or SEVERAL. */
  const writerOf = (number: number, before: number): number => {
    const [put, appends] = [texts.put[number]!, texts.appends[number]!];
    if (before === beginning && put !== NOBODY) {
      // An append that began after a completed write cannot be the start of the string.
      return appends.every(isLate) ? put : SEVERAL;
    }
    if (appends.length > 1) return placeOf(number, before);
    const [append = NOBODY] = appends;
    if (append === NOBODY || source[append] === before) return append;
    if (source[append] !== NOTHING_EXPECTED) return SEVERAL;
    source[append] = before;
    shown.push(append);
    return append;
  };

  const placeOf = (number: number, before: number): number => {
    let text = repeated.get(number);
    if (text === undefined) {
      text = { calls: texts.appends[number]!, places: [] };
      repeated.set(number, text);
      for (const call of text.calls) kinds[call] = IDLE;
    }
    const known = text.places.find((place) => source[place] === before);
    if (known !== undefined) return known;
    const place = source.push(before) - 1;
    kinds.push(WRITE);
    text.places.push(place);
    shown.push(place);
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
      for (let at = ends.at(-1) ?? 0; at < text.length; ends.push(at)) {
        const number = texts.find(text, at);
        const part = number < 0 ? NOBODY : writerOf(number, parts.at(-1) ?? beginning);
        if (part === SEVERAL) return undefined;
        if (part === NOBODY) break;
        at += texts.texts[number]!.length;
        parts.push(part);
      }
    }
    source[call] = text === '' ? beginning : (parts[positionOf(ends, text.length)] ?? NOBODY);
  }
  return {
    kind: Uint8Array.from(kinds),
    source: Int32Array.from(source, (from) => (from === beginning ? source.length : from)),
    shown,
    repeated: [...repeated.values()],
  };
}

/** The source that represents the initial empty string. */
const beginning = -4;

/** Returns the item's index in a sorted list, or -1. */
function positionOf(ascending: readonly number[], item: number): number {
  const index = lastUpTo(ascending, item);
  return ascending[index] === item ? index : -1;
}
