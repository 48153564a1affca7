import { utimesSync } from 'node:fs';
import { expect, test } from 'vitest';
import { isThorough } from '../../../dev/testing/cases.ts';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { runInBoth } from './testing/contract.ts';
import { hasPython } from './testing/machines.ts';

/** Creates the files with which each sequence of testing/probes/file_sequences.py starts. */
function projectFor(count) {
  const folders = Array.from({ length: count }, (_, i) => `real/seed ${i + 1}`);
  const files = folders.flatMap((folder) => ['a', 'd/a', 'd/e/a'].map((name) => [`${folder}/${name}`, name]));
  const project = folderWith(Object.fromEntries(files));
  // A file from the machine's future would get a new access time at every read.
  for (const [name] of files) utimesSync(`${project}/${name}`, 1000, 1000);
  return project;
}

/** Each row has a kind of testing/probes/sequences.py, its number of sequences, and the options of its machine. */
const kinds = [
  ['tcp calls', 'tcp', 15, () => ({})],
  ['udp calls', 'udp', 5, () => ({})],
  ['file calls in a volume', 'file', 3, () => ({ hasDiskFaults: false })],
  ['file calls under the disk model', 'file', 3, () => ({})],
  ['file calls in the project folder', 'file', 3, (count) => ({ project: projectFor(count) })],
];

test.runIf(hasPython).each(kinds)('random sequences of %s answer as on Linux', async (_, KIND, count, machineFor) => {
  const SEEDS = isThorough ? 40 * count : count;
  const { linux, simulated, reported } = await runInBoth(
    'sequences.py',
    { KIND, FIRST_SEED: 1, SEEDS },
    1,
    machineFor(SEEDS),
  );
  expect(Object.keys(linux)).toHaveLength(SEEDS);
  for (const [seed, { answer }] of Object.entries(linux)) {
    const actual = simulated[seed].answer ?? [simulated[seed].failure];
    const at = answer.findIndex((step, index) => step !== actual[index]);
    expect.soft(actual[at], `${seed}, after ${answer.slice(0, at).join('; ')}`).toBe(answer[at]);
  }
  expect(reported).toEqual([]);
});
