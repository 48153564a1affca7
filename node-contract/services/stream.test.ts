import { expect, test } from 'vitest';
import { stream } from './stream.ts';

const txn = { f: 'txn', value: [['poll'], ['send', 'x', 7], ['send', 'y', 8]] };

test('a transaction sends its messages, and returns the polled messages and the new offsets', () => {
  expect(stream.request(txn, 3)).toEqual({
    type: 'process',
    sends: [
      ['x', 7],
      ['y', 8],
    ],
    msg_id: 3,
  });
  const polled = { x: [[4, 1]] };
  expect(stream.outcome(txn, { type: 'process_ok', polled, offsets: [5, 0] })).toEqual({
    type: 'ok',
    value: [
      ['poll', polled],
      ['send', 'x', [5, 7]],
      ['send', 'y', [0, 8]],
    ],
  });
});

test('an abort is fail, while an indefinite error or a missing offset is info', () => {
  const outcomeOf = (reply) => stream.outcome(txn, reply).type;
  expect(outcomeOf({ type: 'error', code: 14, text: '' })).toBe('fail');
  expect(outcomeOf({ type: 'error', code: 13, text: '' })).toBe('info');
  expect(stream.outcome(txn, { type: 'process_ok', polled: {}, offsets: [5] })).toMatchObject({
    type: 'info',
    isNonsense: true,
  });
});

test('subscribe is an empty poll, and other ops behave as in the log service', () => {
  expect(stream.request({ f: 'subscribe', value: [] }, 1)).toEqual({ type: 'poll', offsets: {}, msg_id: 1 });
  expect(stream.outcome({ f: 'subscribe', value: [] }, { type: 'poll_ok', msgs: {} })).toEqual({
    type: 'ok',
    value: [],
  });
  expect(stream.request({ f: 'send', value: [['send', 'x', 7]] }, 2)).toMatchObject({ type: 'send', key: 'x', msg: 7 });
  expect(['subscribe', 'poll', 'send', 'txn'].map(stream.isRead)).toEqual([true, true, false, false]);
});
