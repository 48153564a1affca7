import { expect, test } from 'vitest';
import { daySteps, stopsOf } from './time-skips.ts';

const at = (time) => Date.parse(`2026-01-01T${time}Z`);

test('the stops cover a day, and their number does not depend on the clock', () => {
  for (const fromMs of ['00:00:01', '00:29:59', '13:07:00'].map(at)) {
    const stops = stopsOf(daySteps, fromMs, {});
    expect(stops).toHaveLength(59);
    expect(stops.at(-1) - fromMs).toBeGreaterThan(86_400_000);
  }
});

test('a scheduler that drops late runs gets a stop every five minutes', () => {
  expect(stopsOf(daySteps, at('00:00:01'), {})).not.toContain(at('03:15:00'));
  expect(stopsOf(daySteps, at('00:00:01'), { hasStrictScheduler: true })).toContain(at('03:15:00'));
});
