import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { shrink } from './shrink.ts';

const episodeOf = (node) => [
  'at 0 s send 4 ops',
  'at 0.1 s pause n1',
  `at 0.2 s kill ${node}`,
  'at 1 s start all',
  'at 1 s resume all',
  'at 1 s check',
];

const episodes = ['n2', 'n2', 'n2', 'n3', 'n2', 'n2'].map(episodeOf);
const violation = { checker: 'set' };

async function shrunk(fails, given = episodes) {
  const firstFailure = (spec, seeds) =>
    Array.from({ length: seeds }, (_, i) => ({ violation, spec: { ...spec, seed: spec.seed + i } })).find((run) =>
      fails(String(run.spec.schedule.episodes), run.spec),
    );
  const spec = { ...defaultSpec('store', 'set', 0, 3), schedule: { faults: [], episodes: given } };
  const shrinker = {
    attempt: async (specs, seeds) => specs.map((each) => firstFailure(each, seeds)),
    width: 1,
    record: async () => undefined,
    isOver: () => false,
  };
  return (await shrink({ spec, violation }, shrinker)).spec;
}

const original = String(episodes.slice(0, 4));

test('a violation that only one seed in ten shows still shrinks to its fault', async () => {
  const fails = (text, { seed }) =>
    text.startsWith(original) || (text.includes('kill n3') && (seed + text.length) % 10 === 0);
  const [entries, ...others] = (await shrunk(fails)).schedule.episodes;
  expect([entries.slice(0, -1), others]).toEqual([['at 0.2 s kill n3', 'at 1 s start all'], []]);
});

test('a violation that recurs in no other run loses the episodes after it', async () => {
  const { schedule } = await shrunk((text, { seed }) => seed === 0 && text.startsWith(original));
  expect(schedule.episodes).toEqual(episodes.slice(0, 4));
});

test.each([
  [/(kill|lose-unfsynced) n3/, 'kill'],
  [/lose-unfsynced n3/, 'lose-unfsynced'],
])('if the violation needs %s, a power failure shrinks to %s', async (needed, fault) => {
  const given = [episodeOf('n3').map((entry) => entry.replace('kill', 'lose-unfsynced'))];
  const { schedule } = await shrunk((text) => needed.test(text), given);
  expect(schedule).toMatchObject({
    faults: [],
    episodes: [[`at 0.2 s ${fault} n3`, 'at 1 s start all', 'at 1 s end']],
  });
});

test('a run loses clients, ops, and the episode that only turned on the disk model', async () => {
  const fails = (text, { concurrency, schedule }) =>
    /send [2-4] ops.*kill n3/.test(text) && concurrency > 1 && JSON.stringify(schedule).includes('restore-disks');
  expect(await shrunk(fails, [episodeOf('n3'), ['at 0 s restore-disks']])).toMatchObject({
    concurrency: 2,
    schedule: {
      episodes: [['at 0 s send 2 ops', 'at 0.2 s kill n3', 'at 1 s start all', 'at 1 s restore-disks', 'at 1 s end']],
    },
  });
});

test('an inverse stays if its fault is in an earlier episode', async () => {
  const given = [['at 0 s send 4 ops', 'at 0.2 s kill n3'], ['at 1 s start all']];
  const { schedule } = await shrunk((text) => /kill n3.*start all/.test(text), given);
  expect(schedule.episodes).toEqual([['at 0.2 s kill n3'], ['at 1 s start all']]);
});
