/** Initial values of objects, which can be shared by all keys, given per key, or unknown. */

import { entriesOf, formatValue, Literal, nameOf, type Value, valueKey } from '../../history/value.ts';
import { getOrInsert } from '../group-by.ts';
import { type Model, ModelMismatch } from './model.ts';

/** An initial value that tells the checker to infer it from the history. In EDN, this is the symbol `unknown`. */
export const unknownValue: Value = new Literal('unknown');

export const isUnknown = (value: Value | undefined): boolean => value instanceof Literal && value.text === 'unknown';

/** Initial values by key. JSON keys are strings, so keyword and number keys also match their string forms. */
export class InitialValues {
  private readonly byKey = new Map<string, Value>();

  constructor(map: Value) {
    for (const [key, value] of entriesOf(map) ?? []) this.byKey.set(valueKey(key), value);
  }

  get isEmpty(): boolean {
    return this.byKey.size === 0;
  }

  /** Returns the key's initial value, or undefined if none is given. */
  of(key: Value): Value | undefined {
    const value = this.byKey.get(valueKey(key));
    return value === undefined ? this.byKey.get(valueKey(nameOf(key) ?? valueKey(key))) : value;
  }
}

/**
 * Returns a function from a key to its initial value, or to undefined if none is given. If the history has keys, a map
 * in `initial` is read as one value per key.
 *
 * @throws ModelMismatch if a nonempty map contains none of the history's keys
 */
export function initialValueByKey(
  initial: Value | undefined,
  keys: readonly Value[],
): (key: Value) => Value | undefined {
  const hasKeys = keys.some((key) => key !== null);
  if (!hasKeys || initial === undefined || entriesOf(initial) === undefined) return () => initial;
  const initialValues = new InitialValues(initial);
  if (initialValues.isEmpty || keys.some((key) => initialValues.of(key) !== undefined))
    return (key) => initialValues.of(key);
  const listed = keys.slice(0, 3).map((key) => formatValue(key));
  throw new ModelMismatch(
    0,
    `the initial values ${formatValue(initial)} match none of the history's keys; its keys are ${listed.join(', ')}${keys.length > 3 ? ', …' : ''}`,
  );
}

/** Returns a function from a key to its model. Keys with the same initial value share a model. */
export function modelByKey(model: Model, keys: readonly Value[]): (key: Value) => Model {
  const initial = model.options?.initial;
  if (model.beginningWith === undefined || initial === undefined) return () => model;
  const initialOf = initialValueByKey(initial, keys);
  const models = new Map<Value | undefined, Model>([[initial, model]]);
  return (key) => {
    const value = initialOf(key);
    return getOrInsert(models, value, () => model.beginningWith!(value));
  };
}
