import { expect, test } from 'vitest';
import { LateTimers } from './late-timers.ts';

test('timers count if they are late again and again, or longer than a day', () => {
  const timer = (role, kind, lengthMs, dueMs = 0) => ({ id: role, role, kind, lengthMs, dueMs });
  const always = [
    timer('ticker', 'referenced', 1000),
    timer('interval', 'referenced', 300_000),
    timer('loop', 'native', 300_000),
    timer('server', 'unreferenced', 30_000),
    timer('daily', 'native', 86_400_000, 5000),
    timer('weekly', 'native', 7 * 86_400_000, Infinity),
  ];
  const timers = new LateTimers();
  for (let stop = 0; stop < 6; stop++)
    timers.note([...always, ...(stop % 2 ? [timer('pool', 'referenced', 10_000)] : [])], 5000);
  expect(timers.summary).toEqual({
    late: ['ticker', 'interval', 'loop'],
    opaque: ['ticker', 'loop'],
    unreached: ['weekly'],
  });
});
