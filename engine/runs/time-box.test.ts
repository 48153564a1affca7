import { expect, test } from 'vitest';
import { TimeBox } from './time-box.ts';

test('does not start a run if the previous duration predicts that it would overrun', async () => {
  let now = 1000;
  const box = new TimeBox(100, () => now);
  const ends: number[] = [];
  while (box.hasTime()) {
    await box.run(async () => {
      now += 30;
    });
    ends.push(now);
  }
  expect(ends).toEqual([1030, 1060, 1090]);
});

test('always allows one run', async () => {
  let now = 0;
  const box = new TimeBox(1, () => now);
  now = 5;
  expect(box.hasTime()).toBe(true);
  await box.run(async () => {});
  expect(box.hasTime()).toBe(false);
});
