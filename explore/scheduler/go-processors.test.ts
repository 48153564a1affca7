import { expect, test } from 'vitest';
import { specOptions, withOptions } from '../../harness/options/spec-options.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { withScheduleOf } from '../space/site-schedules.ts';
import { withOneGoProcessor } from './go-processors.ts';

const specs = Array.from({ length: 200 }, (_, i) => defaultSpec('etcd', 'register', 8 * i, 3));
const choicesWith = (change) => specs.map((spec) => specOptions(withOneGoProcessor(change(spec))).gomaxprocs);

test('most runs get one processor, but not all', () => {
  const count = choicesWith((spec) => spec).filter((each) => each === 1).length;
  expect(count).toBeGreaterThan(150);
  expect(count).toBeLessThan(190);
});

test('runs with the same boot seed can share their checkpoint', () => {
  expect(new Set(choicesWith((spec) => withOptions(spec, { bootSeed: 5 }))).size).toBe(1);
});

test.each([
  ['the nemesis stall', (spec) => ({ ...spec, nemesis: ['stall'] }), undefined],
  ['a scheduled stall', (spec) => withScheduleOf(spec, ['at 1 s stall n1 for 10 ms in "fsync /data"']), undefined],
  ["the user's value", (spec) => withOptions(spec, { gomaxprocs: 4 }), 4],
])('a run with %s stays as it is', (_, change, expected) => {
  expect(new Set(choicesWith(change))).toEqual(new Set([expected]));
});
