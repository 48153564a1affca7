import { expect, test } from 'vitest';
import { plainSearchDisplay } from './search-progress.ts';

test('without a terminal there is a line every five seconds, and one for each finding', () => {
  const lines = [];
  const display = plainSearchDisplay((line) => lines.push(line));
  const counts = { rounds: 1, shortRuns: 800, longRuns: 4, simulatedMs: 3_600_000, findings: ['set: lost'] };
  for (const elapsedMs of [1000, 6000, 7000, 12_000]) display.update({ ...counts, elapsedMs });
  expect(lines).toEqual([
    '6 s: 1 round, 800 short runs and 4 long ones, 1.0 simulated hours; 8,040 runs and 10.0 simulated hours a minute\n',
    'violation: set: lost\n',
    expect.stringMatching(/^12 s: .* 4,020 runs/),
  ]);
});
