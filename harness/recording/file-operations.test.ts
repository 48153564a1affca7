import { expect, test } from 'vitest';
import { fileOperationsOf } from './file-operations.ts';

const ms = 1e6;

/** Each step is a site, or a site with further fields. They are 10 ms apart, and a write to /log serves an op. */
function operationsOf(steps) {
  let servedOps = 0;
  const visits = steps.map((step, index) => {
    const { site, atNs = (index + 10) * 10 * ms, eventNs = atNs, ...fields } = step.site ? step : { site: step };
    if (site === 'write /log') servedOps++;
    const stage = { eventNs, restarts: 0, isInStart: false, servedOps, faults: 0 };
    return { names: [site], kind: 'step', from: 'n1', atNs, stage, ...fields };
  });
  return fileOperationsOf(visits);
}

const writes = (count) => Array(count).fill('write /log');
const merge = ['rename /new to /table', 'fsync /', 'unlink /old', 'fsync /'];

test('an operation is told apart by the previous one that is not routine', () => {
  const operations = operationsOf([...writes(40), merge[0], 'write /log', ...merge.slice(1), ...writes(40)]);
  expect(operations.map(({ site, after, isRoutine }) => [site, after, isRoutine])).toEqual([
    ...Array(3).fill(['write /log', undefined, true]),
    ['rename /new to /table', undefined, false],
    ['write /log', 'rename /new to /table', true],
    ['fsync /', 'rename /new to /table', false],
    ['unlink /old', 'fsync /', false],
    ['fsync /', 'unlink /old', false],
    ['write /log', 'fsync /', true],
  ]);
});

test('many writes between two ops are not routine', () => {
  const operations = operationsOf([...writes(40), ...Array(100).fill('write /snapshot')]);
  expect(operations.findLast(({ site }) => site === 'write /snapshot').isRoutine).toBe(false);
});

test('reads, failed calls, and temporary files are left out', () => {
  expect(operationsOf(['read /a', 'stat /a', { site: 'unlink /a', isFailure: true }, 'write /tmp/a'])).toEqual([]);
});

test('a trigger becomes due after the previous visit that its text matches', () => {
  const [, folder] = operationsOf(['fsync /data/log', 'fsync /data']);
  expect(folder).toMatchObject({ atNs: 110 * ms, dueNs: 100 * ms + 1, skip: 0 });
});

test('a trigger skips the earlier visits of its own event', () => {
  const steps = merge.map((site, index) => ({ site, atNs: (100 + index) * ms, eventNs: 100 * ms }));
  expect(operationsOf(steps).map(({ dueNs, skip }) => [dueNs / ms, skip])).toEqual([
    [50, 0],
    [50, 0],
    [50, 0],
    [50, 1],
  ]);
});

test('a visit with a fault is kept, however many precede it', () => {
  expect(operationsOf([...writes(40), { site: 'write /log', fault: 'kill' }]).at(-1).fault).toBe('kill');
});
