import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { errorWith, mentioning } from '../../dev/testing/error-with.ts';
import { defineScenario, defineTarget, run, shrink } from '../../index.ts';
import { scenarioTest } from '../../vitest.ts';

const folder = temporaryFolder();
writeFileSync(
  join(folder, 'counter.cjs'),
  `const fs = require('node:fs');
  const { PORT, FILE } = process.env;
  let count = FILE && fs.existsSync(FILE) ? Number(fs.readFileSync(FILE, 'utf8')) : 0;
  require('node:http').createServer((request, response) => {
    if (request.method === 'POST' && ++count && FILE) fs.writeFileSync(FILE, String(count));
    response.end(String(count));
  }).listen(PORT);`,
);

const counter = (isDurable) =>
  defineTarget({
    name: 'counter',
    sizes: [1],
    clientPorts: [80],
    plan: ({ ports, folder: data }) => ({
      command: ['node', join(folder, 'counter.cjs')],
      environment: { PORT: String(ports[80]), FILE: isDurable ? `${data}/count` : '' },
      volumes: [data],
    }),
  });

const keepsCount = async ({ url, inject, eventually }) => {
  await fetch(url('app'), { method: 'POST' });
  await inject('kill n1');
  await eventually(async () => expect(await (await fetch(url('app'))).text()).toBe('1'), { withinMs: 2000 });
};

const runScenario = async (scenario, options = {}) => {
  const test = { target: counter(true), workload: defineScenario('test', scenario), runtime: 'sim', seed: 1 };
  return (await run({ ...test, ...options })).results;
};

scenarioTest(
  'a durable counter survives a kill',
  { target: counter(true), runtime: 'sim', runs: 2, store: join(folder, 'store'), report: false },
  keepsCount,
);

test.each(['sim', 'process'])('a failed expectation is a violation in the runtime %s', async (runtime) => {
  expect(await runScenario(keepsCount, { runtime })).toMatchObject({ valid: true, faults: { kill: 1 } });
  const { valid, checkers } = await runScenario(keepsCount, { runtime, target: counter(false) });
  expect(valid).toBe(false);
  expect(checkers.scenario.reason).toContain("expected '0' to be '1'");
});

test("a schedule omits the scenario's own faults", async () => {
  const parts = { target: counter(false), workload: defineScenario('test', keepsCount) };
  const stored = { store: join(folder, 'store'), report: false };
  const results = await runScenario(keepsCount, { ...parts, ...stored });
  const { shrunk } = await shrink({ run: results.store, ...parts, ...stored });
  expect(shrunk).toMatchObject({ valid: false, faults: { kill: 1 } });
});

test('a seed determines the random values and the faults', async () => {
  const values = [];
  const scenario = async ({ random, eventually }) => eventually(() => values.push(random.below(1e9)));
  const [first, second] = [
    await runScenario(scenario, { nemesis: ['kill'] }),
    await runScenario(scenario, { nemesis: ['kill'] }),
  ];
  await runScenario(scenario, { seed: 2 });
  expect(first.faults.kill).toBeGreaterThan(0);
  expect(second.history.sha256).toBe(first.history.sha256);
  expect(new Set(values).size).toBe(2);
});

test.each([
  ['an uncaught network error', ({ inject, url }) => inject('kill n1').then(() => fetch(url('n1'))), 'Faults cause'],
  ['a bug of the scenario', () => [][0].seat, 'not a failed expectation'],
  ['a bug inside eventually', ({ eventually }) => eventually(() => [][0].seat), 'not a failed expectation'],
  ['a missing await', ({ eventually }) => void eventually(() => expect(1).toBe(2)), 'add await'],
  ['a hang', () => new Promise(() => {}), 'did not finish'],
])('%s makes the run unknown', async (_, scenario, words) => {
  const { valid, checkers } = await runScenario(scenario);
  expect({ valid, reason: checkers.scenario.reason }).toEqual({ valid: 'unknown', reason: mentioning(words) });
});

test.each([
  ['an unknown service', ({ url }) => url('ap'), 'app'],
  ['a missing database', ({ sql }) => sql('app', 'SELECT 1'), 'PostgreSQL'],
  ['an unknown fault', ({ inject }) => inject('kil n1'), 'kill'],
])('%s ends the run, even if the scenario catches the error', async (_, misuse, word) => {
  const scenario = (context) => Promise.allSettled([(async () => misuse(context))()]);
  await expect(runScenario(scenario)).rejects.toEqual(errorWith('invalid-definition', word));
});

test('a nemesis that had no time to inject a fault causes a warning', async () => {
  const results = await runScenario(() => {}, { nemesis: ['kill'] });
  expect(results).toMatchObject({ valid: true, warnings: expect.arrayContaining([mentioning('kill')]) });
});
