import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../../dev/testing/cases.ts';
import { Keyword } from '../../../history/value.ts';
import { historyOf } from '../../testing/history-of.ts';
import { type Calls, CRASHED } from '../calls.ts';
import { objectsOf } from '../objects.ts';
import { decideQueue, decideUnorderedQueue } from './queue.ts';
import { decideStack } from './stack.ts';
import { Tally } from './testing/agreement.ts';
import { hasOrder } from './testing/all-orders.ts';
import { recordedHistories } from './testing/recorded.ts';
import { type Kind, opNamesOf, sequentialContainer, simulatedContainer } from './testing/simulated-containers.ts';

const decide = { queue: decideQueue, bag: decideUnorderedQueue, stack: decideStack } as const;
const kinds: readonly Kind[] = ['queue', 'bag', 'stack'];

const callsOf = (text: string): Calls => objectsOf(historyOf(text)).calls[0]!;

/** Whether any value was inserted twice. */
function hasRepeats({ f, input }: Calls, kind: Kind): boolean {
  const values = input.filter((_, call) => f[call] === opNamesOf(kind).put);
  return new Set(values).size < values.length;
}

describe.each(kinds)('a %s', (kind) => {
  test('agrees with a brute-force check', () => {
    const tally = new Tally();
    fc.assert(
      fc.property(
        recordedHistories((draw) => simulatedContainer(kind, draw), 10),
        (calls) => {
          const decision = decide[kind](calls);
          tally.expectCorrect(calls, decision, sequentialContainer(kind));
          if (decision !== undefined || hasRepeats(calls, kind)) return;
          expect(kind).toBe('stack');
          expect(calls.fate).toContain(CRASHED);
        },
      ),
      { numRuns },
    );
    tally.expectCoverage(0.05);
  }, 3_600_000);

  test('agrees with a brute-force check on longer histories', () => {
    const outcomes = { true: 0, false: 0 };
    fc.assert(
      fc.property(
        recordedHistories((draw) => simulatedContainer(kind, draw), 50, { processesMax: 3, crashes: [0, 0, 1] }),
        (calls) => {
          const decision = decide[kind](calls);
          const expected = hasOrder(calls, sequentialContainer(kind), 20_000);
          if (decision === undefined || expected === undefined) return;
          outcomes[`${expected}`]++;
          expect(decision.linearizable).toBe(expected);
        },
      ),
      { numRuns: numRuns / 2 },
    );
    expect(outcomes.true).toBeGreaterThan(numRuns / 40);
    expect(outcomes.false).toBeGreaterThan(numRuns / 40);
  }, 3_600_000);

  test('is left undecided if a taken value is ambiguous or an op is unsupported', () => {
    const { put, take } = opNamesOf(kind);
    const once = `0 invoke ${put} 1\n0 ok ${put} 1\n`;
    const taken = `0 invoke ${take}\n0 ok ${take} 1\n`;
    expect(decide[kind](callsOf(once + taken))).toEqual({ linearizable: true });
    expect(decide[kind](callsOf(once + once))).toEqual({ linearizable: true });
    expect(decide[kind](callsOf(once + once + taken))).toBeUndefined();
    expect(decide[kind](callsOf(`${once}0 invoke peek\n0 ok peek 1`))).toBeUndefined();
    for (const empty of [null, 'empty', Keyword.of('empty')]) {
      const calls = callsOf(once + taken);
      expect(decide[kind]({ ...calls, output: [1, empty] })?.linearizable).toBe(false);
      expect(decide[kind]({ ...calls, input: [empty, null] })).toBeUndefined();
    }
  });

  test.each([
    [
      'taken but never inserted',
      (put: string, take: string) => `0 invoke ${take}\n0 ok ${take} 1\n0 invoke ${put} 2\n0 ok ${put} 2`,
      [0],
    ],
    [
      'taken before it was inserted',
      (put: string, take: string) => `0 invoke ${take}\n0 ok ${take} 1\n0 invoke ${put} 1\n0 ok ${put} 1`,
      [0, 1],
    ],
    [
      'taken twice',
      (put: string, take: string) =>
        `0 invoke ${put} 1\n0 ok ${put} 1\n0 invoke ${take}\n0 ok ${take} 1\n0 invoke ${take}\n0 ok ${take} 1`,
      [0, 1, 2],
    ],
    [
      'present when a take found nothing',
      (put: string, take: string) => `0 invoke ${put} 1\n0 ok ${put} 1\n0 invoke ${take}\n0 ok ${take} null`,
      [0, 1],
    ],
    [
      'present when a take found nothing, even if a crashed take removed another',
      (put: string, take: string) =>
        `1 invoke ${take}\n0 invoke ${put} 1\n0 ok ${put} 1\n0 invoke ${put} 2\n0 ok ${put} 2\n0 invoke ${take}\n0 ok ${take} null`,
      [0, 1, 2, 3],
    ],
  ])('reports a value that was %s', (_, text, core) => {
    const { put, take } = opNamesOf(kind);
    expect(decide[kind](callsOf(text(put, take)))).toEqual({ linearizable: false, core });
  });
});

describe('decideQueue', () => {
  test('reports an element that overtook another', () => {
    const text = `0 invoke enqueue 1
      0 ok enqueue 1
      0 invoke enqueue 2
      0 ok enqueue 2
      0 invoke enqueue 3
      0 ok enqueue 3
      0 invoke dequeue
      0 ok dequeue 3`;
    expect(decideQueue(callsOf(text))).toEqual({ linearizable: false, core: [0, 2, 3] });
  });

  test('allows overtaking if there is a crashed dequeue for each overtaken element', () => {
    const before = `1 invoke dequeue
      0 invoke enqueue 1
      0 ok enqueue 1
      0 invoke enqueue 2
      0 ok enqueue 2
      0 invoke enqueue 3
      0 ok enqueue 3
      `;
    const after = `0 invoke dequeue
      0 ok dequeue 3`;
    expect(decideQueue(callsOf(before + after))).toEqual({ linearizable: false, core: [0, 1, 2, 3, 4] });
    expect(decideQueue(callsOf(`${before}2 invoke dequeue\n${after}`))).toEqual({ linearizable: true });
  });
});

describe('decideStack', () => {
  test('reports an element that was popped from below another', () => {
    const text = `0 invoke push 1
      0 ok push 1
      0 invoke push 2
      0 ok push 2
      0 invoke push 3
      0 ok push 3
      0 invoke pop
      0 ok pop 1
      0 invoke pop
      0 ok pop 3`;
    expect(decideStack(callsOf(text))?.linearizable).toBe(false);
  });

  test('lets a crashed pop remove one blocking element', () => {
    const text = `1 invoke pop
      0 invoke push 1
      0 ok push 1
      0 invoke push 2
      0 ok push 2
      0 invoke pop
      0 ok pop 1`;
    expect(decideStack(callsOf(text))).toEqual({ linearizable: true });
  });

  test.each([
    [
      'two blocking elements in succession',
      `9 invoke pop
       0 invoke push 1
       0 ok push 1
       0 invoke push 2
       0 ok push 2
       0 invoke pop
       0 ok pop 1
       0 invoke push 3
       0 ok push 3
       0 invoke push 4
       0 ok push 4
       0 invoke pop
       0 ok pop 3`,
    ],
    [
      'one element before an empty pop and another later',
      `9 invoke pop
       0 invoke push 1
       0 ok push 1
       0 invoke pop
       0 ok pop null
       0 invoke push 3
       0 ok push 3
       0 invoke push 4
       0 ok push 4
       0 invoke pop
       0 ok pop 3`,
    ],
    [
      'two elements, the first of which must be gone before a push',
      `9 invoke pop
       1 invoke push 1
       2 invoke push 2
       1 ok push 1
       1 invoke push 3
       1 ok push 3
       1 invoke pop
       2 ok push 2
       1 ok pop 1
       1 invoke push 4
       1 ok push 4
       1 invoke pop
       2 invoke push 5
       2 ok push 5
       8 invoke pop
       1 ok pop 2
       1 invoke push 6`,
    ],
  ])('does not let one crashed pop remove %s', (_, text) => {
    const calls = callsOf(text);
    expect(hasOrder(calls, sequentialContainer('stack'))).toBe(false);
    expect(decideStack(calls)).toBeUndefined();
  });

  test('includes the crashed pops in the core if there are too few', () => {
    const text = `9 invoke pop
      0 invoke push 1
      0 ok push 1
      0 invoke push 2
      0 ok push 2
      0 invoke push 3
      0 ok push 3
      0 invoke pop
      0 ok pop 1
      9 invoke pop`;
    expect(decideStack(callsOf(text))).toEqual({ linearizable: false, core: [0, 1, 2, 3, 4] });
  });

  test('finds a minimal core in the middle of a long history', () => {
    const steps: string[] = [];
    const call = (f: string, value: number): number =>
      steps.push(`0 invoke ${f} ${f === 'push' ? value : ''}`, `0 ok ${f} ${value}`);
    for (let value = 1; value <= 500; value++) call('push', value);
    for (let value = 500; value > 250; value--) call('pop', value);
    call('push', 501);
    call('pop', 250);
    call('pop', 501);
    for (let value = 249; value > 0; value--) call('pop', value);
    expect(decideStack(callsOf(steps.join('\n')))).toEqual({ linearizable: false, core: [249, 750, 751, 752] });
  });
});
