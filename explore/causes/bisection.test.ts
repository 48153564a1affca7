import { expect, test } from 'vitest';
import { bisectFaults } from './bisection.ts';

test.each([0, 1, 7, 14])('finds fault %i of 15 in four runs', async (needed) => {
  let runs = 0;
  const found = await bisectFaults(15, async (index) => {
    runs++;
    return { index, hasPassed: index <= needed, hasFailed: index > needed };
  });
  expect(found).toMatchObject({ index: needed, passing: { index: needed } });
  expect(runs).toBe(4);
});

test.each([
  ['fails without faults', { hasPassed: false, hasFailed: true }],
  ['has another violation', { hasPassed: false, hasFailed: false }],
  ['has no verdict', undefined],
])('finds nothing if the run %s', async (_, run) => {
  expect(await bisectFaults(3, async () => run)).toBeUndefined();
});
