/**
 * The summary of a GitHub job, in Markdown. Whatever a run brings along stands in code, where neither Markdown nor
 * mentions, links, and emoji mean anything.
 */
import type { Validity } from '../../checkers/checker.ts';
import { cut, displayText } from '../../history/display.ts';
import { verdictSign, verdictWord } from '../explain/verdict.ts';

/** Of a summary of more than 1 MiB GitHub shows nothing, and others may add to that of the same step. */
export const summaryBytesMax = 1_000_000;

const commandMax = 200;

export interface JobSummary {
  readonly valid: Validity;
  /** As typed. */
  readonly command: string;
  /** What a terminal shows of each result, the worst first. */
  readonly results: readonly string[];
}

/** At most so many bytes. It says how many results had no room; where not even that has any, it is empty. */
export function renderJobSummary({ valid, command, results }: JobSummary, bytesMax: number): string {
  const head = `\n### ${verdictWord(valid)} ${verdictSign(valid)} ${codeSpan(cut(displayText(command), commandMax))}\n`;
  const leftOut = (count: number): string =>
    `\nLeft out, as GitHub shows 1 MiB at most: ${count} of ${results.length} results.\n`;
  let room = bytesMax - Buffer.byteLength(head + leftOut(results.length));
  if (room < 0) return '';
  const shown = results.map(codeBlock).filter((block) => {
    const size = Buffer.byteLength(block);
    if (size > room) return false;
    room -= size;
    return true;
  });
  const left = results.length - shown.length;
  return [head, ...shown, ...(left > 0 ? [leftOut(left)] : [])].join('');
}

/** More backticks in a row than the text has. */
const fenceOf = (text: string, least: number): string =>
  '`'.repeat([...text.matchAll(/`+/g)].reduce((most, [ticks]) => Math.max(most, ticks.length + 1), least));

function codeBlock(text: string): string {
  const fence = fenceOf(text, 3);
  return `\n${fence}text\n${text.replace(/^\n+|\n+$/g, '')}\n${fence}\n`;
}

/** The spaces keep a backtick at an end apart from the fence; they are not shown. */
function codeSpan(text: string): string {
  const fence = fenceOf(text, 1);
  return `${fence} ${text} ${fence}`;
}
