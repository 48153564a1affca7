/** Tables and indentation for the terminal. */
import { wrap } from '../../history/display.ts';

/** Longer lines are hard to read, even on a wide terminal. */
const widthMax = 110;

/** The width of stdout in characters, or 80 if it is not a terminal. */
export const lineWidth = (): number => Math.min(process.stdout.columns || 80, widthMax);

const gap = '  ';

/** Formats rows as aligned columns. If the table is too wide, the widest columns wrap. */
export function table(rows: readonly (readonly string[])[], width: number): string {
  const [first = []] = rows;
  const widest = (measure: (cell: string) => number): number[] =>
    first.map((_, column) => Math.max(...rows.map((row) => measure(row[column] as string))));
  const minWidths = widest((cell) => Math.max(...cell.split(' ').map((word) => word.length)));
  const widths = widest((cell) => cell.length);
  let excess = widths.reduce((sum, each) => sum + each + gap.length, -gap.length) - width;
  for (; excess > 0; excess--) {
    const shrinkableWidths = widths.map((each, column) => (each > (minWidths[column] as number) ? each : 0));
    const column = shrinkableWidths.indexOf(Math.max(...shrinkableWidths));
    if (shrinkableWidths[column] === 0) break;
    (widths[column] as number)--;
  }
  return rows.flatMap((row) => formatRow(row, widths)).join('\n');
}

function formatRow(cells: readonly string[], widths: readonly number[]): string[] {
  const wrapped = cells.map((cell, column) => wrap(cell, widths[column] as number));
  const height = Math.max(...wrapped.map((lines) => lines.length));
  return Array.from({ length: height }, (_, line) =>
    wrapped
      .map((lines, column) => (lines[line] ?? '').padEnd(widths[column] as number))
      .join(gap)
      .trimEnd(),
  );
}

/** Indents every non-empty line. */
export const indented = (text: string): string => text.replace(/^(?=.)/gm, gap);

/** Shortens a line to `width` characters at a word boundary, and marks the omission with an ellipsis. */
export const truncateAtWord = (line: string, width: number): string =>
  line.length <= width ? line : `${line.slice(0, width).replace(/[\s,;:]*\S*$/, '')}…`;
