import { expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { invariants } from './invariants.ts';

const nodeIds = ['n1', 'n2', 'n3'];

/** Returns a function that updates a fake node and returns the invariant's violation, if any. */
function watch(name) {
  const monitor = invariants.find((invariant) => invariant.name === name).monitor(nodeIds);
  const nodes = nodeIds.map(() => ({}));
  return (index, changes) => {
    Object.assign(nodes[index], changes);
    return monitor.observe(index, nodes);
  };
}

const records = (...values) => values.map((value) => ({ client: 'c1', id: value, value }));
const extent = (block, offset, ...values) => ({ block, offset, records: records(...values) });
const received = (...some) => ({ received: extent(...some) });
const acknowledged = (...some) => ({ acknowledged: extent(...some) });
const closed = (block, length) => ({ closed: { block, length } });

test('one-order detects diverging replicas, but accepts shorter ones and other blocks', () => {
  const step = watch('one-order');
  expect(step(1, received(1, 0, 5, 6))).toBeUndefined();
  expect(step(2, received(1, 0, 5))).toBeUndefined();
  expect(step(2, received(2, 0, 7))).toBeUndefined();
  expect(step(2, received(1, 1, 7))).toEqual(mentioning('n3', 'request 7', 'record 1', 'block 1', 'request 6'));
});

test('one-place detects a record that is acknowledged in two blocks', () => {
  const step = watch('one-place');
  expect(step(1, acknowledged(1, 0, 5))).toBeUndefined();
  expect(step(1, acknowledged(1, 0, 5))).toBeUndefined();
  expect(step(2, acknowledged(2, 0, 5))).toEqual(mentioning('request 5', 'block 1', 'block 2'));
});

test('nothing-cut-off detects a truncated record, whether it was acknowledged before or after the close', () => {
  const step = watch('nothing-cut-off');
  expect(step(1, acknowledged(1, 0, 5, 6))).toBeUndefined();
  expect(step(0, closed(1, 2))).toBeUndefined();
  expect(step(0, closed(2, 1))).toBeUndefined();
  expect(step(1, acknowledged(2, 1, 7))).toEqual(mentioning('block 2', 'length 1', 'length 2'));
  const other = watch('nothing-cut-off');
  expect(other(1, acknowledged(1, 0, 5, 6))).toBeUndefined();
  expect(other(0, closed(1, 1))).toEqual(mentioning('block 1', 'length 1', 'length 2'));
});

test('nothing-forgotten detects a name node that restarts without a block', () => {
  const step = watch('nothing-forgotten');
  expect(step(0, { blockCount: 3 })).toBeUndefined();
  expect(step(1, received(2, 0, 5))).toBeUndefined();
  expect(step(0, { blockCount: 2 })).toBeUndefined();
  expect(step(0, { blockCount: 1 })).toEqual(mentioning('n1', 'block 2'));
});
