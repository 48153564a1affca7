/** Splits shell text into words and statements, and removes their quotes. It runs nothing. */
import { SpecError } from '../diagnostics/bad-input.ts';

/** Text in double quotes, text in single quotes, or an escaped character. */
const quotation = /"([^"\\]*(?:\\.[^"\\]*)*)"|'([^']*)'|\\(.?)/gs;
const quotedOrPlain = new RegExp(String.raw`${quotation.source}|[^"'\\]+`, 'gs');
const blankSeparated = new RegExp(String.raw`(?:${quotation.source}|[^\s"'\\])+`, 'gs');

/** Removes the quotes and backslashes of a word. `expand` gets each piece in which a shell would replace variables. */
export function unquoted(word: string, expand = (text: string): string => text): string {
  const inDoubleQuotes = (text: string): string =>
    text.replace(/\\(["\\$`])|\\?[^\\]*/g, (piece, escaped?: string) => escaped ?? expand(piece));
  return word.replace(quotedOrPlain, (plain, double?: string, single?: string, escaped?: string) =>
    double === undefined ? (single ?? escaped ?? expand(plain)) : inDoubleQuotes(double),
  );
}

/** Returns the quotation mark that is still open at the end of the text. */
export const openQuoteOf = (text: string): string | undefined => /['"]/.exec(text.replace(quotation, ''))?.[0];

/** Returns the characters that a shell would interpret: those outside quotes, and `$` and backticks in double quotes. */
export const interpretedPartOf = (line: string): string =>
  line.replace(quotation, (_, double = '') => double.replace(/\\.|[^$`]/gs, ''));

/** Splits a command line into words. Quotes and backslashes work as in a shell; no other character is special. */
export function splitWords(line: string): readonly string[] {
  const quote = openQuoteOf(line);
  if (quote !== undefined) throw SpecError.invalidValue(`the command ${line} has an unclosed ${quote}`);
  return (line.match(blankSeparated) ?? []).map((word) => unquoted(word));
}

export interface Statement {
  /** The words with their quotes, and without redirections. A parenthesis or a brace is a statement of its own. */
  readonly words: readonly string[];
  /** The operator before the statement, such as `&&` or `|`. */
  readonly after: string;
  readonly line: number;
}

const closers: Readonly<Record<string, string>> = { '"': '"', "'": "'", '`': '`', '$(': ')', '${': '}', '(': ')' };
const openers = Object.keys(closers);
const nestingMax = 6;
const partLengthMax = 2000;

/** Returns the end of the quotation, substitution, or single character at `start`. An unclosed one ends with its line. */
export function endOfPart(
  text: string,
  start: number,
  depth = 0,
  limit = Math.min(text.length, start + partLengthMax),
): number {
  if (text[start] === '\\') return start + 2;
  const opener = openers.find((each) => text.startsWith(each, start));
  if (opener === undefined || depth > nestingMax) return start + 1;
  const nested = opener === '"' ? '\\$`' : opener === "'" ? '' : '\\$`"\'(';
  for (let i = start + opener.length; i < limit; ) {
    if (text[i] === closers[opener]) return i + 1;
    i = nested.includes(text[i]!) ? endOfPart(text, i, depth + 1, limit) : i + 1;
  }
  return depth > 0 ? limit : `${text}\n`.indexOf('\n', start);
}

/** Blanks, a continuation, a comment, or a here-document. */
const filler = /^(?:[^\S\n]+|\\ *\n|#.*|<<-? *['"]?(\w+)\b[\s\S]*?\n[ \t]*\1\b)/;

const dialects = {
  script: {
    redirection: /^[\d&]?[<>]+ *&?[^\s;&|)]*/,
    operator: /^(?:&&|;;|\|\||[;|\n)&])/,
    wordEnd: /^(?:[\s<>]|\\\n)/,
    partLengthMax: Number.POSITIVE_INFINITY,
  },
  /** A README has placeholders such as `<id>`, unquoted URLs with `&`, and stray quotes in the output of its commands. */
  readme: {
    redirection: /^(?:[\d&]?>+|< ) *&?[^\s;&|)]*/,
    operator: /^(?:&&|;;|\|\||[;|\n)]|&(?!\w))/,
    wordEnd: /^(?:\s|\\\n)/,
    partLengthMax,
  },
};

type Dialect = keyof typeof dialects;

function endOfWord(text: string, dialect: Dialect): number {
  const { wordEnd, operator, partLengthMax } = dialects[dialect];
  let end = 0;
  do end = endOfPart(text, end, 0, Math.min(text.length, end + partLengthMax));
  while (end < text.length && !wordEnd.test(text.slice(end)) && !operator.test(text.slice(end)));
  return end;
}

/** Accepts any text, even if a shell would not. */
export function statementsIn(text: string, dialect: Dialect, firstLine = 1): readonly Statement[] {
  const { redirection, operator } = dialects[dialect];
  const statements: Statement[] = [];
  let words: string[] = [];
  let after = '';
  let line = firstLine;
  let rest = text.replace(/^[ \t]*(?:function +)?([\w-]+) *\(\)|^function +([\w-]+)/gm, 'function $1$2;');
  while (rest !== '') {
    const skipped = (filler.exec(rest) ?? redirection.exec(rest))?.[0];
    const separator =
      operator.exec(rest)?.[0] ??
      (words.length === 0 ? /^(?:\((?!\()|(?:[{}]|do|then|else)(?!\S))/.exec(rest)?.[0] : undefined);
    const token = skipped ?? separator ?? rest.slice(0, endOfWord(rest, dialect));
    if (skipped === undefined && separator !== undefined) {
      if (/^(?:[(){}]|;;|else)$/.test(token)) statements.push({ words: [token], after, line });
      words = [];
      after = token;
    } else if (skipped === undefined) {
      if (words.length === 0) statements.push({ words, after, line });
      words.push(token);
    }
    line += token.split('\n').length - 1;
    rest = rest.slice(token.length);
  }
  return statements;
}
