import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const signup: Scenario = async ({ url }) => {
  await forIds(6, 300, (id) => send('POST', url('app', `/users?id=${id}`)));
};
