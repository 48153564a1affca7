import { expect, test } from 'vitest';
import { describeTable } from './difference-text.ts';

test('shows the fields of JSON in Base64, except for credentials', () => {
  const [actual, serial] = [1, 2].map((visits) => ({
    data: btoa(`{"visits":${visits},"api_key":"made-up-${visits}"}`),
  }));
  const fields = ['api_key', 'visits'].map((name) => ['data', name]);
  const rows = [{ columns: ['data'], fields, before: null, actual, serial }];
  const text = describeTable({ table: 'prefs', inserted: { actual: 0, serial: 0 }, rows }, 'serially');
  expect(text).toBe('data.visits is 1; serially, 2');
});
