import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const shifts: Scenario = async ({ url, attempt }) => {
  await forIds(2, 0, (doctor) => attempt(() => send('POST', url('app', `/leave?shift=1&doctor=${doctor}`))));
};
