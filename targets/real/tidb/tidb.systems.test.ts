import { expect, test } from 'vitest';
import { mainPortOf } from '../../../harness/systems/server-definition.ts';
import { isLimit, planned } from '../sql/testing/plans.ts';
import { isRolledBack } from './connection.ts';
import { tidb } from './system.ts';

const ids = ['tikv1', 'pd1', 'pd2', 'tidb1'];

test('each kind of node has its own port, and knows the placement drivers', () => {
  expect(ids.map((id) => mainPortOf(tidb, id))).toEqual([20160, 2379, 2379, 4000]);
  const [store, driver, , server] = planned(tidb, { ids });
  expect(store).toContain('--pd=192.0.2.2:2379,192.0.2.3:2379 ');
  expect(driver).toContain('--initial-cluster=pd1=http://192.0.2.2:2380,pd2=http://192.0.2.3:2380 ');
  expect(server).toContain('--path=192.0.2.2:2379,192.0.2.3:2379 ');
});

test('with TLS, every node has its key and no URL uses plain HTTP', () => {
  for (const plan of planned(tidb, { ids, tls: true })) {
    expect(plan).toMatch(/^security\.\S+ = ".*node\.key"$/m);
    expect(plan).not.toContain('http://');
  }
});

test('a write conflict is definite, but a timeout and a lost connection are not', () => {
  expect([{ errno: 9007 }, { errno: 9002 }, new Error('lost')].map(isRolledBack)).toEqual([true, false, false]);
});

test('only pessimistic transactions may lose updates', () => {
  expect(isLimit(tidb, {}, 'bank', 'partition', 'kill')).toBe(false);
  expect(isLimit(tidb, { tidb_txn_mode: 'pessimistic' }, 'bank')).toBe(true);
});
