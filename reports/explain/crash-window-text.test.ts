import { expect, test } from 'vitest';
import { describeCrashWindow } from './crash-window-text.ts';

const window = { node: 'n2', fault: 'kill', atNs: 1.5e9, after: 'unlink /log', lastLogs: [], unusualLogs: [] };
const moved = (distance, passes) => ({ distance, passes, operation: 'fsync /log.new' });

test('a crash is called the cause if moving it has helped', () => {
  expect(describeCrashWindow({ ...window, earlier: moved(2, true), later: moved(3, false) })).toEqual([
    'Cause: n2 is killed at 1.500 s, directly after:',
    '  unlink /log',
    'Confirmed: the run passes if the crash comes 2 file operations earlier, after:',
    '  fsync /log.new',
    'The run also fails if the crash comes up to 3 file operations later.',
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
