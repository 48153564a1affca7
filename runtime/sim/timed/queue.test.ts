import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { EventQueue } from './queue.ts';

describe('the event queue', () => {
  test('orders events by time, with ties in insertion order', () => {
    const withdrawn = fc.record({ place: fc.integer({ min: 1, max: 5 }), odd: fc.nat({ max: 1 }) });
    const commands = fc.array(
      fc.oneof({ weight: 9, arbitrary: fc.nat({ max: 20 }) }, fc.constant('pop' as const), withdrawn),
      {
        maxLength: 800,
      },
    );
    fc.assert(
      fc.property(commands, (steps) => {
        const queue = new EventQueue<number>();
        const expected: { time: number; id: number }[] = [];
        let id = 0;
        for (const step of steps) {
          if (step === 'pop') {
            expected.sort((a, b) => a.time - b.time || a.id - b.id);
            const next = expected.shift();
            expect(queue.isDueBefore(next?.time ?? 99)).toBe(false);
            expect(queue.isDueBefore((next?.time ?? 99) + 1)).toBe(next !== undefined);
            expect(queue.pop()).toBe(next !== undefined);
            if (next !== undefined) expect([queue.time, queue.payload]).toEqual([next.time, next.id]);
          } else if (typeof step === 'object') {
            const found = expected.filter(({ id: each }) => each % 2 === step.odd).sort((a, b) => a.id - b.id)[
              step.place - 1
            ];
            const event = queue.removeMatching((_, target) => target === step.odd, step.place);
            expect(event).toEqual(found && { time: found.time, payload: found.id });
            if (found !== undefined) expected.splice(expected.indexOf(found), 1);
          } else {
            expected.push({ time: step, id });
            queue.push(step, 0, id % 2, id++);
          }
          expect(queue.size).toBe(expected.length);
        }
      }),
    );
  });

  test('grows beyond its initial capacity and keeps kind, target, and payload together', () => {
    const queue = new EventQueue<string>();
    for (let i = 0; i < 2000; i++) queue.push((i * 7919) % 2000, i % 5, i, `p${i}`);
    let last = -1;
    while (queue.pop()) {
      expect(queue.time).toBeGreaterThan(last);
      last = queue.time;
      expect(queue.payload).toBe(`p${queue.target}`);
      expect(queue.kind).toBe(queue.target % 5);
    }
    expect(last).toBe(1999);
  });
});

test('an event that is pushed first precedes the others of its time, but not earlier ones', () => {
  const queue = new EventQueue();
  for (const [time, name] of [
    [5, 'a'],
    [5, 'b'],
    [4, 'early'],
    [5, 'c'],
  ])
    queue.push(time, 0, 0, name);
  queue.pushFirst(5, 0, 0, 'first');
  const order = [];
  while (queue.pop()) order.push(queue.payload);
  expect(order).toEqual(['early', 'first', 'a', 'b', 'c']);
});
