import { expect, test } from 'vitest';
import { isLimit, planned } from '../sql/testing/plans.ts';
import { yugabyte } from './system.ts';

test('there are as many replicas as masters, and tablet servers know them all', () => {
  const masters = '192.0.2.1:7100,192.0.2.2:7100,192.0.2.3:7100';
  for (const plan of planned(yugabyte)) {
    expect(plan).toContain(`--master_addresses=${masters} --replication_factor=3`);
    expect(plan).toContain(`--tserver_master_addrs=${masters}`);
  }
});

test('a node’s certificate is linked under the configured name', () => {
  expect(planned(yugabyte, { tls: true })[1]).toMatch(/\/node\.(192\.0\.2\.2)\.crt\n.*--cert_node_filename=\1 /s);
});

test('an unsynced log tolerates a kill but not a power failure', () => {
  const options = { durable_wal_write: 'false' };
  expect(planned(yugabyte, { options })[0]).toContain('--durable_wal_write=false');
  expect(isLimit(yugabyte, options, 'set', 'kill')).toBe(false);
  expect(isLimit(yugabyte, options, 'set', 'lose-unfsynced')).toBe(true);
  expect(isLimit(yugabyte, {}, 'set', 'lose-unfsynced')).toBe(false);
});
