/** Markdown building blocks for the generated parts of the manual. */

const widthMin = 3;

/** Formats a code span. */
export const code = (text: string): string => (text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``);

/** The anchor that GitHub gives a heading. */
export const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

/** Formats an aligned table. The first row is the header, and the columns in `numbers` are right-aligned. */
export function markdownTable(rows: readonly (readonly string[])[], numbers: readonly number[] = []): string {
  const [head = [], ...body] = rows.map((row) => row.map((cell) => cell.replaceAll('|', '\\|')));
  const widths = head.map((_, i) => Math.max(widthMin, ...[head, ...body].map((row) => (row[i] as string).length)));
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  const padded = (row: readonly string[]): string =>
    line(
      row.map((cell, i) =>
        numbers.includes(i) ? cell.padStart(widths[i] as number) : cell.padEnd(widths[i] as number),
      ),
    );
  const rule = widths.map((width, i) => (numbers.includes(i) ? `${'-'.repeat(width - 1)}:` : '-'.repeat(width)));
  return [padded(head), line(rule), ...body.map(padded)].join('\n');
}

/** Breaks a paragraph into lines of at most 120 columns, at its commas. */
export const wrapped = (text: string): string => text.replace(/(?=.{121})(.{1,119},) /g, '$1\n');
