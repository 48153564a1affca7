/** The terminal summary of an application's run: the failure, its cause, the counts, and one command that repeats it. */

import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import type { ResultRows } from '../../harness/recording/decoded-request.ts';
import { describeSkipped } from '../../harness/results/skipped-checks.ts';
import { displayText, truncate, wrap } from '../../history/display.ts';
import { alignColumns } from '../explain/field-text.ts';
import { describeSchemas } from '../explain/schemas.ts';
import { untestedBy } from '../explain/valid-run.ts';
import { describeExpected, describeServers, verdictSign, verdictWord } from '../explain/verdict.ts';
import { limited, limitedToEnd, SummaryWriter, styleOf, type Terminal } from '../terminal/summary-writer.ts';
import { causeLines, screenLines } from './cause-text.ts';
import { diffSideOf, type Failure, failuresOf } from './failures.ts';
import {
  type ApplicationRun,
  describePass,
  describeRows,
  describeTest,
  describeTime,
  describeWork,
  warningsOf,
} from './run-text.ts';

/** A failure keeps this many lines even if its cause fills the screen. The report has all of them. */
const failureLinesMin = 8;
const failureLinesMax = 60;
const eventLinesMin = 5;
const lineLengthMax = 1000;
const cellLengthMax = 40;

/** GitHub Actions would execute a quoted line that starts like this. */
const workflowCommand = /^\s*(?=::|##\[)/;

/**
 * Renders the summary, with a trailing newline.
 *
 * @param conclusions the lines on what shrinking has shown. A shrunk run leaves out the details of its setup.
 * @param linesMax limits the failures with their cause or trace. The report has all lines.
 */
export function renderApplicationSummary(
  run: ApplicationRun,
  terminal: Terminal,
  conclusions?: readonly string[],
  linesMax?: number,
): string {
  const { results, spec } = run;
  const { valid, cause, trace, store, report, seed } = results;
  const writer = new SummaryWriter(terminal);
  writer.line(writer.styled('bold', writer.styled(styleOf(valid), `${verdictWord(valid)} ${verdictSign(valid)}`)));
  if (valid === true) {
    writer.paragraph(`${describePass(run)}.`, '  ', '  ', 'bold');
    for (const sentence of untestedBy(results)) writer.paragraph(sentence, '  ');
  } else
    for (const line of explanationLines(run, terminal, linesMax)) writer.line(line.replace(workflowCommand, '$&| '));
  for (const line of conclusions ?? []) writer.paragraph(line, '  ');
  for (const checks of describeSkipped(results.skippedChecks))
    writer.paragraph(`Skipped: ${checks}`, '  ', '  ', 'yellow');
  for (const warning of warningsOf(results)) writer.paragraph(`Warning: ${warning}`, '  ', '  ', 'yellow');
  const expected = describeExpected(results);
  if (expected !== undefined) writer.paragraph(expected, '  ', '  ', 'yellow');
  writer.line();
  writer.field('test', [...describeTest(spec), `seed ${seed}`].join(', '));
  if (conclusions === undefined) {
    if (results.servers !== undefined) writer.field('server', describeServers(results));
    for (const line of describeSchemas(results)) writer.field('schema', line);
    writer.field('time', describeTime(results));
  }
  writer.field(conclusions === undefined ? 'counts' : 'shrunk to', describeWork(results));
  if (store !== null && cause !== undefined && trace !== undefined)
    writer.unwrappedField('trace', `${store}/trace.txt`);
  if (store !== null) writer.unwrappedField(report === null ? 'store' : 'report', report ?? store);
  writer.unwrappedField('reproduce', asTyped(results.reproduce));
  return writer.toString();
}

/** Returns the failures, followed by their cause, or otherwise by the trace. */
function explanationLines(run: ApplicationRun, terminal: Terminal, linesMax: number | undefined): readonly string[] {
  const { cause, trace = [], headline } = run.results;
  const failures = failuresOf(run).map((failure) =>
    failureLines(failure, terminal, linesMax === undefined ? lineLengthMax : 2 * terminal.columns),
  );
  // A test command prints its result last.
  const limit = specOptions(run.spec).test === undefined ? limited : limitedToEnd;
  const within = (room: number): readonly string[] => {
    const all = failures.flatMap((lines) => limit(lines, Math.max(4, Math.floor(room / failures.length))));
    return linesMax === undefined ? all : limited(all, room);
  };
  const fitted = (lines: readonly string[], room: number): readonly string[] =>
    linesMax === undefined ? lines : limitedToEnd(lines, Math.max(eventLinesMin, room));
  const failureRoom = within(failureLinesMin).length;
  if (cause === undefined) {
    const context = headline?.context === undefined ? [] : wrap(headline.context, terminal.columns, '  ');
    const room = linesMax ?? Infinity;
    const steps = fitted(trace, room - failureRoom - 2).map((line) => `  ${line}`);
    const events = trace.length === 0 ? context : ['', '  Trace:', ...steps];
    return [...within(Math.max(failureLinesMin, Math.min(failureLinesMax, room - events.length))), ...events];
  }
  // The verdict and the gap take a line each.
  const room = linesMax === undefined ? screenLines - 2 : linesMax - 1;
  const reasons = fitted(causeLines(cause, terminal, room - failureRoom), room - failureRoom);
  return [...within(Math.max(failureLinesMin, room - reasons.length)), '', ...reasons];
}

function failureLines({ title, lines, rows, note }: Failure, terminal: Terminal, lengthMax: number): readonly string[] {
  const writer = new SummaryWriter(terminal);
  const quoted = lines.map((line) => {
    const text = `    ${truncate(line, lengthMax)}`.trimEnd();
    const side = diffSideOf(line, lines);
    return side === undefined ? text : writer.styled(side === 'added' ? 'green' : 'red', text);
  });
  return [
    ...wrap(`${title}${lines.length === 0 ? '.' : ':'}`, terminal.columns, '  ').map((line) =>
      writer.styled('bold', line),
    ),
    ...quoted,
    ...(rows === undefined ? [] : rowLines(rows, terminal.columns)),
    ...(note === undefined ? [] : wrap(displayText(note), terminal.columns, '  ')),
  ];
}

function rowLines(rows: ResultRows, columns: number): readonly string[] {
  const cells = [rows.columns, ...rows.values].map((row) => row.map((cell) => truncate(cell, cellLengthMax)));
  return [`  ${describeRows(rows)}:`, ...alignColumns(cells).map((line) => truncate(`    ${line}`.trimEnd(), columns))];
}
