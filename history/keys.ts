/** Finds keys that are stored in a field other than `key`. */
import { type History, invokeCode } from './history.ts';
import { Keyword, type Value, valueKey } from './value.ts';

/** Field names that strongly suggest a key. */
const objectFields = [
  'register',
  'object',
  'obj',
  'lock',
  'mutex',
  'resource',
  'queue',
  'topic',
  'counter',
  'k',
  'variable',
  'var',
];

/** Field names that may hold a key. */
const likelyFields = [
  ...['value', ...objectFields, 'item', 'account', 'set', 'table', 'row', 'id', 'name', 'entity', 'bucket', 'path'],
  ...['cell', 'document', 'record'],
];

/** Whether a field is so likely to name the object that a valid verdict must hold under that reading too. */
export const namesObject = (field: string): boolean => objectFields.includes(field);

/** Finds candidate key fields in a history without keys. Every client invocation must have a scalar in the field. */
export class KeyFields {
  /** For each field that still qualifies, up to two of the names in it. */
  readonly #names: Map<string, Set<string>>;

  /** `value` counts only for locks, whose ops have no other argument. */
  constructor(isLock: boolean) {
    this.#names = new Map(
      likelyFields.filter((field) => isLock || field !== 'value').map((field) => [field, new Set()]),
    );
  }

  /** Adds a history or its next part, in linear time. */
  add(history: History): this {
    if (history.keys.length > 0) this.#names.clear();
    for (const [field, names] of this.#names) {
      const isEverywhere = history.clientInvocations().every((line) => {
        const key = keyIn(history, line, field);
        if (key !== undefined && names.size < 2) names.add(valueKey(key));
        return key !== undefined;
      });
      if (!isEverywhere) this.#names.delete(field);
    }
    return this;
  }

  /** The fields that hold more than one name. */
  get fields(): readonly string[] {
    return [...this.#names].filter(([, names]) => names.size > 1).map(([field]) => field);
  }
}

function keyIn(history: History, line: number, field: string): Value | undefined {
  const key = field === 'value' ? history.value(line) : history.extra(line)?.[field];
  const isName = key !== undefined && key !== null && (typeof key !== 'object' || key instanceof Keyword);
  return isName ? key : undefined;
}

/** Returns a copy whose keys come from `field`. Completions use their invocation's key. Takes linear time. */
export function withKeysFrom(history: History, field: string): History {
  const keyIds = new Int32Array(history.length).fill(-1);
  const keys: Value[] = [];
  const ids = new Map<string, number>();
  const clearedValues = new Map<number, Value>();
  for (let line = 0; line < history.length; line++) {
    if (!history.isClient(line)) continue;
    const invocation = history.types[line] === invokeCode ? line : history.invocationOf(line);
    const key = keyIn(history, invocation < 0 ? line : invocation, field);
    if (key === undefined) continue;
    const name = valueKey(key);
    const id = ids.get(name) ?? keys.push(key) - 1;
    ids.set(name, id);
    keyIds[line] = id;
    if (field === 'value') clearedValues.set(line, null);
  }
  const keyed = history.revised({ keyIds, keys });
  return clearedValues.size === 0 ? keyed : keyed.withValues(clearedValues);
}
