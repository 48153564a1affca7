import { expect, test } from 'vitest';
import { sampleCause } from '../../reports/testing/sample-application.ts';
import { traceOf } from './race-trace.ts';
import { read, sampleFinding, step } from './testing/sample-races.ts';

const trace = (fields) => traceOf({ ...sampleFinding, ...fields }, {});

test('only the conflicts of a cause have arrows', () => {
  expect(trace({ cause: undefined }).arrows).toEqual([]);
  expect(trace({ cause: sampleCause }).arrows).toEqual(sampleCause.conflicts);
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
    [read(0), read(1), ...noise].map(({ text }) => text.replace(' [1]', '')),
  );
});
