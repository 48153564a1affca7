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

const time = '2027-01-01T10:00:00';
const order = { id: 1, total: 30, state: 'paid' };

/** Each function returns the rows that one request inserts, by table. The key is the first column, and the order after a stamp. */
test.each([
  ['history', 'a link to a bare stamp', (id) => ({ a: { id, time }, b: { stamp: id, order: 1 } }), []],
  ['history', 'a snapshot with its stamp', (id) => ({ a: { id, by: 'ann' }, b: { stamp: id, ...order } }), ['b']],
  ['duplicate', 'a link that is checked first', (id) => ({ a: { id, time }, b: { stamp: id, order: 1 } }), ['b']],
  ['duplicate', 'a link to a row with content', (id) => ({ a: { id, time, sum: 30 }, b: { a: id, order: 1 } }), []],
  ['duplicate', "a payment with the order's key and total", (n) => ({ a: { n, id: 1, total: 30 } }), []],
  ['duplicate', 'a payment with its own state', (n) => ({ a: { n, ...order, state: 'captured' } }), []],
  ['duplicate', "a credit with a snapshot's number", (id) => ({ a: { id, sum: 30 }, b: { n: id, ...order } }), []],
  ['duplicate', 'a shipment', (id) => ({ a: { id, order: 1, time } }), []],
  ['duplicate', 'a payment with the same columns', (id) => ({ a: { ...order, id, order: 1 } }), []],
  ['duplicate', 'a payment beside a snapshot', (id) => ({ a: { id, sum: 30 }, b: { n: id + 9, ...order } }), []],
  [
    'duplicate',
    "a payment with a snapshot's own number",
    (id) => ({ a: { id, sum: 30, order: 1 }, b: { n: id, ...order } }),
    [],
  ],
])('%s: %s', (symptom, _, rowsOf, reads) => {
  const inserts = [7, 8]
    .flatMap((id) => Object.entries(rowsOf(id)))
    .map(([table, after]) => ({ table, after, key: `[${Object.values(after).slice(0, 'stamp' in after ? 2 : 1)}]` }));
  const update = { table: 'orders', key: '[1]', before: { ...order, state: 'open' }, after: order };
  const suspect = {
    kind: 'state',
    run: { replies: [ok, ok], statements: [{ reads, writes: [] }], changes: [update, ...inserts] },
    nearest: { replies: [ok, ok] },
    differences: Object.keys(rowsOf(0)).map((table) => ({ table, inserted: { actual: 2, serial: 1 }, rows: [] })),
  };
  expect(symptomOf('twice', 'POST /orders', suspect)).toBe(symptom);
});
