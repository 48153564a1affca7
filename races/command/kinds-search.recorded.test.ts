import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { sized } from '../../dev/testing/cases.ts';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { dependOn, useRecordedTrials } from './testing/recorded-races.ts';

const fixture = (name) => fileURLToPath(new URL(`testing/kinds/${name}`, import.meta.url));

useRecordedTrials({
  fixtures: [fixture('.')],
  alwaysLive: [
    'a redirect that only one request should get',
    'a conflict that only two functions show',
    'a lost count in a key that expires soon',
    'an idempotency key that outlives a crash',
    'a race in a request that replaces whole tables, and names a reset',
    'a race between two signed requests',
    'a race in a test with a stream and a long poll',
    'a race in a test that fails, and does not advise real processes with a stand-in',
  ],
});

function search(steps, { hasRedis, environment, stages = sized(1, 4), ...fields } = {}) {
  dependOn(steps, hasRedis, environment, fields);
  const target = defineTarget({
    name: 'kinds',
    roles: { app: { nodes: 1 } },
    databases: {
      db: { kind: 'postgres', schema: fixture('schema.sql') },
      ...(hasRedis && { cache: { kind: 'redis' } }),
    },
    clientPorts: [3000],
    plan: ({ ports, urls }) => ({
      command: ['node', fixture('server.mjs')],
      environment: { PORT: String(ports[3000]), DATABASE_URL: urls.db, REDIS_URL: urls.cache ?? '', ...environment },
    }),
    ...fields,
  });
  const workload = defineScenario('steps', async ({ url }) => {
    let cookie = '';
    await steps(async (line, body, headers) => {
      const [path, method = 'POST'] = line.split(' ').reverse();
      const response = await fetch(url('app', path), {
        method,
        redirect: 'manual',
        body: JSON.stringify(body),
        headers: { cookie, 'content-type': 'application/json', ...headers },
      });
      cookie = response.headers.get('set-cookie')?.split(';')[0] ?? cookie;
      return response;
    });
  });
  return races({ target, workload, seed: 1, stages, store: folderWith({}), report: false });
}

function sending(...requests) {
  dependOn(requests);
  return async (send) => {
    for (const request of requests) await send(...[request].flat());
  };
}

const findingsOf = ({ findings }) => findings.map(({ kind, places }) => [kind, ...places].join(' '));
const subjectsOf = ({ gaps }, wanted) => gaps.flatMap(({ code, subjects }) => (code === wanted ? subjects : []));

describe('a search finds', () => {
  test.each([
    ['a lost extension of ten minutes', ['/extend'], 'state accounts.paid_until'],
    [
      'a lost move in an array',
      [
        ['/move', { card: 'b' }],
        ['/move', { card: 'c' }],
      ],
      'state accounts.cards',
    ],
    ['a lost random amount', ['/spin'], 'state accounts.balance'],
    ['an overdraft near the limit', [10, 90, 500].map((amount) => ['/withdraw', { amount }]), 'state accounts.balance'],
    ['a race in a request that a large id would break', ['/invoice'], 'state invoices'],
    ['a race behind numbers that are cut off', ['/receipt'], 'state accounts.balance'],
    ['a redirect that only one request should get', ['/download'], 'reply (reply).location'],
    ['a second session from a link for one', ['/magic-link'], 'state sessions'],
    ['a session beyond a limit', ['/only-login'], 'state sessions'],
    ['a second session that should have ended the first', ['/evicting-login'], 'state sessions'],
    ['a conflict that only two functions show', ['/book', '/block'], 'state links'],
    ['a read that undoes a logout', ['/visit', 'GET /profile', '/logout'], 'state sessions'],
  ])('%s', async (_, requests, finding) => {
    expect(findingsOf(await search(sending(...requests)))).toEqual([finding]);
  });

  test.each([
    ['a lost count in a key that expires soon', '/quota', 'state cache quota.value'],
    ['a lost update behind a rate limiter', '/limited-deposit', 'state accounts.balance'],
    ['an idempotency key that outlives a crash', '/once', 'crash prizes'],
  ])('%s', async (_, request, finding) => {
    expect(findingsOf(await search(sending(request), { hasRedis: true }))).toEqual([finding]);
  });

  test('a race beside a job on another row, and names one on the same row', async () => {
    const results = await search(sending('/deposit', ['/deposit', { id: 2 }]), { environment: { BILLS: 'yes' } });
    expect(results.findings.map(({ requests, places }) => `${requests} ${places}`).sort()).toEqual([
      'POST /deposit,POST /deposit accounts.balance',
      'job SELECT accounts,POST /deposit accounts.balance',
    ]);
    expect(results.pairs).toContainEqual(
      expect.objectContaining({ requestNumbers: [2, 2], code: 'hidden-difference' }),
    );
  });

  test('a read that writes back with the statements of a job', async () => {
    const { findings } = await search(sending('/add', 'GET /view'), { environment: { BILLS: 'yes' } });
    expect(findings).toMatchObject([{ requests: ['POST /add', 'GET /view'], places: ['accounts.balance'] }]);
  });

  test('a read that writes back in a script', async () => {
    const { findings } = await search(sending('/count', 'GET /refresh', '/count'), { hasRedis: true });
    expect(findings).toMatchObject([{ form: 'pair', places: ['cache visits.value'] }]);
  });

  test('a race in a request that replaces whole tables, and names a reset', async () => {
    const results = await search(sending('/navigation', ['PUT /navigation', { name: 'main' }]));
    expect([findingsOf(results), subjectsOf(results, 'reset')]).toEqual([['state menus'], ['POST /navigation']]);
  });

  test('a race between two signed requests', async () => {
    const results = await search(async (send) => {
      for (const _ of [1, 2]) {
        const order = await (await send('/order')).json();
        await send('/webhook', order, { 'x-signature': createHash('sha256').update(order.id).digest('hex') });
      }
    });
    expect(results.findings).toMatchObject([{ form: 'pair', places: ['accounts.balance'] }]);
  });

  test('a race in each action of one path', async () => {
    const { findings } = await search(sending(...['a', 'b'].map((method) => ['/rpc', { jsonrpc: '2.0', method }])));
    const names = findings.flatMap(({ requests, alsoWith }) => [requests, ...alsoWith].map(([name]) => name));
    expect(names).toEqual(['POST /rpc method=a', 'POST /rpc method=b']);
  });

  test('a race in a test with a stream and a long poll', async () => {
    const steps = async (send) => {
      const { value } = await (await send('/stream')).body.getReader().read();
      expect(Buffer.from(value).toString()).toContain('hello');
      const polled = send('GET /poll');
      await new Promise((resolve) => setTimeout(resolve, 100));
      await send('/publish');
      expect((await polled).ok).toBe(true);
    };
    expect(await search(steps, { stages: 4 })).toMatchObject({
      valid: false,
      runsAsProcesses: true,
      gaps: [{ code: 'stream', subjects: ['POST /stream', 'GET /poll'] }],
    });
  });

  test('a race in a test that fails, and does not advise real processes with a stand-in', async () => {
    const steps = (send) => send('/deposit').then(() => Promise.reject(new Error('wrong total')));
    expect(await search(steps, { standIns: { 'smtp.example.com': 'smtp' }, stages: 4 })).toMatchObject({
      valid: false,
      runsAsProcesses: false,
      gaps: [{ code: 'test-failed', subjects: [expect.stringContaining('wrong total')] }],
    });
  });
});

describe('a search does not fail for', () => {
  test('a counted attempt', async () => {
    expect(await search(sending('/limited'), { hasRedis: true, stages: 4 })).toMatchObject({
      valid: true,
      findings: [],
      gaps: [
        { code: 'retry-requested', subjects: ['POST /limited (409)'] },
        { code: 'counted-attempts', subjects: ['cache hits:ann'] },
      ],
    });
  });

  test('a spare or a lost session', async () => {
    const results = await search(sending('/visit', '/login'), { stages: 4 });
    expect([results.valid, subjectsOf(results, 'spare-sessions')]).toEqual([true, ['sessions']]);
  });

  test('a form that refuses with 200', async () => {
    const { valid, findings } = await search(sending('/form'));
    expect([valid, findings]).toMatchObject([true, [{ kind: 'reply' }]]);
    expect(JSON.stringify(findings[0].details)).toContain('isRefusal');
  });

  test('an array in random order', async () => {
    expect(await search(sending('/shuffle'))).toMatchObject({ valid: true, findings: [] });
  });

  test('a random total that it cannot check, but does not pass it either', async () => {
    expect(await search(sending('/spin-unrecorded'))).toMatchObject({
      valid: 'unknown',
      pairs: [{ status: 'not-tested', code: 'hidden-difference' }],
    });
  });
});
