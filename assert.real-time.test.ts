/** Tests `ftest/assert` as the package exports it, in programs and in servers. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from './cli/testing/ftest.ts';
import { mentioning } from './dev/testing/error-with.ts';
import { defineTarget, HttpClient, run } from './index.ts';

const cwd = temporaryFolder();
mkdirSync(join(cwd, 'node_modules'));
symlinkSync(fileURLToPath(new URL('.', import.meta.url)), join(cwd, 'node_modules/ftest'));

function written(name: string, text: string): string {
  writeFileSync(join(cwd, name), text);
  return join(cwd, name);
}

const checks = `const { always, sometimes, unreachable } = require('ftest/assert');
let count = 0;
function check() {
  process.stderr.write('no line break');
  always(++count !== 2, 'few requests', { count: BigInt(count) });
  sometimes(count === 1, 'first request');
  sometimes(count < 0, 'negative count');
  if (count < 0) unreachable('underflow');
}`;

const program = written(
  'node.cjs',
  `${checks}
require('readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, dest, body } = JSON.parse(line);
  if (body.type === 'echo') check();
  console.log(JSON.stringify({ src: dest, dest: src, body: { type: body.type + '_ok', in_reply_to: body.msg_id, echo: body.echo } }));
});`,
);

const server = written(
  'server.cjs',
  `${checks}
require('http').createServer((_, response) => {
  check();
  response.end(String(count));
}).listen(process.env.PORT);`,
);

function expectReported({ checkers, coveragePoints, headline, store }, file: string): void {
  const violation = {
    message: 'few requests',
    node: 'n1',
    location: mentioning(`${file}:5`),
    details: '{"count":"2"}',
  };
  expect(checkers.assertions).toMatchObject({ valid: false, evaluated: 3, violated: [violation] });
  expect(headline.checker).toBe('assertions');
  expect(coveragePoints).toMatchObject({ 'always "few requests"': 1, 'sometimes "first request"': 1 });
  expect(coveragePoints).not.toHaveProperty(['sometimes "negative count"']);
  const log = readFileSync(join(store, 'nodes/n1.log'), 'utf8');
  expect(log).toContain('no line break');
  expect(log).not.toContain('few requests');
}

describe.each(['sim', 'process'] as const)('in the %s runtime', (runtime) => {
  const options = { runtime, nodes: 1, rate: 50, timeLimitMs: 300, seed: 1, store: join(cwd, 'store'), report: false };

  test("a Maelstrom program's assertions are reported", async () => {
    const runFor = async (timeLimitMs: number) => {
      const { results } = await run({
        bin: process.execPath,
        args: [program],
        workload: 'echo',
        ...options,
        timeLimitMs,
      });
      // The second request violates the assertion, and a busy machine may not get that far.
      return results.stats.invoke >= 2 ? results : runFor(2 * timeLimitMs);
    };
    const results = await runFor(options.timeLimitMs);
    expectReported(results, 'node.cjs');
    expect(JSON.stringify(results.tested)).toContain('negative count');
  });

  test("a server's assertions are reported", async () => {
    const target = defineTarget({
      name: 'ids',
      defaultWorkload: 'unique-ids',
      sizes: [1],
      clientPorts: [80],
      peerPorts: [],
      recoveryMs: 1000,
      plan: ({ ports }) => ({ command: [process.execPath, server], environment: { PORT: String(ports[80]) } }),
      clients: {
        'unique-ids'({ endpoint }) {
          const http = new HttpClient(endpoint);
          return {
            invoke: async (_, signal) => ({ type: 'ok', value: (await http.send('GET', '/', undefined, signal)).json }),
            close: () => http.close(),
          };
        },
      },
    });
    expectReported((await run({ target, ...options })).results, 'server.cjs');
  });
});

describe('ftest/assert', () => {
  const script = written(
    'hot.mjs',
    `import { always, unreachable } from 'ftest/assert';
const circular = {};
circular.self = circular;
for (let i = 0; i < 1000; i++) always(i % 2 === 0, 'even', () => ({ i }));
unreachable('circular', circular);
unreachable('throwing', () => { throw null; });`,
  );
  const runWith = (env: object) => spawnSync(process.execPath, [script], { env: { ...env }, encoding: 'utf8' });

  test('does nothing in production, and does not throw if it cannot write', () => {
    expect(runWith({})).toMatchObject({ status: 0, stdout: '', stderr: '' });
    expect(runWith({ FTEST_ASSERTIONS: join(cwd, 'missing/file') })).toMatchObject({ status: 0, stderr: '' });
  });

  test('writes each outcome once, whatever its details are', () => {
    const file = join(cwd, 'assertions.jsonl');
    expect(runWith({ FTEST_ASSERTIONS: file })).toMatchObject({ status: 0, stderr: '' });
    const lines = readFileSync(file, 'utf8').trim().split('\n');
    expect(lines.map((line) => JSON.parse(line).antithesis_assert)).toMatchObject([
      { message: 'even', condition: true },
      { message: 'even', condition: false, details: { i: 1 }, location: { begin_line: 4 } },
      { message: 'circular', must_hit: false },
      { message: 'throwing' },
    ]);
  });
});
