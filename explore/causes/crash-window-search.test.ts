import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { entriesOf, withScheduleOf } from '../space/site-schedules.ts';
import { findCrashWindow } from './crash-window-search.ts';

const nameOf = (index) => `fsync /${String.fromCharCode(97 + Math.floor(index / 26), 97 + (index % 26))}`;
const steps = Array.from({ length: 100 }, (_, i) => ({
  kind: 'file',
  from: 'n1',
  sentNs: 1e9 + i * 1e6,
  text: nameOf(i),
}));

/** A node makes a hundred file operations, and a crash after one of those from `first` to `last` is a violation. */
async function windowOf(crash, first, last, changeExperiment = (run) => run) {
  let runs = 0;
  const repeat = async (spec) => {
    const [{ at, fault, trigger }] = entriesOf(spec);
    const crashNs = trigger === undefined ? at : steps.find(({ text }) => `io:${text}` === trigger).sentNs;
    const made = steps.filter(({ sentNs }) => sentNs <= crashNs);
    const hasFailed = made.length > first && made.length <= last + 1;
    runs++;
    return { steps: made, faults: [{ at: crashNs, fault }], hasFailed, hasPassed: !hasFailed };
  };
  const spec = withScheduleOf(defaultSpec('etcd', 'set', 1, 3), [crash]);
  const experiment = async (changed) => changeExperiment(await repeat(changed));
  return { window: await findCrashWindow(spec, await repeat(spec), experiment), runs };
}

test.each([`at 1 s kill n1 on io:${nameOf(50)}`, 'at 1.0505 s kill n1'])(
  'finds both ends of a wide window: %s',
  async (crash) => {
    const { window, runs } = await windowOf(crash, 13, 70);
    expect(window).toMatchObject({
      after: nameOf(50),
      earlier: { distance: 38, operation: nameOf(12), atNs: steps[12].sentNs, passes: true },
      later: { distance: 21, operation: nameOf(71), passes: true },
    });
    expect(runs).toBeLessThan(27);
  },
);

test('makes only one experiment if a crash at a fixed time also fails a second later', async () => {
  expect(await windowOf('at 1.0505 s kill n1', 0, 99)).toEqual({ window: undefined, runs: 2 });
});

test('does not blame the last file operation if a crash directly after it passes', async () => {
  const repeat = async (spec) => {
    const [{ at, fault, trigger }] = entriesOf(spec);
    const hasFailed = trigger === undefined && at === 5e9;
    const crashNs = trigger === undefined ? at : steps.at(-1).sentNs;
    return { steps, faults: [{ at: crashNs, fault }], hasFailed, hasPassed: !hasFailed };
  };
  const spec = withScheduleOf(defaultSpec('etcd', 'set', 1, 3), ['at 5 s kill n1']);
  expect(await findCrashWindow(spec, await repeat(spec), repeat)).toBeUndefined();
});

test('does not blame the files of a node that was still down at the violation', async () => {
  const spec = withScheduleOf(defaultSpec('etcd', 'set', 1, 3), ['at 5 s kill n1']);
  const repeat = () => expect.unreachable();
  expect(await findCrashWindow(spec, { steps, faults: entriesOf(spec) }, repeat, 6e9)).toBeUndefined();
});

const triggered = `at 1 s kill n1 on io:${nameOf(50)}`;

test.each([
  ['does not run', () => undefined],
  ['is unknown', (run) => ({ ...run, hasPassed: false, hasFailed: false })],
  ['never fires', (run) => ({ ...run, faults: [] })],
  ['follows a later step', (run) => ({ ...run, steps, faults: [{ ...run.faults[0], at: run.faults[0].at + 1e6 }] })],
  ['spares the node', (run) => ({ ...run, faults: [{ ...run.faults[0], fault: { f: 'kill', nodes: ['n2'] } }] })],
  [
    "follows another node's step",
    (run) => ({
      ...run,
      steps: run.steps.map((step) => ({ ...step, from: 'n2' })),
      faults: [{ ...run.faults[0], fault: { f: 'kill', nodes: ['n2'] } }],
    }),
  ],
])('a moved crash proves nothing if it %s', async (_, change) => {
  const { window } = await windowOf(triggered, 50, 50, change);
  expect(window).toMatchObject({ after: nameOf(50), earlier: undefined, later: undefined });
  expect((await windowOf('at 1.0505 s kill n1', 50, 50, change)).window).toBeUndefined();
});

test('reports the furthest moves if all of them fail', async () => {
  expect((await windowOf(triggered, 0, 99)).window).toMatchObject({
    before: nameOf(51),
    earlier: { distance: 50, passes: false },
    later: { distance: 49, passes: false },
  });
});

test.each(['at 1.0505 s pause n1', 'at 1.0505 s kill n1 n2', 'at 0.5 s kill n1'])(
  'makes no experiment unless one node crashes after a file operation: %s',
  async (fault) => {
    expect(await windowOf(fault, 50, 50)).toEqual({ window: undefined, runs: 1 });
  },
);

test('moves a triggered crash no further back than the previous fault, and keeps the length of its outage', async () => {
  const faults = ['at 1.049 s kill n2', `at 1.05 s kill n1 on io:${nameOf(50)}`, 'at 2 s start n1', 'at 3 s kill n1'];
  const spec = withScheduleOf(defaultSpec('etcd', 'set', 1, 3), faults);
  const failing = { steps, faults: entriesOf(spec) };
  const experiments = [];
  await findCrashWindow(spec, failing, async (changed) => {
    const timesMs = entriesOf(changed).map(({ at }) => at / 1e6);
    experiments.push({ timesMs, longerMs: changed.timeLimitMs - spec.timeLimitMs });
  });
  expect(experiments).toEqual([
    { timesMs: [1049, 2050, 3000, 4000], longerMs: 1000 },
    { timesMs: [1049, 1049, 2000, 3000], longerMs: 0 },
  ]);
});

test.each([
  ['another operation', (step) => ({ ...step, text: 'unlink /other' })],
  ['another time', (step) => ({ ...step, sentNs: step.sentNs + 1 })],
])('quotes no run that has %s before the crash', async (_, change) => {
  const { window } = await windowOf(triggered, 50, 50, (run) => ({
    ...run,
    steps: run.steps.with(3, change(steps[3])),
  }));
  expect(window).toMatchObject({ before: undefined, earlier: undefined, later: undefined });
});

test('finds the next operation if a crash dates the steps of its event back', async () => {
  const eventNs = steps[48].sentNs;
  const repeat = async (spec) => {
    const [{ at, fault, trigger }] = entriesOf(spec);
    const count = steps.findIndex(({ text }) => `io:${text}` === trigger) + 1;
    const made =
      count === 0 ? steps : steps.slice(0, count).map((step) => ({ ...step, sentNs: Math.min(step.sentNs, eventNs) }));
    return {
      steps: made,
      faults: [{ at: count === 0 ? at : eventNs, fault }],
      hasFailed: count === 51,
      hasPassed: count !== 51,
    };
  };
  const spec = withScheduleOf(defaultSpec('etcd', 'set', 1, 3), [triggered]);
  expect(await findCrashWindow(spec, await repeat(spec), repeat)).toMatchObject({
    before: nameOf(51),
    earlier: { distance: 1, passes: true },
    later: { distance: 1, passes: true },
  });
});

const inEpisodes = (...episodes) => ({ ...defaultSpec('etcd', 'set', 1, 3), schedule: { faults: [], episodes } });
const kill = { f: 'kill', nodes: ['n1'] };
const killedAt = (at, moments) => [
  { at, fault: kill },
  { at, fault: { ...kill, moments } },
];

test('gives the crash of an episode a fixed time within that episode, and delays only what has followed it', async () => {
  const crash = `at 0 s kill victim within 50 ms on io:${nameOf(50)}`;
  const spec = inEpisodes(['at 1.049 s end'], [crash, 'at 0 s send 1 op', 'at 0.05 s start all'], ['at 1 s check']);
  const failing = { steps, faults: killedAt(steps[50].sentNs, [`io:${nameOf(50)}`]), episodeEndsNs: [1.049e9] };
  const schedules = [];
  await findCrashWindow(spec, failing, async ({ schedule }) => void schedules.push(schedule));
  const withStartAt = (s) => [['at 1.049 s end'], ['at 0 s send 1 op', `at ${s} s start all`], ['at 1 s check']];
  expect(schedules).toEqual([
    { faults: ['at 2.05 s kill n1'], episodes: withStartAt(1.05) },
    { faults: [`at 1.049 s kill n1 on io:${nameOf(49)}`], episodes: withStartAt(0.05) },
  ]);
});

test('makes no experiment if either of two entries may have injected the crash', async () => {
  const episode = [`at 0 s kill n1 within 50 ms on io:${nameOf(50)}`];
  const failing = { steps, faults: killedAt(steps[50].sentNs, [`io:${nameOf(50)}`]) };
  expect(await findCrashWindow(inEpisodes(episode, episode), failing, () => expect.unreachable())).toBeUndefined();
});
