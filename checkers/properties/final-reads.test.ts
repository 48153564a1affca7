import { expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { HistoryBuilder } from '../../history/history-builder.ts';
import { eventualCounter } from './eventual-counter.ts';
import { finalReads } from './final-reads.ts';
import { set } from './set.ts';

type Line = readonly [process: number | 'nemesis', type: string, f: string, value: unknown];

const historyOf = (lines: readonly Line[]) => {
  const builder = new HistoryBuilder();
  lines.forEach(([process, type, f, value], index) => {
    builder.push({ index, time: index * 1e6, process, type, f, value } as never);
  });
  return builder.build();
};
const phase: Line = ['nemesis', 'info', 'phase', 'final-reads'];
const added: readonly Line[] = [
  [0, 'invoke', 'add', 1],
  [0, 'ok', 'add', 1],
  [1, 'invoke', 'add', 2],
  [1, 'info', 'add', 2],
];

test('each final read must contain all acknowledged elements and those of other final reads', () => {
  const shown = (first: readonly number[], second: readonly number[]) =>
    finalReads.check(
      historyOf([
        ...added,
        phase,
        phase,
        [0, 'invoke', 'read', null],
        [2, 'invoke', 'read', null],
        [0, 'ok', 'read', first],
        [2, 'ok', 'read', second],
      ]),
    );
  expect(shown([1], [1])).toMatchObject({ valid: true, finalReadCount: 2 });
  expect(shown([1, 2], [2, 1])).toMatchObject({ valid: true });
  expect(shown([], [1])).toMatchObject({ valid: false, missing: [1] });
  expect(shown([1, 2], [1])).toMatchObject({ valid: false, missing: [2] });
});

test('is invalid if every final read fails', () => {
  const verdict = finalReads.check(
    historyOf([...added, phase, phase, [0, 'invoke', 'read', null], [0, 'fail', 'read', null]]),
  );
  expect(verdict).toMatchObject({ valid: false, reason: mentioning('no final read', '1 invoked') });
});

test('is unknown without final reads', () => {
  expect(finalReads.check(historyOf(added)).valid).toBe('unknown');
});

test('a counter is checked against the reads of the last phase, not earlier ones', () => {
  const counted = (last: number) =>
    eventualCounter.check(
      historyOf([
        [0, 'invoke', 'read', null],
        [0, 'ok', 'read', 0],
        ...added,
        phase,
        phase,
        [2, 'invoke', 'read', null],
        [2, 'ok', 'read', last],
      ]),
    ).valid;
  expect([counted(1), counted(3), counted(2)]).toEqual([true, true, false]);
});

test('a set has lost an element if any read of the final round misses it', () => {
  const asks = (process: number): Line => [process, 'invoke', 'read', null];
  const lacks: Line = [0, 'ok', 'read', []];
  const has: Line = [2, 'ok', 'read', [1]];
  const verdictOf = (...lines: Line[]) => set.check(historyOf([...added, ...lines]));
  expect(verdictOf(phase, phase, asks(0), asks(2), lacks, has)).toMatchObject({ valid: false, lost: [1] });
  expect(verdictOf(asks(0), lacks, asks(2), has)).toMatchObject({ valid: false, lost: [1] });
  const secondRound: Line[] = [asks(0), [0, 'ok', 'read', [1]], asks(2), has];
  expect(verdictOf(phase, phase, asks(0), lacks, asks(2), has, ...secondRound)).toMatchObject({ valid: true });
});
