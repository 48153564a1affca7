import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { sized } from '../../dev/testing/cases.ts';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { dependOn, useRecordedTrials } from './testing/recorded-races.ts';

const beside = (name) => fileURLToPath(new URL(name, import.meta.url));

useRecordedTrials({
  fixtures: [beside('testing/shop')],
  alwaysLive: [
    "races a request with a later user's, whose token it obtains again",
    'needs two copies to defeat a lock in memory',
    'holds a request while its own job runs',
    'lists a server error without failing',
    'lets the target say which replies are refusals',
    'tests only the first and the last of equal requests, pairs none across a reset, and reaches the end of a long test',
    'runs a command that uses the usual port',
    'says what is wrong with the command echo "no server at $FTEST_URL"; exit 3',
    'says what is wrong with the command redis-cli set a 1',
  ],
});

const settings = () => ({ seed: 1, stages: sized(1, 4), store: folderWith({}), report: false });

const db = { kind: 'postgres', schema: beside('testing/shop/schema.sql') };
const withQueue = { databases: { db, queue: { kind: 'redis' } } };
const withWorker = { ...withQueue, roles: { app: { nodes: 1 }, worker: { nodes: 1, clients: false } } };
const withTwoCopies = { roles: { app: { nodes: 2, quorum: false } } };

const store = (fields) =>
  defineTarget({
    name: 'store',
    roles: { app: { nodes: 1 } },
    databases: { db },
    clientPorts: [3000],
    plan: ({ role, ports, urls }) => ({
      command: ['node', beside('testing/shop/server.mjs')],
      environment: { ROLE: role, PORT: String(ports[3000]), DATABASE_URL: urls.db, REDIS_URL: urls.queue ?? '' },
    }),
    ...fields,
  });

function search(steps, fields, options) {
  dependOn(steps, fields);
  const workload = defineScenario('steps', ({ url, sql }) =>
    steps((path, headers) => fetch(url('app', path), { method: 'POST', headers }), sql),
  );
  return races({ target: store(fields), workload, ...settings(), ...options });
}

async function checkOut(post) {
  const { id, token } = await (await post('/carts')).json();
  expect((await post(`/pay/${id}`, { authorization: token })).ok).toBe(true);
}

describe('a search for races', () => {
  test("races a request with a later user's, whose token it obtains again", async () => {
    const { findings, pairs } = await search((post) => checkOut(post).then(() => checkOut(post)));
    expect(findings).toMatchObject([{ kind: 'state', form: 'pair', requestNumbers: [2, 4], places: ['stock.count'] }]);
    expect(findings[0].details[0]).toEqual({ subject: 'stock', text: 'count is 9; one after the other, 8' });
    expect(findings[0].explanation.join(' ')).toMatch(/stock \(.*server\.mjs:\d+\)/);
    // The payment needs the token from the reply to the first request.
    expect(pairs.map(({ requestNumbers }) => requestNumbers)).not.toContainEqual([1, 2]);
  });

  test('needs two copies to defeat a lock in memory', async () => {
    const { findings } = await search((post) => post('/take-with-mutex'), withTwoCopies, { stages: sized(2, 4) });
    expect(findings).toMatchObject([{ kind: 'state', form: 'twice', order: { copies: 2 } }]);
  });

  test('ends after the given stages, confirms their minor differences, and names the limit', async () => {
    const { findings, gaps } = await search(
      (post) => post('/take-with-mutex').then(() => post('/names')),
      withTwoCopies,
      { stages: 1 },
    );
    expect(findings).toMatchObject([{ kind: 'state', order: { copies: 2 } }, { kind: 'error' }]);
    expect(gaps.map(({ code }) => code).filter((code) => code.endsWith('-limit'))).toEqual(['stage-limit']);
  });

  test('holds a request while its own job runs', async () => {
    const { findings } = await search((post) => post('/orders'), withWorker);
    expect(findings).toMatchObject([
      { kind: 'state', form: 'job', places: ['orders.is_confirmed'] },
      // BLPOP removes the task before it is done.
      { form: 'crash', jobs: [{ kind: 'task' }], places: ['orders.is_confirmed'] },
    ]);
  });

  test('allows both jobs to run after both requests', async () => {
    const { pairs } = await search((post) => post('/reset').then(() => post('/take-and-report')), withWorker);
    expect(pairs.filter(({ jobs }) => !jobs).map(({ form, status }) => `${form} ${status}`)).toEqual([
      'twice passed',
      'crash finding',
      'job passed',
    ]);
  });

  test('lists a server error without failing', async () => {
    expect(await search((post) => post('/names'))).toMatchObject({ valid: true, findings: [{ kind: 'error' }] });
  });

  test('reports the replies behind an accepted difference, accepts them with it, and masks their tokens', async () => {
    const acceptedFile = join(folderWith({}), 'accepted.yml');
    const searchWith = (options) =>
      search((post) => post('/tokens'), {}, { acceptedFile, strict: true, stages: 4, ...options });
    const { findings } = await searchWith({ accept: true });
    expect(findings).toMatchObject([{ kind: 'state' }, { kind: 'reply' }]);
    expect(JSON.stringify(findings)).not.toContain('c0ffee');
    expect(await searchWith({})).toMatchObject({
      valid: true,
      stale: [],
      accepted: [{ kind: 'state' }, { kind: 'reply' }],
    });
  });

  test('drops a pair whose second request needs a small id from the first', async () => {
    const { pairs } = await search((post) => post('/drafts').then(() => post('/lines/1')));
    expect(pairs.map(({ form, status }) => `${form} ${status}`)).toEqual(['twice passed', 'twice passed']);
  });

  test('lets the target say which replies are refusals', async () => {
    const take = (post) => post('/take-or-decline');
    expect((await search(take)).findings).toMatchObject([{ kind: 'reply' }]);
    expect(await search(take, { isRefusal: ({ json }) => json.isDeclined })).toMatchObject({
      valid: true,
      findings: [],
    });
  });

  test('does not test a pair whose serial runs do not repeat', async () => {
    expect(await search((post) => post('/erratic'))).toMatchObject({
      valid: 'unknown',
      findings: [],
      pairs: [{ status: 'not-tested', reason: 'the serial runs do not repeat: they differ in notes.text' }],
    });
  });

  test('tests only the first and the last of equal requests, pairs none across a reset, and reaches the end of a long test', async () => {
    const count = sized(4, 1000);
    const { counts, findings } = await search(async (post, sql) => {
      for (let i = 0; i < count - 2; i++) await post('/notes');
      await post('/take-with-mutex');
      await sql('db', 'TRUNCATE notes');
      await post('/take');
    });
    expect(counts).toMatchObject({ requests: count, distinctRequests: 3, pairs: 4 });
    expect(findings).toMatchObject([{ requestNumbers: [count, count] }]);
  });

  test('applies an audit to the serial runs too', async () => {
    const audit = join(
      folderWith({ 'audit.sql': '-- always: one note\nSELECT 1 FROM notes HAVING count(*) > 1;' }),
      'audit.sql',
    );
    const { findings } = await search((post) => post('/notes'), {}, { audit });
    expect(findings).toMatchObject([{ headline: 'POST /notes, sent twice one after the other, breaks a rule.' }]);
  });

  test('runs a command that uses the usual port', async () => {
    const command = `python3 -c "import urllib.request as r; r.urlopen('http://localhost:3000/take', b'')"`;
    expect((await races({ target: store(), test: command, ...settings() })).findings).toMatchObject([
      { places: ['stock.count'] },
    ]);
  });

  test.each([
    [
      'echo "no server at $FTEST_URL"; exit 3',
      /before its first request: it exited with code 3\s+no server at http:..localhost:3000/,
    ],
    ['true', /sent no request/],
    ['redis-cli set a 1', /to a database itself, but no request.*in-process/],
  ])('says what is wrong with the command %s', async (command, message) => {
    expect(await races({ target: store(withQueue), test: command, ...settings() })).toMatchObject({
      valid: 'unknown',
      problems: [expect.stringMatching(message)],
    });
  });
});
