/** Renders the results of a suite's search as plain text. */
import { groupBy } from '../../checkers/group-by.ts';
import { capitalize, displayText, plural, truncate, wrap } from '../../history/display.ts';
import { type StoredSuiteFinding, type SuiteResults, type TestResult, testStatuses } from '../model/results.ts';
import type { TestOutcome, Variation } from '../model/test-run.ts';
import { describeCounts } from '../model/verdict.ts';
import {
  describeRate,
  describeRunsOf,
  describeThreads,
  describeVariation,
  describeWithoutPlaces,
  explainFinding,
  headlineOf,
  outputLinesOf,
  testNamer,
} from './suite-text.ts';

export const shownMax = { findings: 20, tests: 10, outputLines: 12, threadLines: 30, lineLength: 240 };

/** The start of a stack trace, or of a framework's closing lines. The failure is named just before or in that line. */
const endOfMessage = /^(?:panic: |fatal error: |SIGQUIT: |--- FAIL|failures:$|stack backtrace:|note: run with)/;

const indented = (lines: readonly string[], depth = 2): readonly string[] =>
  lines.map((line) => `${' '.repeat(depth)}${line}`.trimEnd());

const limited = (lines: readonly string[], max: number): readonly string[] =>
  lines.length > max ? [...lines.slice(0, max), `and ${plural(lines.length - max, 'more line')}`] : lines;

function excerptOf(output: string, linesMax: number): readonly string[] {
  const lines = outputLinesOf(output).filter((line) => line !== '');
  const crash = lines.findIndex((line) => /^(?:panic|fatal error): /.test(line));
  const last = crash === -1 ? lines.findIndex((line) => endOfMessage.test(line)) : crash + Math.floor(linesMax / 2);
  const upToFailure = last === -1 ? lines : lines.slice(0, last + 1);
  return upToFailure.slice(-linesMax).map((line) => truncate(line, shownMax.lineLength));
}

/** The waiting threads say more than the output of a test that has not ended. */
export function describeEnd(
  { output, threads }: Pick<TestOutcome, 'output' | 'threads'>,
  linesMax = Infinity,
): readonly string[] {
  if (threads.length > 0)
    return ['Waiting:', ...indented(limited(describeThreads(threads), Math.min(linesMax, shownMax.threadLines)))];
  const excerpt = excerptOf(output, Math.min(linesMax, shownMax.outputLines));
  return excerpt.length === 0 ? [] : ['Output:', ...indented(excerpt)];
}

/** Describes the stalls of a failed run, and how it ended. */
export const describeFailedRun = (run: Pick<TestOutcome, 'output' | 'threads'> & { variation: Variation }): string =>
  indented([...describeVariation(run.variation), ...describeEnd(run)]).join('\n');

/** @param linesMax limits the stalls, and separately the end of the run */
export function describeFinding(
  name: string,
  test: TestResult,
  finding: StoredSuiteFinding,
  columns: number,
  linesMax = Infinity,
): readonly string[] {
  const sentences = [`${describeRate(test)}.`, ...explainFinding(finding)].join(' ');
  return [
    '',
    `${name} ${displayText(headlineOf(finding))}`,
    ...indented(limited(describeVariation(finding.variation), linesMax), 4),
    ...wrap(sentences, columns, '  '),
    ...indented(describeEnd(finding, linesMax)),
    `  reproduce  ${displayText(finding.reproduce)}`,
  ];
}

function namesOf(tests: readonly TestResult[], nameOf: (test: TestResult) => string): string {
  const others = tests.length > shownMax.tests ? `, and ${tests.length - shownMax.tests} more` : '';
  return tests.slice(0, shownMax.tests).map(nameOf).join(', ') + others;
}

function describeUndecided(tests: readonly TestResult[], nameOf: (test: TestResult) => string): readonly string[] {
  const shown = [...groupBy(tests, ({ reason }) => reason)].slice(0, shownMax.tests);
  const lines = shown.flatMap(([reason = '', alike], index) => {
    const example = index === 0 && alike[0]!.example !== undefined ? indented(describeEnd(alike[0]!.example)) : [];
    return [`${namesOf(alike, nameOf)}: ${displayText(reason)}`, ...example];
  });
  const omitted = tests.length - shown.reduce((sum, [, alike]) => sum + alike.length, 0);
  return indented(omitted === 0 ? lines : [...lines, `and ${omitted} more, which the report lists`]);
}

/** A failure that needs only an order comes first, because it is likeliest to be a bug. */
export const findingsOf = ({
  tests,
}: SuiteResults): readonly { readonly test: TestResult; readonly finding: StoredSuiteFinding }[] =>
  tests
    .flatMap((test) => test.findings.map((finding) => ({ test, finding })))
    .sort((a, b) => Number(a.finding.needs === 'delay') - Number(b.finding.needs === 'delay'));

export function renderSuite(results: SuiteResults, columns: number): string {
  const { valid, reason, tests, runs, seed, warnings, report, path } = results;
  const nameOf = testNamer(results);
  const findings = findingsOf(results);
  const shown = findings.slice(0, shownMax.findings);
  const sections = testStatuses.flatMap((status) => {
    const own = tests.filter((test) => test.status === status);
    const [title] = describeCounts(own, [status]);
    if (title === undefined || status === 'flaky') return [];
    if (status === 'passed') return ['', `${title}, in ${describeRunsOf(own)}.`];
    if (status === 'skipped') return ['', `${title}: ${namesOf(own, nameOf)}`];
    return ['', `${title}:`, ...describeUndecided(own, nameOf)];
  });
  const verdict = valid === true ? 'valid: no test failed' : `${valid === false ? 'invalid' : 'unknown'}: ${reason}`;
  const lines = [
    `${plural(runs, 'run')} of ${plural(tests.length, 'test')}, seed ${seed}`,
    ...shown.flatMap(({ test, finding }) => describeFinding(nameOf(test), test, finding, columns)),
    ...(findings.length > shown.length
      ? ['', `The report has ${plural(findings.length - shown.length, 'more finding')}.`]
      : []),
    ...sections,
    ...describeWithoutPlaces(results),
    ...warnings.flatMap((warning) => `Warning: ${capitalize(warning)}`.split('\n').map(displayText)),
    '',
    verdict,
    report === undefined ? `results  ${displayText(path)}` : `report  ${displayText(report)}`,
  ];
  return `${lines.join('\n')}\n`;
}
