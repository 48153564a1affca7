import { expect, test } from 'vitest';
import { type Simulation, simulate, timetable } from '../testing/simulate.ts';
import {
  clients,
  each,
  limit,
  map,
  mix,
  nothing,
  once,
  phase,
  repeat,
  sequence,
  sleep,
  untilOk,
} from './combinators.ts';

const write = { f: 'write', value: 1 };
const read = { f: 'read', value: null };
const alone = { concurrency: 1 };
const fs = (generator: Parameters<typeof simulate>[0], simulation: Simulation = alone) =>
  timetable(simulate(clients(generator), simulation)).map(([, , f, value]) => `${f} ${value}`);

test('once emits one op', () => {
  expect(timetable(simulate(clients(once(write)), alone))).toEqual([[0, 0, 'write', 1]]);
});

test('an op without a process goes to any free thread, including the nemesis', () => {
  const history = simulate(repeat(write, 3), { concurrency: 2 });
  expect(new Set(timetable(history).map(([, process]) => process))).toEqual(new Set([0, 1, 'nemesis']));
});

test('an op for a process waits until that process is free', () => {
  const generator = repeat({ ...write, process: 1 }, 2);
  expect(timetable(simulate(generator))).toEqual([
    [0, 1, 'write', 1],
    [10, 1, 'write', 1],
  ]);
});

test('each calls its function for every op until it returns null', () => {
  const generator = each((context) => (context.time < 25_000_000 ? { f: 'tick', value: context.time / 1e6 } : null));
  expect(fs(generator)).toEqual(['tick 0', 'tick 10', 'tick 20']);
});

test('repeat without a count is infinite', () => {
  expect(fs(repeat(write), { ...alone, untilMs: 1000 })).toHaveLength(100);
});

test('sequence does not wait for in-flight ops before it moves on', () => {
  expect(timetable(simulate(clients(sequence(once(write), once(read)))))).toMatchObject([
    [0, expect.anything(), 'write', 1],
    [0, expect.anything(), 'read', null],
  ]);
});

test('sequence skips exhausted generators', () => {
  expect(fs(sequence(nothing, once(write), nothing, nothing, once(read), nothing))).toEqual(['write 1', 'read null']);
});

test('limit counts the ops of all threads', () => {
  expect(timetable(simulate(limit(5, repeat(write)), { concurrency: 3 }))).toHaveLength(5 + 1);
  expect(fs(limit(5, repeat(write)), { concurrency: 3 })).toHaveLength(5);
});

test('map transforms ops but not sleeps', () => {
  const generator = map((op) => ({ ...op, value: 7 }), sequence(sleep(20), once(write)));
  expect(timetable(simulate(clients(generator), alone))).toEqual([[20, 0, 'write', 7]]);
});

test('untilOk stops at the first success', () => {
  let tries = 0;
  const respond = () => ({ type: ++tries === 3 ? ('ok' as const) : ('fail' as const) });
  expect(fs(untilOk(repeat(write)), { ...alone, respond })).toHaveLength(3);
});

test('untilOk ignores the ops of other generators', () => {
  const others = limit(2, repeat({ ...read, process: 0 }));
  const stubborn = untilOk(limit(3, repeat({ ...write, process: 1 })));
  const respond = (op: { f: string }) => ({ type: op.f === 'read' ? ('ok' as const) : ('fail' as const) });
  const history = simulate(mix([others, stubborn]), { respond });
  expect(timetable(history).filter(([, , f]) => f === 'write')).toHaveLength(3);
});

test('phase records both lines immediately, without the runtime', () => {
  const history = simulate(sequence(phase('heal'), clients(once(write))), alone);
  expect(history.slice(0, 2)).toEqual([
    { index: 0, time: 0, process: 'nemesis', type: 'info', f: 'phase', value: 'heal' },
    { index: 1, time: 1, process: 'nemesis', type: 'info', f: 'phase', value: 'heal' },
  ]);
  expect(timetable(history).at(-1)).toEqual([0, 0, 'write', 1]);
});

test('sleeps are not recorded in the history', () => {
  expect(timetable(simulate(clients(sequence(sleep(30), once(write))), alone))).toEqual([[30, 0, 'write', 1]]);
});
