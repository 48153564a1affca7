import assert from 'node:assert/strict';
import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const thumbnails: Scenario = async ({ url, attempt, eventually }) => {
  const accepted = await forIds(4, 300, (id) => attempt(() => send('POST', url('app', `/images?id=${id}`))));
  await eventually(async () => {
    const done = ((await attempt(() => send('GET', url('app', '/thumbnails')))) ?? []) as unknown[];
    for (const id of accepted) assert.ok(done.includes(id), `image ${id} has no thumbnail`);
  });
};
