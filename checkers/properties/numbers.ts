/** Numbers as database clients record them: integers, floats, decimals such as `10.50M`, and decimals in strings. */
import { Literal, type Value } from '../../history/value.ts';

const fractionDigits = 30;

/** The fixed-point representation of 1. */
export const fixedPointOne = 10n ** BigInt(fractionDigits);

const decimalPattern = /^([+-]?\d+)(?:\.(\d*))?(?:e([+-]?\d{1,3}))?M?$/i;

/** The value in fixed point, truncated to 30 decimal places. Undefined if it is not a finite number. */
export function fixedPointOf(value: Value): bigint | undefined {
  if (typeof value === 'bigint' || Number.isInteger(value)) return BigInt(value as number | bigint) * fixedPointOne;
  if (typeof value !== 'number' && typeof value !== 'string' && !(value instanceof Literal)) return undefined;
  const [, integerPart, fraction = '', exponent = '0'] = decimalPattern.exec(String(value)) ?? [];
  if (integerPart === undefined) return undefined;
  const shift = BigInt(fractionDigits + Number(exponent) - fraction.length);
  return shift < 0n ? BigInt(integerPart + fraction) / 10n ** -shift : BigInt(integerPart + fraction) * 10n ** shift;
}

/** The value as an integer, however it is written. Undefined if it is not an integer. */
export function integerOf(value: Value): bigint | undefined {
  if (typeof value === 'bigint' || Number.isInteger(value)) return BigInt(value as number | bigint);
  const fixed = fixedPointOf(value);
  return fixed === undefined || fixed % fixedPointOne !== 0n ? undefined : fixed / fixedPointOne;
}

/** A fixed-point number in decimal notation, without trailing zeros. */
export function formatFixedPoint(fixed: bigint): string {
  const digits = String(fixed < 0n ? -fixed : fixed).padStart(fractionDigits + 1, '0');
  const fraction = digits.slice(-fractionDigits).replace(/0+$/, '');
  return `${fixed < 0n ? '-' : ''}${digits.slice(0, -fractionDigits)}${fraction === '' ? '' : `.${fraction}`}`;
}
