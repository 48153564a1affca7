/** The commands use checkpoints by themselves, and their results repeat without them. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { ftest } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import { isThorough } from '../../dev/testing/cases.ts';
import { defineScenario, defineTarget, runMany } from '../../index.ts';
import { hasPython, python } from '../../runtime/sim/linux/testing/machines.ts';

const beside = (path) => fileURLToPath(new URL(path, import.meta.url));
const cwd = mkdtempSync(join(tmpdir(), 'ftest-checkpoints-'));
afterAll(() => rmSync(cwd, { recursive: true }));

const config = ['--config', beside('testing/slow-boot/ftest.config.ts')];
const increments = ['counter', ...config, '--runtime', 'sim', '--workload', 'increments', '--no-report'];

async function json(...args) {
  const { stdout, stderr } = await ftestHere([...args, '--json'], { cwd, oneCore: true });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

/** Runs a scenario five times, and returns the number of distinct values in each place of its result. */
async function countDistinct(scenario, options = {}) {
  const [observed, notices] = [new Map(), []];
  let latest = [];
  const { valid } = await runMany({
    ...{ runtime: 'sim', seed: 1, runs: 5, store: join(cwd, 'store'), ...options },
    target: defineTarget({
      ...{ name: 'counter', sizes: [1], clientPorts: [80] },
      plan: () => ({ command: [python, '-S', beside('testing/slow-boot/service.py')] }),
    }),
    workload: defineScenario('test', async (context) => {
      const get = async (path = '/random') => (await fetch(context.url('n1', path))).text();
      latest = await scenario({ ...context, get });
    }),
    onProgress({ type, results, message }) {
      if (type === 'run') observed.set(results.seed, latest);
      if (type === 'notice') notices.push(message);
    },
  });
  expect(valid).toBe(true);
  return { counts: latest.map((_, i) => new Set([...observed.values()].map((each) => each[i])).size), notices };
}

describe.skipIf(!hasPython)('with a system that boots slowly', () => {
  test('the runs after the first share their boot and their prepare, even with faults', async () => {
    const scenario = async ({ get, prepare, attempt }) => [await prepare(get), await attempt(get), Math.random()];
    const options = { nemesis: ['pause'], runs: 7 };
    expect(await countDistinct(scenario, options)).toEqual({ counts: [2, 7, 7], notices: [] });
  });

  test('every run boots if checkpoints are turned off', async () => {
    const scenario = async ({ get }) => [await get('/token')];
    expect(await countDistinct(scenario, { checkpoints: false, runs: 3 })).toEqual({ counts: [3], notices: [] });
  });

  test('a prepare that uses random is not shared', async () => {
    const scenario = async ({ get, prepare, random }) => [await prepare(() => random.uint32()), await get('/token')];
    expect(await countDistinct(scenario)).toEqual({ counts: [5, 2], notices: [] });
  });

  test('a checkpoint can be taken between two requests', async () => {
    const scenario = async ({ get }) => [await get(), await get(), await get()];
    expect(await countDistinct(scenario, { bootSeed: 9, bootRequests: 2 })).toEqual({ counts: [1, 1, 5], notices: [] });
  });

  test('boots that differ are not shared, and one notice says so', async () => {
    let calls = 0;
    const scenario = async ({ get, prepare }) => [await prepare(() => get(`/${calls++}`)), await get()];
    const { notices } = await countDistinct(scenario, { bootSeed: 9, bootPrepare: true, runs: 6 });
    expect(notices).toEqual([expect.stringContaining('the boots of counter differ')]);
  });

  test('a failure of --runs replays in a new process, and shrinks to a schedule with its boot seed', async () => {
    const { firstFailure } = await json(...increments, '--seed', '2', '--runs', '30');
    expect(firstFailure.reproduce).toContain('--boot-seed 3');
    expect(readFileSync(join(cwd, firstFailure.store, 'nodes/n1.log'), 'utf8').match(/started/g)).toHaveLength(1);
    const replayed = await ftest(['replay', firstFailure.store, ...config, '--json'], { cwd });
    expect(JSON.parse(replayed.stdout)).toMatchObject({ identical: true });
    const { schedule, shrunk } = await json('shrink', firstFailure.store, ...config, '--no-report');
    const repeated = await json('counter', ...config, '--schedule', schedule, '--no-report');
    expect(repeated).toMatchObject({ valid: false, history: shrunk.history, boot: { bootSeed: 3, bootPrepare: true } });
  });

  const search = (workers, ...flags) =>
    json(
      'explore',
      ...increments,
      '--nemesis',
      'pause',
      '--seed',
      '1',
      '--rounds',
      '1',
      '--workers',
      workers,
      ...flags,
    );

  test('a search finds the bug from a checkpoint', async () => {
    expect((await search('1')).findings[0].shrunk.boot).toBeDefined();
  });

  test('neither a search nor shrinking uses a checkpoint with --no-checkpoints', async () => {
    const [{ shrunk }] = (await search('1', '--no-checkpoints', '--shrink-for', '1')).findings;
    const again = await json('shrink', shrunk.store, ...config, '--no-report', '--no-checkpoints');
    expect([shrunk.boot, again.shrunk.boot]).toEqual([undefined, undefined]);
  });

  test.runIf(isThorough)('a search has the same finding with any number of workers', async () => {
    const [one, two] = [await search('1'), await search('2')];
    expect(two.findings[0].shrunk.history).toEqual(one.findings[0].shrunk.history);
  });
});

test.runIf(hasPython)('a finding in a large Node.js application has its source lines', async () => {
  for (let i = 0; i < 2000; i++) writeFileSync(join(cwd, `module${i}.cjs`), '');
  // The first start decides whether the application is large, so its restarts can be cheap.
  const server = `const isFirstStart = require('node:fs').mkdirSync('/data/started', { recursive: true }) !== undefined;
    if (isFirstStart) for (let i = 0; i < 2000; i++) require('./module' + i + '.cjs');
    let count = 0;
    require('node:http').createServer((_, response) => {
      require('node:fs').writeFileSync('/tmp/count', String(++count));
      response.end(String(count));
    }).listen(80);`;
  const rules = `import assert from 'node:assert/strict';
    import { defineScenario, defineTarget } from 'ftest';
    const plan = () => ({ command: ['node', 'server.cjs'], volumes: ['/data'] });
    const target = defineTarget({ name: 'large', sizes: [1], clientPorts: [80], plan });
    const counts = defineScenario('counts', async ({ url, eventually }) => {
      const next = async () => Number(await (await fetch(url('n1', '/'))).text());
      const first = await next().catch(() => 0);
      await new Promise((resolve) => setTimeout(resolve, 1500));
      assert.ok((await eventually(next)) > first);
    });
    export default { targets: [target], workloads: [counts] };`;
  writeFileSync(join(cwd, 'server.cjs'), server);
  writeFileSync(join(cwd, 'large.mjs'), rules);
  const options = '--config large.mjs --workload counts --runtime sim --nemesis kill --seed 1 --workers 1 --rounds 1';
  const [{ reproduce, shrunk }] = (
    await json('explore', 'large', ...options.split(' '), '--shrink-for=600', '--no-report')
  ).findings;
  expect(reproduce).toContain('--boot-supervised');
  expect(shrunk.trace.join(' ')).toContain('server.cjs:5');
});
