/** Tests a schedule's steps on individual messages and timers in the timed simulator. */
import { describe, expect, test } from 'vitest';
import { createRegistry } from '../../../engine/registry.ts';
import { unrecorded } from '../../../harness/run/memory-journal.ts';
import { resolveTest } from '../../../harness/run/resolved-test.ts';
import { runTest } from '../../../harness/run/run.ts';
import { defaultSpec } from '../../../harness/spec/spec.ts';
import { simRuntime } from './runtime.ts';

const registry = createRegistry();
const base = { ...defaultSpec('raft', 'register', 3, 3), timeLimitMs: 1500 };

/** Runs a schedule and returns each message's fate, the timer events, and the history. */
async function traced(schedule) {
  const [flights, timers] = [[], []];
  const trace = {
    stepped: (atNs, node, event) => event.type === 'timer' && timers.push(`${atNs} ${node} ${event.name}`),
    left: (leftNs, message, dueNs) => flights.push({ leftNs, message, dueNs }),
    ended(endNs, message, dueNs, fate) {
      const flight = flights.find((one) => one.message === message && one.dueNs === dueNs && one.fate === undefined);
      Object.assign(flight, { endNs, fate });
    },
  };
  const spec =
    schedule === undefined ? base : { ...base, schedule: { file: '', faults: [], options: [], ...schedule } };
  const { history } = await runTest(resolveTest(spec, registry), simRuntime(), { ...unrecorded, trace });
  return { flights, timers, history: [...history.ops()].map((op) => JSON.stringify(op)) };
}

const seconds = (ns) => (ns / 1e9).toFixed(9);
const usual = await traced();
/** The index of a message between two nodes that leaves after the first election and is in flight for over 2 ms. */
const number = usual.flights.findIndex(
  ({ leftNs, dueNs, message: { src, dest } }) => leftNs > 0.9e9 && dueNs - leftNs > 2e6 && src !== dest,
);
const { leftNs, dueNs, message } = usual.flights[number];
const alike = usual.flights
  .slice(0, number)
  .filter(
    ({ message: { src, dest, body }, endNs }) =>
      src === message.src && dest === message.dest && body.type === message.body.type && endNs > leftNs + 1000,
  );
const words = `${message.src}>${message.dest} ${message.body.type}${alike.length === 0 ? '' : ` ${alike.length + 1}`}`;
const given = async (does, by = '') => {
  const run = await traced({ steps: [`at ${seconds(leftNs + 1000)} s ${does} ${words}${by}`] });
  return run.flights
    .slice(number)
    .filter(
      (flight) =>
        flight.message.body.type === message.body.type &&
        flight.leftNs <= leftNs + 1000 &&
        flight.message.dest === message.dest &&
        flight.message.src === message.src,
    );
};

describe('a message', () => {
  test.each([
    ['lose', '', [{ dueNs, endNs: leftNs + 1000, fate: 'lost' }]],
    ['deliver', '', [{ dueNs, endNs: leftNs + 1000, fate: 'arrived' }]],
    [
      'copy',
      '',
      [
        { dueNs, endNs: leftNs + 1000, fate: 'arrived' },
        { dueNs, endNs: dueNs, fate: 'arrived' },
      ],
    ],
    [
      'delay',
      ' by 30 ms',
      [
        { dueNs, fate: 'delayed' },
        { dueNs: dueNs + 30e6, endNs: dueNs + 30e6, fate: 'arrived' },
      ],
    ],
  ])('is affected by the step %s', async (does, by, expected) => {
    expect(await given(does, by)).toMatchObject(expected);
  });
});

test('a timer fires at the time that the schedule gives', async () => {
  const { timers } = await traced({ steps: ['at 1.2 s fire n2 election', 'at 1.2 s fire n2 nothing'] });
  expect(timers).toContain('1200000000 n2 election');
  expect(usual.timers).not.toContain('1200000000 n2 election');
});

test("a schedule's additions do not change the earlier history", async () => {
  const { history } = await traced({
    faults: ['at 1.2 s isolate n1'],
    addedOps: ['at 1.1 s client 2 write 1000 of "mine"'],
    steps: ['at 1.15 s lose n1>n2 append-entries', 'at 1.15 s sync n1'],
  });
  const same = history.findIndex((line, i) => line !== usual.history[i]);
  expect(JSON.parse(history[same])).toMatchObject({ time: 1.1e9, process: 2, f: 'write', value: 1000, key: 'mine' });
  expect(history.some((line) => JSON.parse(line).f === 'partition')).toBe(true);
});

test('in-order has no effect without any-order, which shrinking may have removed', async () => {
  const { flights } = await traced({ faults: ['at 1 s in-order'] });
  expect(flights.length).toBeGreaterThan(0);
});
