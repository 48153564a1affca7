import { describe, expect, test } from 'vitest';
import { sampled } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { createRegistry } from '../../engine/registry.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { runTest } from '../../harness/run/run.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { simRuntime } from '../../runtime/sim/timed/runtime.ts';
import { targets } from '../reference/index.ts';

const mentioningError = (...values) => expect.objectContaining({ message: mentioning(...values) });
const run = async (system, nemesis, bug, options = {}, seed = 1) => {
  const spec = {
    ...defaultSpec(system.name, system.defaultWorkload, seed, 3),
    nemesis,
    bug,
    options,
    timeLimitMs: 15_000,
    nemesisIntervalMs: 1000,
  };
  return (await runTest(resolveTest(spec, createRegistry()), simRuntime(), unrecorded)).results;
};

const careful = [...targets.values()].filter(({ bugs }) => bugs.some(({ name }) => name === 'trusts-disk'));

describe.each(sampled(careful, 4).map((system) => [system.name, system]))('%s', (_name, system) => {
  test('tolerates failed syncs, but not with the trusts-disk bug', async () => {
    const nemesis = ['failed-fsync', 'kill'];
    expect((await run(system, nemesis, null)).valid).toBe(true);
    const wrong = [];
    // A replicated system must lose data on several nodes, which can take a few seeds.
    for (let seed = 1; seed <= 20 && wrong.length === 0; seed++) {
      const { checkers } = await run(system, nemesis, 'trusts-disk', {}, seed);
      wrong.push(...Object.keys(checkers).filter((name) => name !== 'recovery' && checkers[name].valid === false));
    }
    expect(wrong).not.toEqual([]);
  });

  test('tolerates a damaged disk, or rejects the nemesis', async () => {
    if (!system.toleratesDiskDamage) {
      expect(() =>
        resolveTest(
          { ...defaultSpec(system.name, system.defaultWorkload, 1, 3), nemesis: ['misdirect'] },
          createRegistry(),
        ),
      ).toThrow(mentioningError(system.name, 'misdirect', '--nemesis-budget none'));
      return;
    }
    const { valid, coveragePoints } = await run(system, ['misdirect'], null);
    expect(valid).toBe(true);
    expect(coveragePoints.relayed).toBeGreaterThan(10);
  });
});

test('undetectable disk faults require --nemesis-budget none, and their violations are known limitations', async () => {
  const raft = targets.get('raft');
  await expect(run(raft, ['ignored-fsync'], null)).rejects.toThrow(mentioningError('ignored-fsync', 'nemesis-budget'));
  await expect(run(raft, [], null, { 'nemesis-budget': 'non' })).rejects.toThrow(mentioningError('none'));
  const { valid, expected } = await run(raft, ['ignored-fsync'], null, { 'nemesis-budget': 'none' });
  expect([valid, expected]).toEqual([false, 'limit']);
});
