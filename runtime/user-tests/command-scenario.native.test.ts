/** Runs shell scripts as test commands, against a counter whose additions read and then write through another node. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere, rejection } from '../../cli/testing/here.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { findProgram } from '../installed.ts';
import { hasSupervisor } from '../sim/linux/testing/machines.ts';

const files = {
  'store.cjs': `let count = '0';
    require('http').createServer(({ method, url }, reply) => reply.end(method === 'PUT' ? (count = url.slice(1)) : count)).listen(80);`,
  'app.cjs': `const call = async (method, path = '') => (await fetch('http://store1/' + path, { method })).text();
    const answer = async ({ method, headers }) =>
      headers['ftest-attempt'] ?? (method === 'POST' ? call('PUT', Number(await call('GET')) + 1) : call('GET'));
    require('http').createServer((request, reply) =>
      answer(request).then((text) => reply.end(text), () => reply.writeHead(503).end())).listen(80);`,
  'ftest.config.ts': `import { defineConfig, defineTarget } from 'ftest';
    export default defineConfig({ targets: [defineTarget({
      name: 'counter',
      roles: { app: { nodes: 1 }, store: { nodes: 1, clients: false } },
      clientPorts: [80],
      isRefusal: ({ status }) => status === 503,
      plan: ({ role }) => ({ command: ['node', role + '.cjs'], environment: { SECRET_KEY: role + '-signs', MODE: 'a' } }),
    })] });`,
};

const functions = `ftest() { curl -fsS "$FTEST_CONTROL_URL$1" -d "$2"; }
add() { curl -fsS -X POST "$FTEST_URL" "$@"; }
attempt() { add -H 'Ftest-Attempt: 1' || true; }
count_is() { count=$(curl -fsS "$FTEST_URL"); echo; echo "the count is $count"; [ "$count" = "$1" ]; }
`;

// All tests use one folder, so that they share the simulator's thread.
const project = temporaryFolder();
for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);

function projectWith(script: string) {
  writeFileSync(join(project, 'test.sh'), `set -e\n${functions}${script}`);
  return project;
}

const command = ['--test', 'sh test.sh'];

async function resultsOf(script: string, ...args: string[]) {
  const line = ['counter', ...command, '--runtime', 'sim', '--seed', '1', '--json', '--no-report', ...args];
  return JSON.parse((await ftestHere(line, { cwd: projectWith(script) })).stdout);
}

const kill = (node: string): string => `ftest /inject '{"fault": "kill ${node}"}'`;
const testError = (...words: string[]) => ({ valid: 'unknown', isTestError: true, reason: mentioning(...words) });
const doubt = (...words: string[]) => ({ valid: 'unknown', reason: mentioning(...words, 'Ftest-Attempt') });
const violation = (output: string) => ({ valid: false, message: mentioning('exited with code 1', output) });

describe.skipIf(!hasSupervisor || findProgram('curl') === undefined)('a test command', () => {
  const endings = [
    ['passes', 'add; add; count_is 2', { valid: true, requests: { sent: 3 } }],
    ["has the application's secrets", 'add; [ "$SECRET_KEY,$MODE" = app-signs, ]', { valid: true }],
    ['cannot start', 'absent-program', { ...testError('127'), message: mentioning('absent-program') }],
    ['passes without a request', 'true', testError('no request')],
    ['fails without a request', 'ftest /prepare; add; ftest /prepared; false', testError('no request')],
    ['fails in its preparation', 'ftest /prepare; count_is 1', testError('prepare')],
    ['makes a wrong call', 'add; ftest /evetually || true', testError('/eventually')],
    ['meets a network error', `${kill('app')}; add`, doubt('POST / got no reply')],
    ['meets a server error', `${kill('store')}; add`, doubt('POST / got 503')],
    [
      'fails later than an earlier error',
      `${kill('app')}; add || failed=1; ftest /eventually; count_is 0; exit $failed`,
      doubt('no reply'),
    ],
    [
      'fails after an attempt',
      `add; ${kill('store')}; attempt; ftest /eventually; count_is 1`,
      violation('the count is 0'),
    ],
    [
      'prepares twice',
      `${kill('app')}; attempt; ftest /prepare; attempt; attempt; ftest /prepared; count_is 2`,
      { valid: true },
    ],
    [
      'misses its hold',
      `ftest /holds '{"text": "DELETE"}'; add; false`,
      { valid: 'unknown', reason: mentioning('not reached') },
    ],
    [
      'forces a lost update',
      `ftest /holds '{"pattern": "^PUT"}'; add & ftest /holds/1/reached; add; ftest /holds/1/release; wait; count_is 2`,
      violation('the count is 1'),
    ],
  ] as const;

  test.each(endings)('%s', async (_, script, scenario) => {
    expect((await resultsOf(script)).checkers.scenario).toMatchObject(scenario);
  });

  test('reports an assertion whatever its exit code', async () => {
    const results = await resultsOf(`add; ftest /always '{"message": "in stock", "condition": false, "details": [3]}'`);
    expect(results).toMatchObject({
      valid: false,
      checkers: { assertions: { violated: [{ message: 'in stock', details: '[3]' }] } },
    });
  });

  test('is not combined with a workload', async () => {
    const ended = await ftestHere(['counter', ...command, '--workload', 'register'], { cwd: projectWith('') });
    expect(ended).toMatchObject(rejection('conflict', '--test', '--workload'));
  });

  test('has findings that shrink, and that replay only with the command', async () => {
    const cwd = projectWith('ftest /prepare; add; ftest /prepared; ftest /eventually; count_is 1');
    const line = ['counter', ...command, '--runtime', 'sim', '--seed', '1', '--nemesis', 'kill', '--json'];
    const search = ['explore', ...line, '--workers', '1', '--shrink-for', '0.001', '--no-report'];
    const conditions = { cwd, oneCore: true };
    expect(await ftestHere(search, conditions)).toMatchObject({ code: 1 });
    expect(await ftestHere(['shrink', 'store/latest'], conditions)).toMatchObject(
      rejection('missing-value', "--test 'sh test.sh'"),
    );
    const { shrunk, schedule } = JSON.parse(
      (await ftestHere(['shrink', 'store/latest', ...command, '--for=600', '--json'], conditions)).stdout,
    );
    expect(shrunk).toMatchObject({ faults: { kill: 1 }, checkers: { scenario: violation('the count is 0') } });
    const replayed = await ftestHere(['replay', shrunk.store, ...command, '--json'], conditions);
    expect(JSON.parse(replayed.stdout)).toMatchObject({ identical: true });
    expect(await ftestHere(['replay', schedule, ...command], conditions)).toMatchObject({
      code: 1,
      stdout: mentioning('the count is 0'),
    });
  });
});
