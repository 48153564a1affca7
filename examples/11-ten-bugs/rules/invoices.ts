import assert from 'node:assert/strict';
import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const invoices: Scenario = async ({ url, attempt }) => {
  const numbers = await forIds(10, 150, () => attempt(() => send('POST', url('app', '/invoices'))));
  assert.equal(new Set(numbers).size, numbers.length, `the invoices have the numbers ${numbers.join(', ')}`);
};
