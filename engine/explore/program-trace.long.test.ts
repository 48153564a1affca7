import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { defineScenario, defineTarget, run, shrink } from '../../index.ts';

const folder = temporaryFolder();
writeFileSync(
  join(folder, 'notes.cjs'),
  `const fs = require('node:fs/promises');
  const { PORT, FILE } = process.env;
  async function save(text) {
    console.log('saving with token=s3cr3t-value');
    await fs.writeFile(FILE + '.new', text, { flush: true });
    await fs.rename(FILE + '.new', FILE);
  }
  require('node:http').createServer(async (request, response) => {
    if (request.method === 'POST') await save(String(await request.toArray()));
    response.end(await fs.readFile(FILE).catch(() => 'nothing'));
  }).listen(PORT);`,
);

const target = defineTarget({
  name: 'notes',
  sizes: [1],
  clientPorts: [80],
  plan: ({ ports, folder: data }) => ({
    command: ['node', join(folder, 'notes.cjs')],
    environment: { PORT: String(ports[80]), FILE: `${data}/note` },
    volumes: [data],
  }),
});

const workload = defineScenario('keeps-note', async ({ url, eventually }) => {
  await fetch(url('app'), { method: 'POST', body: 'hello' });
  await eventually(async () => expect(await (await fetch(url('app'))).text()).toBe('hello'), { withinMs: 2000 });
});

test('the trace of a program has its file operations and logs, with their lines, and marks the lost write', async () => {
  const options = { target, workload, store: join(folder, 'store'), report: false };
  const { results } = await run({
    ...options,
    runtime: 'sim',
    nemesis: ['lose-unfsynced'],
    timeLimitMs: 5000,
    seed: 1,
  });
  const { shrunk } = await shrink({ ...options, run: results.store });
  // Recording must not change the run.
  expect(shrunk.history.sha256).toBe(
    (await run({ ...options, schedule: join(shrunk.store, 'schedule.yaml') })).results.history.sha256,
  );

  const trace = readFileSync(join(shrunk.store, 'trace.txt'), 'utf8')
    .replace(/\([^()]*\/(?=[^/]*\))/g, '(')
    .replace(/\s+/g, ' ');
  expect(trace).toContain('Request 1 → n1: POST / hello');
  expect(trace).toContain('n1 for request 1 logs: saving with token=*** (notes.cjs:4)');
  expect(trace).toContain('write /data/note.new: hello (notes.cjs:5)');
  expect(trace).toContain('rename /data/note.new to /data/note ✗ not durable when the power failed (notes.cjs:6)');
  expect(trace.match(/not durable/g)).toHaveLength(1);
  expect(trace.match(/200 nothing/g).length).toBeLessThan(4);
  expect(trace).toMatch(/This omits \d+/);
});

writeFileSync(
  join(folder, 'shared.cjs'),
  `const net = require('node:net');
  net.createServer((socket) => socket.on('data', (data) => console.log('got ' + data))).listen(81);
  let socket;
  require('node:http').createServer(({ url }, response) => {
    socket ??= net.connect(81, 'n1').setNoDelay();
    socket.write(url);
    setTimeout(() => response.end(), 50);
  }).listen(80);`,
);

test('a server that reads the messages of several callers from one connection names no wrong caller', async () => {
  const options = {
    target: defineTarget({
      name: 'shared',
      sizes: [2],
      clientPorts: [80],
      plan: () => ({ command: ['node', join(folder, 'shared.cjs')] }),
    }),
    workload: defineScenario('fails', async ({ url }) => {
      await fetch(url('n2', '/1'));
      expect(await Promise.all(['/2', '/3', '/4'].map((path) => fetch(url('n2', path))))).toHaveLength(0);
    }),
    store: join(folder, 'store'),
    report: false,
  };
  const { results } = await run({ ...options, runtime: 'sim', seed: 1 });
  const trace = (await shrink({ ...options, run: results.store, forMs: 1 })).shrunk.trace.join('\n');
  // The first message waits for the connection, and gets the line that opened it.
  expect(trace).toContain('probably for request 1: /1');
  expect(trace).toContain('for request 1 logs: got /1');
  for (const [, request, paths] of trace.matchAll(/request (\d) logs: got (\S+)/g))
    expect(trace).toContain(`Request ${request} → n2: GET ${paths}`);
});

writeFileSync(
  join(folder, 'locks.cjs'),
  `const { Client, Pool } = require(${JSON.stringify(createRequire(import.meta.url).resolve('pg'))});
  const [shared, pool] = [new Client(process.env.DB), new Pool({ connectionString: process.env.DB, max: 2 })];
  let opening;
  require('node:http').createServer(async ({ url }, response) => {
    opening ??= shared.connect();
    await shared.query('SELECT pg_sleep(0.03), $1::text', [url + ':6']);
    await pool.query('SELECT pg_advisory_xact_lock(1), pg_sleep(0.2), $1::text', [url + ':7']);
    response.end();
  }).listen(80);`,
);

test.skipIf(!existsSync('/usr/lib/postgresql'))(
  'queued statements keep their callers, and only real lock waits show',
  async () => {
    const options = {
      target: defineTarget({
        name: 'locks',
        roles: { app: { nodes: 1 } },
        databases: { db: { kind: 'postgres' } },
        clientPorts: [80],
        plan: ({ urls }) => ({ command: ['node', join(folder, 'locks.cjs')], environment: { DB: urls.db } }),
      }),
      workload: defineScenario('fails', async ({ url }) => {
        expect(await Promise.all(['/a', '/b', '/c', '/d'].map((path) => fetch(url('app', path))))).toHaveLength(0);
      }),
      store: join(folder, 'store'),
      report: false,
    };
    const { results } = await run({ ...options, runtime: 'sim', seed: 1 });
    const { shrunk } = await shrink({ ...options, run: results.store, forMs: 1 });
    expect(shrunk.history.sha256).toBe(
      (await run({ ...options, schedule: join(shrunk.store, 'schedule.yaml') })).results.history.sha256,
    );
    const trace = shrunk.trace.join(' ');
    const statements = [...trace.matchAll(/#\d for request (\d): SELECT.*?'(\/.):(\d)'(.*?)locks\.cjs:(\d)/g)];
    expect(statements).toHaveLength(8);
    for (const [, request, path, line, , namedLine] of statements) {
      expect(trace).toContain(`Request ${request} → app1: GET ${path}`);
      expect(namedLine).toBe(line);
    }
    expect(statements.filter(([text]) => text.includes('waits for a lock')).map((match) => match[3])).toEqual([
      '7',
      '7',
      '7',
    ]);
  },
);
