/** Compares dotted version vectors with explicit causal histories, which are plain sets of events. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { contextOf, lastEventOf, latest, mergeVersions } from './versions.ts';

const version = (value, dot, seen = {}, timeMs = 0) => ({ value, dot, seen, timeMs });

test('two writes through one server are concurrent if neither client had seen the other', () => {
  const [one, other] = [version(1, ['a', 1]), version(2, ['a', 2])];
  expect(mergeVersions([one], [other])).toEqual([one, other]);
  const both = version(3, ['b', 1], contextOf([one, other]));
  expect(mergeVersions([one, other], [both])).toEqual([both]);
  expect(mergeVersions([both], [one])).toEqual([both]);
  expect(lastEventOf('a', [both])).toBe(2);
});

test('the latest write wins, and ties are broken consistently', () => {
  const [one, other] = [version(1, ['a', 1], {}, 5), version(2, ['b', 1], {}, 5)];
  expect(latest([one], [other])).toEqual(latest([other], [one]));
  expect(latest([one], [version(3, ['a', 2], {}, 4)])).toEqual([one]);
  expect(latest([], [one])).toEqual([one]);
});

/** Replicas write, read, and sync at random. The oracle tracks each version's full causal history. */
test('keeps the same versions as explicit causal histories', () => {
  const replica = fc.constantFrom('a', 'b', 'c');
  const step = fc.record({
    does: fc.constantFrom('write', 'read', 'send'),
    at: replica,
    to: replica,
    client: fc.nat(2),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const histories = new Map();
      const stores = { a: [], b: [], c: [] };
      const events = { a: new Set(), b: new Set(), c: new Set() };
      const clients = [0, 1, 2].map(() => ({ context: {}, seen: new Set() }));
      for (const [value, { does, at, to, client }] of steps.entries()) {
        if (does === 'read') {
          const seen = new Set(stores[at].flatMap((each) => [each.value, ...histories.get(each.value)]));
          clients[client] = { context: contextOf(stores[at]), seen };
        } else if (does === 'write') {
          const { context, seen } = clients[client];
          histories.set(value, seen);
          const added = version(value, [at, lastEventOf(at, stores[at]) + 1], context);
          stores[at] = mergeVersions(stores[at], [added]);
          events[at] = new Set([...events[at], ...seen, value]);
        } else {
          stores[to] = mergeVersions(stores[to], stores[at]);
          events[to] = new Set([...events[to], ...events[at]]);
        }
        for (const name of ['a', 'b', 'c']) {
          const all = [...events[name]];
          const left = all.filter((event) => !all.some((other) => histories.get(other).has(event)));
          expect(stores[name].map((each) => each.value).sort()).toEqual(left.sort());
        }
      }
    }),
  );
});
