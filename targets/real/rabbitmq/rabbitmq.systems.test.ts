/** Tests the RabbitMQ clients against one local node. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { reachAmong } from '../../../harness/systems/reach.ts';
import type { Endpoint, SystemClient } from '../../../harness/systems/server-definition.ts';
import { freePorts } from '../../../runtime/real/loopback/free-ports.ts';
import { amqpPort } from './client.ts';
import { managementPort } from './management.ts';
import { rabbitmq } from './system.ts';

const isInstalled = existsSync('/usr/lib/rabbitmq/bin/rabbitmq-server');
if (!isInstalled)
  console.log('skipped the tests of rabbitmq: it is not installed here (apt-get install rabbitmq-server)');

const never = new AbortController().signal;
const host = '127.0.0.1';
const options = { 'x-queue-type': 'quorum', cluster_partition_handling: 'pause_minority' };

describe.skipIf(!isInstalled)('rabbitmq clients', () => {
  let folder: string;
  const programs: ChildProcess[] = [];
  const opened: SystemClient[] = [];
  let endpoint: Endpoint;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-rabbitmq-'));
    const [amqp, management, distribution, mapper] = (await freePorts(4)) as [number, number, number, number];
    const node = 'localhost';
    endpoint = { node, host, ports: { [amqpPort]: amqp, [managementPort]: management }, address: `${host}:${amqp}` };
    const here = (text: string): string =>
      text
        .replaceAll(/(?<![\w/])\/(data|conf)\b/g, `${folder}/$1`)
        .replace(`= ${amqpPort}`, `= ${amqp}`)
        .replace(`= ${managementPort}`, `= ${management}`);
    const { entrypoint, environment, files } = rabbitmq.plan({
      ...{ id: node, address: host, ports: {}, folder, options },
      members: [{ id: node, address: host, ports: {} }],
    });
    for (const [path, text] of Object.entries(files!)) {
      mkdirSync(dirname(here(path)), { recursive: true });
      writeFileSync(here(path), here(text as string));
    }
    mkdirSync(join(folder, 'data'));
    const [shell, ...words] = entrypoint!;
    const ofPlan = Object.entries(environment!).map(([name, value]) => [name, here(value)]);
    const env = {
      ...{ ...process.env, ...Object.fromEntries(ofPlan) },
      ...{ ERL_EPMD_PORT: String(mapper), RABBITMQ_DIST_PORT: String(distribution) },
    };
    // Start epmd explicitly, because the one that Erlang starts would outlive the test.
    programs.push(spawn('epmd', ['-port', String(mapper)], { stdio: 'ignore' }));
    // Use a process group, so that the script and the server can be killed together.
    programs.push(spawn(shell!, words, { env, stdio: 'ignore', detached: true }));
    await rabbitmq.setUp!([endpoint], options);
  }, 120_000);
  afterAll(async () => {
    for (const client of opened) client.close();
    const [mapper, server] = programs as [ChildProcess, ChildProcess];
    if (server.exitCode === null && server.signalCode === null) killServer('SIGKILL');
    if (mapper.kill('SIGKILL')) await once(mapper, 'exit');
    rmSync(folder, { recursive: true });
  });

  const killServer = (signal: NodeJS.Signals): void => {
    process.kill(-programs[1]!.pid!, signal);
  };
  const open = () => {
    const endpoints = [endpoint];
    const setting = { endpoint, endpoints, reach: reachAmong(endpoints), options, process: opened.length, prefix: '' };
    const client = rabbitmq.clients.queue!(setting);
    opened.push(client);
    return (f: string, value: unknown = null) => client.invoke({ f, value }, never);
  };

  test('dequeue each element once, in order', async () => {
    const [one, two] = [open(), open()];
    expect(await one('dequeue')).toEqual({ type: 'ok', value: null });
    for (const element of [1, 'ü', { a: [2] }]) expect(await one('enqueue', element)).toEqual({ type: 'ok' });
    for (const value of [1, 'ü', { a: [2] }, null]) expect(await two('dequeue')).toEqual({ type: 'ok', value });
  });

  test('see the node as the queue’s leader and as settled', async () => {
    expect(await rabbitmq.status!(endpoint, never)).toMatchObject({ role: 'leader', primary: true });
    expect(await rabbitmq.settled!([endpoint], never, options)).toBe(true);
  });

  test('treat an unanswered op as indeterminate and an unsent op as failed', async () => {
    const invoke = open();
    await invoke('enqueue', 1);
    killServer('SIGSTOP');
    await sleep(50);
    const enqueue = invoke('enqueue', 2);
    const dequeue = open();
    await sleep(50);
    killServer('SIGKILL');
    await expect(enqueue).rejects.toThrow();
    expect(await invoke('enqueue', 3)).toMatchObject({ type: 'fail' });
    expect(await dequeue('dequeue')).toMatchObject({ type: 'fail' });
  });
});

test('rabbitmq guarantees no loss for quorum queues, and for mirrored queues only without faults', () => {
  const guarantees = (type: string) => rabbitmq.guaranteesWith!({ 'x-queue-type': type }, 'queue');
  expect(isKnownLimitation(guarantees('quorum'), 'total-queue', ['partition', 'kill'])).toBe(false);
  expect(isKnownLimitation(guarantees('classic'), 'total-queue', ['partition'])).toBe(true);
  expect(isKnownLimitation(guarantees('classic'), 'total-queue', [])).toBe(false);
});
