/** Fits text onto one screen. */

import { stripVTControlCharacters } from 'node:util';
import type { Validity } from '../../checkers/checker.ts';
import { verdictSign, verdictWord } from '../explain/verdict.ts';
import { type SummaryWriter, styleOf, type Terminal } from './summary-writer.ts';

/** A narrower terminal may need more than one screen, rather than show less. */
const columnsMin = 120;

/** Counts the rows that a text takes, including those into which the terminal breaks a long command. */
export function rowCountOf(text: string, { columns }: Terminal): number {
  const lines = stripVTControlCharacters(text).replace(/\n$/, '').split('\n');
  return lines.reduce((sum, { length }) => sum + Math.max(1, Math.ceil(length / Math.max(columns, columnsMin))), 0);
}

/** Returns the text of the largest size that has at most `rowsMax` rows, or otherwise that of the smallest size. */
export function largestFitting(
  render: (size: number) => string,
  sizes: { readonly min: number; readonly max: number },
  rowsMax: number,
  terminal: Terminal,
): string {
  for (let size = sizes.max; size > sizes.min; size--) {
    const text = render(size);
    if (rowCountOf(text, terminal) <= rowsMax) return text;
  }
  return render(sizes.min);
}

/** Writes the first line of a search's result. */
export function writeVerdict(writer: SummaryWriter, valid: Validity, headline: string): void {
  const verdict = `${verdictWord(valid)} ${verdictSign(valid)} `;
  writer.hanging(writer.styled('bold', writer.styled(styleOf(valid), verdict)), verdict.length, headline);
}

/** Writes the first entries of a list under its title, and counts the rest. */
export function writeList(writer: SummaryWriter, title: string, entries: readonly string[], entriesMax: number): void {
  if (entries.length === 0) return;
  writer.heading(title);
  for (const entry of entries.slice(0, entriesMax)) writer.paragraph(entry, '  - ', '    ');
  if (entries.length > entriesMax) writer.line(`    ${entries.length - entriesMax} more in the report.`);
}

/** Some CI systems end a job that is silent for ten minutes. */
const pauseMsMax = 300_000;

/** Whether a line of progress is due. The pauses double, so that the progress does not push the result off the screen. */
export const isProgressDue = (elapsedMs: number, printedAtMs: number, pauseMsMin: number): boolean =>
  elapsedMs - printedAtMs >= Math.max(pauseMsMin, Math.min(printedAtMs, pauseMsMax));
