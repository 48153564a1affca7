import { expect, test } from 'vitest';
import { History } from '../history/history.ts';
import { invocations, partsOf, runScripted } from './testing/scripted.ts';

/** A correct fake service with one consumer group. Every ninth op gets no reply. */
function logsWithGroup() {
  const held = new Map();
  const processed = new Map();
  let count = 0;
  const append = ([, key, message]) => {
    const log = held.get(key) ?? [];
    held.set(key, log);
    return ['send', key, [log.push(message) - 1, message]];
  };
  const from = (key, offset) =>
    (held.get(key) ?? []).slice(offset, offset + 3).map((message, i) => [offset + i, message]);
  const pollAll = (offsets) =>
    Object.fromEntries(Object.entries(offsets).map(([key, offset]) => [key, from(key, offset)]));
  return ({ f, value }) => {
    if (f === 'assign' || f === 'subscribe') return { type: 'ok' };
    if (++count % 9 === 0) return { type: f === 'poll' ? 'fail' : 'info' };
    if (f === 'send') return { type: 'ok', value: value.map(append) };
    if (f === 'poll') return { type: 'ok', value: [['poll', pollAll(value[0][2])]] };
    const polled = pollAll(Object.fromEntries([...held.keys()].map((key) => [key, processed.get(key) ?? 0])));
    for (const [key, messages] of Object.entries(polled))
      processed.set(key, (processed.get(key) ?? 0) + messages.length);
    return { type: 'ok', value: [['poll', polled], ...value.slice(1).map(append)] };
  };
}

const { load, final } = runScripted('stream', { ops: 2000, respond: logsWithGroup() });

test('each process subscribes before its first transaction', () => {
  const subscribed = new Set();
  for (const { f, type, process } of load) {
    if (f === 'subscribe' && type === 'ok') subscribed.add(process);
    if (f === 'txn') expect(subscribed).toContain(process);
  }
  const sizes = new Set(invocations(load).flatMap(({ f, value }) => (f === 'txn' ? [value.length] : [])));
  expect([...sizes].sort()).toEqual([1, 2, 3]);
});

test('a correct service gives a valid history', async () => {
  const { streamWorkload } = await import('./stream.ts');
  const { defaultSpec } = await import('../harness/spec/spec.ts');
  const { checkers } = streamWorkload.create({ spec: defaultSpec('log-broker', 'stream', 1), nodeIds: ['n1'] });
  const history = History.from([...load, ...final]);
  expect(checkers.map((checker) => [checker.name, checker.check(history).valid])).toEqual([
    ['kafka', true],
    ['processed-once', true],
  ]);
});

test('recovery requires a client to subscribe and then commit a transaction', () => {
  const { probes } = partsOf('stream');
  expect(probes.slice(-2).map(({ f }) => f)).toEqual(['subscribe', 'txn']);
});
