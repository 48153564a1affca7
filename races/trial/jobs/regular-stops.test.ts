import { expect, test } from 'vitest';
import { daySteps, nextMinuteOf, stopsOf } from './regular-stops.ts';

const at = (time, day = 1) => Date.parse(`2026-01-0${day}T${time}Z`);

test('the stops cover a day, and their number does not depend on the clock', () => {
  for (const fromMs of [at('00:00:01'), at('00:29:59'), at('13:07:00')]) {
    const stops = stopsOf(daySteps, fromMs);
    expect(stops).toHaveLength(59);
    expect(stops.at(-1) - fromMs).toBeGreaterThan(86_400_000);
  }
});

test('a scheduled minute comes again on the next day', () => {
  expect(nextMinuteOf([600, 197], at('03:16:59'))).toBe(at('03:17:00'));
  expect(nextMinuteOf([197], at('03:17:00'))).toBe(at('03:17:00', 2));
  expect(nextMinuteOf([], at('03:17:00'))).toBe(Infinity);
});
