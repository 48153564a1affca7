import { expect, test } from 'vitest';
import { totalQueue } from '../../checkers/properties/total-queue.ts';
import { historyOf } from '../../checkers/testing/history-of.ts';
import { summarizeVerdict } from './verdict.ts';

const summaryWith = (end) =>
  summarizeVerdict(
    totalQueue().check(
      historyOf(`
        0 invoke enqueue 1
        0 ok enqueue 1
        1 invoke dequeue null
        1 ${end}
        0 invoke dequeue null
        0 ok dequeue null
      `),
    ),
  );

test('a valid queue verdict counts the elements that crashed dequeues may have taken', () => {
  expect(summaryWith('info dequeue null')).toMatch(/1 acknowledged element.*1 dequeue/);
  expect(summaryWith('ok dequeue 1')).not.toContain('acknowledged element');
});
