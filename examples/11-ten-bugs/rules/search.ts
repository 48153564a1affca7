import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const search: Scenario = async ({ url }) => {
  await forIds(4, 0, (id) => send('POST', url('app', `/articles?title=news-${id}`)));
};
