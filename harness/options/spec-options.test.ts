import { expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { optionsOf } from '../../engine/options/table.ts';
import { flagOf, specOptions, specOptionTypes, withDefaultOptions, withOptions } from './spec-options.ts';

test('text is decoded into the units and structures that the harness uses', () => {
  const options = {
    'max-outage': '1.5',
    'max-latency': 'p99.9=200ms,max=2000ms',
    kill: 'db, log:x',
    tls: 'true',
    mine: 'x',
  };
  expect(specOptions({ options })).toEqual({
    maxOutageMs: 1500,
    maxLatency: [
      { percentile: 99.9, msMax: 200 },
      { percentile: 100, msMax: 2000 },
    ],
    kill: ['db', 'log:x'],
    tls: true,
  });
  expect(specOptions({ options })).toBe(specOptions({ options }));
});

test('an invalid value is rejected only when it is read', () => {
  const decoded = specOptions({ options: { values: 'mine', reads: '20' } });
  expect(decoded.reads).toBe(20);
  expect(() => decoded.values).toThrow(errorWith('invalid-value', '--values', 'mine'));
});

test('options are written in the format of test.json', () => {
  const spec = { options: { strict: 'true', image: 'a', mine: 'x' } };
  expect(withOptions(spec, { settleMs: 2500, kill: ['a', 'b'], strict: false, image: undefined }).options).toEqual({
    mine: 'x',
    settle: '2.5',
    kill: 'a,b',
  });
  expect(withDefaultOptions(spec, { image: 'b', keyCount: 1 }).options).toEqual({ ...spec.options, 'key-count': '1' });
});

test('the table of options stores exactly these fields, with these flags and types', () => {
  const stored = optionsOf().filter(({ goesTo }) => goesTo === 'spec.options');
  expect(stored.map(({ field, name, type }) => [field, name, type])).toEqual(
    Object.entries(specOptionTypes).map(([field, type]) => [field, flagOf(field), type]),
  );
});
