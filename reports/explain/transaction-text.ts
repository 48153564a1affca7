/** Formats transactions and their micro-ops. */

import { displayText, displayValue, truncate } from '../../history/display.ts';
import { formatValue, isArray, type Json, nameOf, toJson, type Value } from '../../history/value.ts';
import type { Span } from './spans.ts';

export interface MicroOpText {
  /** For example `append 3 5` or `r 3 → [1 2]`. A read without a result is `r 3`. */
  readonly text: string;
  /** The key as JSON text, in the form that evidence uses, or undefined if there is none. */
  readonly key: string | undefined;
}

const valueLengthMax = 40;
const transactionLengthMax = 160;

/** Formats a transaction's micro-ops from its completion if it was ok, and from its invocation otherwise. */
export function microOpsOf({ input, output, type }: Pick<Span, 'input' | 'output' | 'type'>): MicroOpText[] {
  const hasResults = type === 'ok' && isArray(output);
  const shownValue = hasResults ? output : input;
  const microOps = isArray(shownValue) ? shownValue : shownValue === null ? [] : [shownValue];
  return microOps.map((microOp) => ({ text: describeMicroOp(microOp, hasResults), key: keyOf(microOp) }));
}

/** Formats a transaction as in `append 3 5, r 3 → [1 2]`, truncated if it is long. */
export const describeTransaction = (span: Span): string =>
  truncate(
    microOpsOf(span)
      .map(({ text }) => text)
      .join(', '),
    transactionLengthMax,
  );

export const keyText = (key: Json): string => JSON.stringify(key);

/** Formats a value from evidence, in which keywords are strings that start with a colon. */
export const displayJson = (json: Json, lengthMax = valueLengthMax): string =>
  typeof json === 'string' && /^:[^\s"]+$/.test(json)
    ? displayText(json.slice(0, lengthMax))
    : displayValue(json as Value, lengthMax);

const keyOf = (microOp: Value): string | undefined =>
  isArray(microOp) && microOp.length > 1 ? keyText(toJson(microOp[1]!)) : undefined;

export const isRead = ([f = null]: readonly Value[]): boolean => ['r', 'read'].includes(nameOf(f) ?? '');

function describeMicroOp(microOp: Value, hasResults: boolean): string {
  if (!isArray(microOp) || microOp.length < 2 || microOp.length > 3) return displayValue(microOp, 2 * valueLengthMax);
  const [f, key, value = null] = microOp as readonly [Value, Value, Value?];
  const request = `${displayText(nameOf(f) ?? formatValue(f))} ${displayValue(key, valueLengthMax)}`;
  if (nameOf(f) === 'delete') return request;
  if (isRead(microOp) || nameOf(f) === 'rp')
    return hasResults ? `${request} → ${displayValue(value, valueLengthMax)}` : request;
  return `${request} ${displayValue(value, valueLengthMax)}`;
}
