import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import * as types from '../../harness/options/value-types.ts';
import { requestedSeeds } from '../spec/seed-range.ts';
import { optionsOf } from './table.ts';

const reader = (type, flag: string) => (text: string, previous?: unknown) => type.parse(text, flag, previous);
const wholeNumber = (flag, what, min, max) => reader(types.integer(what, min, max), flag);
const positiveNumber = (flag, what, max) => reader(types.positiveNumber(what, max), flag);
const milliseconds = (flag, max) => reader(types.duration(max), flag);
const names = (flag) => reader(types.names, flag);
const concurrency = reader(types.concurrency, '--concurrency');
const seed = reader(optionsOf('test').find(({ field }) => field === 'seed')!.type, '--seed');

const bad = ['', ' ', 'abc', '-1', 'NaN', 'Infinity', '0x10', '1,5', '1..2', '１'];

describe('numbers', () => {
  test('integer bounds are inclusive', () => {
    const read = wholeNumber('--nodes', 'nodes', 1, 99);
    expect([read('1'), read('5'), read('99')]).toEqual([1, 5, 99]);
  });

  test.each([...bad, '0', '100', '1.5'])('%j is not a node count', (text) => {
    expect(() => wholeNumber('--nodes', 'nodes', 1, 99)(text)).toThrow(
      errorWith('invalid-value', '--nodes', '1 to 99', JSON.stringify(text)),
    );
  });

  test.each([...bad, '0', '0.0', '1000001', '.'])('%j is not a rate', (text) => {
    expect(() => positiveNumber('--rate', 'ops per second', 1e6)(text)).toThrow(errorWith('invalid-value', '--rate'));
  });

  test('rates may be fractions', () => {
    expect(positiveNumber('--rate', 'ops per second', 1e6)('0.5')).toBe(0.5);
  });

  test('seconds become whole milliseconds', () => {
    const read = milliseconds('--time-limit', 100);
    expect([read('60'), read('0.25'), read('0.001')]).toEqual([60_000, 250, 1]);
  });

  test('durations may have a unit', () => {
    const read = milliseconds('--for', 86_400);
    expect(['60s', '500ms', '5m', '1.5min', '24h'].map((text) => read(text))).toEqual([
      60_000, 500, 300_000, 90_000, 86_400_000,
    ]);
  });

  test.each([...bad, '0', '0.0001', '101', '2m', '5 s', 's', '0.1ms', '1d', '1m30s'])(
    '%j is not a time limit',
    (text) => {
      expect(() => milliseconds('--time-limit', 100)(text)).toThrow(
        errorWith('invalid-value', '--time-limit', 'seconds'),
      );
    },
  );

  test('seeds range from 0 to 2^32-1', () => {
    expect([seed('0'), seed('4294967295')]).toEqual([0, 4294967295]);
    expect(() => seed('4294967296')).toThrow(errorWith('invalid-value', '--seed', '0 to 4294967295', '"4294967296"'));
  });

  test('a seed range must not exceed the largest seed', () => {
    expect(() => requestedSeeds({ seed: 4294967290, runs: 6 })).not.toThrow();
    expect(() => requestedSeeds({ seed: 4294967290, runs: 7 })).toThrow(errorWith('invalid-value', 4294967289));
  });

  function setDefaultSeed(text) {
    vi.stubEnv('FTEST_DEFAULT_SEED', text);
    onTestFinished(() => vi.unstubAllEnvs());
  }

  test('the environment can replace the random seed, but not a given one', () => {
    setDefaultSeed('7');
    expect([requestedSeeds({}).first, requestedSeeds({ seed: 3 }).first]).toEqual([7, 3]);
    setDefaultSeed('seven');
    expect(() => requestedSeeds({})).toThrow(errorWith('invalid-value', 'FTEST_DEFAULT_SEED'));
  });

  test('a random first seed leaves room for all runs', () => {
    setDefaultSeed('');
    for (let i = 0; i < 100; i++) expect(() => requestedSeeds({ runs: 4_000_000_000 })).not.toThrow();
  });
});

describe('concurrency', () => {
  test('is a number, or a number per node', () => {
    expect(concurrency('10')).toBe(10);
    expect(concurrency('2n')).toBe('2n');
  });

  test.each([...bad, '0', '0n', 'n', '2m', '10001'])('%j is rejected', (text) => {
    expect(() => concurrency(text)).toThrow(errorWith('invalid-value', '--concurrency'));
  });
});

describe('names', () => {
  test('are split at commas and deduplicated', () => {
    expect(names('--nemesis')('partition, kill,partition')).toEqual(['partition', 'kill']);
  });

  test('accumulate if the option is repeated', () => {
    expect(names('--nemesis')('kill,pause', ['partition', 'kill'])).toEqual(['partition', 'kill', 'pause']);
  });

  test.each(['', ',', 'a,,b', 'a,'])('%j is rejected', (text) => {
    expect(() => names('--nemesis')(text)).toThrow(errorWith('invalid-value', '--nemesis', 'commas'));
  });
});
