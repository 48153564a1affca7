import { execaNode } from 'execa';
import { expect, test } from 'vitest';
import { bugCases, tuningSubset } from './bug-cases.ts';
import { root } from './measured.ts';

const bench = (...args) => execaNode('dist/dev/bench/bugs.js', args, { cwd: root, reject: false });

test('each name of the tuning subset is exactly one bug', () => {
  const names = bugCases.map(({ name }) => name).filter((name) => tuningSubset.includes(name));
  expect(names.sort()).toEqual(tuningSubset.toSorted());
});

test('the benchmark reports the search for a bug', async () => {
  const { exitCode, stdout } = await bench('commits-from-wait', '--seeds', '1', '--only', 'affected');
  expect(stdout).toMatch(/seed 1, [\d.]+ s, .* --bug commits-from-wait.*rest, named: 1 of 1 /s);
  expect(exitCode).toBe(0);
});

test('an unknown name is refused', async () => {
  expect(await bench('rafts')).toMatchObject({ exitCode: 254, stdout: '' });
});
