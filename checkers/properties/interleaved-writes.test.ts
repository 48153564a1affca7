import { expect, test } from 'vitest';
import { seeds } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { randomStream } from '../../harness/support/random.ts';
import { History } from '../../history/history.ts';
import { HistoryBuilder } from '../../history/history-builder.ts';
import { interleavedWrites } from './interleaved-writes.ts';

type Txn = readonly (readonly [f: 'r' | 'w', key: number, value: number])[];

/** Checks two concurrent transactions. */
function verdictOn(first: Txn, second: Txn) {
  const builder = new HistoryBuilder();
  const lines = [
    ['invoke', 0, first],
    ['invoke', 1, second],
    ['ok', 0, first],
    ['ok', 1, second],
  ] as const;
  lines.forEach(([type, process, value], index) => {
    builder.push({ index, time: index * 1e6, process, type, f: 'txn', value } as never);
  });
  return interleavedWrites.check(builder.build());
}

test('a write between two writes of another transaction is G0', () => {
  const first: Txn = [
    ['w', 0, 1],
    ['r', 0, 1],
    ['r', 0, 10],
    ['w', 0, 2],
    ['w', 0, 3],
    ['r', 0, 3],
  ];
  const second: Txn = [
    ['r', 0, 1],
    ['w', 0, 10],
    ['r', 0, 3],
    ['w', 0, 11],
  ];
  const verdict = verdictOn(first, second);
  expect(verdict).toMatchObject({ valid: false, findings: [{ kind: 'G0', lines: [2, 3] }, { kind: 'G0' }] });
  expect(verdict.reason).toEqual(mentioning('wrote 1 ', 'later 2', 'process 1', 'wrote 10'));
});

test('consecutive writes and writes to different keys are not G0', () => {
  expect(
    verdictOn(
      [
        ['w', 0, 1],
        ['w', 0, 2],
      ],
      [
        ['r', 0, 2],
        ['w', 0, 3],
        ['w', 0, 4],
      ],
    ).valid,
  ).toBe(true);
  expect(
    verdictOn(
      [
        ['w', 0, 1],
        ['r', 1, 5],
        ['w', 0, 2],
      ],
      [
        ['r', 0, 1],
        ['w', 1, 5],
      ],
    ).valid,
  ).toBe(true);
});

test('finds exactly the executions in which a write lands between two writes of another transaction', () => {
  const tally = { true: 0, false: 0 };
  for (const seed of seeds(100)) {
    const random = randomStream(seed, 'interleaved-writes');
    const transactions = Array.from({ length: random.between(2, 5) }, () => []);
    // Each step reads a key and overwrites it. The steps run serially, or in a shuffled order.
    const serial = transactions.flatMap((_, t) => Array(random.between(1, 3)).fill(t));
    const writers = [[], []];
    for (const t of random.chance(1, 3) ? serial : random.shuffle(serial)) {
      const key = random.below(2);
      transactions[t].push(['r', key, writers[key].length || null], ['w', key, writers[key].push(t)]);
    }
    const isInterleaved = writers.some((order) => order.some((t, i) => order.indexOf(t) < i && order[i - 1] !== t));
    const ops = ['invoke', 'ok'].flatMap((type) =>
      transactions.map((value, process) => ({ process, type, f: 'txn', value, time: 0 })),
    );
    expect(interleavedWrites.check(History.from(ops)).valid, `seed ${seed}`).toBe(!isInterleaved);
    tally[isInterleaved]++;
  }
  expect(Math.min(tally.true, tally.false)).toBeGreaterThan(seeds(100).length / 5);
});
