/** Validates the JSON of images. A field that is missing or null is empty, as it is in Go. */
import { isRecord } from '../../harness/diagnostics/definition-checks.ts';
import { damaged, quoted } from './image-errors.ts';

export type Fields = Readonly<Record<string, unknown>>;

export function parseJson(content: Buffer, name: string): unknown {
  try {
    return JSON.parse(content.toString());
  } catch {
    throw damaged(`${quoted(name)} is not valid JSON`);
  }
}

export function asFields(value: unknown, field: string): Fields {
  const fields = value ?? {};
  if (!isRecord(fields)) throw damaged(`${field} is not an object`);
  return fields;
}

export function asList(value: unknown, field: string): readonly unknown[] {
  const list = value ?? [];
  if (!Array.isArray(list)) throw damaged(`${field} is not an array`);
  return list;
}

export function asText(value: unknown, field: string): string {
  const text = value ?? '';
  if (typeof text !== 'string') throw damaged(`${field} is not a string`);
  return text;
}

export function asNumber(value: unknown, field: string): number {
  const number = value ?? 0;
  if (typeof number !== 'number') throw damaged(`${field} is not a number`);
  return number;
}

export const asTexts = (value: unknown, field: string): readonly string[] =>
  asList(value, field).map((item) => asText(item, `an item of ${field}`));
