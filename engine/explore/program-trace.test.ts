import { readFileSync, writeFileSync } from 'node:fs';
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
