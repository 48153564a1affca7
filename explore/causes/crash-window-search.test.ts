import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { entriesOf, withScheduleOf } from '../search/site-schedules.ts';
import { findCrashWindow } from './crash-window-search.ts';

const nameOf = (index) => `fsync /${String.fromCharCode(97 + Math.floor(index / 26), 97 + (index % 26))}`;
const steps = Array.from({ length: 100 }, (_, i) => ({
  kind: 'file',
  from: 'n1',
  sentNs: 1e9 + i * 1e6,
  text: nameOf(i),
}));

/** A node makes a hundred file operations, and a crash after one of those from `first` to `last` is a violation. */
async function windowOf(crash, first, last) {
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
  return { window: await findCrashWindow(spec, await repeat(spec), repeat), runs };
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
