import { expect, test } from 'vitest';
import { describeClusterCause } from './cluster-cause-text.ts';

const describeCrashWindow = (crashWindow) => describeClusterCause({ crashWindow });
const window = { node: 'n2', fault: 'kill', atNs: 1.5e9, after: 'unlink /log', lastLogs: [] };
const moved = (distance, passes) => ({ distance, passes, operation: 'fsync /log.new' });

test('a crash is called the cause if moving it has helped', () => {
  expect(describeCrashWindow({ ...window, earlier: moved(2, true), later: moved(3, false) })).toEqual([
    'Cause: n2 is killed at 1.500 s, directly after:',
    '  unlink /log',
    'Confirmed: the run passes if the crash comes 2 file operations earlier, after:',
    '  fsync /log.new',
    'The run also fails if the crash comes 3 file operations later.',
  ]);
});

test.each([{}, { earlier: moved(3, false), later: moved(1, false) }])('otherwise it is not: %j', (experiments) => {
  const text = describeCrashWindow({ ...window, ...experiments }).join('\n');
  expect(text).toContain('No experiment confirmed');
  expect(text).not.toMatch(/Cause|Confirmed/);
});

test('a log line cannot control the terminal', () => {
  const lines = describeCrashWindow({ ...window, lastLogs: ['\u001b[2Jcleared'] });
  expect(lines.at(-1)).toContain('cleared');
  expect(lines.join()).not.toContain('\u001b');
});

test('a comparison of logs says how many runs it used', () => {
  const logComparison = { passingRuns: 3, lines: [{ node: 'n1', atNs: 2e9, text: 'truncating the log' }] };
  expect(describeClusterCause({ logComparison })).toEqual([
    'Compared with 3 similar runs that pass, only the failing run logs:',
    '  2.000 s n1: truncating the log',
  ]);
});

test('the changes with which a run passes follow its other seeds', () => {
  const passingChanges = [
    { kind: 'fault', fault: 'at 1 s kill n1 n2', replacement: 'at 1 s kill n1' },
    { kind: 'fault', fault: 'at 2 s isolate n3' },
    { kind: 'tuning', setting: 'log-size=4' },
  ];
  expect(describeClusterCause({ variations: { seeds: 3, failingSeeds: 3, passingChanges } })).toEqual([
    'The violation recurs with 3 of 3 other seeds, but the run passes:',
    '  with "at 1 s kill n1" instead of "at 1 s kill n1 n2"',
    '  without "at 2 s isolate n3"',
    '  with the default instead of log-size=4',
  ]);
  expect(describeClusterCause({ variations: { seeds: 2, failingSeeds: 1, passingChanges: [] } })).toEqual([
    'The violation recurs with 1 of 2 other seeds.',
  ]);
});

test('times distinguish the two ends of a window that have the same operation', () => {
  const [earlier, later] = [1.4e9, 1.6e9].map((atNs) => ({ ...moved(2, true), atNs }));
  const text = describeCrashWindow({ ...window, earlier, later }).join('\n');
  expect(text).toMatch(/earlier, at 1.400 s, after:.*later, at 1.600 s, after:/s);
});
