import { expect, test } from 'vitest';
import { clientsOf } from '../sql/services.ts';
import { isLimit, planned } from '../sql/testing/plans.ts';
import { never } from '../sql/testing/services.ts';
import { cockroachdb } from './system.ts';

test.each([false, true])('one node initializes the cluster and all nodes join it (TLS: %s)', (tls) => {
  const plans = planned(cockroachdb, { tls });
  expect(plans.map((plan) => plan.includes('cockroach init'))).toEqual([true, false, false]);
  for (const plan of plans) {
    expect(plan).toContain('--join=192.0.2.1:26357,192.0.2.2:26357,192.0.2.3:26357');
    expect(plan.includes('--insecure')).toBe(!tls);
  }
});

test('balances returned as strings are added as numbers', async () => {
  const written: unknown[] = [];
  const query = async (statement: string, ...values: unknown[]) => {
    if (statement.startsWith('UPDATE')) written.push(values[0]);
    return { rows: [{ id: '0', balance: '13' }], count: 1 };
  };
  const { bank } = clientsOf({ connect: async () => ({ query, close() {} }), isRolledBack: () => false });
  const client = bank!({} as never);
  await client.invoke({ f: 'transfer', value: { from: 0, to: 1, amount: 5 } }, never);
  expect(written).toEqual([8, 18]);
  expect(await client.invoke({ f: 'read', value: null }, never)).toEqual({ type: 'ok', value: { 0: 13 } });
});

test('transactions are guaranteed to respect real time only without clock faults', () => {
  expect(isLimit(cockroachdb, {}, 'list-append', 'partition', 'lose-unfsynced')).toBe(false);
  expect(isLimit(cockroachdb, {}, 'list-append', 'bump')).toBe(true);
});
