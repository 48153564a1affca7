/** Tests the MongoDB clients against a one-member replica set on loopback. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { invoke, testServices } from '../sql/testing/services.ts';
import { mongodPort, runCommand } from './connection.ts';
import { mongodb } from './system.ts';

const isInstalled = spawnSync('mongod', ['--version']).status === 0;
if (!isInstalled) console.log('skipped the tests of mongodb: no mongod is on the path (conda-forge has it as mongodb)');

describe.skipIf(!isInstalled)('mongodb clients', () => {
  let folder: string;
  // Use a unique loopback address, because the replica set's configuration names the default port.
  const host = `127.1.${(process.pid >> 8) & 255}.${process.pid & 255}`;
  const endpoint: Endpoint = {
    node: 'n1',
    host,
    ports: { [mongodPort]: mongodPort },
    address: `${host}:${mongodPort}`,
  };
  let server: ChildProcess;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-mongodb-'));
    const { command = [] } = mongodb.plan({} as Parameters<typeof mongodb.plan>[0]);
    const own = ['--dbpath', folder, '--bind_ip', host, '--setParameter', 'enableTestCommands=1'];
    const flags = command.filter((flag) => !['--dbpath', '/data', '--bind_ip_all'].includes(flag));
    server = spawn('mongod', [...flags, ...own], { stdio: 'ignore' });
    while (!(await runCommand(endpoint, { ping: 1 }).catch(() => false))) await sleep(50);
    await mongodb.setUp!([endpoint], {});
  });
  afterAll(async () => {
    const ended = once(server, 'exit');
    server.kill('SIGKILL');
    await ended;
    rmSync(folder, { recursive: true });
  });

  testServices(mongodb, () => endpoint);

  /** Returns the outcome of an op while a fail point makes `command` fail as `answer` describes. */
  async function answered(command: string, answer: object, ...op: [service: string, f: string, value?: unknown]) {
    const data = { failCommands: [command], ...answer };
    await runCommand(endpoint, { configureFailPoint: 'failCommand', mode: 'alwaysOn', data });
    const outcome = await invoke(mongodb, endpoint, ...op);
    await runCommand(endpoint, { configureFailPoint: 'failCommand', mode: 'off' });
    return outcome.type;
  }

  test('a write fails on a non-primary, and is indeterminate if it was not replicated', async () => {
    const write = ['register', 'write', 1] as const;
    const writeConcernError = { code: 189, errmsg: 'stepped down' };
    expect(await answered('update', { errorCode: 10107 }, ...write)).toBe('fail');
    expect(await answered('update', { errorCode: 11602 }, ...write)).toBe('info');
    expect(await answered('update', { writeConcernError }, ...write)).toBe('info');
    expect(await answered('update', { closeConnection: true }, ...write)).toBe('info');
    expect(await answered('find', { closeConnection: true }, 'register', 'read')).toBe('fail');
  });

  test('a transaction fails before its commit, or if the server does not know it', async () => {
    // Use a separate key each time, because the server keeps uncommitted transactions for a minute.
    const append = (key: number) => ['txn', 'txn', [['append', key, 1]]] as const;
    expect(await answered('update', { closeConnection: true }, ...append(1))).toBe('fail');
    expect(await answered('commitTransaction', { closeConnection: true }, ...append(2))).toBe('info');
    expect(await answered('commitTransaction', { errorCode: 10107 }, ...append(3))).toBe('info');
    expect(await answered('commitTransaction', { errorCode: 251 }, ...append(4))).toBe('fail');
    const read = ['txn', 'txn', [['r', 5, null]]] as const;
    expect(await answered('commitTransaction', { closeConnection: true }, ...read)).toBe('fail');
  });
});

test('mongodb’s guarantees follow its read and write concerns', () => {
  const isLimit = (options: Record<string, string>, property: string, ...faults: string[]): boolean =>
    isKnownLimitation(mongodb.guaranteesWith!(options, 'register'), property, faults);
  expect(isLimit({}, 'linearizable', 'partition', 'kill', 'pause')).toBe(false);
  expect(isLimit({ readConcern: 'majority' }, 'linearizable')).toBe(true);
  expect(isLimit({ readPreference: 'nearest' }, 'linearizable')).toBe(true);
  expect(isLimit({}, 'list-append')).toBe(true);
  expect(isLimit({}, 'bank', 'partition')).toBe(false);
  expect(isLimit({ w: '1' }, 'set', 'partition')).toBe(true);
  expect(isLimit({ w: '1' }, 'set')).toBe(false);
  expect(isLimit({ j: 'false' }, 'set', 'kill')).toBe(true);
});
