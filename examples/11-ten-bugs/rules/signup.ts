import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const signup: Scenario = async ({ url, attempt }) => {
  await forIds(6, 300, (id) => attempt(() => send('POST', url('app', `/users?id=${id}`))));
};
