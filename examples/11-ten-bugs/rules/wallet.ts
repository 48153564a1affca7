import assert from 'node:assert/strict';
import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const wallet: Scenario = async ({ url, attempt, sql, eventually }) => {
  await forIds(3, 0, () => attempt(() => send('POST', url('app', '/spend?id=1&amount=10'))));
  const query = 'SELECT balance, (SELECT count(*)::int FROM purchases) AS purchases FROM wallets';
  const [row] = await eventually(() => sql('db', query));
  assert.equal(
    row!.balance,
    100 - 10 * row!.purchases,
    `the balance is ${row!.balance} after ${row!.purchases} purchases`,
  );
};
