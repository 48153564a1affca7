/** The keys and values in requests. They consist of letters and digits, and fit the 32-bit integers of a typed store. */
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { randomStream } from '../../../../harness/support/random.ts';
import { formatValue, type Value } from '../../../../history/value.ts';

/** This is added to each value, so that a value is recognizable in any reply. */
const valueOffset = 110_000_000;
const integerKeyOffset = 800_000_000;
const hashedKeysFrom = 1_000_000_000;

/** The keys of the set-up check are the numbers from here on. Its values are negative. */
export const ownKeysFrom = 900_000_000;

export function wireKeyOf(key: Value = null): string {
  const isPlain = Number.isSafeInteger(key) && (key as number) >= 0;
  return `k${isPlain ? key : hashedKeysFrom + randomStream(0, formatValue(key)).below(hashedKeysFrom)}`;
}

/** Returns `{key:int}` for a `{key}`. It is long, so that it is recognizable in a reply. */
export function integerKeyOf(wireKey: string): string {
  const number = Number(wireKey.slice(1));
  return String(number < ownKeysFrom - integerKeyOffset ? integerKeyOffset + number : number);
}

/** Matches a value in Base64. */
export const base64Value = /MT[AE][A-Za-z\d]{9}/;

export function wireValueOf(value: Value): string {
  if (Number.isSafeInteger(value)) return String(valueOffset + (value as number));
  throw SpecError.unsupported(`the clients of a cluster file write only integers, not ${formatValue(value)}`);
}

const wireValue = /(?<![\d.k])[1-9]\d{8,9}(?!\d)/g;

/** Returns the numbers in a text that could be values, even if they are in Base64 or hexadecimal. */
export function valuesIn(text: string): readonly number[] {
  const decode = (pattern: RegExp, encoding: BufferEncoding): readonly string[] =>
    (text.match(pattern) ?? []).map((part) => Buffer.from(part, encoding).toString('latin1'));
  const once = [...decode(/[A-Za-z\d+/]{12,}/g, 'base64'), ...decode(/(?:3\d){9,}/g, 'hex')];
  // The gRPC client encodes bytes that a request may have encoded already.
  const twice = once
    .filter((part) => /^[A-Za-z\d+/=]+$/.test(part))
    .map((part) => Buffer.from(part, 'base64').toString('latin1'));
  return ([text, ...once, ...twice].join(' ').match(wireValue) ?? []).map((digits) => Number(digits) - valueOffset);
}
