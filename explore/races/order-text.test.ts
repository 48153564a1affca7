import { expect, test } from 'vitest';
import { describeOrder } from './order-text.ts';

function explain(response) {
  const statement = (request, fields) => ({ kind: 'statement', text: '', request, ...fields });
  const steps = [
    statement(0, { reads: ['logins'] }),
    statement(0, { reads: ['seats'] }),
    { kind: 'hold', text: 'UPDATE seats SET owner = $1 [ann]', writes: ['seats'] },
    statement(1, { writes: ['logins'] }),
    statement(1, { writes: ['seats'], response }),
    { kind: 'reply', request: 1 },
    { kind: 'release' },
  ];
  return describeOrder({ form: 'twice', requests: ['POST /a', 'POST /a'] }, 0, steps, []);
}

test('names the table of the held statement instead of an incidental one', () => {
  expect(explain('UPDATE 1')).toEqual([
    "One request reads seats, and is delayed before `UPDATE seats SET owner = 'ann'`.",
    'Meanwhile the other writes seats and finishes.',
  ]);
});

test.each(['UPDATE 0', 'error: deadlock detected'])('a statement that gets %s is not called a write', (response) => {
  expect(explain(response)[1]).toBe('Meanwhile the other starts and finishes.');
});
