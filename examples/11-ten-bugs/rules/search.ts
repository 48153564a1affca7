import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const search: Scenario = async ({ url, attempt }) => {
  await forIds(4, 0, (id) => attempt(() => send('POST', url('app', `/articles?title=news-${id}`))));
};
