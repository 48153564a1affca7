import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { entriesOf, withScheduleOf } from '../space/site-schedules.ts';
import { findUnsyncedWrites } from './unsynced-writes-search.ts';

const seconds = [1, 2, 3];
const spec = withScheduleOf(
  defaultSpec('etcd', 'set', 1, 3),
  seconds.flatMap((s) => [`at ${s} s lose-unfsynced n1`, `at ${s}.5 s start n1`]),
);
const steps = seconds.map((s) => ({
  kind: 'file',
  from: 'n1',
  sentNs: s * 1e9 - 100,
  text: `write ${s}`,
  isLost: true,
}));
const failing = { steps, faults: entriesOf(spec) };

/** The violation needs the power failure at this second. */
const needing = (second) => async (changed) => {
  const faults = entriesOf(changed);
  expect(String(changed.schedule.faults)).toMatch(/lose-unfsynced|restore-disks/);
  const hasFailed = faults.some(({ at, fault }) => at === second * 1e9 && fault.f === 'lose-unfsynced');
  return { steps, faults, hasFailed, hasPassed: !hasFailed };
};

test.each(seconds)('finds the power failure at %i s, and only its own writes', async (second) => {
  expect(await findUnsyncedWrites(spec, failing, [], needing(second))).toMatchObject({
    atNs: second * 1e9,
    count: 1,
    writes: [{ text: `write ${second}` }],
  });
});

test.each([
  [2e9 - 200, 2e9 - 50, 'add 1'],
  [2e9 - 200, 2e9 + 50, undefined],
  [1.6e9, 1.7e9, undefined],
])('an op from %i to %i ns is named only if it was acknowledged around a lost write', async (invokedNs, atNs, text) => {
  const found = await findUnsyncedWrites(spec, failing, [{ node: 'n1', invokedNs, atNs, text: 'add 1' }], needing(2));
  expect(found.acknowledged?.text).toBe(text);
});

test.each([
  ['fails too', { faults: [], hasFailed: true }],
  ['has no verdict', undefined],
  ['comes at another time', { faults: [{ at: 7, fault: { f: 'kill' } }], hasPassed: true }],
])('no write is blamed if the kill %s', async (_, run) => {
  expect(await findUnsyncedWrites(spec, failing, [], async () => run)).toBeUndefined();
});

test('no write is blamed if any change of the timing hides the violation', async () => {
  const repeat = async (changed) => ({ steps, faults: entriesOf(changed), hasPassed: true });
  expect(await findUnsyncedWrites(spec, failing, [], repeat)).toBeUndefined();
});

test('of two simultaneous power failures, the needed one is named', async () => {
  const both = withScheduleOf(spec, ['at 1 s lose-unfsynced n2', 'at 1 s lose-unfsynced n1']);
  const repeat = async (changed) => {
    const hasFailed = String(changed.schedule.faults).includes('lose-unfsynced n1');
    return { steps, faults: entriesOf(changed), hasFailed, hasPassed: !hasFailed };
  };
  expect(await findUnsyncedWrites(both, { steps, faults: entriesOf(both) }, [], repeat)).toMatchObject({
    nodes: ['n1'],
  });
});

const isControl = ({ timeLimitMs }) => timeLimitMs > spec.timeLimitMs;

test.each([
  ['comes later', (kill) => ({ ...kill, at: kill.at + 1 })],
  ['hits another node', (kill) => ({ ...kill, fault: { f: 'kill', nodes: ['n2'] } })],
  ['never fires', () => []],
])('no write is blamed if the kill %s, even if the control run fails', async (_, change) => {
  const repeat = async (changed) => {
    const run = await needing(2)(changed);
    return { ...run, faults: run.faults.flatMap((each) => (each.fault.f === 'kill' ? change(each) : each)) };
  };
  expect(await findUnsyncedWrites(spec, failing, [], repeat)).toBeUndefined();
});

test.each([
  ['is unknown', { hasPassed: false, hasFailed: false }],
  ['has no verdict', undefined],
])('no write is blamed if the control run, which delays the recovery, %s', async (_, control) => {
  let timesMs = [];
  const repeat = async (changed) => {
    timesMs = entriesOf(changed).map(({ at }) => at / 1e6);
    return isControl(changed) ? control : needing(2)(changed);
  };
  expect(await findUnsyncedWrites(spec, failing, [], repeat)).toBeUndefined();
  expect(timesMs).toEqual([1000, 1500, 2000, 2537, 3037, 3537]);
});

test('a power failure that has lost nothing is not blamed', async () => {
  const synced = { ...failing, steps: steps.with(1, { ...steps[1], isLost: false }) };
  expect(await findUnsyncedWrites(spec, synced, [], needing(2))).toBeUndefined();
});

test.each(['kill', 'control'])('the %s run may differ only after the power failure', async (which) => {
  const findWithout = (index) =>
    findUnsyncedWrites(spec, failing, [], async (changed) => ({
      ...(await needing(2)(changed)),
      steps: isControl(changed) === (which === 'control') ? steps.toSpliced(index, 1) : steps,
    }));
  expect(await findWithout(1)).toBeUndefined();
  expect(await findWithout(2)).toBeDefined();
});

test('finds the power failure of an episode', async () => {
  const inEpisode = { ...spec, schedule: { faults: [], episodes: [spec.schedule.faults] } };
  const repeat = ({ schedule }) => needing(2)(withScheduleOf(spec, [...schedule.faults, ...schedule.episodes[0]]));
  expect(await findUnsyncedWrites(inEpisode, failing, [], repeat)).toMatchObject({ atNs: 2e9, count: 1 });
});
