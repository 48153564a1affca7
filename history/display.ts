/** Formats values, times, and counts for display. */
import { formatValue, type Value } from './value.ts';

const lengthMaxDefault = 160;

/** Replaces control and bidirectional formatting characters, which could corrupt terminal output. */
export const displayText = (text: string): string =>
  // biome-ignore lint/suspicious/noControlCharactersInRegex: matching them is the purpose
  text.replace(/[\u0000-\u001f\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g, '\ufffd');

/** Formats a value as one line of EDN, truncated with … to `lengthMax` characters. */
export const displayValue = (value: Value, lengthMax = lengthMaxDefault): string =>
  displayText(formatValue(value, lengthMax));

/** Truncates text to `lengthMax` characters, including a final …. */
export const truncate = (text: string, lengthMax: number): string =>
  text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1)}…`;

/** Formats a count as `12,345`. Avoids locale functions, which differ between machines. */
export function displayCount(count: number): string {
  return String(count).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** `3 keys`, `1 key`. */
export function plural(count: number, noun: string): string {
  const ending = count === 1 ? '' : noun.endsWith('s') ? 'es' : 's';
  return `${displayCount(count)} ${noun}${ending}`;
}

/** Converts the first letter to upper case. */
export const capitalize = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}`;

/** `an add`, `a put`, `an rw-register`. */
export const withArticle = (noun: string): string =>
  `${/^([aei]|o(?!ne\b)|u(?!ni|s)|rw\b)/.test(noun) ? 'an' : 'a'} ${noun}`;

/** `850 ms`, `12.3 s`. */
export function displayMs(ms: number): string {
  if (ms === 0) return '0 ms';
  if (ms < 1) return `${ms.toFixed(3)} ms`;
  if (ms < 10) return `${Number(ms.toFixed(2))} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  return `${Number((ms / 1000).toFixed(ms < 100_000 ? 2 : 0))} s`;
}

/** Seconds since the run began, to the millisecond: `12.345 s`. */
export const displayTime = (timeNs: number): string => `${(timeNs / 1e9).toFixed(3)} s`;

/** `n1, n2, and n3`. */
export function displayList(items: readonly string[], conjunction: 'and' | 'or' = 'and'): string {
  if (items.length <= 2) return items.join(` ${conjunction} `);
  return `${items.slice(0, -1).join(', ')}, ${conjunction} ${items.at(-1)}`;
}

/** Wraps text at `columns`, prefixing the first line with `first` and the others with `rest`. Never splits a word. */
export function wrap(text: string, columns: number, first = '', rest = first): string[] {
  const lines: string[] = [];
  let line = first;
  let empty = true;
  for (const word of text.split(' ')) {
    if (!empty && line.length + 1 + word.length > columns) {
      lines.push(line);
      line = rest;
      empty = true;
    }
    line += empty ? word : ` ${word}`;
    empty = false;
  }
  lines.push(line);
  return lines;
}
