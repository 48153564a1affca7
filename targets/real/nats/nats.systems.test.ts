/** Tests the JetStream clients against one local server. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { reachAmong } from '../../../harness/systems/reach.ts';
import type { Endpoint, SystemClient } from '../../../harness/systems/server-definition.ts';
import { freePorts } from '../../../runtime/real/loopback/free-ports.ts';
import { stopProcess } from '../../../runtime/testing/stop-process.ts';
import { clientPort, connect } from './client.ts';
import { monitoringPort } from './monitoring.ts';
import { nats } from './system.ts';

const isInstalled = spawnSync('nats-server', ['--version']).status === 0;
if (!isInstalled) console.log('skipped the tests of nats: it is not installed here (apt-get install nats-server)');

const never = new AbortController().signal;
const host = '127.0.0.1';
const options = { sync_interval: '2m' };

describe.skipIf(!isInstalled)('nats clients', () => {
  let folder: string;
  const opened: SystemClient[] = [];
  let program: ChildProcess;
  let endpoint: Endpoint;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-nats-'));
    const [port, monitoring] = (await freePorts(2)) as [number, number];
    endpoint = {
      node: 'n1',
      host,
      ports: { [clientPort]: port, [monitoringPort]: monitoring },
      address: `${host}:${port}`,
    };
    const { files } = nats.plan({
      ...{ id: 'n1', address: host, ports: {}, folder, options },
      members: [{ id: 'n1', address: host, ports: {} }],
    });
    const [text] = Object.values(files!) as [string];
    const configuration = join(folder, 'nats.conf');
    const here = text.replace(`:${clientPort}`, `:${port}`).replace(`:${monitoringPort}`, `:${monitoring}`);
    writeFileSync(configuration, here.replace('/data', folder));
    program = spawn('nats-server', ['--config', configuration], { stdio: 'ignore' });
    await nats.setUp!([endpoint], options);
  }, 60_000);
  afterAll(async () => {
    for (const client of opened) client.close();
    if (program.kill('SIGKILL')) await once(program, 'exit');
    rmSync(folder, { recursive: true });
  });

  const open = (service = 'set') => {
    const endpoints = [endpoint];
    const setting = { endpoint, endpoints, reach: reachAmong(endpoints), options, process: opened.length, prefix: '' };
    const client = nats.clients[service]!(setting);
    opened.push(client);
    return (f: string, value: unknown = null, key?: unknown) => client.invoke({ f, value, key }, never);
  };

  test('read the added elements in stream order', async () => {
    const [one, two] = [open(), open()];
    expect(await one('read')).toMatchObject({ type: 'ok', value: [] });
    for (const element of [1, 'ü', 2]) expect(await one('add', element)).toMatchObject({ type: 'ok' });
    expect(await two('add', 3, 'a.b')).toMatchObject({ type: 'ok' });
    expect(await two('read')).toMatchObject({ type: 'ok', value: [1, 'ü', 2] });
    expect(await two('read', null, 'a.b')).toMatchObject({ type: 'ok', value: [3] });
  });

  test('deliver an element through the durable consumer, which is then empty', async () => {
    await nats.setUpService('work-queue', [endpoint], options);
    const invoke = open('work-queue');
    await invoke('enqueue', 'job');
    const delivered = [];
    while (delivered.at(-1) !== null) delivered.push((await invoke('dequeue')).value);
    expect(delivered).toContain('job');
  });

  test('dequeue the messages that failed deliveries have hidden from the counter of 2.10.23', async () => {
    const invoke = open('work-queue');
    const jobs = Array.from({ length: 20 }, (_, i) => i);
    for (const job of jobs) await invoke('enqueue', job);
    // The subscriber leaves after the first message of its batch.
    const connection = await connect(endpoint);
    const subject = '$JS.API.CONSUMER.MSG.NEXT.ftest.workers';
    const first = await connection.request(subject, '{"batch":10}', { timeout: 5000, noMux: true });
    first.respond('+ACK');
    await connection.drain();
    const delivered = [first.json()];
    while (delivered.at(-1) !== null) delivered.push((await invoke('dequeue')).value ?? null);
    expect(delivered).toEqual(expect.arrayContaining(jobs));
  });

  test('quote the replies that show a missing message', async () => {
    const { exchanges } = await open('work-queue')('dequeue');
    expect(exchanges[0]).toEqual({
      request: '$JS.API.CONSUMER.MSG.NEXT.ftest.workers {"batch":1,"no_wait":true}',
      reply: '404 No Messages',
    });
    expect(exchanges.map(({ reply }) => reply).join()).toContain('"num_pending":0');
  });

  test('implement registers with conditional updates', async () => {
    await nats.setUpService('register', [endpoint], options);
    const invoke = open('register');
    expect(await invoke('read', null, 'x')).toMatchObject({ type: 'ok', value: null });
    await invoke('write', 0, 'x');
    const outcomes = await Promise.all([1, 2, 3].map((to) => open('register')('cas', [0, to], 'x')));
    const winners = outcomes.flatMap(({ type }, i) => (type === 'ok' ? [i + 1] : []));
    expect(winners).toEqual([(await invoke('read', null, 'x')).value]);
  });

  test('treat an unanswered op as indeterminate and an unsent op as failed', async () => {
    const invoke = open();
    await invoke('add', 4);
    await stopProcess(program.pid!);
    const add = invoke('add', 5);
    await sleep(50);
    program.kill('SIGKILL');
    await expect(add).rejects.toThrow();
    expect(await invoke('add', 6)).toMatchObject({ type: 'fail' });
  });
});

test('nats tolerates power failures only with sync_interval=always, and never guarantees fresh reads', () => {
  const guarantees = (interval: string) => nats.guaranteesWith!({ sync_interval: interval }, 'set');
  expect(isKnownLimitation(guarantees('2m'), 'set', ['partition', 'kill'])).toBe(false);
  expect(isKnownLimitation(guarantees('2m'), 'set', ['lose-unfsynced'])).toBe(true);
  expect(isKnownLimitation(guarantees('always'), 'set', ['lose-unfsynced'])).toBe(false);
  expect(isKnownLimitation(guarantees('always'), 'set-full', [])).toBe(true);
});
