import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { withScheduleOf } from '../search/site-schedules.ts';
import { compareLogs } from './passing-neighbours.ts';

const spec = withScheduleOf(defaultSpec('etcd', 'set', 1, 3), ['at 1 s kill n1', 'at 2 s start n1']);
const runWith = (...lines) => ({
  faults: [{ at: 1e9 }],
  steps: lines.map((text, index) => ({ kind: 'log', from: 'n1', sentNs: index * 1e9, text })),
});
const failing = runWith('listening for the clients', 'reading the old log', 'dropping a torn entry');
const passing = (...lines) => ({ ...runWith(...lines), hasPassed: true });
const lacksKill = ({ schedule }) => !String(schedule.faults).includes('kill');

test('a line that the fault always causes is not unusual', async () => {
  const repeat = async (changed) => (lacksKill(changed) ? passing() : passing('reading the old log'));
  expect(await compareLogs(spec, failing, [], repeat)).toEqual({
    passingRuns: 4,
    lines: [{ node: 'n1', atNs: 2e9, text: 'dropping a torn entry' }],
  });
});

test('no line is blamed on a fault if a passing run with that fault has it too', async () => {
  const all = failing.steps.map(({ text }) => text);
  const repeat = async (changed) => (lacksKill(changed) ? passing() : passing(...all));
  expect(await compareLogs(spec, failing, [], repeat)).toEqual({ passingRuns: 4, lines: [] });
});

test('runs that fail or have no verdict are not compared', async () => {
  const repeat = async (changed) => (lacksKill(changed) ? undefined : { ...runWith(), hasPassed: false });
  expect(await compareLogs(spec, failing, [], repeat)).toBeUndefined();
});

test('known passing runs make further ones unnecessary', async () => {
  const comparison = await compareLogs(spec, failing, [runWith('reading the old log')], () => expect.unreachable());
  expect(comparison).toMatchObject({ passingRuns: 1, lines: [{ text: 'dropping a torn entry' }] });
});

test('removals that no passing run has are listed once, renames first if there are too many', async () => {
  const files = (...texts) => texts.map((text, i) => ({ kind: 'file', from: 'n1', sentNs: 2e9 + i, text }));
  const steps = files(
    'unlink /log.1',
    'fsync /a',
    'unlink /a',
    'unlink /a',
    'unlink /b',
    'unlink /c',
    'rename /d to /e',
  );
  const { fileOperations } = await compareLogs(spec, { ...failing, steps }, [{ steps: files('unlink /log.2') }]);
  expect(fileOperations.map(({ text }) => text)).toEqual(['unlink /a', 'unlink /b', 'rename /d to /e']);
});
