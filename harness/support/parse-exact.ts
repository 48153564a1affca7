/** Parses the JSON that users' programs write, in which numbers may exceed the precision of a double. */
import { exactInteger, Literal, setField, type Value } from '../../history/value.ts';

/** Matches every line with a number that `JSON.parse` would change, and a few others. */
const mayBeInexact = /[:,[]\s*-?(?:\d{16}|\d+\.0+(?!\d)|[\d.]+[eE])/;
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

type NumberReader = (rounded: number, text: string) => Value;

/**
 * Parses JSON without rounding. Node 20 does not show a reviver the source text, so the line is parsed a second time
 * with its numbers quoted.
 */
export function parseExact(line: string, readNumber: NumberReader = exactNumber): Value {
  const rounded = JSON.parse(line) as Value;
  if (!mayBeInexact.test(line)) return rounded;
  const quoted = line.replace(stringOrNumber, (token) => (token.startsWith('"') ? token : `"${token}"`));
  return withExactNumbers(rounded, JSON.parse(quoted) as Value, readNumber);
}

function withExactNumbers(rounded: Value, quoted: Value, readNumber: NumberReader): Value {
  if (typeof rounded === 'number') return readNumber(rounded, quoted as string);
  if (typeof rounded !== 'object' || rounded === null) return rounded;
  const [parts, texts] = [rounded, quoted] as { [key: string]: Value }[];
  for (const [name, part] of Object.entries(parts!))
    setField(parts!, name, withExactNumbers(part, texts![name]!, readNumber));
  return rounded;
}

function exactNumber(rounded: number, text: string): Value {
  if (!/[.eE]/.test(text)) return exactInteger(BigInt(text));
  if (!Number.isFinite(rounded)) return new Literal(text);
  if (!Number.isInteger(rounded)) return rounded;
  return new Literal(Math.abs(rounded) < 1e21 ? `${rounded}.0` : String(rounded));
}
