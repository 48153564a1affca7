import { expect, test } from 'vitest';
import { symptomOf } from './symptom-of.ts';

const [ok, refused, error] = ['ok', 'refused', 'error'].map((kind) => ({ kind }));

function suspectOf(table, [actual, serial], second) {
  const statements = [{ protocol: 'http', reads: [], writes: ['mail'] }];
  return {
    kind: 'state',
    run: { replies: [ok, ok], statements, changes: [{ table: 'orders', before: {}, after: {} }] },
    nearest: { replies: [ok, second] },
    differences: [{ table, inserted: { actual, serial }, rows: [] }],
  };
}

test.each([
  ['repeated-effect', 'POST', 'mail', [2, 1], ok],
  ['other-data', 'POST', 'mail', [1, 0], ok],
  ['duplicate', 'POST', 'journal_entries', [2, 1], refused],
  ['duplicate', 'POST', 'blogs', [2, 1], ok],
  ['duplicate', 'DELETE', 'refunds', [2, 1], refused],
  ['missed-refusal', 'POST', 'audits', [2, 1], refused],
  ['other-data', 'POST', 'orders', [0, 0], error],
  ['other-data', 'POST', 'training_sessions', [0, 0], ok],
  ['other-data', 'POST', 'orders', [2, 1], null],
  ['session', 'POST', 'django_session', [0, 0], ok],
  ['history', 'POST', 'OrderHistory', [2, 1], ok],
  ['double-deletion', 'DELETE', 'audits', [2, 1], refused],
])('%s: a %s in %s with %j new rows', (symptom, method, ...difference) => {
  expect(symptomOf('twice', `${method} /orders`, suspectOf(...difference))).toBe(symptom);
});
