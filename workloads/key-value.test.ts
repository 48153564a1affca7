import { expect, test } from 'vitest';
import { clients, limit } from '../harness/generators/combinators.ts';
import { observed } from '../harness/generators/ops.ts';
import { defaultSpec } from '../harness/spec/spec.ts';
import { simulate } from '../harness/testing/simulate.ts';
import { keyValueWorkload } from './key-value.ts';

/** Returns the number of writes whose key has had none for longer than a shared key lives. */
function lateWritesWith(options) {
  const spec = { ...defaultSpec('store', 'key-value', 1, 1), options: { reads: '0', ...options } };
  const { generator, watch } = keyValueWorkload.create({ spec, nodeIds: ['n1'] });
  const history = simulate(observed(watch, clients(limit(600, generator))));
  const writes = history.filter(({ type, f }) => type === 'invoke' && f === 'write');
  return writes.filter(({ key }, index) => {
    const previous = writes.slice(0, index).findLastIndex((each) => each.key === key);
    return previous >= 0 && index - previous > 100;
  }).length;
}

test('only --overwrites replaces the values of old keys', () => {
  expect(lateWritesWith({})).toBe(0);
  expect(lateWritesWith({ overwrites: '30' })).toBeGreaterThan(20);
});
