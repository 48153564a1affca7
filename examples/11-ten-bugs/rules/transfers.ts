import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const transfers: Scenario = async ({ url }) => {
  await forIds(4, 0, (id) => send('POST', url('app', `/transfers?from=${id}&to=${id + 4}&amount=10`)));
};
