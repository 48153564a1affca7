import { expect, test } from 'vitest';
import { Tally } from './tally.ts';

test('a known limitation counts neither as valid nor as invalid', () => {
  const stats = { invoke: 1, ok: 1, fail: 0, info: 0 };
  const violation = { valid: false, stats, simulatedMs: 1, checkers: {}, coveragePoints: {}, faults: {} };
  const tally = new Tally();
  for (const expected of ['limit', 'bug', null]) tally.add({ ...violation, expected });
  expect(tally).toMatchObject({ runs: 3, valid: 0, invalid: 2, knownLimitations: 1 });
});
