import { expect, test } from 'vitest';
import type { Body } from './message.ts';
import { Outbox } from './outbox.ts';

const message: Body = { type: 'promise' };
const sent = { type: 'send', to: 'n2', body: message };
const appended = { type: 'append', log: 'log', entries: [1] } as const;

test('a message waits for earlier writes, but not for later ones', () => {
  const out = new Outbox();
  out.send('n2', message);
  out.write(appended);
  out.write(appended);
  out.send('n2', message);
  out.send('n2', message);
  expect(out.take()).toEqual([sent, appended, appended, { type: 'sync' }, sent, sent]);
});

test('trailing writes are synced, and an empty step has no effects', () => {
  const out = new Outbox();
  out.write(appended);
  expect(out.take()).toEqual([appended, { type: 'sync' }]);
  expect(out.take()).toEqual([]);
});

test('consecutive saves of a key are merged into one put, ahead of later effects', () => {
  const out = new Outbox();
  out.save('term', 1);
  out.save('term', 2);
  out.write(appended);
  out.save('term', 3);
  out.send('n2', message);
  out.save('term', 4);
  const put = (value: number) => ({ type: 'put', key: 'term', value });
  expect(out.take()).toEqual([put(2), appended, put(3), { type: 'sync' }, sent, put(4), { type: 'sync' }]);
});

test('saves of two keys are both written, in order', () => {
  const out = new Outbox();
  out.save('a', 1);
  out.save('b', 2);
  const put = (key: string, value: number) => ({ type: 'put', key, value });
  expect(out.take()).toEqual([put('a', 1), put('b', 2), { type: 'sync' }]);
});

test("sendAhead does not wait for the step's writes", () => {
  const out = new Outbox();
  out.save('term', 1);
  out.sendAhead('n2', message);
  expect(out.take()).toEqual([sent, { type: 'put', key: 'term', value: 1 }, { type: 'sync' }]);
});

test('a lazy write does not cause a sync', () => {
  const out = new Outbox();
  out.writeLazily(appended);
  out.send('n2', message);
  out.setTimer('tick', 5);
  out.setTimer('election', 150, 300);
  out.clearTimer('tick');
  out.cover('seen');
  out.log('text');
  expect(out.take()).toEqual([
    appended,
    sent,
    { type: 'set-timer', name: 'tick', minMs: 5, maxMs: 5 },
    { type: 'set-timer', name: 'election', minMs: 150, maxMs: 300 },
    { type: 'clear-timer', name: 'tick' },
    { type: 'mark', name: 'seen' },
    { type: 'log', text: 'text' },
  ]);
});
