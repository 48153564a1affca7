/** Renders junit.xml for the search of a suite. A test without a verdict is an `<error>`, and so is a search that may lack tests. */

import { renderTestCases, type TestCase } from '../../reports/ci/junit-cases.ts';
import type { SuiteResults, TestResult, TestStatus } from '../model/results.ts';
import { describeFailedRun } from './suite-terminal.ts';
import { describeRate, headlineOf, testNamer } from './suite-text.ts';

const elements: Readonly<Record<Exclude<TestStatus, 'passed'>, NonNullable<TestCase['problem']>['element']>> = {
  flaky: 'failure',
  'always-fails': 'failure',
  'fails-only-in-simulator': 'error',
  unsupported: 'error',
  'not-reached': 'error',
  skipped: 'skipped',
};

function caseOf(test: TestResult, name: string): TestCase {
  const { status, reason, findings } = test;
  if (status === 'passed') return { name };
  const texts = findings.map(
    (each) => `It ${headlineOf(each)}\n${describeFailedRun(each)}\nReproduce: ${each.reproduce}`,
  );
  return {
    name,
    problem: { element: elements[status], message: reason ?? describeRate(test) },
    text: texts.join('\n\n'),
  };
}

export function renderSuiteJunit(results: SuiteResults): string {
  const { valid, reason = '', suite, tests } = results;
  const nameOf = testNamer(results);
  const search: TestCase = {
    name: 'search',
    ...(valid === 'unknown' && { problem: { element: 'error', message: reason } }),
  };
  return renderTestCases({ name: suite, classname: 'ftest.suite' }, [
    search,
    ...tests.map((test) => caseOf(test, nameOf(test))),
  ]);
}
