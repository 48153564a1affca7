import { expect, test } from 'vitest';
import { startRacesDisplay } from './races-progress.ts';

test('plain progress has the remaining time, once there is an estimate', async () => {
  const times = [];
  const display = await startRacesDisplay({ write: (line) => times.push(line.split(':')[0]) }, false);
  for (const [i, remainingMs] of [undefined, 170_000, 12_000, 0].entries())
    display.update({ elapsedMs: 10_000 * 2 ** i, remainingMs });
  expect(times).toEqual(['10 s', '20 s, about 3 min left', '40 s, about 20 s left', '80 s, finishing']);
});
