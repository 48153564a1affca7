/** Computes the values of shell words, without running any program. */
import { endOfPart } from '../../../../harness/support/shell-syntax.ts';

/** Replaces text that only a real run would give. */
export const unknown = '\0';

const fieldSeparator = '\x1f';
export const valueLengthMax = 4000;
const rangeLengthMax = 20;

export interface Environment {
  readonly variables: ReadonlyMap<string, string>;
  outputOf(script: string): string;
}

export function range(first: number, last: number): readonly string[] {
  const length = last - first + 1;
  return length <= rangeLengthMax ? Array.from({ length }, (_, i) => String(first + i)) : [unknown];
}

/** Returns the arguments that one word becomes. */
export function expandWord(word: string, environment: Environment): readonly string[] {
  const [, first, last] = /^\{(\d+)\.\.(\d+)\}$/.exec(word) ?? [];
  if (first !== undefined) return range(Number(first), Number(last));
  const text = expand(word === '"$@"' ? '$@' : word, environment, false);
  if (/^\w+=/.test(word)) return [text.replaceAll(fieldSeparator, ' ')];
  return text === '' && word !== '"$@"' && /['"]/.test(word) ? [''] : text.split(fieldSeparator).filter(Boolean);
}

function expand(text: string, environment: Environment, isQuoted: boolean): string {
  let result = '';
  for (let i = 0; i < text.length && result.length <= valueLengthMax; ) {
    const isPlain = text[i] === '(' || (isQuoted && text[i] === "'");
    const part =
      /^\$(?:[a-z_]\w*|[\d@*#!?$])/i.exec(text.slice(i))?.[0] ?? text.slice(i, isPlain ? i + 1 : endOfPart(text, i));
    i += part.length;
    if (part.length === 1) result += part;
    else if (part[0] === "'") result += part.slice(1, -1);
    else if (part[0] === '"') result += expand(part.slice(1, -1), environment, true);
    else if (part[0] === '\\') result += isQuoted && !/["\\$`\n]/.test(part[1]!) ? part : part[1]!.replace('\n', '');
    else result += substitute(part, environment).replace(/\s+/g, (blank) => (isQuoted ? blank : fieldSeparator));
  }
  return result.length > valueLengthMax ? unknown : result;
}

function substitute(part: string, environment: Environment): string {
  if (part.startsWith('$((')) return calculate(part.slice(3, -2), environment);
  if (/^(?:\$\(|`)/.test(part)) return environment.outputOf(part.replace(/^\$?.|.$/g, ''));
  const [, name = '', fallback] = /^\$\{?(\w+|[@*#])(?:\[0\]|:?[-=](.*?))?\}?$/.exec(part) ?? [];
  const value = environment.variables.get(name);
  return fallback === undefined ? (value ?? unknown) : value || expand(fallback, environment, true);
}

/** Evaluates sums and products of integers. */
export function calculate(expression: string, environment: Environment): string {
  const sumOf = (text: string): number =>
    text
      .split(/\+|(?<=\d)(?=-)/)
      .reduce((sum, term) => sum + term.split('*').reduce((product, each) => product * Number(each), 1), 0);
  const numbers = expand(expression, environment, true).replace(
    /[a-z_]\w*/gi,
    (name) => environment.variables.get(name) ?? unknown,
  );
  const result = sumOf(numbers.replace(/\s/g, '').replace(/\(([^()]*)\)/g, (_, inner) => String(sumOf(inner))));
  return Number.isInteger(result) ? String(result) : unknown;
}

/** Evaluates a comparison in brackets. Returns undefined for any other command. */
export function truthOf(words: readonly string[]): boolean | undefined {
  if (!/^\[\[?$/.test(words[0] ?? '') || words.length > 5 || words.join().includes(unknown)) return undefined;
  const [left, operator = '', right] = words.slice(1, -1);
  // Nodes run on Linux.
  if (/^-[efx]$/.test(left ?? '') && operator.endsWith('.exe')) return false;
  if (left === '-n' || left === '-z') return (operator === '') === (left === '-z');
  if (/^(?:==?|-eq)$/.test(operator)) return left === right;
  if (/^(?:!=|-ne)$/.test(operator)) return left !== right;
  if (!/^-[gl][te]$/.test(operator)) return undefined;
  return left === right ? operator.endsWith('e') : Number(left) > Number(right) === operator.startsWith('-g');
}
