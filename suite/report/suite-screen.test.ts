import { expect, test } from 'vitest';
import { rowCountOf } from '../../reports/terminal/screen.ts';
import { testStatuses } from '../model/results.ts';
import { renderSuiteScreens } from './suite-screen.ts';

const terminal = { colours: false, columns: 100 };
const output = `${`${'x'.repeat(300)}\n`.repeat(50)}the balance is -100`;

const testWith = (name, status, fields = {}) => ({
  test: { program: 'bank', name },
  status,
  runs: 30,
  failures: 6,
  plain: { runs: 4, failures: 0 },
  places: 3,
  findings: [],
  ...fields,
});

function screensOf(valid, tests) {
  const results = { valid, tests, runs: 90, warnings: [], withoutPlaces: [], report: 'store/latest/index.html' };
  return renderSuiteScreens(results, terminal, 'ftest explore --suite ./bank --for 10m');
}

test('a pass has its verdict, the tests that it leaves out, and one command', () => {
  expect(screensOf(true, [testWith('TestA', 'passed'), testWith('TestB', 'skipped')])).toMatchSnapshot();
});

test('many tests without a verdict leave room for the progress', () => {
  const tests = Array.from({ length: 210 }, (_, i) =>
    testWith(`Test${i}`, testStatuses[i % testStatuses.length], { reason: `${i}`, example: { output, threads: [] } }),
  );
  expect(rowCountOf(screensOf('unknown', tests), terminal)).toBeLessThanOrEqual(32);
});

test('a finding with a long output shares one screen with the summary, and keeps the end of that output', () => {
  const stall = { place: { function: 'Withdraw', position: 'before a lock' }, skip: 0, count: 1, timeMs: 1 };
  const variation = { stalls: Array(20).fill(stall), delays: {} };
  const finding = {
    variation,
    output,
    threads: [],
    needs: 'order',
    reason: 'failed',
    reproduce: 'ftest replay a.yaml',
  };
  const text = screensOf(false, [testWith('TestA', 'flaky', { findings: [finding] }), testWith('TestB', 'skipped')]);
  expect(rowCountOf(text, terminal)).toBeLessThanOrEqual(33);
  expect(text).toContain('the balance is -100\n  reproduce');
});
