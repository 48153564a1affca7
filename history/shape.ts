/** Reads the structs that Go programs write as JSON, and reports every field that their description lacks. */
import { entriesOf, isArray, Keyword, nameOf, type Value } from './value.ts';

/**
 * The type of a field. An `integer` that is 0 counts as absent, as in Go. A `measure` keeps 0, because there an absent
 * field means that it was not recorded. An `answer` keeps false for the same reason. An `id` is an integer of any size, and is read as text.
 */
export type Shape =
  | 'text'
  | 'integer'
  | 'measure'
  | 'id'
  | 'boolean'
  | 'answer'
  | 'ignored'
  | readonly [element: Shape]
  | { readonly [field: string]: Shape };

/** The value that `readShape` returns for a shape. */
export type Shaped<S> = S extends 'text' | 'id'
  ? string
  : S extends 'integer' | 'measure'
    ? number
    : S extends 'boolean' | 'answer'
      ? S extends 'answer'
        ? boolean
        : true
      : S extends 'ignored'
        ? never
        : S extends readonly [infer Element]
          ? readonly Shaped<Element>[]
          : { readonly [Field in keyof S]?: Shaped<S[Field]> };

/** Field names are compared without case and separators: `ClientId`, `clientID`, and `client_id` are the same. */
export const fieldName = (name: string): string => name.toLowerCase().replace(/[_-]/g, '');

/**
 * Returns the struct with the field names of its shape and without zero values. `onUnknown` receives the path of each
 * field that has an unknown name or an unexpected type. An unknown field that holds a zero value is not reported,
 * because Go writes one for every option that is not used. The depth of the recursion is that of the shape.
 */
export function readShape<S extends Shape>(
  value: Value,
  shape: S,
  path: string,
  onUnknown: (path: string) => void,
): Shaped<S> {
  return (read(value, shape, path, onUnknown) ?? {}) as Shaped<S>;
}

function read(value: Value, shape: Shape, path: string, onUnknown: (path: string) => void): Value | undefined {
  if (shape === 'measure' && value === 0) return 0;
  if (shape === 'answer' && typeof value === 'boolean') return value;
  if (shape === 'ignored' || isZero(value)) return undefined;
  if (typeof shape === 'string') {
    const scalar = scalarOf(value, shape);
    if (scalar !== undefined) return scalar;
  } else if (Array.isArray(shape)) {
    if (isArray(value)) return value.map((item) => read(item, shape[0], path, onUnknown) ?? {});
  } else {
    const entries = entriesOf(value);
    if (entries !== undefined) return structOf(entries, shape as Struct, path, onUnknown);
  }
  onUnknown(`${path} with a value of this type`);
  return undefined;
}

type Struct = { readonly [field: string]: Shape };

function structOf(
  entries: readonly (readonly [Value, Value])[],
  shape: Struct,
  path: string,
  onUnknown: (path: string) => void,
): Value | undefined {
  let struct: Record<string, Value> | undefined;
  for (const [key, item] of entries) {
    const givenName = nameOf(key) ?? '';
    const name = Object.hasOwn(shape, givenName)
      ? givenName
      : Object.keys(shape).find((known) => fieldName(known) === fieldName(givenName));
    if (name === undefined) {
      if (!isZero(item) && entriesOf(item)?.every(([, inner]) => isZero(inner)) !== true)
        onUnknown(`${path}.${givenName}`);
      continue;
    }
    const field = read(item, shape[name]!, `${path}.${name}`, onUnknown);
    if (field === undefined) continue;
    struct ??= {};
    struct[name] = field;
  }
  return struct;
}

function scalarOf(value: Value, shape: Shape): Value | undefined {
  switch (shape) {
    case 'text':
      // The JSON reader takes ":a" for a keyword.
      return typeof value === 'string' || value instanceof Keyword ? String(value) : undefined;
    case 'id':
      return typeof value === 'string' || typeof value === 'bigint' || Number.isInteger(value) ? `${value}` : undefined;
    case 'answer':
    case 'boolean':
      return value === true || undefined;
    default:
      return Number.isSafeInteger(value) ? value : undefined;
  }
}

const isZero = (value: Value): boolean =>
  value === null || value === 0 || value === '' || value === false || (isArray(value) && value.length === 0);
