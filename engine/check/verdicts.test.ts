import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { withinTime } from '../../history-check/check-abandoned.ts';
import { checkableWorkloads } from '../../history-check/workloads.ts';
import { checkFiles } from './check-files.ts';

const folder = mkdtempSync(join(tmpdir(), 'ftest-verdicts-'));
afterAll(() => rmSync(folder, { recursive: true }));

function checkText(text, options = {}) {
  writeFileSync(join(folder, 'history'), text);
  return checkFiles({ files: [join(folder, 'history')], ...options });
}

const transactions = (...values) =>
  values
    .flatMap((value) => ['invoke', 'ok'].map((type) => JSON.stringify({ process: 0, type, f: 'txn', value })))
    .join('\n');

test('transactions on registers take a single initial value without a workload', async () => {
  const text = transactions(
    [
      ['r', 1, 0],
      ['w', 1, 5],
    ],
    [['r', 1, 5]],
  );
  expect((await checkText(text, { initial: '0' })).valid).toBe(true);
  expect((await checkText(text, { initial: '1' })).valid).toBe(false);
});

test('the timeout stops the checker of any workload, even if it never looks at the clock', async () => {
  const endless = () => {
    for (;;);
  };
  for (const name of ['list-append', 'unique-ids']) {
    const workload = checkableWorkloads.get(name);
    const { createChecker } = workload;
    workload.createChecker = (...args) => ({ ...createChecker(...args), check: endless });
    try {
      const result = await checkText(transactions([['append', 1, 1]]), { workload: name, timeoutMs: 50 });
      expect(result.valid).toBe('unknown');
      expect(JSON.stringify(result)).toEqual(mentioning('timeout of 0.05 s'));
    } finally {
      workload.createChecker = createChecker;
    }
  }
});

test("a time limit passes on a checker's result and its errors", () => {
  expect(withinTime(60_000, '', () => 1)).toBe(1);
  expect(() => withinTime(60_000, '', () => BigInt(0.5))).toThrow(RangeError);
});
