/** Tests the MariaDB clients against one local, unclustered server. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { freeEndpoint, invoke, testServices } from '../sql/testing/services.ts';
import { connect, database, mariadbPort } from './connection.ts';
import { galera } from './system.ts';

const isInstalled = spawnSync('mariadbd', ['--version']).status === 0;
if (!isInstalled) console.log('skipped the tests of galera: it is not installed here (apt-get install mariadb-server)');

describe.skipIf(!isInstalled)('galera clients', () => {
  let folder: string;
  let endpoint: Endpoint;
  let server: ChildProcess;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-mariadb-'));
    endpoint = await freeEndpoint(mariadbPort);
    const common = ['--no-defaults', '--user=root', `--datadir=${folder}`, `--tmpdir=${folder}`];
    execFileSync('mariadb-install-db', [...common, '--force', '--skip-test-db'], { stdio: 'ignore' });
    const flags = [
      `--port=${endpoint.ports[mariadbPort]}`,
      `--socket=${folder}/socket`,
      '--bind-address=127.0.0.1',
      '--skip-grant-tables',
      '--sql-mode=STRICT_TRANS_TABLES,PIPES_AS_CONCAT',
    ];
    server = spawn('mariadbd', [...common, ...flags], { stdio: 'ignore' });
    const answers = async (): Promise<boolean> => {
      (await connect(endpoint)).close();
      return true;
    };
    while (!(await answers().catch(() => false))) await sleep(50);
    await galera.setUp!([endpoint], {});
  });
  afterAll(async () => {
    const ended = once(server, 'exit');
    server.kill('SIGKILL');
    await ended;
    rmSync(folder, { recursive: true });
  });

  testServices(galera, () => endpoint);

  test('lose an update at repeatable read unless innodb_snapshot_isolation is on', async () => {
    const both = await Promise.all([connect(endpoint, { database }), connect(endpoint, { database })]);
    const [first, second] = both;
    const write = 'UPDATE registers SET value = ? WHERE id = ?';
    for (const isolated of ['OFF', 'ON']) {
      await second.query(`SET innodb_snapshot_isolation = ${isolated}`);
      await invoke(galera, endpoint, 'register', 'write', 0, isolated);
      const id = JSON.stringify(isolated);
      for (const each of both) {
        await each.query('BEGIN');
        await each.query('SELECT value FROM registers WHERE id = ?', id);
      }
      await first.query(write, '1', id);
      await first.query('COMMIT');
      const lost = second.query(write, '2', id);
      if (isolated === 'ON') await expect(lost).rejects.toThrow('Record has changed since last read');
      else expect(await lost).toMatchObject({ count: 1 });
      await second.query('ROLLBACK');
    }
    for (const each of both) each.close();
  });
});

test('lost updates are a known limitation, and lost transactions are one only without syncing', () => {
  const isLimit = (options: Record<string, string>, property: string, ...faults: string[]): boolean =>
    isKnownLimitation(galera.guaranteesWith!(options, 'txn'), property, faults);
  expect(isLimit({}, 'list-append')).toBe(true);
  expect(isLimit({}, 'bank')).toBe(true);
  expect(isLimit({ innodb_snapshot_isolation: 'ON' }, 'bank', 'pause')).toBe(false);
  expect(isLimit({}, 'set', 'kill', 'partition')).toBe(false);
  expect(isLimit({ innodb_flush_log_at_trx_commit: '0' }, 'set', 'kill')).toBe(true);
  expect(isLimit({}, 'linearizable')).toBe(true);
  expect(isLimit({ wsrep_sync_wait: '7' }, 'linearizable', 'pause')).toBe(false);
});
