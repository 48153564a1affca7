/** Interpolates the variables in the strings of a Compose file. */
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { Variables } from '../../../harness/systems/stack.ts';

/**
 * Interpolates variables as Compose does: `$NAME`, `${NAME}`, `${NAME:-default}`, `${NAME-default}`, `${NAME:?error}`,
 * `${NAME?error}`, `${NAME:+instead}`, `${NAME+instead}`, and `$$` for a dollar sign. The forms with a colon treat an
 * empty variable as unset. The text after the operator may contain variables too. A plain reference to an unset
 * variable expands to the empty string and is reported to `missing`.
 *
 * @throws SpecError if the syntax is invalid or a required variable is unset
 * @see https://docs.docker.com/reference/compose-file/interpolation/
 */
export function interpolate(text: string, variables: Variables, missing: (name: string) => void): string {
  let result = '';
  let rest = text;
  while (true) {
    const dollar = rest.indexOf('$');
    if (dollar < 0) return result + rest;
    result += rest.slice(0, dollar);
    rest = rest.slice(dollar);
    const simple = /^\$(?:(\$)|([A-Za-z_][A-Za-z0-9_]*))/.exec(rest);
    if (simple !== null) {
      const [whole, escaped, name] = simple;
      result += escaped ?? valueOr(name as string, variables, missing);
      rest = rest.slice(whole.length);
      continue;
    }
    const begin = /^\$\{([A-Za-z_][A-Za-z0-9_]*)(:?[-?+])?/.exec(rest);
    const length = begin === null ? -1 : lengthOfBraces(rest);
    if (begin === null || length < 0)
      throw SpecError.invalidValue(`"${text}" contains a $ that does not start a variable: write $$ for a dollar sign`);
    const [opening, name, operator] = begin as unknown as readonly [string, string, string?];
    const word = rest.slice(opening.length, length - 1);
    if (operator === undefined && word !== '')
      throw SpecError.invalidValue(`"${text}" contains the invalid variable ${rest.slice(0, length)}`);
    const value = variables[name];
    const isSet = operator?.startsWith(':') ? value !== undefined && value !== '' : value !== undefined;
    const expandWord = () => interpolate(word, variables, missing);
    if (operator === undefined) result += valueOr(name, variables, missing);
    else if (operator.endsWith('-')) result += isSet ? value : expandWord();
    else if (operator.endsWith('+')) result += isSet ? expandWord() : '';
    else if (isSet) result += value;
    else throw SpecError.missingValue(`the variable ${name} must be set${word === '' ? '' : `: ${expandWord()}`}`);
    rest = rest.slice(length);
  }
}

function valueOr(name: string, variables: Variables, missing: (name: string) => void): string {
  const value = variables[name];
  if (value === undefined) missing(name);
  return value ?? '';
}

/** Returns the length of the `${...}` at the start of `text`, or -1 if it is not closed. */
function lengthOfBraces(text: string): number {
  let depth = 0;
  for (let i = 0; i < text.length; i++) {
    if (text.startsWith('${', i)) depth++;
    if (text[i] === '}' && --depth === 0) return i + 1;
  }
  return -1;
}
