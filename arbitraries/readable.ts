/** Formats generated values for fast-check's failure messages. */
import fc from 'fast-check';
import type { History } from '../history/history.ts';
import { formatValue } from '../history/value.ts';

/** Longer values are truncated to this many characters. */
const valueLengthMax = 400;

/** Formats a history with one entry per line: process, type, `f`, value, and the key and error if present. */
export function textOf(history: History): string {
  return [...history.ops()]
    .map(({ process, type, f, value, key, error }) => {
      const keyText = key === undefined ? '' : ` of ${formatValue(key)}`;
      const errorText = error === undefined ? '' : ` (${formatValue(error)})`;
      return `${process} ${type} ${f} ${formatValue(value, valueLengthMax)}${keyText}${errorText}`;
    })
    .join('\n');
}

/** Makes fast-check print `value` as `text()`, on separate lines. Mutates and returns `value`. */
export const withToString = <Printed extends object>(value: Printed, text: () => string): Printed =>
  Object.defineProperty(value, fc.toStringMethod, { value: () => `\n${text()}\n`, configurable: true });

/** Makes fast-check print the history one entry per line. */
export const withReadableText = (history: History): History => withToString(history, () => textOf(history));
