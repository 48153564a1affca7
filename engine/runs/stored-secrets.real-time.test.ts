import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { defineScenario, defineTarget, replay, run } from '../../index.ts';

const store = temporaryFolder();

const server = `require('node:http').createServer(async (request, response) => {
  const { password } = JSON.parse(await require('node:stream/consumers').text(request));
  const token = 'canary' + require('node:crypto').randomUUID();
  process.stdout.write('saw ' + password.slice(0, 7));
  console.log(password.slice(7), token, btoa(password));
  response.write('{"access_token":');
  response.end(JSON.stringify(token) + '}');
}).listen(80)`;

const target = defineTarget({
  name: 'app',
  defaultWorkload: 'echo',
  clientPorts: [80],
  options: [{ name: 'login', values: ['canary-old1', 'canary-new2'], summary: 'A secret with a plain name.' }],
  plan: ({ options }) => ({ command: ['node', '-e', server], environment: { DB_PASSWORD: options.login } }),
  clients: { echo: () => ({ invoke: async ({ value }) => ({ type: 'ok', value }), close() {} }) },
});

function expectNoSecret(results) {
  const paths = readdirSync(results.store, { recursive: true }).map((name) => join(results.store, name));
  const leak = new RegExp(`canary|${btoa('canary')}`);
  expect(paths.filter((path) => statSync(path).isFile() && leak.test(readFileSync(path, 'utf8')))).toEqual([]);
  expect(JSON.stringify(results)).not.toMatch(leak);
}

test.each(['passes', 'fails'])('a scenario that %s leaves no credential, and can be replayed', async (outcome) => {
  const workload = defineScenario('visit', async ({ url }) => {
    const body = JSON.stringify({ password: `canary-${outcome}` });
    const { access_token } = await (await fetch(url('n1'), { method: 'POST', body })).json();
    if (outcome === 'fails') throw new Error(`no match for ${access_token}`);
  });
  const { results } = await run({
    target,
    workload,
    runtime: 'sim',
    nodes: 1,
    seed: outcome.length,
    store,
    source: false,
  });
  expectNoSecret(results);
  expect(readFileSync(join(results.store, 'nodes/n1.log'), 'utf8')).toContain('saw *** *** ***');
  expect(await replay({ run: results.store, target, workload })).toMatchObject({
    identical: true,
    sha256: results.history.sha256,
  });
});

test.each(['an error', 'an interrupt'])('a run that ends in %s leaves no credential', async (end) => {
  const interrupt = new AbortController();
  const workload = defineScenario('visit', async ({ url }) => {
    const body = JSON.stringify({ password: `canary-${end.length}-ended` });
    await (await fetch(url('n1'), { method: 'POST', body })).json();
    if (end === 'an error') url('no-such-node');
    interrupt.abort();
    await new Promise((resolve) => setTimeout(resolve, 1000));
  });
  const ended = run(
    { target, workload, runtime: 'sim', nodes: 1, seed: end.length, store, source: false },
    interrupt.signal,
  );
  await (end === 'an error' ? expect(ended).rejects.toThrow() : ended);
  expect(readFileSync(join(store, 'latest/nodes/n1.log'), 'utf8')).toContain('saw *** *** ***');
  expectNoSecret({ store: join(store, 'latest') });
});

test('an upgrade leaves no secret, even if only its plan reveals that it is one', async () => {
  const upgrade = { nemesis: ['upgrade'], upgradeTo: 'login=canary-new2', nodes: 2, timeLimitMs: 2000, rate: 2 };
  const { results } = await run({ target, workload: 'echo', runtime: 'sim', seed: 1, store, ...upgrade });
  expect(results.faults.upgrade).toBeGreaterThan(0);
  expectNoSecret(results);
});
