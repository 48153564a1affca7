import { PassThrough } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { sampleRun } from '../testing/sample.ts';
import { progressBar, sparkline, startLive } from './live.tsx';
import { ProgressTracker } from './progress.ts';
import { startSearchDisplay } from './search-progress.ts';

// ink draws nothing if CI is set. Real runs use plain progress lines in that case.
vi.hoisted(() => {
  process.env.CI = 'false';
  process.env.CONTINUOUS_INTEGRATION = 'false';
});

test('a sparkline scales from zero to the largest value', () => {
  expect(sparkline([0, 4, 8], 10)).toBe('▁▄█');
});

test('a sparkline shows the latest values that fit', () => {
  expect(sparkline([8, 8, 8, 0, 0], 2)).toBe('▁▁');
});

test('a progress bar always has the requested width', () => {
  expect(progressBar(0.5, 10)).toBe('━━━━━─────');
  expect(progressBar(7, 4)).toBe('━━━━');
});

test('the live view shows time, outcomes, faults, and nodes', async () => {
  const { spec, history } = sampleRun();
  const stream = Object.assign(new PassThrough(), { isTTY: true, columns: 90, rows: 30 });
  let shown = '';
  stream.on('data', (chunk: Buffer) => {
    shown += chunk.toString();
  });
  const tracker = new ProgressTracker(spec);
  for (const op of history.ops) if (op.time <= 7e9) tracker.onOp(op);
  const progress = startLive(stream as unknown as NodeJS.WriteStream, spec);
  tracker.onNode({ node: 'n2', role: 'leader', term: 3, primary: true });
  tracker.onViolation('n1 still had 1, though 2 had replaced it');
  progress.update(tracker.snapshot());
  await vi.waitFor(() => expect(shown).toContain('leader'), 60_000);
  const before = shown.length;
  progress.stop();
  expect(shown.slice(before)).not.toContain('leader');
  for (const text of ['/ 60.0 s', 'ok', 'partition halves', '★ n2 leader 3', ' | n', 'INVALID   n1 still had 1'])
    expect(shown).toContain(text);
});

test('during start-up, the live view shows the wait, and prints a line only once', async () => {
  const { spec } = sampleRun();
  const stream = Object.assign(new PassThrough(), { isTTY: true, columns: 90, rows: 30 });
  const chunks = [];
  stream.on('data', (chunk) => chunks.push(chunk));
  const tracker = new ProgressTracker(spec);
  tracker.onWait('checking db', () => true);
  const progress = startLive(stream as unknown as NodeJS.WriteStream, spec);
  progress.print('a note');
  progress.update(tracker.snapshot(3000));
  await vi.waitFor(() => expect(chunks.join('')).toContain('checking db'), 60_000);
  progress.stop();
  expect(chunks.join('').match(/a note|60\.0/g)).toEqual(['a note']);
});

test('the live search view shows speed, faults, missed coverage points, and findings', async () => {
  const stream = Object.assign(new PassThrough(), { isTTY: true, columns: 90, rows: 30 });
  const chunks = [];
  stream.on('data', (chunk) => chunks.push(chunk));
  const display = await startSearchDisplay(stream, true);
  const counts = {
    rounds: 1,
    shortRuns: 800,
    longRuns: 4,
    simulatedMs: 3_600_000,
    coverageFeatures: 9,
    faults: { kill: 7 },
  };
  display.update({ ...counts, elapsedMs: 30_000, done: 0.5, unreached: ['snapshot'], findings: ['set: lost'] });
  await vi.waitFor(() => expect(chunks.join('')).toContain('set: lost'), 60_000);
  display.stop();
  for (const text of ['1,608 runs', '60 minutes of simulated time', 'kill 7', 'snapshot'])
    expect(chunks.join('')).toContain(text);
});
