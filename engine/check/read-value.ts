/** Parses the values of options such as `--initial`. */
import { isUnknown } from '../../checkers/models/initial-values.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { parseEdn } from '../../history/formats/edn.ts';
import { parseJson } from '../../history/formats/json.ts';
import { MalformedHistory } from '../../history/malformed.ts';
import { Literal, type Value } from '../../history/value.ts';

/**
 * Parses a value as JSON (in which `":a"` is a keyword, as in histories), or otherwise as EDN. Bare words other than
 * `unknown` are rejected, because the user probably meant a string.
 */
export function readValue(option: string, text: string): Value {
  const value = parsed(parseJson, text) ?? parsed(parseEdn, text);
  const isWord = value?.[0] instanceof Literal && !isUnknown(value[0]) && /^[^\d\\+-]/.test(value[0].text);
  if (value !== undefined && !isWord) return value[0];
  throw BadInput.invalidValue(
    `${option} expects a JSON or EDN value, such as 0, nil, "a", {"x": 0}, or unknown, got ${JSON.stringify(text)}`,
  );
}

/** Returns the value in a tuple, to distinguish a parsed null from a failure. */
function parsed(parse: (text: string) => Value, text: string): readonly [Value] | undefined {
  try {
    return [parse(text)];
  } catch (error) {
    if (error instanceof MalformedHistory) return undefined;
    throw error;
  }
}
