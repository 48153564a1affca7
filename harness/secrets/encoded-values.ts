/** Finds secrets inside encoded text. It decodes the text, because a value has too many spellings to register them all. */

import { orUndefined } from '../support/or-undefined.ts';
import { secretLengthMin, secretMask } from './value-mask.ts';

export type Mask = (text: string) => string;

const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };
const fromHex = (digits: string): string => String.fromCharCode(Number.parseInt(digits, 16));

const withoutPercents = (word: string): string =>
  word.replace(/(?:%[\da-f]{2})+/gi, (escapes) => orUndefined(() => decodeURIComponent(escapes)) ?? escapes);

const escapeStart = /[%+\\&]|''/;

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
  if (word.length < secretLengthMin || !escapeStart.test(word)) return word;
  for (const unescaped of unescapers) {
    const plain = unescaped(word);
    if (plain !== word && mask(plain) !== plain) word = mask(plain).replace(/\p{Cc}/gu, encodeURIComponent);
  }
  return word;
}

// V8 overflows its stack if `{8,}` matches several megabytes, but not if `*` does. So does `+` once a process has compiled many patterns.
const words = /\S\S*/g;
const hexDigits = /[\da-f]{12}[\da-f]*/gi;
const base64Digits = /[\w+/-]{8}[\w+/-]*={0,2}/g;

/** Other digits may precede the encoded part, so each alignment is tried. */
const alignments = { hex: [0, 1], base64: [0, 1, 2, 3] } as const;

const isOrdinaryWord = (digits: string): boolean => !/.[A-Z]/.test(digits) || !/[a-z]/.test(digits);

function maskEncoded(digits: string, encoding: keyof typeof alignments, mask: Mask): string {
  const plain = alignments[encoding].map((offset) => Buffer.from(digits.slice(offset), encoding).toString()).join('\n');
  return mask(plain) === plain ? digits : secretMask;
}

/** Extends a mask to escaped values, and to Base64 and hexadecimal text, which it replaces as a whole. */
export const withEncodings =
  (mask: Mask): Mask =>
  (text) => {
    const masked = mask(text);
    const unescaped = escapeStart.test(masked) ? masked.replace(words, (word) => maskEscaped(word, mask)) : masked;
    return unescaped
      .replace(base64Digits, (digits) => (isOrdinaryWord(digits) ? digits : maskEncoded(digits, 'base64', mask)))
      .replace(hexDigits, (digits) => maskEncoded(digits, 'hex', mask));
  };
