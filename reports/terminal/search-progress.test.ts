import { expect, test } from 'vitest';
import { plainSearchDisplay } from './search-progress.ts';

test('without a terminal, prints a line after five seconds, and then less and less often', () => {
  const lines = [];
  const display = plainSearchDisplay((line) => lines.push(line));
  const counts = { rounds: 1, shortRuns: 800, longRuns: 4, simulatedMs: 3_600_000, findings: ['set: lost'] };
  for (const elapsedMs of [1000, 6000, 7000, 12_000, 36_000]) display.update({ ...counts, elapsedMs });
  expect(lines).toEqual([
    expect.stringMatching(/^6 s: 804 runs, 60 minutes of simulated time; 8,040 runs per minute/),
    expect.stringMatching(/^36 s: .* 1,340 runs/),
  ]);
  for (let s = 37; s <= 1000; s++) display.update({ ...counts, shortRuns: s, elapsedMs: 1000 * s });
  expect(lines.map((line) => Number.parseInt(line, 10))).toEqual([6, 36, 72, 144, 288, 576, 876]);
});
