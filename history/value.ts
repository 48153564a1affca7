/**
 * Values with EDN semantics: `:a` differs from `"a"`, and integers are exact beyond 2^53.
 *
 * | EDN                                  | Representation                                   |
 * |--------------------------------------|--------------------------------------------------|
 * | `nil`, `true`, `"a"`                 | null, boolean, string                            |
 * | integer within ±(2^53-1)             | number, never bigint                             |
 * | larger integer                       | bigint                                           |
 * | non-integer float                    | number, including NaN and the infinities         |
 * | `1.0`, `1/2`, `1.5M`, `\a`, `symbol` | Literal, because they differ from all the above  |
 * | `:a`                                 | Keyword                                          |
 * | `[1 2]`, `(1 2)`                     | array, because lists equal vectors in Clojure    |
 * | `{"a" 1}`, `{}`                      | plain object, if all keys are strings            |
 * | `{:a 1}`, `{0 10}`                   | ValueMap, if any key is not a string             |
 * | `#{1 2}`                             | ValueSet                                         |
 * | `#tag value`                         | Tagged                                           |
 */

/** An EDN keyword such as `:a`. Keywords are interned, so they can be compared with `===`. */
export class Keyword {
  /** The name, without the colon. */
  readonly name: string;
  private constructor(name: string) {
    this.name = name;
  }
  static readonly #interned = new Map<string, Keyword>();
  /** Returns the keyword with this name. */
  static of(name: string): Keyword {
    let keyword = Keyword.#interned.get(name);
    if (keyword === undefined) {
      keyword = new Keyword(name);
      Keyword.#interned.set(name, keyword);
    }
    return keyword;
  }
  toString(): string {
    return `:${this.name}`;
  }
  toJSON(): string {
    return `:${this.name}`;
  }
}

/** An EDN scalar with no JSON equivalent: `1.0`, `1/2`, `1.5M`, `\a`, or a symbol. */
export class Literal {
  /** The canonical EDN text. */
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
  toString(): string {
    return this.text;
  }
  toJSON(): string {
    return this.text;
  }
}

/** An EDN map with at least one non-string key. */
export class ValueMap {
  /** The entries in input order. */
  readonly entries: readonly (readonly [Value, Value])[];
  readonly #byKey = new Map<string, Value>();
  /** If keys are equal, the last entry counts. */
  constructor(entries: Iterable<readonly [Value, Value]>) {
    const distinct = new Map<string, readonly [Value, Value]>();
    for (const entry of entries) {
      const key = valueKey(entry[0]);
      distinct.set(key, entry);
      this.#byKey.set(key, entry[1]);
    }
    this.entries = [...distinct.values()];
  }
  /** Returns the value for a structurally equal key, if any. */
  get(key: Value): Value | undefined {
    return this.#byKey.get(valueKey(key));
  }
  toJSON(): unknown {
    return toJson(this);
  }
}

/** An EDN set. */
export class ValueSet {
  /** The distinct elements in input order. */
  readonly elements: readonly Value[];
  constructor(elements: Iterable<Value>) {
    const distinct = new Map<string, Value>();
    for (const element of elements) distinct.set(valueKey(element), element);
    this.elements = [...distinct.values()];
  }
  toJSON(): unknown {
    return toJson(this);
  }
}

/** An EDN tagged value: `#tag value`. */
export class Tagged {
  /** The tag, without the `#`. */
  readonly tag: string;
  /** The value after the tag. */
  readonly value: Value;
  constructor(tag: string, value: Value) {
    this.tag = tag;
    this.value = value;
  }
  toJSON(): unknown {
    return toJson(this);
  }
}

/** An op's key, value, or error: any JSON value, a bigint for integers beyond ±(2^53-1), or an EDN-specific type. */
export type Value =
  | null
  | boolean
  | number
  | bigint
  | string
  | Keyword
  | Literal
  | ValueMap
  | ValueSet
  | Tagged
  | readonly Value[]
  | { readonly [key: string]: Value };

export const isArray = (value: Value | undefined): value is readonly Value[] => Array.isArray(value);

export const isPair = (value: Value | undefined): value is readonly [Value, Value] =>
  isArray(value) && value.length === 2;

/** Canonicalizes an integer to a number within ±(2^53-1) and to a bigint beyond that. */
export function exactInteger(value: Value): Value {
  if (typeof value === 'bigint') {
    const number = Number(value);
    return Number.isSafeInteger(number) ? number : value;
  }
  return typeof value === 'number' && Number.isInteger(value) && !Number.isSafeInteger(value) ? BigInt(value) : value;
}

/** Returns the elements of a list or set, or undefined for other values. Nil is empty, as in Clojure and Go. */
export function elementsIn(value: Value): readonly Value[] | undefined {
  if (value === null) return [];
  if (value instanceof ValueSet) return value.elements;
  return isArray(value) ? value : undefined;
}

/** Returns a keyword's name or a string unchanged, so that `:append` and `"append"` can be treated alike. */
export function nameOf(value: Value | undefined): string | undefined {
  if (typeof value === 'string') return value;
  return value instanceof Keyword ? value.name : undefined;
}

/** Builds a plain object if all keys are strings, and otherwise a ValueMap. */
export function mapOf(entries: readonly (readonly [Value, Value])[]): Value {
  for (const [key] of entries) if (typeof key !== 'string') return new ValueMap(entries);
  const object: { [key: string]: Value } = {};
  for (const [key, value] of entries) setField(object, key as string, value);
  return object;
}

/** Sets an own property, even if it is named `__proto__`. */
export function setField(object: { [key: string]: Value }, field: string, value: Value): void {
  if (field !== '__proto__') object[field] = value;
  else Object.defineProperty(object, field, { value, enumerable: true, configurable: true, writable: true });
}

/** Returns the entries of either kind of map, or undefined for other values. */
export function entriesOf(value: Value): readonly (readonly [Value, Value])[] | undefined {
  if (value instanceof ValueMap) return value.entries;
  return isPlainMap(value) ? Object.entries(value) : undefined;
}

/** Looks up a string or keyword key. Returns undefined if it is absent or the value is not a map. */
export function fieldOf(value: Value, name: string): Value | undefined {
  if (value instanceof ValueMap) return value.get(Keyword.of(name)) ?? value.get(name);
  return isPlainMap(value) && Object.hasOwn(value, name) ? value[name] : undefined;
}

export function isPlainMap(value: Value): value is { readonly [key: string]: Value } {
  return (
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof Keyword) &&
    !(value instanceof Literal) &&
    !(value instanceof ValueMap) &&
    !(value instanceof ValueSet) &&
    !(value instanceof Tagged)
  );
}

/** Compares values structurally, with EDN semantics except that NaN equals itself. Takes linear time. */
export function valuesEqual(a: Value, b: Value): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' && typeof b !== 'object')
    return typeof a !== 'string' && typeof b !== 'string' && valueKey(a) === valueKey(b);
  if (a === null || b === null || typeof a !== typeof b) return false;
  if (Array.isArray(a) && Array.isArray(b)) {
    if (a.length !== b.length) return false;
    for (let i = 0; i < a.length; i++) if (!valuesEqual(a[i], b[i])) return false;
    return true;
  }
  if (a instanceof Keyword || b instanceof Keyword) return false;
  return valueKey(a) === valueKey(b);
}

/** Matches the keyword names that can be written as `:name`. */
export const plainKeywordName = /^[^\s\p{Cc}\p{Cs},:;"(){}[\]][^\s\p{Cc}\p{Cs},;"(){}[\]]*$/u;

/**
 * Returns canonical EDN text, which is equal exactly for equal values and can be read back. Map entries and set
 * elements are sorted. A keyword that EDN cannot express becomes `#ftest/keyword "its name"`.
 */
export function valueKey(value: Value): string {
  switch (typeof value) {
    case 'string':
      return JSON.stringify(value);
    case 'number':
      return numberText(value);
    case 'bigint':
    case 'boolean':
      return String(value);
    default:
      return value === null ? 'nil' : objectKey(value);
  }
}

function numberText(value: number): string {
  if (Number.isSafeInteger(value)) return String(value === 0 ? 0 : value);
  if (Number.isInteger(value)) return BigInt(value).toString();
  if (Number.isFinite(value)) return String(value);
  return Number.isNaN(value) ? '##NaN' : value > 0 ? '##Inf' : '##-Inf';
}

/** Uses concatenation, because `join` would copy nested lists once per level. */
function listKey(items: readonly Value[]): string {
  let text = '[';
  for (let i = 0; i < items.length; i++) text += i === 0 ? valueKey(items[i]!) : ` ${valueKey(items[i]!)}`;
  return `${text}]`;
}

function objectKey(value: Exclude<Value, null | boolean | number | bigint | string>): string {
  if (isArray(value)) return listKey(value);
  if (value instanceof Keyword) {
    return plainKeywordName.test(value.name) ? `:${value.name}` : `#ftest/keyword ${JSON.stringify(value.name)}`;
  }
  if (value instanceof Literal) return value.text;
  if (value instanceof ValueSet) return `#{${value.elements.map(valueKey).sort().join(' ')}}`;
  if (value instanceof Tagged) return `#${value.tag} ${valueKey(value.value)}`;
  const entries = (entriesOf(value) ?? []).map(([key, item]) => `${valueKey(key)} ${valueKey(item)}`);
  return `{${entries.sort().join(', ')}}`;
}

/** Formats a value as EDN, truncated to `lengthMax` characters. */
export function formatValue(value: Value, lengthMax = 80): string {
  const text = valueKey(value);
  return text.length <= lengthMax ? text : `${text.slice(0, Math.max(0, lengthMax - 1))}…`;
}

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

/**
 * Converts a value to JSON for display. Keywords become `":a"` and sets become arrays. Non-string keys and other values
 * that JSON lacks become EDN text. The conversion is lossy; use `encodeValue` for a round trip.
 */
export function toJson(value: Value): Json {
  if (value === null || typeof value === 'boolean' || typeof value === 'string') return value;
  if (typeof value === 'number') return Number.isFinite(value) ? value : numberText(value);
  if (isArray(value)) return value.map(toJson);
  if (value instanceof ValueSet) return value.elements.map(toJson);
  const entries = typeof value === 'object' ? entriesOf(value) : undefined;
  if (entries === undefined) return valueKey(value);
  return Object.fromEntries(
    entries.map(([key, item]) => [typeof key === 'string' ? key : valueKey(key), toJson(item)]),
  );
}

/** Converts the result of JSON.parse to a Value. Throws a TypeError for types that JSON does not have. */
export function fromJson(json: unknown): Value {
  switch (typeof json) {
    case 'string':
    case 'boolean':
    case 'number':
      return json;
    case 'object': {
      if (json === null) return null;
      if (Array.isArray(json)) return json.map(fromJson);
      return mapOf(Object.entries(json).map(([key, item]) => [key, fromJson(item)] as const));
    }
    default:
      throw new TypeError(`expected JSON, found ${typeof json}`);
  }
}
