import { expect, test } from 'vitest';
import type { RecordedMessages } from '../../harness/recording/message-log.ts';
import { arrivalOf, messageOfProblem } from './message-order.ts';

const messages = {
  sentUs: [0, 0, 0, 1000, 9000],
  tookUs: [0, 1000, -1, 5000, 0],
  sentMeanwhile: [0, 2, 0, 0, 0],
  op: [4, -1, -1, 6, 8],
} as unknown as RecordedMessages;
const problem = { label: '', startMs: 0, endMs: 0, impossibleOp: -1, missedWrite: -1 };

test('the diagram opens at the last message of the evidence within its window', () => {
  expect(messageOfProblem(messages, { ...problem, ops: [4, 6, 8], atMs: 7 })).toBe(3);
  expect(messageOfProblem(messages, { ...problem, ops: [4, 6], impossibleOp: 4, atMs: 7 })).toBe(0);
});

test('without ops, it opens at the last message that had arrived', () => {
  expect(messageOfProblem(messages, { ...problem, ops: [], atMs: 2 })).toBe(1);
});

test('a message arrives after those that were sent meanwhile and pass the filter', () => {
  expect([
    arrivalOf(messages, [0, 1, 2, 3, 4], 1),
    arrivalOf(messages, [1, 3, 4], 0),
    arrivalOf(messages, [1, 4], 0),
  ]).toEqual([3, 1, 0]);
});
