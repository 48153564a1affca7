import { displayList, plural } from '../../history/display.ts';
import type { SuiteResults, TestResult, TestStatus } from './results.ts';

/** Each completes a sentence that starts with a number of tests. */
export const statusPhrases: Readonly<Record<TestStatus, readonly [one: string, several: string]>> = {
  flaky: ['is flaky', 'are flaky'],
  'always-fails': ['always fails', 'always fail'],
  'fails-only-in-simulator': ['fails only in the simulator', 'fail only in the simulator'],
  unsupported: ['cannot run in the simulator', 'cannot run in the simulator'],
  'not-reached': ['has no verdict', 'have no verdict'],
  skipped: ['skipped itself', 'skipped themselves'],
  passed: ['passed', 'passed'],
};

type Tests = readonly Pick<TestResult, 'status'>[];

/** Returns a phrase such as `2 tests are flaky` for each of these statuses that a test has. */
export const describeCounts = (tests: Tests, statuses: readonly TestStatus[]): readonly string[] =>
  statuses.flatMap((status) => {
    const count = tests.filter((test) => test.status === status).length;
    return count === 0 ? [] : `${plural(count, 'test')} ${statusPhrases[status][count === 1 ? 0 : 1]}`;
  });

/** @param omissions The reasons why some tests may be missing. */
export function verdictOfSuite(tests: Tests, omissions: readonly string[]): Pick<SuiteResults, 'valid' | 'reason'> {
  const failures = describeCounts(tests, ['flaky', 'always-fails']);
  if (failures.length > 0) return { valid: false, reason: displayList(failures) };
  const doubts = [
    ...describeCounts(tests, ['fails-only-in-simulator', 'unsupported', 'not-reached']),
    ...(omissions.length > 0 ? ['some tests may be missing'] : []),
  ];
  if (doubts.length > 0) return { valid: 'unknown', reason: displayList(doubts) };
  const hasPassed = tests.some(({ status }) => status === 'passed');
  return hasPassed ? { valid: true } : { valid: 'unknown', reason: 'every test skipped itself' };
}
