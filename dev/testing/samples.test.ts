import fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { chooseSample, currentSample, describeCase } from './samples.js';

afterEach(() => vi.unstubAllEnvs());

const count = fc.integer({ min: 1, max: 40 });

test('each sample has the requested size, and consecutive samples cover every case', () => {
  fc.assert(
    fc.property(count, count, fc.nat(), (total, size, first) => {
      const samples = Array.from({ length: Math.ceil(total / size) }, (_, i) => chooseSample(total, size, first + i));
      for (const sample of samples) expect(new Set(sample).size).toBe(Math.min(total, size));
      expect(new Set(samples.flat())).toEqual(new Set(Array(total).keys()));
    }),
  );
});

test('FTEST_SAMPLE selects one sample or every case', () => {
  const sampleWith = (value) => {
    vi.stubEnv('FTEST_SAMPLE', value);
    return chooseSample(4, 2, currentSample());
  };
  expect(sampleWith('0')).toEqual([0, 2]);
  expect(sampleWith('7')).toEqual([1, 3]);
  expect(sampleWith('all')).toEqual([0, 1, 2, 3]);
  expect(() => sampleWith('some')).toThrow('FTEST_SAMPLE is some');
});

test('a case is named by its text or its number', () => {
  const cases = [7, ['kill', 3], { summary: 'A bug.', name: 'early-ack' }, { nodes: 3 }];
  expect(cases.map(describeCase)).toEqual(['7', 'kill', 'early-ack', 'case 4']);
});
