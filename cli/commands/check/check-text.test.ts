import { expect, test } from 'vitest';
import { checkAvailability } from '../../../checkers/properties/availability.ts';
import { checkPerf } from '../../../checkers/properties/perf.ts';
import { parseHistory } from '../../../history/read.ts';
import { measurementLines } from './check-text.ts';

const lines = [
  '{"process":0,"type":"invoke","f":"read","value":null,"time":0}',
  '{"process":0,"type":"ok","f":"read","value":1,"time":5000000}',
  '{"process":"nemesis","type":"info","f":"kill","value":["n1"],"time":1000000000}',
  '{"process":"nemesis","type":"info","f":"kill","value":["n1"],"time":1000000001}',
  '{"process":0,"type":"invoke","f":"read","value":null,"time":2000000000}',
  '{"process":0,"type":"fail","f":"read","value":null,"time":2500000000}',
];

test('availability and perf print what they measured', () => {
  const history = parseHistory(lines.join('\n'));
  expect(measurementLines(checkAvailability(history), history)).toMatchSnapshot();
  expect(measurementLines(checkPerf(history), history)[1]).toBe(
    '  read   1     1     0   0.4    5 ms  5 ms  5 ms     5 ms',
  );
});

test('other checkers print no measurements', () => {
  const history = parseHistory(lines.join('\n'));
  expect(measurementLines({ valid: true, keys: 1 }, history)).toEqual([]);
});
