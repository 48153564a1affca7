/** The semantics of read, write, and cas on a single key, shared by the key-value services. */
import { type Value, valueKey, valuesEqual } from '../../history/value.ts';
import { stringifyExact } from '../../node-contract/exact-json.ts';
import { type Body, errorCodes, type Json } from '../../node-contract/message.ts';
import type { Answer } from './service.ts';

interface KeyValueBody extends Body {
  readonly key: Json;
  readonly value?: Json;
  readonly from?: Json;
  readonly to?: Json;
  readonly create_if_not_exists?: Json;
}

export interface Step {
  readonly answer: Answer;
  /** The key's new value. Absent if the request does not write. */
  readonly written?: Json;
}

/** Returns the request's key in a canonical form, for use as a map key. */
export const keyOf = (request: Body): string => valueKey(((request as KeyValueBody).key ?? null) as Value);

export const isKeyValueRequest = ({ type }: Body): boolean => ['read', 'write', 'cas'].includes(type);

/**
 * Applies a request to a key.
 *
 * @param value The key's current value, or undefined if it does not exist.
 */
export function keyValueStep(request: Body, value: Json | undefined): Step {
  const { type, value: newValue = null, from = null, to = null, create_if_not_exists } = request as KeyValueBody;
  if (type === 'write') return { answer: { type: 'write_ok' }, written: newValue };
  if (value === undefined) {
    // As in Clojure, only false and null are falsy.
    if (type === 'cas' && (create_if_not_exists ?? false) !== false) return { answer: { type: 'cas_ok' }, written: to };
    return { answer: { type: 'error', code: errorCodes.keyDoesNotExist.code, text: 'key does not exist' } };
  }
  if (type === 'read') return { answer: { type: 'read_ok', value } };
  if (valuesEqual(value as Value, from as Value)) return { answer: { type: 'cas_ok' }, written: to };
  const text = `current value ${shortened(value)} is not ${shortened(from)}`;
  return { answer: { type: 'error', code: errorCodes.preconditionFailed.code, text } };
}

/** Error messages truncate values, which can be entire databases. */
const quotedLengthMax = 200;

function shortened(value: Json): string {
  const text = stringifyExact(value);
  return text.length <= quotedLengthMax ? text : `${text.slice(0, quotedLengthMax)}…`;
}
