import { expect, test } from 'vitest';
import { step } from '../../races/report/testing/sample-races.ts';
import { laterSteps, sampleCause, sampleSteps } from '../testing/sample-application.ts';
import { laneTraceOf } from './lanes.ts';
import { transactionsIn } from './transactions.ts';

const trace = (steps, cause = undefined) =>
  laneTraceOf({ titles: ['A', 'B', 'C'], steps, cause, isNotable: () => false }, {});

test('a cause is shown with its requests, its transactions, and the faults', () => {
  const { steps } = trace([...sampleSteps, ...laterSteps(30)], sampleCause);
  expect(steps.flatMap(({ isFolded }, index) => (isFolded ? [] : index))).toEqual([
    0, 1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12,
  ]);
  expect(steps[7]).toMatchObject({
    label: '(c) waits for a lock',
    isCause: true,
    lockWait: { to: 8 },
    parameters: ['10', '1'],
  });
});

test('a step without a request is in the lane of its node', () => {
  const { steps, lanes } = trace(['app1', 'app2', 'app1'].map((node) => step(undefined, 'SELECT 1', { node })));
  expect(steps.map(({ lane }) => lanes[lane].split(',')[0])).toEqual(['app1', 'app2', 'app1']);
});

test('parameters stay in the text if it is uncertain where each ends', () => {
  const text = 'INSERT INTO t VALUES ($1, $2) [a, b, c]';
  expect(trace([step(0, text)]).steps[0].text).toBe(text);
});

test('a transaction is not drawn up to a crash if another fault may have ended it', () => {
  const faults = ['fault', 'crash'].map((kind) => step(undefined, '', { kind }));
  expect(transactionsIn([step(0, 'BEGIN'), step(0, 'SELECT 1'), ...faults])).toEqual([{ from: 0, to: 1 }]);
});

test('a short trace folds only the background work of uninvolved nodes', () => {
  const { steps } = trace([
    step(0, 'SELECT 1'),
    step(undefined, 'SELECT 2'),
    step(undefined, 'PING', { node: 'worker1' }),
  ]);
  expect(steps.map(({ isFolded }) => isFolded)).toEqual([false, false, true]);
});
