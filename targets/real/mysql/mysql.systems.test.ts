import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { ftest } from '../../../cli/testing/ftest.ts';
import { isThorough } from '../../../dev/testing/cases.ts';
import { whyNoNamespaces } from '../../../runtime/testing/namespaces.ts';
import { isLimit, planned } from '../sql/testing/plans.ts';
import { findServer } from './installation.ts';
import { mysql } from './system.ts';

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'ftest-mysql-')));
afterAll(() => rmSync(folder, { recursive: true }));

test('MariaDB is not mistaken for MySQL, even if it comes first on the PATH', () => {
  const [debian, own] = [join(folder, 'debian'), join(folder, 'own')];
  for (const each of [debian, own]) mkdirSync(each);
  writeFileSync(join(debian, 'mariadbd'), '');
  symlinkSync('mariadbd', join(debian, 'mysqld'));
  writeFileSync(join(own, 'mysqld'), '');
  expect(findServer(debian)).toBeUndefined();
  expect(findServer(`${debian}:${own}`)).toBe(join(own, 'mysqld'));
});

test('only the first node accepts writes, and with TLS all nodes require it', () => {
  const plans = planned(mysql, { tls: true });
  expect(plans.map((plan) => /--super-read-only=(\w+)/.exec(plan)?.[1])).toEqual(['OFF', 'ON', 'ON']);
  for (const plan of plans) expect(plan).toContain('--require-secure-transport=ON');
});

test.each([
  [{ isolation: 'repeatable-read' }, 'bank', 'pause'],
  [{ reads: 'replica' }, 'linearizable', 'partition'],
  [{ innodb_flush_log_at_trx_commit: '0' }, 'set', 'kill'],
  [{ innodb_flush_log_at_trx_commit: '2' }, 'set', 'lose-unfsynced'],
  [{ sync_binlog: '0' }, 'set', 'lose-unfsynced'],
])('%o gives up %s under %s, which the defaults guarantee', (options, property, fault) => {
  expect(isLimit(mysql, options, property, fault)).toBe(true);
  expect(isLimit(mysql, {}, property, fault)).toBe(false);
});

test.runIf(isThorough)('a partitioned replica serves stale reads', { timeout: 300_000 }, async ({ skip }) => {
  skip(findServer() === undefined, 'no mysqld of MySQL is on the path (conda-forge has it as mysql-server)');
  skip(whyNoNamespaces !== undefined, `namespaces need ${whyNoNamespaces}`);
  const line =
    'mysql --runtime namespace --workload register --target-option reads=replica --nemesis partition --partition primaries --time-limit 15 --seed 1';
  const { code, stdout } = await ftest([...line.split(' '), '--expect', 'limit'], { cwd: folder });
  expect(stdout).toMatch(/✗ linearizable.*✓ recovery/s);
  expect(code).toBe(0);
});
