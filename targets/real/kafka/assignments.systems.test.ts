import { expect, test } from 'vitest';
import { Assignments } from './assignments.ts';

test('a log can be taken when it is free or after 10 s, and a former owner cannot free it', () => {
  const assignments = new Assignments();
  assignments.register('a');
  expect(assignments.claim(0, 0)).toBe('a');
  assignments.register('a');
  expect(assignments.claim(1, 9999)).toBeUndefined();
  expect(assignments.claim(1, 10_000)).toBe('a');
  assignments.release(0);
  expect(assignments.claim(2, 10_001)).toBeUndefined();
  assignments.release(1);
  expect(assignments.claim(2, 10_001)).toBe('a');
});
