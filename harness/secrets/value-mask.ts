/** The replacement for a secret. */
export const secretMask = '***';

/** A shorter value would also match ordinary text. */
export const secretLengthMin = 6;

/** The mark with which ftest ends a text that it has cut. */
const ellipsis = '…';
/** A shorter start of a value reveals little, and may be the start of something else. */
const startLength = 12;

function hashAt(text: string, at: number): number {
  let hash = 0;
  for (let i = at; i < at + secretLengthMin; i++) hash = (31 * hash + text.charCodeAt(i)) & 0xff_ffff;
  return hash;
}

/** Masks any number of values in one pass over a text. */
export class ValueMask {
  readonly #values = new Set<string>();
  /** The lengths of the values, by the hash of their first characters. Tokens that share a prefix have few lengths. */
  readonly #lengths = new Map<number, Set<number>>();
  readonly #byStart = new Map<string, string[]>();

  get size(): number {
    return this.#values.size;
  }

  add(value: string): void {
    if (value.length < secretLengthMin || this.#values.has(value)) return;
    this.#values.add(value);
    const [hash, start] = [hashAt(value, 0), value.slice(0, startLength)];
    this.#lengths.set(hash, (this.#lengths.get(hash) ?? new Set<number>()).add(value.length));
    const similar = this.#byStart.get(start) ?? [];
    similar.push(value);
    this.#byStart.set(start, similar);
  }

  /** Also masks a value whose end has been cut off. */
  mask(text: string): string {
    if (this.size === 0) return text;
    let [masked, copiedTo, cutAt] = ['', 0, text.indexOf(ellipsis)];
    for (let at = 0; at + secretLengthMin <= text.length; at++) {
      if (cutAt >= 0 && cutAt < at) cutAt = text.indexOf(ellipsis, at);
      const length = this.#lengthAt(text, at, cutAt - at);
      if (length === 0) continue;
      masked += text.slice(copiedTo, at) + secretMask;
      copiedTo = at + length;
      at = copiedTo - 1;
    }
    return masked + text.slice(copiedTo);
  }

  /** Returns the length of the longest value at an index, or 0. */
  #lengthAt(text: string, at: number, lengthToCut: number): number {
    const lengths = this.#lengths.get(hashAt(text, at));
    if (lengths === undefined) return 0;
    let [longest, mayBeCut] = [0, false];
    for (const length of lengths) {
      if (length > longest && this.#values.has(text.slice(at, at + length))) longest = length;
      mayBeCut ||= lengthToCut >= startLength && lengthToCut < length;
    }
    if (!mayBeCut) return longest;
    const start = text.slice(at, at + lengthToCut);
    return this.#byStart.get(start.slice(0, startLength))?.some((value) => value.startsWith(start))
      ? lengthToCut
      : longest;
  }
}
