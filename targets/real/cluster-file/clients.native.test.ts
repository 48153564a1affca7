import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ftest, temporaryFolder } from '../../../cli/testing/ftest.ts';
import { findProgram } from '../../../runtime/installed.ts';
import { archivesOf, canSimulateImages } from '../../../runtime/sim/hosting/stacks/testing/stacks.ts';

// Only the built library can start the simulator's workers.
const { run } = await import(new URL('../../../dist/index.js', import.meta.url).href);

const folder = temporaryFolder();
const testing = join(import.meta.dirname, 'testing');
const schedule = join(folder, 'restart.yaml');
writeFileSync(schedule, 'ftest-schedule: 1\nfaults: [at 1 s kill n1, at 1.2 s start n1]');

const words = 'write: set {key} {value}\nread: get {key}';
const sql = "database: kv\nwrite: SELECT set({key}, '{value}')\nread: SELECT get('{key}')";
const grpc = `write: Execute {"verb": "set", "entryKey": "{key}", "value": "{value}"}
read: store.KV/Execute {"verb": "get", "entry_key": "{key}"}`;
const command = `bash ${testing}/client.sh {ip}`;

let count = 0;

function fileOf(kind, lines, nodes = 2) {
  const path = join(folder, `${count++}.yaml`);
  const start = `node ${testing}/server.cjs ${kind === 'command' ? 'line' : kind}`;
  const flaws =
    'env: { FLAW: "{flaw}" }\noptions: { flaw: [none, forgetful, separate, silent-followers, reworded, wrong-port] }';
  writeFileSync(path, `start: ${start}\nclient: ${kind} 5001\n${lines}\nnodes: ${nodes}\n${flaws}\n`);
  return path;
}

const resultsOf = async (config, flaw, options = {}) =>
  (await run({ config, schedule, seed: 1, rate: 12, timeLimitMs: 2000, targetOption: `flaw=${flaw}`, ...options }))
    .results;

test.for([
  ['http', "write: curl -XPUT -H 'Accept: */*' localhost:8080/set/{key}/{value}\nread: GET /get/{key}"],
  ['resp', `${words}\ncas: cas {key} {value} {expected}\ndelete: del {key}`],
  ['line', words],
  ['grpc', `${grpc}\nproto: ${testing}/kv.proto`],
  ['postgres', sql],
  ['mysql', sql],
  ['command', `write: ${command} set {key} {value}\nread: ${command} get {key}`],
])('the %s client passes a correct server, and finds the lost writes of a faulty one', async ([kind, lines]) => {
  const config = fileOf(kind, lines);
  const correct = await resultsOf(config, 'none');
  expect(correct.valid).toBe(true);
  expect(correct.checkers.durable.acknowledgedCount).toBeGreaterThan(5);
  const faulty = await resultsOf(config, 'forgetful');
  expect(faulty.checkers.durable.lostCount).toBeGreaterThan(0);
  expect(faulty.checkers.recovery.valid).toBe(true);
  expect(correct.quotes).toBeUndefined();
  const [write, read] = faulty.quotes.filter(({ isInHeadline }) => isInHeadline).map(({ exchanges }) => exchanges[0]);
  expect(write).toEqual({ request: expect.stringMatching(/set.*1100000\d\d/), reply: expect.any(String) });
  expect(read).toEqual({ request: expect.stringContaining('get'), reply: expect.any(String) });
});

test('a follower that never reaches its leader prevents a pass', async () => {
  const { valid, gaps } = await resultsOf(fileOf('line', words), 'wrong-port');
  expect(valid).toBe('unknown');
  expect(gaps[0]).toMatchObject({
    code: 'isolated-node',
    subjects: ['n2'],
    example: expect.stringContaining('the leader is n1'),
  });
});

test('a success with new words after a fault is not a failed recovery', async () => {
  const { checkers } = await resultsOf(fileOf('line', `${words}\nrecovery: 4`), 'reworded', { concurrency: 2 });
  expect(checkers.recovery).toMatchObject({ valid: 'unknown', reason: expect.stringMatching(/STORED.*ok: TEXT/) });
});

test('the gRPC client finds its methods by reflection', async () => {
  expect((await resultsOf(fileOf('grpc', grpc, 1), 'none', { schedule: undefined })).valid).toBe(true);
});

test('a queue that forgets its elements is invalid', async () => {
  const config = fileOf('resp', `${words}\nenqueue: push q {value}\ndequeue: pop q`);
  const options = { workload: 'queue', rate: 100 };
  expect((await resultsOf(config, 'none', options)).valid).toBe(true);
  const { valid, quotes } = await resultsOf(config, 'forgetful', options);
  expect(valid).toBe(false);
  const requests = quotes.slice(0, 2).map(({ exchanges }) => exchanges.map(({ request }) => request));
  expect(requests).toEqual([[expect.stringMatching(/^push q \d+$/)], ['pop q']]);
});

describe('a set-up error', () => {
  test("shows the request, the reply, the node's log, and the line, and is no finding of a search", async () => {
    const config = fileOf('resp', 'write: put {key} {value}\nread: get {key}');
    const args = ['explore', '--config', config, '--target-option', 'flaw=none'];
    const { code, stderr } = await ftest(args, { cwd: folder, oneCore: true });
    expect(code).toBe(254);
    expect(stderr).toMatch(/to n1: +put k\d+ \d+\n +from n1: .*unknown command put/);
    expect(stderr).toContain('n1 has started');
    expect(stderr).toContain(`Correct write (${config}:3)`);
  });

  test('names nodes that are no cluster, and refusals that look like a success', async () => {
    const config = fileOf('line', words);
    await expect(resultsOf(config, 'separate')).rejects.toThrow(/a write to n2 did not reach n1.*joinFlags/s);
    await expect(resultsOf(config, 'silent-followers')).rejects.toThrow(
      /n2 replied as to a successful write.*ok: TEXT/s,
    );
  });

  test('lists the joins, which have come in order', async () => {
    const joins = 'init: set init {id}\nadd: set add {id}\njoin: get {first} => leader\nsetUp: set size {nodes}';
    const config = fileOf('line', `write: set {key} {value}\nread: show {key}\n${joins}`, 3);
    const { message } = await resultsOf(config, 'none').catch((error) => error);
    expect([...message.matchAll(/to (n\d): +(.*)/g)].slice(0, 6).map(([, node, line]) => `${node} ${line}`)).toEqual([
      'n1 set init n1',
      'n1 set add n2',
      'n2 get 10.0.0.1',
      'n1 set add n3',
      'n3 get 10.0.0.1',
      'n1 set size 3',
    ]);
  });
});

test.skipIf(findProgram('mariadbd') === undefined)('a SQL client runs transactions at the stated level', async () => {
  const flags = '--no-defaults --datadir={data} --skip-grant-tables --innodb-log-file-size=4M --socket=/tmp/socket';
  const resultsAt = async (isolation) => {
    const config = join(folder, `${isolation}.yaml`);
    writeFileSync(config, `start: mariadbd ${flags}\nclient: mysql 3306\nnodes: 1\nisolation: ${isolation}`);
    return (await run({ config, workload: 'list-append', seed: 1, rate: 1000, timeLimitMs: 100, concurrency: 4 }))
      .results;
  };
  expect((await resultsAt('serializable')).valid).toBe(true);
  expect(await resultsAt('read-committed')).toMatchObject({ valid: false, expected: 'limit' });
});

describe.skipIf(!canSimulateImages('redis'))('nodes come from', () => {
  const image = 'ftest-stand-in/redis';
  const command = 'redis-server --protected-mode no --appendonly yes --repl-diskless-sync-delay 0';
  writeFileSync(
    join(folder, 'compose.yml'),
    JSON.stringify({ services: { a: { image, command }, b: { image, command } } }),
  );

  test.for([
    ['an image', `image: ${image}\nstart: ${command}\nnodes: 2`],
    ['a Compose file', 'compose: compose.yml\nservices: [a, b]'],
  ])('%s', async ([, nodes]) => {
    const config = join(folder, `${count++}.yaml`);
    writeFileSync(
      config,
      `${nodes}\nclient: resp 6379\n${words}\njoin: REPLICAOF {first} {first.port}\npromise: durable`,
    );
    const { results, history } = await run({
      config,
      imageArchive: await archivesOf('redis'),
      seed: 1,
      timeLimitMs: 200,
    });
    expect(results.valid).toBe(true);
    expect([...history.ops()].some(({ error }) => /READONLY/.test(error))).toBe(true);
  });
});
