/** Finds secrets inside encoded text. It decodes the text, because a value has too many spellings to register them all. */

import { orUndefined } from '../support/or-undefined.ts';
import { secretMask } from './value-mask.ts';

export type Mask = (text: string) => string;

const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };
const fromHex = (digits: string): string => String.fromCharCode(Number.parseInt(digits, 16));

const withoutPercents = (word: string): string =>
  word.replace(/(?:%[\da-f]{2})+/gi, (escapes) => orUndefined(() => decodeURIComponent(escapes)) ?? escapes);

/** The escapes of URLs, forms, string literals, HTML, and SQL. */
const unescapers: readonly ((word: string) => string)[] = [
  withoutPercents,
  (word) => withoutPercents(word.replaceAll('+', ' ')),
  (word) => word.replace(/\\+(?:u([\da-f]{4})|(["'/]))/gi, (_, digits, character) => character ?? fromHex(digits)),
  (word) =>
    word.replace(/&(?:#x([\da-f]+)|#(\d+)|(amp|lt|gt|quot|apos));/gi, (all, hex, decimal, name) => {
      if (name !== undefined) return entities[name] ?? all;
      return hex === undefined ? String.fromCharCode(Number(decimal)) : fromHex(hex);
    }),
  (word) => word.replaceAll("''", "'"),
];

/** A word that contains a secret also loses its other escapes, except those of control characters. */
function maskEscaped(word: string, mask: Mask): string {
  if (!/[%+\\&']/.test(word)) return word;
  for (const unescaped of unescapers) {
    const plain = unescaped(word);
    if (plain !== word && mask(plain) !== plain) word = mask(plain).replace(/\p{Cc}/gu, encodeURIComponent);
  }
  return word;
}

/** Other letters may precede the encoded part, so each alignment is tried. Ordinary words are not decoded. */
function decodingsOf(digits: string): readonly string[] {
  const decode = (encoding: BufferEncoding, offsets: readonly number[]): string[] =>
    offsets.map((offset) => Buffer.from(digits.slice(offset), encoding).toString());
  const [, prefix] = /^(0?x|)[\da-f]{12,}$/i.exec(digits) ?? [];
  if (prefix !== undefined) return decode('hex', [prefix.length]);
  return /.[A-Z]/.test(digits) && /[a-z]/.test(digits) ? decode('base64', [0, 1, 2, 3]) : [];
}

/** Extends a mask to escaped values, and to Base64 and hexadecimal text, which it replaces as a whole. */
export const withEncodings =
  (mask: Mask): Mask =>
  (text) =>
    mask(text)
      .replace(/\S{6,}/g, (word) => maskEscaped(word, mask))
      .replace(/[\w+/-]{8,}={0,2}/g, (digits) =>
        decodingsOf(digits).some((plain) => mask(plain) !== plain) ? secretMask : digits,
      );
