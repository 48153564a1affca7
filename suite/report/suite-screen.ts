/** The results of a suite's search, with one screen for each finding and one for the rest. */

import { groupBy } from '../../checkers/group-by.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { capitalize, displayText, plural, truncate } from '../../history/display.ts';
import { listAtMost } from '../../reports/explain/field-text.ts';
import { largestFitting, rowCountOf, writeList, writeVerdict } from '../../reports/terminal/screen.ts';
import { SummaryWriter, type Terminal } from '../../reports/terminal/summary-writer.ts';
import type { SuiteResults, TestStatus } from '../model/results.ts';
import { describeCounts } from '../model/verdict.ts';
import { describeEnd, describeFinding, findingsOf, shownMax } from './suite-terminal.ts';
import { describeRunsOf, describeWithoutPlaces, testNamer } from './suite-text.ts';

/** This leaves eight of a screen's 40 rows for the progress. */
const rowsMax = 32;
const findingRowsMax = 24;
const linesPerSection = { min: 2, max: findingRowsMax };
const entriesPerList = { min: 1, max: 9 };
const exampleLinesPerEntry = 2;
const textLengthMax = 400;
const namesListedMax = 3;

const untestedStatuses: readonly TestStatus[] = ['fails-only-in-simulator', 'unsupported', 'not-reached', 'skipped'];

/** @param longerSearch the command for a longer search with the same options */
export function renderSuiteScreens(results: SuiteResults, terminal: Terminal, longerSearch: string): string {
  const nameOf = testNamer(results);
  const screens = findingsOf(results)
    .slice(0, shownMax.findings)
    .map(({ test, finding }) => {
      const render = (linesMax: number): string =>
        `${describeFinding(nameOf(test), test, finding, terminal.columns, linesMax).join('\n')}\n`;
      return largestFitting(render, linesPerSection, findingRowsMax, terminal);
    });
  // Several findings fill a screen anyway, so the summary gets one of its own.
  const rowsUsed = screens.length === 1 ? rowCountOf(screens[0]!, terminal) : 0;
  const render = (entriesMax: number): string => `\n${renderSummary(results, terminal, entriesMax, longerSearch)}`;
  return screens.join('') + largestFitting(render, entriesPerList, rowsMax - rowsUsed, terminal);
}

function renderSummary(results: SuiteResults, terminal: Terminal, entriesMax: number, longerSearch: string): string {
  const { valid, reason = 'no test failed', tests, runs, warnings, report, path } = results;
  const writer = new SummaryWriter(terminal);
  writeVerdict(writer, valid, reason);
  const passed = tests.filter(({ status }) => status === 'passed');
  const passes = describeCounts(passed, ['passed']).map((count) => `; ${count}, in ${describeRunsOf(passed)}`);
  writer.field('tested', `${plural(runs, 'run')} of ${plural(tests.length, 'test')}${passes.join('')}`);
  const unshown = findingsOf(results).length - shownMax.findings;
  if (unshown > 0) writer.field('found', `${plural(unshown, 'more finding')} in the report`);
  writeList(writer, 'Failed in every run', entriesOf(results, ['always-fails']), entriesMax);
  const limits = [...warnings.map(capitalize), ...describeWithoutPlaces(results)];
  const shortLimits = limits.map((text) => truncate(text.replace(/\s*\n\s*/g, ' '), textLengthMax));
  writeList(writer, 'Not tested', [...entriesOf(results, untestedStatuses), ...shortLimits], entriesMax);
  writeExample(writer, results, exampleLinesPerEntry * (entriesMax - 1));
  writer.line();
  writer.unwrappedField(report === undefined ? 'results' : 'report', report ?? path);
  if (valid !== false) writer.unwrappedField('next', asTyped(longerSearch));
  return writer.toString();
}

/** Returns one entry for the tests that have the same status and reason. */
function entriesOf(results: SuiteResults, statuses: readonly TestStatus[]): readonly string[] {
  const nameOf = testNamer(results);
  return statuses.flatMap((status) => {
    const own = results.tests.filter((test) => test.status === status);
    return [...groupBy(own, ({ reason }) => reason)].map(([reason, alike]) => {
      const subject = `${describeCounts(alike, [status])[0]} (${listAtMost(alike.map(nameOf), namesListedMax)})`;
      return truncate(reason === undefined || status === 'skipped' ? subject : `${subject}: ${reason}`, textLengthMax);
    });
  });
}

/** Shows the end of one run that has failed without a finding. */
function writeExample(writer: SummaryWriter, results: SuiteResults, linesMax: number): void {
  const examples = results.tests.filter(({ example }) => example !== undefined);
  const test = examples.find(({ status }) => status === 'always-fails') ?? examples[0];
  const lines = test === undefined || linesMax === 0 ? [] : describeEnd(test.example!, linesMax);
  if (lines.length === 0) return;
  writer.heading(testNamer(results)(test!));
  for (const line of lines) writer.line(`  ${displayText(line)}`);
}
