import { expect, test } from 'vitest';
import { checkAvailability } from '../../../checkers/properties/availability.ts';
import { checkPerf } from '../../../checkers/properties/perf.ts';
import { parseHistory } from '../../../history/read.ts';
import { measuresOf } from './check-measures.ts';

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
  expect(measuresOf(checkAvailability(history), history)).toEqual([
    '  50.0 % of ops were ok (1).',
    '  The longest time in which none was: 500 ms, lines 5 to 6.',
    '  after            for    share  ok  fail  info',
    '  the beginning    1 s  100.0 %   1     0     0',
    '  kill           1.5 s    0.0 %   0     1     0',
  ]);
  expect(measuresOf(checkPerf(history), history)[1]).toBe('  read   1     1     0   0.4    5 ms  5 ms  5 ms     5 ms');
});

test('a checker that judges has no measures', () => {
  const history = parseHistory(lines.join('\n'));
  expect(measuresOf({ valid: true, keys: 1 }, history)).toEqual([]);
});
