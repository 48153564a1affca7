/**
 * Formats verdict fields by naming convention: `…Count` is a count, `…Ns` and `…Ms` are durations, and fields such as
 * `read` and `lines` hold history indexes.
 */
import { capitalize, displayCount, displayMs, displayText, truncate } from '../../history/display.ts';
import type { Lines } from './spans.ts';

const textLengthMax = 300;

/** Fields whose values are history indexes. */
export const lineFields: ReadonlySet<string> = new Set(['read', 'reads', 'lines', 'acquires', 'known', 'lastAbsent']);

export type Fields = Readonly<Record<string, unknown>>;

export const isRecord = (field: unknown): field is Fields =>
  typeof field === 'object' && field !== null && !Array.isArray(field);

export type Scalar = string | number | boolean | bigint | null;

export const isScalar = (field: unknown): field is Scalar =>
  field === null || ['string', 'number', 'boolean', 'bigint'].includes(typeof field);

/** Formats a scalar field. If `lines` is given, history indexes are converted to line numbers. */
export function scalarText(name: string, scalar: Scalar, lines?: Lines): string {
  if (typeof scalar === 'number') {
    if (lineFields.has(name)) return `${name === 'lines' || name === 'reads' ? '' : 'line '}${lineText(scalar, lines)}`;
    if (name.endsWith('Ns')) return displayMs(scalar / 1e6);
    if (name.endsWith('Ms')) return displayMs(scalar);
    if (name === 'share') return `${Number((scalar * 100).toFixed(2))} %`;
    if (name.endsWith('PerSecond')) return `${Number(scalar.toPrecision(4))} /s`;
    return Number.isInteger(scalar) ? displayCount(scalar) : `${scalar}`;
  }
  if (typeof scalar === 'boolean') return scalar ? 'yes' : 'no';
  if (scalar === null) return '–';
  return typeof scalar === 'bigint' ? displayCount(Number(scalar)) : truncate(displayText(scalar), textLengthMax);
}

/** Converts a history index to its line number in the file. An out-of-range index is returned as is. */
export function lineText(index: number, lines: Lines | undefined): string {
  if (lines === undefined || !Number.isInteger(index) || index < 0 || index >= lines.length) return `${index}`;
  return `${lines.line?.(index) ?? index + 1}`;
}

/** Turns a field name into a label: `stillBlockedCount` → `still blocked`, `okPerSecond` → `ok per second`. */
export const labelOf = (name: string): string => (Object.hasOwn(labels, name) ? labels[name]! : splitName(name));

/** Labels for fields whose names are not self-explanatory. */
const labels: Readonly<Record<string, string>> = {
  share: 'success rate',
  loadNs: 'time under load',
  quorumLostNs: 'time without a connected majority',
  quorumsLost: 'majority losses',
  partialCutOutageNs: 'longest outage under a partial partition',
  owed: 'ops sent to a connected majority',
  denied: 'ops that a connected majority failed to serve',
  recoveredAfterMs: 'all clients recovered after',
  convergedAfterMs: 'nodes converged after',
  backoffMs: 'including TCP backoff',
  restedAfterMs: 'nodes idle after',
};

const splitName = (name: string): string =>
  name
    .replace(/(Count|Ns|Ms)$/, '')
    .replace(/([a-z0-9])([A-Z])/g, (_, before: string, letter: string) => `${before} ${letter.toLowerCase()}`);

/** Lists the first names and counts the rest, as in `a, b, and 3 more`. */
export function listAtMost(names: readonly string[], countMax: number): string {
  const more = names.length > countMax ? `, and ${displayCount(names.length - countMax)} more` : '';
  return `${names.slice(0, countMax).join(', ')}${more}`;
}

/** Returns a line for each row, with aligned columns. Those from `numbersFrom` on are right-aligned. */
export function alignColumns(rows: readonly (readonly string[])[], numbersFrom = Number.POSITIVE_INFINITY): string[] {
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  const pad = (cell: string, i: number): string => cell[i < numbersFrom ? 'padEnd' : 'padStart'](widths[i]!);
  return rows.map((row) => row.map(pad).join('  ').trimEnd());
}

/** Capitalizes a phrase unless it begins with a name such as `n1`, and ends it with one period. */
export const asSentence = (text: string): string =>
  text === '' ? '' : `${(/^[a-z]+\d/.test(text) ? text : capitalize(text)).replace(/\.$/, '')}.`;
