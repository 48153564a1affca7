/** Tests that an error is attributed to the party that caused it, and that only a node's error is a finding. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import { sampled } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';

const cwd = temporaryFolder();
const config = `import { defineConfig, defineModel, defineNemesis, defineTarget, defineWorkload } from 'ftest';
const reads = { service: 'echo', op: () => ({ f: 'echo', value: 1 }), probes: [{ f: 'echo', value: 1 }], check: () => ({ valid: true }) };
const echo = (name, changes) => ({
  name, summary: '', sources: [], services: ['echo'], defaultWorkload: 'echo', bugs: [], invariants: [], marks: {},
  promises: [{ property: 'echo', under: 'all' }],
  configure: () => ({}), create: () => ({}), describe: () => ({ role: 'node', primary: false, term: 0 }),
  step: (_, { type, message }) => type !== 'message' ? [] : [{ type: 'send', to: message.src, body: { ...message.body, type: 'echo_ok', in_reply_to: message.body.msg_id } }],
  ...changes,
});
export default defineConfig({
  nemeses: [defineNemesis({ name: 'typo', faults: ['kill'], next: ({ node }) => node[0] })],
  workloads: [
    defineWorkload({ ...reads, name: 'bad-op', op: ({ last }) => last.value }),
    defineWorkload({ ...reads, name: 'bad-final', finalReads: () => { throw new Error('bad-final'); } }),
    defineWorkload({ ...reads, name: 'bad-check', check: (calls) => calls.first.f }),
    defineWorkload({ ...reads, name: 'async-check', check: async () => { throw new Error('late'); } }),
    defineWorkload({ ...reads, name: 'bad-model', model: defineModel({ name: 'm', fs: ['echo'], initial: 0, step: (state) => state.a.b }) }),
  ],
  targets: [
    echo('good'),
    echo('bad-invariant', { invariants: [{ name: 'sum', summary: 'Adds up', monitor: () => ({ observe: (i, all) => all.nodes[i] }) }] }),
    echo('bad-step', { step: (state, { type }) => (type === 'message' ? state.log.push(1) : []) }),
    defineTarget({ name: 'no-start', sizes: [1], clientPorts: [80], defaultWorkload: 'echo', clients: { echo: () => ({}) },
      plan: ({ ports }) => ({ command: ['node', 'exits.mjs'], environment: { PORT: String(ports[80]), DB_PASSWORD: 'not-for-logs' } }) }),
    defineTarget({ name: 'talks', sizes: [1], clientPorts: [80], defaultWorkload: 'echo',
      clients: { echo: () => ({ invoke: async ({ value }) => ({ type: 'ok', value }), close() {} }) },
      plan: ({ ports }) => ({ command: ['node', 'talks.mjs'], environment: { PORT: String(ports[80]), API_TOKEN: 'only-in-the-plan' } }) }),
  ],
});`;
writeFileSync(join(cwd, 'ftest.config.mjs'), config);
writeFileSync(join(cwd, 'exits.mjs'), "console.error('no database for', process.env.DB_PASSWORD); process.exit(3);");

writeFileSync(
  join(cwd, 'talks.mjs'),
  "(await import('node:net')).createServer().listen(process.env.PORT); console.log('using', process.env.API_TOKEN);",
);

const lineOf = (text: string) => `ftest.config.mjs:${config.split('\n').findIndex((line) => line.includes(text)) + 1}`;
const ftest = (command: string) => ftestHere([...command.split(' '), '--seed', '1'], { cwd, oneCore: true });

const brokenParts = [
  ['good --nemesis typo', 'the nemesis typo', "'typo'"],
  ['good --workload bad-op', 'op of the workload bad-op', "'bad-op'"],
  ['good --workload bad-final', 'finalReads of the workload bad-final', "'bad-final'"],
  ['bad-invariant', 'the invariant sum', "'bad-invariant'"],
];

describe.each([
  ['a run', '--time-limit 2', brokenParts],
  ['a series', '--time-limit 2 --runs 2', sampled(brokenParts, 1)],
  ['a search', 'explore', sampled(brokenParts, 1)],
])('%s', (_, way, parts) => {
  const run = (test: string) => ftest(way === 'explore' ? `explore ${test} --rounds 1` : `${test} ${way}`);

  test.each(parts)('names the part and its line: %s', async (test, part, source) => {
    const { code, stdout, stderr } = await run(test);
    expect({ code, stderr }).toEqual({ code: 255, stderr: mentioning(part, lineOf(source)) });
    expect(stdout + stderr).not.toMatch(/ftest itself|INVALID/);
  });
});

test.each(['bad-check', 'bad-model'])('a checker that throws gives unknown, with its line: %s', async (name) => {
  const { code, stdout } = await ftest(`good --workload ${name} --time-limit 1 --json`);
  expect({ code, stdout }).toEqual({ code: 2, stdout: mentioning(`the workload ${name}`, lineOf(`'${name}'`)) });
});

test('an asynchronous checker gives unknown, even if it rejects', async () => {
  const { code, stdout } = await ftest('good --workload async-check --time-limit 1 --json');
  expect({ code, stdout }).toEqual({ code: 2, stdout: mentioning('async-check returned a promise') });
});

test('a node that throws is a finding, with its line', async () => {
  const { code, stdout } = await ftest('explore bad-step --workload echo --rounds 1 --json');
  expect(code).toBe(1);
  expect(JSON.parse(stdout).findings[0].violation).toMatchObject({
    kind: 'threw',
    reason: mentioning(lineOf("'bad-step'")),
  });
});

test.each(['sim', 'process', 'process --runs 2'])(
  'a server that cannot start is reported in JUnit, without its password: %s',
  async (runtime) => {
    const { code, stderr } = await ftest(`no-start --junit out.xml --runtime ${runtime}`);
    expect(code).toBe(runtime === 'sim' ? 254 : 255);
    expect(stderr).toEqual(mentioning('no database for ***'));
    expect(readFileSync(join(cwd, 'out.xml'), 'utf8')).toEqual(mentioning('errors="1"', 'no database for ***'));
  },
);

test("a secret in a plan is masked, although only the simulator's thread evaluates the plan", async () => {
  const { stdout } = await ftest('talks --runtime sim --time-limit 0.2 --json --no-report');
  expect(readFileSync(join(cwd, JSON.parse(stdout).store, 'nodes/n1.log'), 'utf8')).toContain('using ***');
});
