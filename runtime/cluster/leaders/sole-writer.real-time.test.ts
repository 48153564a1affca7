import { expect, test } from 'vitest';
import { SoleWriter } from './sole-writer.ts';

test.for([
  [true, 'n3'],
  [false, undefined],
])('refusals before the first write count only if the cluster was serving: %s', ([isServing, leader]) => {
  const replies = new SoleWriter(3, isServing);
  replies.refused('n1', 1, true);
  replies.refused('n2', 2, true);
  for (const index of [3, 4, 5]) replies.acknowledged('n3', index, true);
  expect(replies.leader).toBe(leader);
});
