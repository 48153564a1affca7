import assert from 'node:assert/strict';
import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const prices: Scenario = async ({ url, attempt }) => {
  await forIds(6, 300, async (id) => {
    const read = () => attempt(() => send('GET', url('app', `/price?id=${id}`)));
    const [, saved] = await Promise.all([read(), attempt(() => send('PUT', url('app', `/price?id=${id}&price=20`)))]);
    const shown = await read();
    if (saved && shown) assert.equal(shown, saved, `product ${id} costs ${shown} after a change to ${saved}`);
  });
};
