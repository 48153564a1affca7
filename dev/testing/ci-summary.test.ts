import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { slowestFiles, summarize } from './ci-summary.js';

const name = fileURLToPath(new URL('../../a.test.ts', import.meta.url));
const report = (statuses) => [
  {
    name,
    assertionResults: Object.entries(statuses).map(([fullName, status]) => ({
      fullName,
      status,
      failureMessages: ['why'],
    })),
  },
];

test('a listed test may be skipped or may run', () => {
  const files = report({ 'in (Docker) one': 'skipped', 'in (Docker) two': 'passed' });
  expect(summarize(files, '# A reason\na.test.ts: in (Docker) *\n')).toEqual({
    problems: [],
    passed: 1,
    failed: 0,
    skipped: 1,
  });
});

test('a failure, any other skip, and an outdated entry are problems', () => {
  const { problems } = summarize(report({ one: 'failed', two: 'pending', three: 'todo' }), 'a.test.ts: tw');
  expect(problems).toEqual([
    'FAILED a.test.ts: one\nwhy',
    'UNEXPECTED SKIP a.test.ts: two',
    'UNEXPECTED SKIP a.test.ts: three',
    'NO SUCH TEST a.test.ts: tw',
  ]);
});

test('a test that another project has run is not counted as skipped', () => {
  const assertionResults = [{ fullName: 'one', status: 'skipped', meta: { ranInOtherProject: true } }];
  expect(summarize([{ name, assertionResults }], '')).toEqual({ problems: [], passed: 0, failed: 0, skipped: 0 });
});

test('the slowest files come first', () => {
  const files = [9, 120, 30].map((seconds) => ({
    name: name.replace('a.test', `${seconds}.test`),
    startTime: 5000,
    endTime: 5000 + seconds * 1000,
  }));
  expect(slowestFiles(files, 2)).toEqual(['  120 s  120.test.ts', '   30 s  30.test.ts']);
});
