import { expect, test } from 'vitest';
import { read, sampleFinding, step, write } from '../testing/sample-races.ts';
import { traceOf } from './race-trace.ts';

const trace = (fields) => traceOf({ ...sampleFinding, ...fields }, {});

test('an arrow leads from a read to the write that overtakes it', () => {
  expect(trace({}).arrows).toMatchObject([{ from: 2, to: 7 }]);
  expect(trace({ steps: [read(0), read(1), write(0), write(1)] }).arrows).toMatchObject([{ from: 1, to: 2 }]);
});

test.for([
  ['the requests are serial', { steps: [read(0), write(0), read(1), write(1)] }],
  ['the table is read again', { steps: [read(0), write(1), read(0), write(0)] }],
  ['the write waits for a lock', { steps: [read(0), { ...write(1), waitedForLock: true }, write(0)] }],
  ['the read waits for a lock', { steps: [{ ...read(0), waitedForLock: true }, write(1), write(0)] }],
  ['the writer is unknown', { steps: [read(0), write(undefined), write(0)] }],
  ['only a commit follows', { steps: [read(0), write(0), write(1), step(0, 'COMMIT', { writes: ['accounts'] })] }],
  ['the other only locks', { steps: [read(0), { ...read(1), writes: ['accounts'] }, write(0)] }],
])('there is no arrow if %s', ([, fields]) => {
  expect(trace(fields).arrows).toEqual([]);
});

test('a transaction ends with its commit or a crash, but not at a savepoint', () => {
  const texts = [
    'BEGIN',
    'ROLLBACK TO SAVEPOINT a',
    'commit;',
    'SELECT 1',
    'BEGIN; SELECT 1; COMMIT',
    'START TRANSACTION',
  ];
  const steps = [...texts.map((text) => step(0, text)), step(undefined, '', { kind: 'crash' }), read(0)];
  expect(trace({ steps }).bands.map(({ from, to }) => `${from}-${to}`)).toEqual(['0-2', '4-4', '5-6']);
});

test('a long trace folds the steps that do not concern the difference', () => {
  const noise = Array.from({ length: 30 }, () => step(undefined, 'SELECT 1'));
  const { steps, lanes } = trace({
    steps: [
      ...sampleFinding.steps,
      ...noise,
      step(0, 'SELECT 2', { reads: ['log'], response: 'error: deadlock detected' }),
    ],
  });
  expect(lanes).toHaveLength(3);
  expect(steps.filter(({ isFolded }) => isFolded).map(({ text }) => text)).toEqual(
    [read(1), ...noise].map(({ text }) => text),
  );
});
