import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { invariants } from './invariants.ts';

const nodeIds = ['n1', 'n2', 'n3'];
const version = (server, event, value, seen = {}) => ({ value, dot: [server, event], seen, timeMs: 0 });

/** Runs one invariant against fake nodes. */
class Watch {
  #nodes = nodeIds.map(() => ({
    objects: new Map(),
    touched: null,
    keepsSiblings: true,
    members: nodeIds,
    rootOf: () => 0,
  }));
  #monitor;

  constructor(name) {
    this.#monitor = invariants.find((invariant) => invariant.name === name).monitor(nodeIds);
  }

  /** Sets node `n`'s versions of `x`, and returns the violation, if any. */
  set(n, versions, { isOwn = true, hints = [], root = 0, isDeleted = false, digest = versions.length } = {}) {
    const node = this.#nodes[n - 1];
    const touched = { key: 'x', name: '"x"', range: 0, position: 0, server: '', versions, isOwn, hints, digest };
    Object.assign(node, { touched, rootOf: () => root });
    if (isDeleted) node.objects.delete('x');
    else node.objects.set('x', touched);
    return this.#monitor.observe(n - 1, this.#nodes);
  }

  end(n) {
    this.#nodes[n - 1] = undefined;
  }
}

describe('one-write-a-dot', () => {
  test('detects two writes with the same dot', () => {
    const watch = new Watch('one-write-a-dot');
    expect(watch.set(1, [version('n1.1.0', 1, 7)])).toBeUndefined();
    expect(watch.set(2, [version('n1.1.0', 1, 7)])).toBeUndefined();
    expect(watch.set(1, [version('n1.1.0', 1, 8)])).toEqual(mentioning('"x"', 'write 1 of n1.1.0', 7, 8));
  });

  test('allows reusing a dot that never left its node', () => {
    const watch = new Watch('one-write-a-dot');
    watch.set(1, [version('n1.1.0', 1, 7)]);
    expect(watch.set(1, [version('n1.1.0', 1, 8)])).toBeUndefined();
    expect(watch.set(2, [version('n1.1.0', 1, 8)])).toBeUndefined();
  });
});

test('no-holes detects a later write without the earlier one', () => {
  const watch = new Watch('no-holes');
  const [first, second] = [version('n1.1.0', 1, 7), version('n1.1.0', 2, 8)];
  expect(watch.set(2, [first])).toBeUndefined();
  expect(watch.set(3, [first, second])).toBeUndefined();
  expect(watch.set(3, [version('n1.1.0', 2, 8, { 'n1.1.0': 1 })])).toBeUndefined();
  expect(watch.set(3, [second])).toEqual(mentioning('"x"', 'n3', 'write 1 of n1.1.0'));
});

test('handed-off-is-stored detects the deletion of the only copy', () => {
  const watch = new Watch('handed-off-is-stored');
  const versions = [version('n1.1.0', 1, 7)];
  expect(watch.set(3, versions, { isOwn: false, hints: ['n1'] })).toBeUndefined();
  expect(watch.set(3, versions, { isOwn: false, isDeleted: true })).toEqual(mentioning('n3', 'write 1 of n1.1.0'));
  watch.set(1, [version('n2.1.0', 1, 8, { 'n1.1.0': 1 })]);
  expect(watch.set(3, versions, { isOwn: false, isDeleted: true })).toBeUndefined();
  watch.set(1, []);
  watch.end(2);
  expect(watch.set(3, versions, { isOwn: false, isDeleted: true })).toBeUndefined();
});

test('equal-trees detects equal roots over different versions', () => {
  const watch = new Watch('equal-trees');
  const versions = [version('n1.1.0', 1, 7)];
  watch.set(1, versions, { root: 5 });
  expect(watch.set(2, versions, { root: 5 })).toBeUndefined();
  expect(watch.set(2, [], { root: 6 })).toBeUndefined();
  expect(watch.set(2, [], { root: 5 })).toEqual(mentioning('n2', 'n1'));
});
