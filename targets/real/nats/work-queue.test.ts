import { expect, test } from 'vitest';
import { pull } from './work-queue.ts';

/** A server whose counter of pending messages is 0, and whose consumer has delivered 21 messages. */
function serverWith(lastSeq, undelivered) {
  const message = (body, code) => ({ data: code ? '' : 'x', json: () => body, headers: { code }, respond() {} });
  return {
    async request(subject, payload) {
      if (subject.includes('STREAM.INFO')) return message({ state: { last_seq: lastSeq } });
      if (subject.includes('CONSUMER.INFO'))
        return message({ num_pending: 0, num_ack_pending: 0, delivered: { stream_seq: 21 } });
      if (JSON.parse(payload).no_wait) return message(null, 404);
      return undelivered === undefined ? message(null, 408) : message(undelivered);
    },
  };
}

test.for([
  ['a message that the counter omits is dequeued', 22, 19, 19],
  ['the queue is empty if a waiting pull gets nothing either', 22, undefined, null],
  ['no pull waits if the consumer has reached the end of the stream', 21, 19, null],
])('%s', async ([, lastSeq, undelivered, value]) => {
  expect(await pull(serverWith(lastSeq, undelivered))).toEqual({ type: 'ok', value });
});
