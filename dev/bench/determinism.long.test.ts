import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { sized } from '../testing/cases.ts';
import { once } from '../testing/once.ts';

const program = fileURLToPath(new URL('../../dist/dev/bench/hashes.js', import.meta.url));
const seeds = sized(4, 20);

/** The path to a different version of Node. .ci/run sets it to Node 24. */
const otherNode = process.env.FTEST_OTHER_NODE;

async function hashes(node: string): Promise<string[]> {
  const { stdout } = await execa(node, [program, '1', `${seeds}`]);
  return stdout.split('\n');
}

const hashesHere = once(hashes);

test('a seed produces the same history in two processes, and different seeds produce different histories', async () => {
  const [one, other] = await Promise.all([hashesHere(process.execPath), hashes(process.execPath)]);
  expect(one).toHaveLength(seeds);
  expect(other).toEqual(one);
  expect(new Set(one.map((line) => line.split(' ')[1])).size).toBe(seeds);
});

const named = otherNode === undefined ? ' (skipped because FTEST_OTHER_NODE is not set)' : '';
test.skipIf(otherNode === undefined)(
  `a seed produces the same history on another version of Node${named}`,
  async () => {
    expect((await execa(otherNode as string, ['--version'])).stdout).not.toBe(process.version);
    expect(await hashes(otherNode as string)).toEqual(await hashesHere(process.execPath));
  },
);
