/** Parses JSON without rounding its numbers. */

import type { Json } from '../../history/value.ts';

/** A double keeps 15 digits, unless the exponent is extreme. */
const mayBeRounded = /[\d.]{16}|\d[eE][+-]?\d/;
const quoteOrNumber = /\\.|"|-?\d[\d.eE+-]*/g;
const numberParts = /^(-?)(\d+)\.?(\d*)(?:e(.+))?$/i;

/** A number that needs more zeros than this is written with an exponent. */
const paddingMax = 100;

/** Returns the one spelling of a number's value, such as `1.5` for `15.00e-1`. */
function canonical(number: string): string {
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = numberParts.exec(number) ?? [];
  const all = whole + fraction;
  const start = all.search(/[1-9]/);
  if (start < 0) return '0';
  let end = all.length;
  while (all[end - 1] === '0') end--;
  const digits = all.slice(start, end);
  const point = whole.length - start + Number(exponent);
  if (point < -paddingMax || point > digits.length + paddingMax) return `${sign}${digits}e${point - digits.length}`;
  if (point <= 0) return `${sign}0.${'0'.repeat(-point)}${digits}`;
  if (point >= digits.length) return sign + digits.padEnd(point, '0');
  return `${sign}${digits.slice(0, point)}.${digits.slice(point)}`;
}

function quotedIfInexact(number: string): string {
  const exact = canonical(number);
  const isKept = !/^-?\d{16,}$/.test(exact) && canonical(String(Number(number))) === exact;
  return isKept ? number : `"${exact}"`;
}

/**
 * Parses JSON. A number becomes a string if a double would round it, or if it is an integer of 16 digits or more. Two numbers
 * give the same result exactly if their values are equal. Throws a SyntaxError if the text is not JSON.
 */
export function parseJson(text: string): Json {
  const rounded: Json = JSON.parse(text);
  if (!mayBeRounded.test(text)) return rounded;
  let isInString = false;
  const quoted = text.replace(quoteOrNumber, (token) => {
    if (token === '"') isInString = !isInString;
    return isInString || token === '"' ? token : quotedIfInexact(token);
  });
  return JSON.parse(quoted);
}
