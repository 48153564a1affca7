import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../dev/testing/cases.ts';
import { inTimeOrder } from './by-time.ts';
import { validatePairing } from './completions.ts';
import { History } from './history.ts';
import type { Op } from './op.ts';

const op = (process: Op['process'], time: number, type: Op['type'], value = 0): Op => ({
  index: 0,
  time,
  process,
  type,
  f: 'write',
  value,
});

const show = (history: History): string[] =>
  Array.from(history.ops(), ({ process, type, time }) => `${process} ${type} ${time}`);

/** Random interleavings of a few processes whose timestamps never decrease and often repeat. */
const lines: fc.Arbitrary<readonly Op[]> = fc
  .array(fc.array(fc.nat({ max: 2 }), { maxLength: 6 }), { minLength: 1, maxLength: 4 })
  .chain((steps) => {
    const queues = steps.map((gaps, process) => {
      let time = 0;
      return gaps.map((gap, i) => {
        time += gap;
        return op(process, time, i % 2 === 0 ? 'invoke' : 'ok', process * 10 + (i >> 1));
      });
    });
    const turns = queues.flatMap((queue, process) => queue.map(() => process));
    return fc.shuffledSubarray(turns, { minLength: turns.length }).map((order) => {
      const taken = queues.map(() => 0);
      return order.map((process) => queues[process]![taken[process]!++]!);
    });
  });

/** Whether the op invoked on line `a` completes before line `b`. */
const precedes = (history: History, a: number, b: number): boolean =>
  history.completionOf(a) >= 0 && history.completionOf(a) < b;

/** Whether op `a` precedes op `b` by timestamp, or by file order within a process. */
function precedesByTime(history: History, a: number, b: number): boolean {
  const completion = history.completionOf(a);
  if (completion < 0 || a === b) return false;
  if (history.process(a) === history.process(b)) return a < b;
  return history.time(completion) < history.time(b);
}

/** Lists all ordered pairs of ops, identified by value. */
function order(history: History, before: (history: History, a: number, b: number) => boolean): string[] {
  const invocations = [...history.clientInvocations()];
  return invocations
    .flatMap((a) =>
      invocations.filter((b) => before(history, a, b)).map((b) => `${history.value(a)}<${history.value(b)}`),
    )
    .sort();
}

describe('inTimeOrder', () => {
  test('sorts by time, with invocations before simultaneous completions', () => {
    const history = History.from([op(0, 1, 'invoke'), op(0, 5, 'ok'), op(1, 5, 'invoke'), op(1, 6, 'ok')]);
    expect(show(inTimeOrder(history).history)).toEqual(['0 invoke 1', '1 invoke 5', '0 ok 5', '1 ok 6']);
  });

  test('preserves process order if timestamps are equal', () => {
    const history = History.from([
      op(0, 1, 'invoke'),
      op(0, 5, 'ok'),
      op(0, 5, 'invoke'),
      op(0, 9, 'ok'),
      op(1, 5, 'invoke'),
      op(1, 5, 'ok'),
    ]);
    const ordered = inTimeOrder(history);
    expect(show(ordered.history)).toEqual(['0 invoke 1', '1 invoke 5', '0 ok 5', '0 invoke 5', '1 ok 5', '0 ok 9']);
    expect(ordered.relaxed).toBeUndefined();
    expect(Array.from({ length: 6 }, (_, i) => ordered.history.line(i))).toEqual([1, 5, 2, 3, 6, 4]);
  });

  test('adds a relaxed order if no event sequence matches the timestamps', () => {
    const touching = (process: number): Op[] => [
      op(process, 1, 'invoke', process * 10),
      op(process, 5, 'ok', process * 10),
      op(process, 5, 'invoke', process * 10 + 1),
      op(process, 9, 'ok', process * 10 + 1),
    ];
    const history = History.from([...touching(0), ...touching(1)]);
    const { history: strict, relaxed, tied } = inTimeOrder(history);
    expect(tied).toEqual([2, 6]);
    expect(order(history, precedesByTime)).toEqual(['0<1', '10<11']);
    expect(order(strict, precedes)).toEqual(['0<1', '0<11', '10<11']);
    expect(order(relaxed!, precedes)).toEqual([]);
  });

  test('matches the timestamps exactly, or brackets them with a strict and a relaxed order', () => {
    let relaxedOnes = 0;
    fc.assert(
      fc.property(lines, (ops) => {
        const history = History.from(ops);
        validatePairing(history);
        const exact = order(history, precedesByTime);
        const { history: strict, relaxed } = inTimeOrder(history);
        validatePairing(strict);
        const held = order(strict, precedes);
        expect(strict.length).toBe(history.length);
        for (const pair of exact) expect(held).toContain(pair);
        if (relaxed === undefined) {
          expect(held).toEqual(exact);
          return;
        }
        relaxedOnes++;
        const loose = order(relaxed, precedes);
        for (const pair of loose) expect(exact).toContain(pair);
        // Intervals fail only for independent handovers from A to B and from C to D. One of them is then put first.
        const chains = exact.map((pair) => pair.split('<')).filter(([a, b]) => Number(b) === Number(a) + 1);
        const free = chains.flatMap(([a, b]) =>
          chains
            .filter(([c, d]) => a !== c && !exact.includes(`${a}<${d}`) && !exact.includes(`${c}<${b}`))
            .map(([c, d]) => [`${a}<${d}`, `${c}<${b}`]),
        );
        expect(free.length).toBeGreaterThan(0);
        expect(free.every((pairs) => pairs.filter((pair) => held.includes(pair)).length === 1)).toBe(true);
      }),
      { numRuns },
    );
    expect(relaxedOnes).toBeGreaterThan(numRuns / 100);
  });

  test.each([
    [[op(0, Number.NaN, 'invoke')], 'h:1: ordering by time'],
    [[op(0, 5, 'invoke'), op(0, 4, 'ok')], 'h:2: the time goes back to 4, but process 0 was at 5 on line 1'],
    [[op(0, 5, 'invoke'), op(0, 5, 'ok'), op(0, 4, 'invoke')], 'h:3: the time goes back to 4, but'],
    [[op(0, 2 ** 60, 'invoke')], 'h:1: the time 1152921504606847000 is too large to be compared exactly'],
  ])('rejects unusable timestamps', (ops, message) => {
    expect(() => inTimeOrder(History.from(ops), 'h')).toThrow(message);
  });
});
