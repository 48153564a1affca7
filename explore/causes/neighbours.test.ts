import { expect, test } from 'vitest';
import { withOptions } from '../../harness/options/spec-options.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { entriesOf, withScheduleOf } from '../space/site-schedules.ts';
import { findNeighbours } from './neighbours.ts';

const tuned = withOptions(defaultSpec('etcd', 'set', 1, 3), { targetOption: 'log-size=4,batch=1,pad=0,reads=local' });
const spec = withScheduleOf(tuned, ['at 1 s kill n1 n2', 'at 2 s start n1 n2', 'at 3 s pause n3']);
const runWith = (entries) => ({ steps: [], faults: entries.flatMap((entry) => [entry, entry]) });
const original = runWith(entriesOf(spec));
const uncrashed = runWith([]);
const parameters = [
  { name: 'log-size', default: 1000 },
  { name: 'batch', default: 100 },
  { name: 'pad', default: 0 },
];

/** Returns runs that fail if their specs contain all of these texts. */
const needing =
  (...texts) =>
  async (changed) => {
    const hasFailed = texts.every((text) => JSON.stringify(changed).includes(text));
    return { ...runWith(entriesOf(changed)), hasFailed, hasPassed: !hasFailed };
  };

test('each fault and tuning parameter that the violation needs is named, with its smallest change', async () => {
  const repeat = needing('kill n1 n2', 'log-size=4', 'pad=0', 'reads=local');
  const { passing, failing, variations } = await findNeighbours(spec, original, parameters, repeat);
  expect([passing.length, failing.length]).toEqual([2, 3]);
  expect(variations).toEqual({
    seeds: 3,
    failingSeeds: 3,
    passingChanges: [
      { kind: 'fault', fault: 'at 1 s kill n1 n2', replacement: 'at 1 s kill n1' },
      { kind: 'tuning', setting: 'log-size=4' },
    ],
  });
});

test('a fault is omitted if its milder form fails too', async () => {
  const { variations } = await findNeighbours(spec, original, parameters, needing('kill n1'));
  expect(variations.passingChanges).toEqual([{ kind: 'fault', fault: 'at 1 s kill n1 n2' }]);
});

test.each([
  ['passes', { ...original, hasPassed: true }, 3],
  ['has another violation', original, 3],
  ['has no verdict', undefined, 2],
])('no change is named if another seed %s', async (_, run, seeds) => {
  const repeat = async (changed) => (changed.seed === 2 ? run : needing('kill n1')(changed));
  const { variations } = await findNeighbours(spec, original, parameters, repeat);
  expect(variations).toEqual({ seeds, failingSeeds: 2, passingChanges: [] });
});

test('a run without faults, or with interrupted experiments, has no neighbours', async () => {
  expect(await findNeighbours(tuned, original, parameters, () => expect.unreachable())).toEqual({
    passing: [],
    failing: [],
  });
  expect(await findNeighbours(spec, original, parameters, async () => undefined)).toEqual({ passing: [], failing: [] });
});

test('another seed is not compared if its crash has not fired', async () => {
  const repeat = async ({ seed }) => ({ ...(seed === 2 ? uncrashed : original), hasPassed: seed !== 1 });
  expect((await findNeighbours(spec, original, parameters, repeat)).passing).toMatchObject([original, original]);
});

test.each(['log-size=4', 'pause n3'])('%s is not named if the crash has not fired without it', async (text) => {
  const repeat = async (changed) => {
    const run = await needing(text)(changed);
    return run.hasPassed ? { ...run, ...uncrashed } : run;
  };
  const { passing, variations } = await findNeighbours(spec, original, parameters, repeat);
  expect([passing, variations.passingChanges]).toEqual([[], []]);
});

test('the faults of episodes are changed too', async () => {
  const inEpisode = { ...spec, schedule: { faults: [], episodes: [spec.schedule.faults] } };
  const repeat = ({ schedule }) => needing('kill n1 n2')(withScheduleOf(spec, schedule.episodes[0]));
  const { variations } = await findNeighbours(inEpisode, original, [], repeat);
  expect(variations.passingChanges).toEqual([
    { kind: 'fault', fault: 'at 1 s kill n1 n2', replacement: 'at 1 s kill n1' },
  ]);
});
