import { expect, test } from 'vitest';
import { seeds } from '../../dev/testing/cases.ts';
import { errorWith } from '../../dev/testing/error-with.ts';
import { createRegistry } from '../../engine/registry.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { runTest } from '../../harness/run/run.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { randomStream } from '../../harness/support/random.ts';
import { indexTargets } from '../../harness/systems/target-kind.ts';
import { ScheduleRecorder } from './recorded-schedule.ts';

const registry = createRegistry();

const perform = async (spec, journal = unrecorded, parts = registry) =>
  runTest(resolveTest(spec, parts), await registry.runtimes.get('sim')(), journal);

const specOf = (target, workload, seed, given) => ({
  ...defaultSpec(target, workload, seed, 3),
  timeLimitMs: 2000,
  rate: 30,
  nemesisIntervalMs: 200,
  opTimeoutMs: 300,
  ...given,
});

const scheduled = (spec, schedule) => ({ ...spec, nemesis: [], options: {}, schedule });

test('a fault that stopped a node within a step is repeated at the same point', async () => {
  const underLoad = ({ history }) =>
    [...history.ops()]
      .filter(({ process, time }) => process !== 'nemesis' && time < 2e9)
      .map(({ index, time, ...op }) => ({ ...op, ms: Math.floor(time / 1e6) }));
  for (const seed of seeds(2)) {
    const spec = specOf('raft', 'register', seed, { nemesis: ['kill'], options: { kill: 'commit,election' } });
    const recorder = new ScheduleRecorder(spec);
    const original = await perform(spec, recorder);
    const { whole } = recorder.schedule();
    expect(whole.faults).toContainEqual(expect.stringMatching(/ kill n\d on (commit|election)$/));
    expect(underLoad(await perform(scheduled(spec, whole)))).toEqual(underLoad(original));
  }
});

test('a schedule can wait only for the triggers that the target declares, and only in the simulator', () => {
  const resolving = (trigger, runtime) => () => {
    const schedule = { file: '', options: [], faults: [`at 1 s kill n1 on ${trigger}`] };
    resolveTest(specOf('raft', 'register', 1, { schedule, runtime }), registry);
  };
  expect(resolving('comit', 'sim')).toThrow(errorWith('unknown-name', 'comit', 'commit'));
  expect(resolving('commit', 'process')).toThrow(errorWith('unsupported', 'commit'));
});

test('an any-order run in which a node throws has a schedule that throws too', async () => {
  const raft = registry.targets.get('raft');
  const step = (node, event) => {
    if (node.term >= 3) throw new Error('too many terms');
    return raft.step(node, event);
  };
  const parts = { ...registry, targets: indexTargets([{ ...raft, step }]) };
  const spec = specOf('raft', 'register', 1, { nemesis: ['any-order'] });
  const recorder = new ScheduleRecorder(spec);
  const error = await perform(spec, recorder, parts).catch((thrown) => thrown);
  expect(error.cause.message).toBe('too many terms');
  for (const schedule of Object.values(recorder.schedule())) {
    await expect(perform(scheduled(spec, schedule), unrecorded, parts)).rejects.toThrow(error.message);
  }
});

test.each([
  ['raft', 'kafka'],
  ['log-broker', 'stream'],
  ['raft', 'sequential'],
  ['raft', 'causal'],
])('%s passes with any subset of the ops of %s', async (target, workload) => {
  for (const seed of seeds(1)) {
    const spec = specOf(target, workload, seed, { nemesis: ['kill'], nemesisIntervalMs: 1000, rate: 60 });
    const recorder = new ScheduleRecorder(spec);
    await perform(spec, recorder);
    const { whole } = recorder.schedule();
    const random = randomStream(seed, 'subset');
    for (const percent of [30, 70]) {
      const ops = whole.ops.filter(() => random.chance(percent, 100));
      const { results } = await perform(scheduled(spec, { ...whole, ops }));
      expect(results.stats.ok).toBeGreaterThan(0);
      expect(Object.values(results.checkers).filter(({ valid }) => valid === false)).toEqual([]);
    }
  }
});
