/** Tests the PostgreSQL clients against a local server on loopback. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { AssertionLog, checkAssertions } from '../../../harness/results/assertions.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { freeEndpoint, invoke, never, testServices } from '../sql/testing/services.ts';
import { connect, isolationOption, isRolledBack, postgresPort } from './connection.ts';
import { addToPath } from './installation.ts';
import { postgres } from './system.ts';

const withPath = (command: string): readonly string[] => ['-c', `${addToPath()}; ${command}`];
const isInstalled = spawnSync('sh', withPath('postgres --version')).status === 0;
if (!isInstalled) console.log('skipped the tests of postgres: it is not installed here (apt-get install postgresql)');

/** PostgreSQL refuses to run as root, so use the account that Debian's package creates. */
const identity = () => {
  if (process.getuid?.() !== 0) return {};
  const idOf = (which: string): number => Number(execFileSync('id', [which, 'postgres']));
  return { uid: idOf('-u'), gid: idOf('-g') };
};

describe.skipIf(!isInstalled)('postgres clients', () => {
  let folder: string;
  let endpoint: Endpoint;
  let server: ChildProcess;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-postgres-'));
    endpoint = await freeEndpoint(postgresPort);
    const who = identity();
    if (who.uid !== undefined) chownSync(folder, who.uid, who.gid);
    const script = `initdb --username=postgres --auth=trust --no-locale --no-sync ${folder}/data > /dev/null &&
      exec postgres -D ${folder}/data -p ${endpoint.ports[postgresPort]} -c unix_socket_directories= -c fsync=off`;
    server = spawn('sh', [...withPath(script)], { stdio: 'ignore', cwd: folder, ...who });
    while (!(await postgres.ready!(endpoint, never).catch(() => false))) await sleep(50);
    await postgres.setUp!([endpoint], {});
  });
  afterAll(async () => {
    const ended = once(server, 'exit');
    // An immediate shutdown, which also ends the child processes.
    server.kill('SIGQUIT');
    await ended;
    rmSync(folder, { recursive: true });
  });

  testServices(postgres, () => endpoint);

  test('implement a work queue and sequences', async () => {
    await postgres.setUpService('work-queue', [endpoint], {});
    await invoke(postgres, endpoint, 'work-queue', 'enqueue', 5);
    for (const value of [5, null])
      expect(await invoke(postgres, endpoint, 'work-queue', 'dequeue', null)).toEqual({ type: 'ok', value });
    expect(await invoke(postgres, endpoint, 'unique-ids', 'generate', null)).toEqual({ type: 'ok', value: 2 });
  });

  test('verify the indexes, and report a row that one lacks as a violated assertion', async () => {
    const verify = () => postgres.operations.find(({ name }) => name === 'verify').run(endpoint, never, [endpoint]);
    await verify();
    const { query, close } = await connect(endpoint);
    const setReady = (isReady) =>
      query(`UPDATE pg_index SET indisready = ${isReady} WHERE indrelid = 'damaged'::regclass`);
    await query('CREATE TABLE damaged (id INT PRIMARY KEY)');
    await setReady(false);
    await query('INSERT INTO damaged VALUES (1)');
    await setReady(true);
    close();
    const log = new AssertionLog();
    log.add(await verify().catch((error) => error.asAssertion('verify')), { node: 'n1' }, 0);
    expect(checkAssertions(log.assertions)).toMatchObject({
      valid: false,
      violated: [{ details: expect.stringContaining('damaged_pkey') }],
    });
  });

  test.each(isolationOption.values)('prevent write skew only at serializable: %s', async (isolation) => {
    const both = await Promise.all([connect(endpoint, { isolation }), connect(endpoint, { isolation })]);
    const [first, second] = both;
    for (const id of ['a', 'b']) await invoke(postgres, endpoint, 'register', 'write', 0, id);
    for (const each of both) {
      await each.query('BEGIN');
      await each.query('SELECT value FROM registers WHERE id IN (?, ?)', '"a"', '"b"');
    }
    await first.query('UPDATE registers SET value = ? WHERE id = ?', '1', '"a"');
    await second.query('UPDATE registers SET value = ? WHERE id = ?', '1', '"b"');
    await first.query('COMMIT');
    const refusal = await second.query('COMMIT').then(
      () => undefined,
      (error: unknown) => error,
    );
    if (isolation === 'serializable') expect(isRolledBack(refusal)).toBe(true);
    else expect(refusal).toBeUndefined();
    for (const each of both) each.close();
  });
});

test('write skew is a known limitation below serializable, and so is data loss without synchronous_commit', () => {
  const isLimit = (options: Record<string, string>, property: string, ...faults: string[]): boolean =>
    isKnownLimitation(postgres.guaranteesWith!(options, 'txn'), property, faults);
  expect(isLimit({}, 'list-append', 'kill', 'pause')).toBe(false);
  expect(isLimit({ isolation: 'repeatable-read' }, 'list-append')).toBe(true);
  expect(isLimit({ isolation: 'repeatable-read' }, 'bank', 'kill')).toBe(false);
  expect(isLimit({ isolation: 'read-committed' }, 'bank')).toBe(true);
  expect(isLimit({ synchronous_commit: 'off' }, 'set', 'kill')).toBe(true);
  expect(isLimit({ synchronous_commit: 'off' }, 'set', 'pause')).toBe(false);
});
