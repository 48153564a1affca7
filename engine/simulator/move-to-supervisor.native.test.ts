import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ftestHere } from '../../cli/testing/here.ts';
import { sampled } from '../../dev/testing/cases.ts';
import { hasSupervisor } from '../../runtime/sim/linux/testing/machines.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';

/** Each gives the number 1, and starts only in the middle of a request. */
const needs = {
  'child_process.execSync': `Number(require('child_process').execSync('echo 1'))`,
  'worker_threads.Worker': `await new Promise((resolve) => new (require('worker_threads').Worker)(
    "require('worker_threads').parentPort.postMessage(1)", { eval: true }).on('message', resolve))`,
  'cluster.fork': `await new Promise((resolve) => require('cluster').fork().on('exit', resolve))`,
};

const projectWith = (need: keyof typeof needs) =>
  folderWith({
    'server.cjs': `if (require('cluster').isWorker) process.exit(1);
      require('http').createServer(async (_, reply) => reply.end(String(${needs[need]}))).listen(80);`,
    'ftest.config.ts': `import assert from 'node:assert/strict';
      import { defineConfig, defineScenario, defineTarget } from 'ftest';
      const app = defineTarget({ name: 'app', sizes: [1], clientPorts: [80], plan: () => ({ command: ['node', 'server.cjs'] }) });
      const two = defineScenario('two', async ({ url, prepare }) =>
        assert.equal(await prepare(async () => (await fetch(url('n1'))).text()), '2'));
      export default defineConfig({ targets: [app], workloads: [two] });`,
  });

const noticesIn = (text: string) => text.split('\n').filter((line) => line.includes('under the supervisor, because'));

async function expectRepeatable(cwd, { store, reproduce, history }) {
  const replayed = await ftestHere(['replay', store, '--json'], { cwd });
  expect(JSON.parse(replayed.stdout)).toMatchObject({ identical: true });
  const repeated = await ftestHere([...reproduce.split(' ').slice(1), '--json', '--store', 'other'], { cwd });
  expect(JSON.parse(repeated.stdout)).toMatchObject({ valid: false, history });
  expect(noticesIn(replayed.stderr + repeated.stderr)).toEqual([]);
}

describe.skipIf(!hasSupervisor)('a program moves to the supervisor', () => {
  const tested = sampled(Object.keys(needs), 1) as (keyof typeof needs)[];

  test.each(tested)('if it calls %s, and its failure repeats', async (need) => {
    const cwd = projectWith(need);
    const { stdout, stderr } = await ftestHere(['app', '--runtime', 'sim', '--json'], { cwd });
    const results = JSON.parse(stdout);
    expect(noticesIn(stderr)).toEqual([expect.stringContaining(need)]);
    expect(stderr).toContain(`seed ${results.seed}`);
    expect(results.checkers.scenario.message).toContain("'1' !== '2'");
    expect(readdirSync(join(cwd, 'store/app-two-none'))).toHaveLength(1);
    await expectRepeatable(cwd, results);
  });

  const searches = [
    ['explore app --workers 1', ({ findings }) => findings[0].shrunk],
    ['app --runs 6', ({ firstFailure }) => firstFailure],
  ];

  test.each(sampled(searches, 1))('in ftest %s', async (line, failureIn) => {
    const cwd = projectWith('child_process.execSync');
    const args = [...line.split(' '), '--runtime', 'sim', '--seed', '1', '--json'];
    const { stdout, stderr } = await ftestHere(args, { cwd, oneCore: true });
    expect(noticesIn(stderr)).toHaveLength(1);
    const failure = failureIn(JSON.parse(stdout));
    expect(failure.reproduce).toContain('--supervised');
    await expectRepeatable(cwd, failure);
  });
});
