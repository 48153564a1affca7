import { expect, test } from 'vitest';
import { isThorough } from '../../../dev/testing/cases.ts';
import { runInBoth } from './testing/contract.ts';
import { hasPython } from './testing/machines.ts';

/** The kinds of testing/probes/sequences.py, each with its number of sequences. */
const kinds = [
  ['tcp', 30],
  ['udp', 10],
];

test.runIf(hasPython).each(kinds)('random sequences of %s calls answer as on Linux', async (KIND, count) => {
  const SEEDS = isThorough ? 20 * count : count;
  const { linux, simulated, reported } = await runInBoth('sequences.py', { KIND, FIRST_SEED: 1, SEEDS });
  expect(Object.keys(linux)).toHaveLength(SEEDS);
  for (const [seed, { answer }] of Object.entries(linux)) {
    const actual = simulated[seed].answer ?? [simulated[seed].failure];
    const at = answer.findIndex((step, index) => step !== actual[index]);
    expect.soft(actual[at], `${seed}, after ${answer.slice(0, at).join('; ')}`).toBe(answer[at]);
  }
  expect(reported).toEqual([]);
});
