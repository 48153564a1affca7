import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { errorWith, mentioning } from '../../dev/testing/error-with.ts';
import { defineScenario, defineTarget, run, shrink } from '../../index.ts';
import { whyNoNamespaces } from '../testing/namespaces.ts';

const folder = temporaryFolder();
// A POST increments the value that the peer stores, without a lock.
const source = `const { PORT, PEER } = process.env;
  let value = '0';
  require('node:http').createServer(async (request, response) => {
    if (request.method === 'PUT') value = (await request.toArray()).join('');
    if (request.method === 'POST') {
      const body = String(1 + (await (await fetch(PEER)).json()));
      await fetch(PEER, { method: 'PUT', body, signal: AbortSignal.timeout(60000) }).catch(() => {});
    }
    response.end(value);
  }).listen(PORT);`;
writeFileSync(join(folder, 'counter.cjs'), source);

const target = defineTarget({
  name: 'counter',
  sizes: [2],
  clientPorts: [80],
  peerPorts: [80],
  plan: ({ ports, members: [, peer] }) => ({
    command: ['node', join(folder, 'counter.cjs')],
    environment: { PORT: String(ports[80]), PEER: `http://${peer?.address}:${peer?.ports[80]}/value` },
  }),
});

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const add = ({ url, attempt }) => attempt(() => fetch(url('n1', '/add'), { method: 'POST' }));
const read = async ({ url }) => (await fetch(url('n2'))).json();
const partsOf = (scenario) => ({ target, workload: defineScenario('test', scenario) });
const runScenario = async (scenario, options = {}) =>
  (await run({ ...partsOf(scenario), runtime: 'sim', seed: 1, ...options })).results;

function writeSchedule(name, section) {
  writeFileSync(join(folder, name), `ftest-schedule: 1\n${section}\n`);
  return join(folder, name);
}

for (const runtime of ['sim', 'process', 'namespace']) {
  test.skipIf(runtime === 'namespace' && whyNoNamespaces)(
    `a hold loses an update in the runtime ${runtime}`,
    async () => {
      const scenario = async (context) => {
        const write = context.hold('PUT /value');
        const first = add(context);
        expect(await write.reached).toEqual({ from: 'n1', to: 'n2', text: 'PUT /value 1' });
        await add(context);
        await add(context);
        write.release();
        await first;
        expect(await read(context)).toBe(3);
      };
      const { checkers } = await runScenario(scenario, { runtime });
      expect(checkers.scenario).toMatchObject({ valid: false, reason: mentioning('expected 1 to be 3') });
    },
  );
}

test("a schedule's hold ignores prepare, survives shrinking, and is in the trace", async () => {
  const scenario = async (context) => {
    await context.prepare(() => add(context));
    await Promise.all([add(context), sleep(500).then(() => add(context))]);
    expect(await read(context)).toBe(3);
  };
  const stored = { store: join(folder, 'store'), report: false };
  const schedule = writeSchedule('holds.yaml', 'holds:\n  - hold "PUT" until "PUT"');
  const results = await runScenario(scenario, { ...stored, schedule });
  const { shrunk } = await shrink({ run: results.store, ...partsOf(scenario), ...stored });
  expect(readFileSync(join(shrunk.store, 'trace.txt'), 'utf8')).toMatch(
    /ftest holds n1 .* PUT \/value 2.*ftest releases/s,
  );
});

test.each(['PUT', 'POST /add'])('the heal does not release %s, but eventually does', async (match) => {
  const scenario = async (context) => {
    await context.hold(match);
    const first = add(context);
    await sleep(3000);
    expect(await read(context)).toBe(0);
    await context.eventually(() => first);
    expect(await read(context)).toBe(1);
  };
  const schedule = writeSchedule('delay.yaml', 'faults:\n  - at 0 s delay n1 by 5 ms');
  expect(await runScenario(scenario, { schedule, timeLimitMs: 1000 })).toMatchObject({ valid: true });
});

test.each([
  ['kill n1', 0],
  ['kill n2', 0],
  ['reset-connection n1>n2 0 %', 0],
  ["the sender's timeout", 1],
])('after %s, a released request takes effect %i times', async (event, count) => {
  const scenario = async (context) => {
    const { reached } = context.hold({ text: 'PUT', timeoutMs: 100_000 });
    const first = add(context);
    await reached;
    if (count === 0) await context.inject(event);
    await first;
    await context.eventually(() => sleep(100));
    expect(await read(context)).toBe(count);
  };
  expect(await runScenario(scenario)).toMatchObject({ valid: true });
});

test.each([
  ['awaits it', ({ reached }) => reached],
  ['catches the error', ({ reached }) => reached.catch(() => {})],
  ['releases it', ({ release }) => release()],
  ['returns', () => {}],
  ['fails', () => expect(1).toBe(2)],
])('a hold that is never reached is unknown if the scenario %s', async (_, end) => {
  const { valid, checkers } = await runScenario(async (context) => {
    const write = context.hold('PUT /valeu');
    await add(context);
    await end(write);
  });
  expect(valid).toBe('unknown');
  expect(checkers.scenario.reason).toMatch(/PUT \/valeu.*PUT \/value 1/);
});

test('a scenario that waits for its held request is unknown', async () => {
  const { checkers } = await runScenario((context) => context.hold('PUT').then(() => add(context)));
  expect(checkers.scenario).toMatchObject({ valid: 'unknown', reason: mentioning('not released') });
});

test.each([
  [[{ text: 'PUT', form: 'n1' }], 'from'],
  [[{ to: 'n3' }], 'n2'],
  [[{ text: 'PUT', skip: -1 }], 'skip'],
  [['PUT', { skip: 1 }], 'one argument'],
  [[], 'needs a match'],
])('the arguments %j end the run', async (args, words) => {
  await expect(runScenario(({ hold }) => hold(...args))).rejects.toEqual(errorWith('invalid-definition', words));
});
