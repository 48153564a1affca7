import { expect, test } from 'vitest';
import { RecordedSteps } from './recorded-steps.ts';

test('a message that is delivered as a copy and then lost is recorded as one delivery', () => {
  const [first, second] = [1, 2].map((term) => ({ src: 'n1', dest: 'n2', body: { type: 'vote', term } }));
  const recorded = new RecordedSteps();
  recorded.leave(0, first);
  recorded.leave(0, second);
  recorded.act(1, { does: 'deliver', message: first }, true);
  recorded.act(2, { does: 'lose', message: first }, true);
  recorded.act(3, { does: 'deliver', message: second }, true);
  expect(recorded.steps().map(({ at, step }) => [at, step.does, step.message.place])).toEqual([
    [1, 'deliver', 1],
    [3, 'deliver', 1],
  ]);
});
