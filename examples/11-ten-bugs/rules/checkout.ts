import assert from 'node:assert/strict';
import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const checkout: Scenario = async ({ url, attempt, eventually }) => {
  const paid = await forIds(6, 300, (order) => attempt(() => send('POST', url('app', `/pay?order=${order}`))));
  await eventually(async () => {
    const charges = ((await attempt(() => send('GET', url('payments', '/charges')))) ?? []) as unknown[];
    for (const order of paid) {
      const count = charges.filter((charged) => charged === order).length;
      assert.equal(count, 1, `order ${order} has ${count} charges`);
    }
  });
};
