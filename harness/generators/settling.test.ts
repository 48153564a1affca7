import { describe, expect, test } from 'vitest';
import type { Op } from '../../history/op.ts';
import { clients, eachThread, once, phases } from '../generators/combinators.ts';
import { simulate, timetable } from '../testing/simulate.ts';
import { keepingEvents, untilConverged, untilRoundsAgree } from './settling.ts';

const reads = clients(eachThread(once({ f: 'read', value: null })));

/** Runs rounds in which each thread reads once. `answer` gives the value for a round (from 1) and a process. */
function rounds(answer: (round: number, process: number) => number | undefined, haste?): Op[] {
  const asked = new Map<unknown, number>();
  return simulate(keepingEvents(untilRoundsAgree(reads, 20_000, 10_000, haste)), {
    respond(op) {
      const thread = (op.process as number) % 2;
      const round = (asked.get(thread) ?? 0) + 1;
      asked.set(thread, round);
      const value = answer(round, thread);
      return value === undefined ? { type: 'fail' } : { type: 'ok', value };
    },
  });
}

const begun = (history: readonly Op[]): number[] => [
  ...new Set(timetable(history.filter(({ f }) => f === 'read')).map(([ms]) => Math.round(ms / 1000))),
];

describe('reads are repeated', () => {
  test('until two rounds agree, half the time limit apart', () => {
    expect(begun(rounds(() => 1))).toEqual([0, 10]);
    expect(begun(rounds((round) => Math.min(round, 2)))).toEqual([0, 10, 20]);
  });

  test('while two nodes disagree', () => {
    expect(begun(rounds((round, thread) => (round === 1 ? thread : 7)))).toEqual([0, 10, 20]);
  });

  test('but rounds that differ only in their failed reads are no divergence', () => {
    const ofTwoKeys = clients(phases(...[0, 1].map((key) => once({ f: 'read', key, value: null }))));
    let count = 0;
    const respond = () => (++count === 4 ? { type: 'fail' } : { type: 'ok', value: 1 });
    const history = simulate(untilRoundsAgree(ofTwoKeys, 20_000), { respond });
    expect([count, history.at(-1).f]).toEqual([6, 'read']);
  });

  test('until the deadline, which is then recorded in the history', () => {
    const history = rounds((round) => round);
    expect(begun(history)).toEqual([0, 10, 20]);
    expect(history.at(-1)).toMatchObject({ process: 'nemesis', f: 'phase', value: 'not-converged' });
  });
});

describe('a short pause', () => {
  const check = (history) => ({ valid: history.value(history.length - 1) === 3 });
  const haste = { pauseMs: 1000, checkers: [{ name: 'ends with 3', check }] };

  test('doubles until two rounds agree', () => {
    expect(begun(rounds(() => 3, haste))).toEqual([0, 1]);
    expect(begun(rounds((round) => Math.min(round, 3), haste))).toEqual([0, 1, 3, 7]);
  });

  test('never ends a run that would be invalid', () => {
    expect(begun(rounds(() => 1, haste))).toEqual([0, 1, 10]);
    expect(begun(rounds((round) => (round < 3 ? 1 : 3), haste))).toEqual([0, 1, 10, 20]);
    expect(begun(rounds((round) => round, haste))).toEqual([0, 1, 3, 7, 10, 20]);
  });

  test('does not end a run whose reads have failed', () => {
    const history = rounds((round) => (round < 3 ? undefined : 3), { ...haste, checkers: [] });
    expect(begun(history)).toEqual([0, 1, 3, 7]);
  });
});

test('the runtime is asked to wait only if it reports that the nodes diverge', () => {
  const settling = (hasConverged?: () => boolean) =>
    simulate(phases(untilConverged(5000), reads), { view: { hasConverged } }).filter(({ f }) => f === 'settle');
  expect(settling(() => true)).toEqual([]);
  expect(settling(undefined)).toEqual([]);
  expect(settling(() => false)).toMatchObject([{ value: { f: 'settle', withinMs: 5000 } }, { f: 'settle' }]);
});
