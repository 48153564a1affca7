import { expect, test } from 'vitest';
import { unavoidableCallsIn } from './outside-calls.ts';

function calls(path, actual, serial) {
  const side = actual > serial ? 'actual' : 'serial';
  const row = { columns: [], before: null, actual: null, serial: null, [side]: { method: 'POST', path, body: {} } };
  return { table: 'api', inserted: { actual, serial }, rows: Array(Math.abs(actual - serial)).fill(row) };
}

const column = (name) => ({
  table: 'orders',
  inserted: { actual: 0, serial: 0 },
  rows: [{ columns: [name], before: {}, actual: { [name]: 'a' }, serial: { [name]: 'b' } }],
});

test.each([
  ['a mail just before the crash', [calls('/mail', 2, 1)], 1, 'repeated-call'],
  ["the same with the service's id", [calls('/mail', 2, 1), column('message_id')], 1, 'repeated-call'],
  ['the same with other data', [calls('/mail', 2, 1), column('total')], 1, 'finding'],
  ['a mail that a commit has followed', [calls('/mail', 2, 1)], 0, 'finding'],
  ['several mails', [calls('/mail', 6, 3)], 3, 'repeated-batch'],
  ['a mail that is otherwise not sent', [calls('/mail', 1, 0)], 1, 'finding'],
  ['a charge', [calls('/charges', 2, 1)], 1, 'finding'],
  ['a notice of a payment', [calls('/hooks/payment', 2, 1)], 1, 'repeated-call'],
  ['one lost mail', [calls('/mail', 0, 1)], 0, 'lost-call'],
  ['two lost mails', [calls('/mail', 0, 2)], 0, 'finding'],
  ['a lost mail whose row is stuck', [calls('/mail', 0, 1), column('state')], 0, 'finding'],
  ['a lost shipment', [calls('/shipments', 0, 1)], 0, 'finding'],
])('%s', (_, differences, unrecordedCalls, expected) => {
  const result = unavoidableCallsIn(differences, 'crash', { unrecordedCalls, hasCommitted: true });
  expect(result?.rest.length === 0 ? result.code : 'finding').toBe(expected);
});

test('a mail is lost work if the queue has dropped its task', () => {
  expect(
    unavoidableCallsIn([calls('/mail', 0, 1)], 'crash', { unrecordedCalls: 0, hasCommitted: false }),
  ).toBeUndefined();
});
