import { expect, test } from 'vitest';
import { DiskHealth } from './disk-health.ts';

test.each([
  ['running 20', undefined],
  ['running error 20', 'disk-error'],
  ['running error 20 stopped starting 60', 'incomplete-writes'],
  ['error stopped starting running 1 stopped starting running 1', 'incomplete-writes'],
  ['error stopped starting running 6', undefined],
  ['torn-data starting running 1 stopped 60 running 1', 'incomplete-writes'],
  ['torn-data starting running 6 stopped starting', undefined],
  ['power-failure stopped starting', undefined],
  ['running damage', undefined],
  ['damage starting running 60 stopped starting running 60', 'damaged-files'],
])('an exit after "%s" has the excuse %s', (events, excuse) => {
  let nowMs = 0;
  const health = new DiskHealth(() => nowMs);
  for (const event of [...events.split(' '), 'stopped']) {
    if (Number(event) > 0) nowMs += 1000 * Number(event);
    else if (event in health) health[event]();
    else health.record(event);
  }
  expect(health.excuse).toBe(excuse);
});
