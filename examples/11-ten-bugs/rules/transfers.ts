import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const transfers: Scenario = async ({ url, attempt }) => {
  await forIds(4, 0, (id) => attempt(() => send('POST', url('app', `/transfers?from=${id}&to=${id + 4}&amount=10`))));
};
