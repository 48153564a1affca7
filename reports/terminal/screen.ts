/** Fits text onto one screen. */

import { stripVTControlCharacters } from 'node:util';
import type { Terminal } from './summary-writer.ts';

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
