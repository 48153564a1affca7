/** Tests the Kafka clients against one local broker. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { isThorough } from '../../../dev/testing/cases.ts';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { reachAmong } from '../../../harness/systems/reach.ts';
import type { ClientSetting, Endpoint, SystemClient } from '../../../harness/systems/server-definition.ts';
import { freePorts } from '../../../runtime/real/loopback/free-ports.ts';
import { int, long, short, sized } from '../framed/big-endian.ts';
import { redpanda } from '../redpanda/system.ts';
import { errors } from './broker.ts';
import { isFenced, TransactionalProducer } from './producer.ts';
import { kafka } from './system.ts';

const host = '127.0.0.1';
const options = { acks: 'all', 'min.insync.replicas': '1', 'unclean.leader.election.enable': 'false' };
const members = [{ id: 'n1', address: host }];
const { image, entrypoint, files } = kafka.plan({ id: 'n1', address: host, members, options });
const isInstalled = image !== undefined && 'files' in image;
if (!isInstalled) console.log('skipped the tests of kafka: it has no jars (mvn -f targets/real/kafka)');

const never = new AbortController().signal;
const send = (message: number, key = '0') => ({ f: 'send', value: [['send', key, message]] });
const poll = (offsets: Readonly<Record<string, number>>) => ({ f: 'poll', value: [['poll', null, offsets]] });

/** Returns a setting with separate assignments, so that its client takes over every log that it sees. */
function settingOf(port: number, chosen = {}): ClientSetting {
  const ports = { 9092: port, [port]: port };
  const endpoint: Endpoint = { node: 'n1', host, ports, address: `${host}:${port}`, inside: host };
  const endpoints = [endpoint];
  return {
    endpoint,
    endpoints,
    reach: reachAmong(endpoints),
    options: { ...options, ...chosen },
    process: 0,
    prefix: '',
  };
}

describe.skipIf(!isInstalled || !isThorough)('kafka clients', () => {
  let folder: string;
  let program: ChildProcess;
  let client: SystemClient;
  let port: number;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-kafka-'));
    const ports = await freePorts(3);
    const here = (text: string): string =>
      ports.reduce(
        (replaced, port, i) => replaced.replaceAll(`:${9092 + i}`, `:${port}`),
        text.replaceAll(/(?<![\w/])\/(data|conf)\b/g, `${folder}/$1`),
      );
    for (const [path, file] of Object.entries(files!)) {
      mkdirSync(dirname(here(path)), { recursive: true });
      writeFileSync(here(path), here(typeof file === 'string' ? file : file.text));
    }
    const [shell, ...words] = entrypoint!.map(here);
    program = spawn(shell!, words, { stdio: 'ignore' });
    port = ports[0]!;
    client = kafka.clients.log!(settingOf(port));
    await kafka.setUp!(settingOf(port).endpoints, options);
  }, 120_000);
  afterAll(async () => {
    client?.close();
    if (program?.kill('SIGKILL')) await once(program, 'exit');
    rmSync(folder, { recursive: true });
  });

  test('send messages and poll them from an offset', async () => {
    for (const message of [10, 11, 12]) {
      const value = [['send', '0', [message - 10, message]]];
      expect(await client.invoke(send(message), never)).toEqual({ type: 'ok', value });
    }
    const later = [
      [1, 11],
      [2, 12],
    ];
    expect(await client.invoke(poll({ 0: 1 }), never)).toEqual({ type: 'ok', value: [['poll', { 0: later }]] });
    expect(await client.invoke(poll({ 0: 7 }), never)).toEqual({ type: 'ok', value: [['poll', { 0: [] }]] });
  });

  const patiently = { timeout: 30_000, interval: 200 };

  test('see the messages of a fenced transaction only at read_uncommitted', async () => {
    const [old, next] = [0, 1].map(() => new TransactionalProducer(settingOf(port), 'shared'));
    const dirty = kafka.clients.log!(settingOf(port, { 'isolation.level': 'read_uncommitted' }));
    onTestFinished(() => {
      for (const each of [old!, next!, dirty]) each.close();
    });
    const isSettled = () => kafka.settled!(settingOf(port).endpoints, never, options);
    const polledBy = async (reader: SystemClient) => (await reader.invoke(poll({ a: 0 }), never)).value;
    await expect.poll(() => polledBy(client), patiently).toEqual([['poll', { a: [] }]]);
    const open = await vi.waitFor(() => old!.begin(), patiently);
    await open.send({ topic: 'log-a', messages: [{ value: '1' }] });
    expect(await isSettled()).toBe(false);
    expect(await polledBy(dirty)).toEqual([['poll', { a: [[0, 1]] }]]);

    const later = await vi.waitFor(() => next!.begin(), patiently);
    await expect(open.commit()).rejects.toSatisfy(isFenced);
    await later.send({ topic: 'log-a', messages: [{ value: '2' }] });
    await later.commit();
    await expect.poll(isSettled, patiently).toBe(true);
    expect(await polledBy(client)).toEqual([['poll', { a: [[2, 2]] }]]);
  });

  test('resume from the offset that the fenced client committed', async () => {
    const [old, next] = [0, 1].map(() => kafka.clients.stream!(settingOf(port))) as [SystemClient, SystemClient];
    onTestFinished(() => {
      for (const each of [old, next]) each.close();
    });
    const txn = { f: 'txn', value: [['poll']] };
    for (const [offset, each] of [old, next].entries()) {
      await expect.poll(() => each.invoke(send(offset, 'b'), never), patiently).toMatchObject({ type: 'ok' });
      const value = [['poll', { b: [[offset, offset]] }]];
      await expect.poll(() => each.invoke(txn, never), patiently).toEqual({ type: 'ok', value });
    }
    expect(await old.invoke(txn, never)).toEqual({ type: 'fail', error: 'fenced' });
  });
});

test('a produce error is definite only if the response has no offset', async () => {
  let answer = { error: 0, offset: 0 };
  const server = createServer((socket) => {
    socket.on('data', (request) => {
      const isProduce = request.readInt16BE(4) === 0;
      const id = request.subarray(8, 12);
      const { port } = server.address() as AddressInfo;
      const topic = Buffer.concat([short(5), Buffer.from('log-0')]);
      const produced = [int(1), topic, int(1), int(0), short(answer.error), long(BigInt(answer.offset)), long(0n)];
      const broker = [int(1), int(1), short(host.length), Buffer.from(host), int(port), short(-1)];
      const partition = [int(1), short(0), int(0), int(1), int(1), int(1), int(1), int(1)];
      const metadata = [int(0), ...broker, short(-1), int(1), int(1), short(0), topic, Buffer.from([0]), ...partition];
      socket.write(sized(Buffer.concat([id, ...(isProduce ? produced : metadata)])));
    });
  }).listen(0, host);
  await once(server, 'listening');
  const setting = settingOf((server.address() as AddressInfo).port);
  const [client, ofRedpanda] = [kafka.clients.log!(setting), redpanda.clients.log!(setting)];
  const outcomeOf = async (error: number, offset: number, by = client) => {
    answer = { error, offset };
    return (await by.invoke(send(1), never)).type;
  };
  expect(await outcomeOf(0, 3)).toBe('ok');
  expect(await outcomeOf(errors.notLeaderOrFollower, -1)).toBe('fail');
  expect(await outcomeOf(errors.notLeaderOrFollower, 3)).toBe('info');
  expect(await outcomeOf(errors.notEnoughReplicas, -1)).toBe('fail');
  // Error 7 is a request timeout, and 56 is a storage error.
  expect(await outcomeOf(7, 3)).toBe('info');
  expect(await outcomeOf(56, -1)).toBe('info');
  expect(await outcomeOf(errors.notLeaderOrFollower, -1, ofRedpanda)).toBe('info');
  ofRedpanda.close();
  client.close();
  server.close();
});

test('kafka guarantees durability except with acks=1 or unclean elections', () => {
  const losesUnderKills = (chosen: Readonly<Record<string, string>>) =>
    isKnownLimitation(kafka.guaranteesWith!({ ...options, ...chosen }, 'log'), 'kafka', ['kill']);
  expect(losesUnderKills({})).toBe(false);
  expect(losesUnderKills({ acks: '1' })).toBe(true);
  expect(losesUnderKills({ 'unclean.leader.election.enable': 'true' })).toBe(true);
});

test('power failures and transactions at read_uncommitted are known limitations of kafka', () => {
  expect(isKnownLimitation(kafka.guarantees, 'kafka', ['lose-unfsynced'])).toBe(true);
  const dirty = { 'isolation.level': 'read_uncommitted' };
  expect(isKnownLimitation(kafka.guaranteesWith!(dirty, 'stream'), 'kafka', [])).toBe(true);
  expect(isKnownLimitation(kafka.guaranteesWith!(dirty, 'log'), 'kafka', [])).toBe(false);
});

test('a commit definitely fails only if its producer was fenced', () => {
  expect(isFenced({ cause: { type: 'INVALID_PRODUCER_EPOCH' } })).toBe(true);
  expect(isFenced({ type: 'NOT_COORDINATOR_FOR_GROUP' })).toBe(false);
  expect(isFenced(new Error('Closed connection'))).toBe(false);
});
