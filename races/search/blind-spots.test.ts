import { expect, test } from 'vitest';
import { post } from './testing/scripted-application.ts';
import { search } from './testing/scripted-search.ts';
import { insert, statement } from './testing/scripted-statements.ts';

test.each([
  ['SELECT max(amount) FROM bids', 1000, 'not-tested'],
  ['SELECT * FROM bids', 1000, 'not-tested'],
  ['SELECT * FROM bids', 0, 'passed'],
])('a random number after %s that grows by %i with each row is %s', async (site, step, status) => {
  const bid = post('/bids', function* ({ boot }) {
    const { database } = yield statement('select', 'bids', { site });
    yield* insert('bids', { amount: step * database.count('bids') + (boot === 'main' ? 1017 : 1042) });
  });
  expect((await search({ requests: [bid] })).pairs).toMatchObject([{ status }]);
});
