import { expect, test } from 'vitest';
import { Interpreter } from '../run/interpreter.ts';
import { simulate, timetable } from '../testing/simulate.ts';
import {
  any,
  clients,
  delay,
  inTurn,
  limit,
  nemesis,
  once,
  phases,
  repeat,
  sequence,
  sleep,
  stagger,
  timeLimit,
} from './combinators.ts';
import { staggerWithBursts } from './time.ts';

const write = { f: 'write', value: 1 };
const alone = { concurrency: 1 };
const times = (...args: Parameters<typeof simulate>) => timetable(simulate(...args)).map(([ms]) => ms);

test('timeLimit counts from its first op', () => {
  const generator = clients(sequence(sleep(100), timeLimit(35, repeat(write))));
  expect(times(generator, alone)).toEqual([100, 110, 120, 130]);
});

test('timeLimit excludes an op exactly at the limit', () => {
  expect(times(clients(timeLimit(20, repeat(write))), alone)).toEqual([0, 10]);
});

test('timeLimit cuts a sleep short', () => {
  const generator = phases(
    timeLimit(30, any(clients(delay(20, repeat(write))), nemesis(repeat({ type: 'sleep', f: 'sleep', value: 1e6 })))),
    clients(limit(1, repeat(write))),
  );
  expect(times(generator, alone)).toEqual([0, 20, 30]);
});

test('an op beyond the limit does not stop other generators that are waiting for a thread', () => {
  const fault = { f: 'fault', value: null };
  const generator = timeLimit(
    100,
    any(clients(repeat(write)), nemesis(sequence(once(fault), delay(500, repeat(fault))))),
  );
  const clientTimes = timetable(simulate(generator, { concurrency: 1, latencyMs: 30 }))
    .filter(([, process]) => process !== 'nemesis')
    .map(([ms]) => ms);
  expect(clientTimes).toEqual([0, 30, 60, 90]);
});

test('an op that is in flight at the limit may complete after it', () => {
  const history = simulate(clients(timeLimit(15, repeat(write))), alone);
  expect(history.at(-1)).toMatchObject({ type: 'ok' });
  expect(history.at(-1)?.time).toBeGreaterThan(15e6);
});

test('delay spaces the ops of all threads evenly', () => {
  expect(times(clients(delay(30, limit(4, repeat(write)))), { concurrency: 5 })).toEqual([0, 30, 60, 90]);
});

test('delay does not catch up on lost time', () => {
  expect(times(clients(delay(30, limit(4, repeat(write)))), { concurrency: 1, latencyMs: 40 })).toEqual([
    0, 40, 80, 120,
  ]);
});

test('stagger has the requested mean, with intervals from 0 to twice that', () => {
  const drawn = simulate(clients(limit(2001, stagger(10, repeat(write)))), { concurrency: 5, latencyMs: 1 })
    .filter((op) => op.type === 'invoke')
    .map((op) => op.time);
  const intervals = drawn.slice(1).map((time, i) => time - (drawn[i] as number));
  const mean = intervals.reduce((sum, interval) => sum + interval, 0) / intervals.length;
  expect(mean / 1e6).toBeGreaterThan(9.5);
  expect(mean / 1e6).toBeLessThan(10.5);
  expect(Math.max(...intervals)).toBeLessThanOrEqual(20e6 + 10);
  expect(Math.max(...intervals)).toBeGreaterThan(19e6);
  expect(Math.min(...intervals)).toBeLessThan(1e6);
});

test('a burst starts an op every millisecond, and leaves the earlier ops as they were', () => {
  const timesOf = (load) => times(clients(timeLimit(3000, load)), { concurrency: 5, latencyMs: 1 });
  const [usual, bursty] = [stagger(200, repeat(write)), staggerWithBursts(200, [2000], repeat(write))].map(timesOf);
  expect(bursty.filter((ms) => ms < 2000)).toEqual(usual.filter((ms) => ms < 2000));
  expect(bursty.filter((ms) => ms >= 2000 && ms < 2020)).toHaveLength(20);
  expect(bursty.filter((ms) => ms > 2021).length).toBeLessThan(15);
});

test('stagger rejects intervals out of range', () => {
  expect(() => stagger(-1, repeat(write))).toThrow(/2,000,000 ms.*-1/);
  expect(() => stagger(3e6, repeat(write))).toThrow(RangeError);
  expect(() => stagger(Number.NaN, repeat(write))).toThrow(RangeError);
});

test('sleep occupies exactly one thread', () => {
  const generator = clients(sequence(sleep(25), limit(4, repeat(write))));
  expect(times(generator, { concurrency: 2 })).toEqual([0, 10, 20, 25]);
});

test("inTurn emits exactly one op per turn, on that turn's node", () => {
  const turns = [undefined, { node: 'n2', ordinal: 1 }, { node: 'n2', ordinal: 1 }, { node: 'n1', ordinal: 2 }];
  let turn = turns[0];
  const interpreter = new Interpreter({
    generator: timeLimit(100, any(clients(inTurn(repeat(write))), nemesis(once({ f: 'fault', value: null })))),
    concurrency: 4,
    nodeIds: ['n1', 'n2'],
    opTimeoutMs: 1000,
    isRead: () => false,
    seed: 1,
    view: { nodeIds: ['n1', 'n2'], stateOf: () => 'running', primaries: () => [], turnOf: () => turn },
  });
  const asked = turns.map((each, i) => {
    turn = each;
    return interpreter
      .next(i * 1e6, [])
      .invoke.filter(({ process }) => process !== 'nemesis')
      .map(({ node }) => node);
  });
  expect(asked).toEqual([[], ['n2'], [], ['n1']]);
});
