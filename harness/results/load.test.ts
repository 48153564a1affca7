import { expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { describeLoad, overloadWarnings } from './load.ts';

const load = (cpuStarvation?: number) => ({ requestedRate: 10, reachedRate: 9, cpuSaturation: 1, cpuStarvation });
const stuck = { recovery: { valid: false, reason: 'stuck' } };

test.each([0, undefined])('a busy machine is not mentioned if ftest was not starved: %s', (cpuStarvation) => {
  expect(overloadWarnings(stuck, load(cpuStarvation))).toEqual([]);
  expect(describeLoad(load(cpuStarvation))).toBe('9 of 10 ops/s');
});

test('starvation causes a warning only if a failed check depends on speed', () => {
  expect(overloadWarnings(stuck, load(0.8))).toEqual([mentioning('80%', 'recovery')]);
  expect(overloadWarnings({ set: { valid: false } }, load(0.8))).toEqual([]);
  expect(describeLoad(load(0.8))).toContain('80%');
});
