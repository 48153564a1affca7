/** The reasons why an application's run is not valid, in the form that its summary and its report share. */

import type { Verdict } from '../../checkers/checker.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import type { ResultRows } from '../../harness/recording/decoded-request.ts';
import type { AssertionsVerdict } from '../../harness/results/assertions.ts';
import type { NodeExit } from '../../harness/results/execution.ts';
import { quotedLinesOf, quoteLog } from '../../harness/results/log-tail.ts';
import type { ScenarioVerdict } from '../../harness/scenarios/scenario-result.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { displayText, displayTime } from '../../history/display.ts';
import { asSentence, isRecord } from '../explain/field-text.ts';
import { type Lines, readSpans } from '../explain/spans.ts';
import { summarizeVerdict } from '../explain/verdict.ts';
import type { ApplicationRun } from './run-text.ts';

export interface Failure {
  /** A sentence without its final period. */
  readonly title: string;
  /** The text that it quotes, such as an assertion's message with its diff. */
  readonly lines: readonly string[];
  /** The rows that violate a rule of the audit. */
  readonly rows?: ResultRows | undefined;
  /** The line of the check, such as `faults.test.ts:12`. */
  readonly location?: string | undefined;
  readonly note?: string | undefined;
}

const assertionsMax = 5;

/** Returns the failures that decide the verdict, starting with that of the headline. */
export function failuresOf({ results, spec, history }: ApplicationRun): readonly Failure[] {
  const { valid, checkers, headline } = results;
  if (valid === true) return [];
  const decisive = Object.entries(checkers)
    .filter(([, verdict]) => verdict.valid === valid)
    .sort(([a], [b]) => Number(b === headline?.checker) - Number(a === headline?.checker));
  return decisive.flatMap(([name, verdict]) => {
    if (name === 'scenario') return failureOfScenario(verdict, history);
    if (name !== 'assertions') return failureOfVerdict(verdict);
    const { violated } = verdict as AssertionsVerdict;
    return violated.slice(0, assertionsMax).map((violation) => failureOfAssertion(violation, specOptions(spec).audit));
  });
}

/** Splits text at its line breaks, and makes each line printable. */
export const linesOf = (text: string): readonly string[] =>
  text === '' ? [] : text.split(/\r?\n/).map((line) => displayText(line.replaceAll('\t', '  ')).trimEnd());

/** Returns the side of a diff to which a line belongs. A list with hyphens is not a diff. */
export function diffSideOf(line: string, lines: readonly string[]): 'added' | 'removed' | undefined {
  if (!lines.some((each) => each.startsWith('+ ')) || line.startsWith('+ actual - expected')) return undefined;
  return line.startsWith('+ ') ? 'added' : line.startsWith('- ') ? 'removed' : undefined;
}

/** A title may begin with the name of a node, a file, or a function, which must keep its case. */
const titleOf = (reason: string): string =>
  displayText(/^(?:the|no|an?|interrupted)(?: |$)/.test(reason) ? asSentence(reason) : reason).replace(/\.$/, '');

const textOf = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

function failureOfScenario(
  { valid, reason = '', message, location, advice }: ScenarioVerdict,
  history: Lines,
): Failure {
  const last = readSpans(history).at(-1)?.completion;
  const { error, value } = last === undefined ? {} : history.op(last);
  const isOfHold = isRecord(value) && value.kind === 'hold';
  const isSeparate = valid === false || (message?.includes('\n') && !isOfHold);
  const quote = isSeparate && [`: ${error}`, ` (${error})`].find((form) => reason.includes(form));
  return {
    title: titleOf(quote ? reason.replace(quote, '') : reason),
    lines: quote ? linesOf(message ?? String(error)) : [],
    location: textOf(location),
    note: textOf(advice),
  };
}

function failureOfVerdict(verdict: Verdict): Failure {
  const reason = summarizeVerdict(verdict);
  const note = textOf(verdict.advice);
  const log = (verdict.exits as readonly NodeExit[] | undefined)?.[0]?.log ?? verdict.log;
  if (Array.isArray(log) && reason.endsWith(quoteLog(log))) {
    const { caption, lines } = quotedLinesOf(log);
    const title = titleOf(reason.slice(0, -quoteLog(log).length).trim());
    return { title, lines: [`${caption}${lines.length === 0 ? '.' : ':'}`, ...lines.flatMap(linesOf)], note };
  }
  const [first = '', ...lines] = linesOf(reason);
  return { title: titleOf(first), lines, note };
}

function failureOfAssertion(violation: AssertionsVerdict['violated'][number], auditFile: string | undefined): Failure {
  const { message, kind, node, timeNs, location, details = '', explanation } = violation;
  const isRule = auditFile !== undefined && location?.startsWith(`${auditFile}:`);
  const rows = isRule ? rowsIn(details) : undefined;
  const subject = `${isRule ? 'Rule' : 'Assertion'} "${message}"${location === undefined ? '' : ` (${location})`}`;
  const title = `${subject} was ${kind === 'unreachable' ? 'reached' : 'violated'} on ${node} at ${displayTime(timeNs)}`;
  return { title: displayText(title), lines: rows ? [] : linesOf(details), rows, location, note: explanation };
}

/** Returns undefined if the details were cut off, or the query has no columns. */
function rowsIn(details: string): ResultRows | undefined {
  const { firstRows, rows = firstRows, count = rows?.length } = orUndefined(() => JSON.parse(details)) ?? {};
  if (!Array.isArray(rows) || !rows.every(isRecord)) return undefined;
  const columns = Object.keys(rows[0] ?? {});
  if (columns.length === 0) return undefined;
  const cellOf = (value: unknown): string =>
    displayText(value === null ? 'NULL' : (textOf(value) ?? JSON.stringify(value)));
  return { columns: columns.map(displayText), values: rows.map((row) => Object.values(row).map(cellOf)), count };
}
