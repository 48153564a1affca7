import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { manyRuns as numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import type { History } from '../../history/history.ts';
import type { Value } from '../../history/value.ts';
import { historyOf } from '../testing/history-of.ts';
import { type PlainOp, plainOps, type RandomOp, randomHistories } from './testing/random-histories.ts';
import {
  type ClientRequest,
  type Draw,
  type SimulatedObject,
  simulatedHistories,
} from './testing/simulated-histories.ts';
import { totalQueue } from './total-queue.ts';

const checkTotalQueue = (history, options = {}) => totalQueue(options).check(history);

const check = (text: string) => checkTotalQueue(historyOf(text));

describe('the total-queue checker', () => {
  // From `total-queue-test` in Jepsen's checker_test.clj.
  test('reports recovered elements', () => {
    const verdict = check(`
      1 invoke enqueue 1
      2 invoke enqueue 2
      2 ok     enqueue 2
      3 invoke dequeue
      3 ok     dequeue 1
      3 invoke dequeue
      3 ok     dequeue 2
    `);
    expect(verdict).toEqual({
      valid: true,
      attemptCount: 2,
      acknowledgedCount: 1,
      okCount: 2,
      unexpectedCount: 0,
      unexpected: [],
      duplicatedCount: 0,
      duplicated: [],
      missingCount: 0,
      missing: [],
      lostCount: 0,
      recoveredCount: 1,
      recovered: [1],
      crashedCount: 0,
      drained: false,
      findings: [],
    });
  });

  const pathological = `
    1 invoke enqueue "hung"
    2 invoke enqueue "enqueued"
    2 ok     enqueue "enqueued"
    3 invoke enqueue "dup"
    3 ok     enqueue "dup"
    5 invoke dequeue
    5 ok     dequeue "wtf"
    6 invoke dequeue
    6 ok     dequeue "dup"
    7 invoke dequeue
    7 ok     dequeue "dup"
  `;

  test('reports lost, unexpected, and duplicated elements', () => {
    const verdict = check(`${pathological}\n8 invoke dequeue\n8 ok dequeue null`);
    expect(verdict).toMatchObject({
      valid: false,
      reason: mentioning('lost (1)', 'unexpected (1)', '"enqueued"', '0.2 s', '1.2 s'),
      attemptCount: 3,
      acknowledgedCount: 2,
      okCount: 1,
      lostCount: 1,
      missing: ['enqueued'],
      unexpected: ['wtf'],
      duplicated: ['dup'],
      recoveredCount: 0,
      drained: true,
    });
    expect(verdict.findings).toMatchObject([
      {
        kind: 'duplicated',
        lines: [3, 8, 10],
        sentence: mentioning('"dup"', '0.8 s', '1 s'),
      },
      {
        kind: 'unexpected',
        lines: [5, 6],
        sentence: mentioning('Process 5', '"wtf"', '0.6 s'),
      },
      { kind: 'lost', lines: [1, 2, 11, 12] },
    ]);
  });

  test('does not report a loss that a crashed dequeue can explain', () => {
    const verdict = check(
      `4 invoke dequeue\n${pathological.replace('"wtf"', '"hung"')}\n8 invoke drain\n8 ok drain []`,
    );
    expect(verdict).toMatchObject({ valid: true, missing: ['enqueued'], lostCount: 0, crashedCount: 1 });
  });

  test('does not report a loss if the element may still be in the queue', () => {
    const text = '0 invoke enqueue 1\n0 ok enqueue 1';
    expect(check(text)).toMatchObject({
      valid: 'unknown',
      reason: mentioning('1 element', 'never drained'),
    });
    expect(check(`1 invoke drain\n${text}\n1 ok drain []`)).toMatchObject({ valid: true, missing: [1], lostCount: 0 });
    expect(check(`${text}\n1 invoke drain\n1 ok drain []`)).toMatchObject({ valid: false, lostCount: 1 });
  });

  test('counts a drain as many dequeues', () => {
    const text =
      '0 invoke enqueue 1\n0 ok enqueue 1\n0 invoke enqueue 2\n0 ok enqueue 2\n1 invoke drain\n1 ok drain [2,1,3]';
    expect(check(text)).toMatchObject({ valid: false, okCount: 2, unexpected: [3] });
  });

  test('is unknown if a crashed drain may have taken the missing elements', () => {
    const text = '0 invoke enqueue 1\n0 ok enqueue 1\n2 invoke drain\n2 info drain\n1 invoke drain\n1 ok drain []';
    expect(check(text)).toMatchObject({ valid: 'unknown', missing: [1], crashedCount: 1 });
  });

  test('reports an element dequeued before its enqueue as unexpected', () => {
    expect(check('1 invoke dequeue\n1 ok dequeue 1\n0 invoke enqueue 1\n0 ok enqueue 1')).toMatchObject({
      valid: false,
      unexpected: [1],
      reason: mentioning('unexpected (1)', 'Process 1', '0.1 s', '0.2 s'),
    });
  });

  test('rejects duplicates if delivery must be exactly once', () => {
    const text = '0 invoke enqueue 1\n0 ok enqueue 1\n1 invoke drain\n1 ok drain [1,1]';
    expect(check(text)).toMatchObject({ valid: true, duplicatedCount: 1 });
    expect(checkTotalQueue(historyOf(text), { exactlyOnce: true }).valid).toBe(false);
  });

  const element = fc.integer({ min: 0, max: 3 });
  const madeUp: fc.Arbitrary<RandomOp> = fc.oneof(
    { weight: 3, arbitrary: element.map((value): RandomOp => ({ f: 'enqueue', value, result: value })) },
    { weight: 3, arbitrary: fc.option(element).map((result): RandomOp => ({ f: 'dequeue', value: null, result })) },
    {
      weight: 1,
      arbitrary: fc.array(element, { maxLength: 3 }).map((result): RandomOp => ({ f: 'drain', value: null, result })),
    },
  );

  test('agrees with counting element by element', () => {
    const tally = { true: 0, false: 0, unknown: 0, lost: 0 };
    fc.assert(
      fc.property(randomHistories(madeUp, 24), fc.boolean(), (history, exactlyOnce) => {
        fc.pre(plainOps(history).some(({ ends }) => ends === 'ok'));
        const expected = byTrying(history, exactlyOnce);
        const verdict = checkTotalQueue(history, { exactlyOnce });
        expect(verdict).toMatchObject(expected);
        tally[`${verdict.valid}`]++;
        if (expected.lostCount > 0) tally.lost++;
      }),
      { numRuns },
    );
    for (const count of Object.values(tally)) expect(count).toBeGreaterThan(numRuns / 100);
  });

  test('accepts a queue that retains its elements', () => {
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedQueue(draw, 0), 24),
        ({ history }) => {
          expect(totalQueue({ exactlyOnce: true }).check(history).valid).toBe(true);
        },
      ),
      { numRuns },
    );
  });

  test('detects lost elements if no dequeue crashed', () => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedQueue(draw, 3), 24),
        ({ history, object }) => {
          const ops = plainOps(history);
          const isLost = ops.some(
            ({ f, ends, input }) => f === 'enqueue' && ends === 'ok' && object.lost.has(input as number),
          );
          const verdict = totalQueue().check(history);
          if (ops.every(({ f, ends }) => f === 'enqueue' || ends !== 'info')) {
            expect(verdict.valid).toBe(!isLost);
            if (isLost) convicted++;
          } else if (!isLost) expect(verdict.valid).toBe(true);
        },
      ),
      { numRuns },
    );
    expect(convicted).toBeGreaterThan(numRuns / 10);
  });
});

/** Simulates a bag that may appear empty when it is not, and may drop acknowledged enqueues. */
class PlayedQueue implements SimulatedObject {
  readonly last: readonly ClientRequest[] = [{ f: 'drain', value: null }];
  readonly lost = new Set<number>();
  readonly #inside: number[] = [];
  #fresh = 0;
  readonly #draw: Draw;
  readonly #faults: number;

  constructor(draw: Draw, faults: number) {
    this.#draw = draw;
    this.#faults = faults;
  }

  ask(): ClientRequest {
    return this.#draw(2) === 0 ? { f: 'dequeue', value: null } : { f: 'enqueue', value: this.#fresh++ };
  }

  apply({ f, value }: ClientRequest): Value {
    if (f === 'drain') return this.#inside.splice(0);
    if (f === 'dequeue') return this.#inside.splice(this.#draw(this.#inside.length + 1), 1)[0] ?? null;
    if (this.#draw(16) < this.#faults) this.lost.add(value as number);
    else this.#inside.push(value as number);
    return value;
  }
}

function byTrying(history: History, exactlyOnce: boolean) {
  const ops = plainOps(history);
  const enqueues = ops.filter(({ f, ends }) => f === 'enqueue' && ends !== 'fail');
  const takes = ops.filter(({ f, ends }) => f !== 'enqueue' && ends === 'ok');
  const crashed = ops.filter(({ f, ends }) => f !== 'enqueue' && ends === 'info');
  const outOf = ({ f, output }: PlainOp): readonly Value[] =>
    f === 'drain' ? (output as readonly Value[]) : output === null ? [] : [output];
  const drains = takes.filter(({ f, output }) => f === 'drain' || output === null);

  let unexpectedCount = 0;
  let duplicatedCount = 0;
  let recoveredCount = 0;
  const missing: number[] = [];
  for (const value of [0, 1, 2, 3]) {
    const tries = enqueues.filter(({ input }) => input === value);
    const begun = Math.min(...tries.map(({ began: startLine }) => startLine));
    const acknowledged = tries.filter(({ ends }) => ends === 'ok').map(({ ended }) => ended);
    const out = takes.flatMap((take) =>
      outOf(take)
        .filter((one) => one === value)
        .map(() => take.ended),
    );
    const early = out.filter((line) => line < begun).length;
    const known = out.length - early;
    unexpectedCount += early;
    duplicatedCount += Math.max(0, known - tries.length);
    recoveredCount += Math.max(0, Math.min(known, tries.length) - acknowledged.length);
    missing.push(...acknowledged.sort((a, b) => a - b).slice(known));
  }
  const lastDrain = Math.max(-1, ...drains.map(({ began: startLine }) => startLine));
  const gone = missing.filter((line) => line < lastDrain).length;
  const lostCount = crashed.some(({ f }) => f === 'drain') ? 0 : Math.max(0, gone - crashed.length);
  const isWrong = lostCount > 0 || unexpectedCount > 0 || (exactlyOnce && duplicatedCount > 0);
  const isUnknown = missing.length > 0 && drains.length === 0;
  return {
    valid: isWrong ? false : isUnknown ? 'unknown' : true,
    unexpectedCount,
    duplicatedCount,
    recoveredCount,
    missingCount: missing.length,
    lostCount,
  };
}
