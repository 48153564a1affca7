/** Handles JSON as programs in other languages write it, with integers of any size and null for an empty list. */

/** A program's integers beyond 2^53 arrive as bigints. */
export const isInteger = (value: unknown): boolean => typeof value === 'bigint' || Number.isInteger(value);

/** Go writes null for an empty list, and Maelstrom accepts that. */
export const isList = (value: unknown): value is readonly unknown[] | null => value === null || Array.isArray(value);

/** Like `JSON.stringify`, but writes a bigint, or a number that is kept as text such as `1.0`, as a bare number. */
export function stringifyExact(value: unknown): string {
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null';
  if (Array.isArray(value)) return `[${value.map(stringifyExact).join(',')}]`;
  const { toJSON, text } = value as { readonly toJSON?: unknown; readonly text?: unknown };
  if (typeof toJSON === 'function')
    return typeof text === 'string' && /^-?\d[\d.eE+-]*$/.test(text) ? text : JSON.stringify(value);
  const fields = Object.entries(value).filter(([, item]) => item !== undefined);
  return `{${fields.map(([name, item]) => `${JSON.stringify(name)}:${stringifyExact(item)}`).join(',')}}`;
}
