/**
 * Renders a GitHub job summary in Markdown. All text from a run goes into code spans or blocks, where GitHub does not
 * interpret Markdown, mentions, links, or emoji.
 */
import type { Validity } from '../../checkers/checker.ts';
import { displayText, truncate } from '../../history/display.ts';
import { verdictSign, verdictWord } from '../explain/verdict.ts';

/** GitHub drops a summary larger than 1 MiB. This leaves some room for other tools in the same step. */
export const summaryBytesMax = 1_000_000;

const commandMax = 200;

export interface JobSummary {
  readonly valid: Validity;
  /** The command line as the user typed it. */
  readonly command: string;
  /** The terminal output for each result, worst first. */
  readonly results: readonly string[];
}

/**
 * Renders at most `bytesMax` bytes and notes how many results were omitted. Returns '' if even the note does not fit.
 */
export function renderJobSummary({ valid, command, results }: JobSummary, bytesMax: number): string {
  const head = `\n### ${verdictWord(valid)} ${verdictSign(valid)} ${codeSpan(truncate(displayText(command), commandMax))}\n`;
  const omittedNote = (count: number): string =>
    `\n${count} of ${results.length} results are omitted because GitHub limits a summary to 1 MiB.\n`;
  let bytesLeft = bytesMax - Buffer.byteLength(head + omittedNote(results.length));
  if (bytesLeft < 0) return '';
  const shown = results.map(codeBlock).filter((block) => {
    const size = Buffer.byteLength(block);
    if (size > bytesLeft) return false;
    bytesLeft -= size;
    return true;
  });
  const omitted = results.length - shown.length;
  return [head, ...shown, ...(omitted > 0 ? [omittedNote(omitted)] : [])].join('');
}

/** Returns a fence that is longer than any run of backticks in `text`. */
const fenceOf = (text: string, lengthMin: number): string =>
  '`'.repeat([...text.matchAll(/`+/g)].reduce((longest, [ticks]) => Math.max(longest, ticks.length + 1), lengthMin));

function codeBlock(text: string): string {
  const fence = fenceOf(text, 3);
  return `\n${fence}text\n${text.replace(/^\n+|\n+$/g, '')}\n${fence}\n`;
}

/** The padding separates the fence from a leading or trailing backtick. Markdown strips it. */
function codeSpan(text: string): string {
  const fence = fenceOf(text, 1);
  return `${fence} ${text} ${fence}`;
}
