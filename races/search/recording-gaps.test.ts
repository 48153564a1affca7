import { describe, expect, test } from 'vitest';
import { omissions } from '../model/harvest/harvest.ts';
import { expectGap, expectNoGap } from '../model/testing/expect-gap.ts';
import { UncomparedDataWatch } from '../trial/uncompared-data.ts';
import { post, safeDeposit } from './testing/scripted-application.ts';
import { outcomeOf, search } from './testing/scripted-search.ts';
import { add, insert, read, statement } from './testing/scripted-statements.ts';

const requests = [safeDeposit];
const withdrawal = post('/withdrawals', () => add('accounts', -1));

test('a search that has tested and compared everything has no gap', async () => {
  expect(await search({ requests: [safeDeposit, withdrawal] })).toMatchObject({
    gaps: [],
    problems: [],
    findings: [],
    counts: { distinctRequests: 2, requestsRaced: 2, pairs: 3, pairsTested: 3, ordersLeftOut: 0 },
  });
});

describe('tests', () => {
  const failingIn =
    (failingBoot) =>
    ({ script, boot }) =>
      script === 'recording' && boot === failingBoot && { failure: 'exit code 1\nok 1\nnot ok 2' };

  test.for(['main', 'other'])('the requests of a test that fails in the %s boot are still raced', async (boot) => {
    const results = await search({ requests, report: failingIn(boot) });
    expectGap('test-failed', results, 'the scenario shop (exit code 1; not ok 2)');
    expect(results).toMatchObject({ problems: [], pairs: [{ status: 'passed' }] });
  });

  test.for([
    ['a test that has changed nothing', { requests: [post('/quotes', () => read('accounts'))] }],
    ['a HAR file', { requests, source: { kind: 'har', file: 'a.har' } }],
  ])('the failure of %s is a problem instead', async ([, application]) => {
    const results = await search({ ...application, report: failingIn('other') });
    expectNoGap('test-failed', results);
    expect(results.problems).toEqual([expect.stringContaining('exit code 1')]);
  });

  test('a skipped scenario is a warning', async () => {
    const results = await search({ requests }, { skippedScenarios: ['outage'] });
    expectGap('scenario-skipped', results, 'outage');
    expect(results.warnings).toEqual([expect.stringContaining('outage')]);
  });
});

describe('harvests', () => {
  const source = { kind: 'harvest', routes: 2, omitted: {} };
  const from = (name, request, fields = {}) => ({
    ...request,
    harvested: { test: name, status: 200, writes: ['accounts'], ...fields },
  });

  test('an adjusted server is named by its field', async () => {
    const adjustments = { usesDefaults: true, listener: { address: '::', port: 81 } };
    const results = await search({ source: { ...source, adjustments }, requests: [from('a', safeDeposit)] });
    expectGap('server-adjusted', results, 'clientPorts (it listens on port 81)');
  });

  test('a route without a case is named with its reason', async () => {
    const results = await search({
      source: { ...source, omitted: { 'POST /uploads': 'size' } },
      requests: [from('a', safeDeposit)],
    });
    expectGap('not-harvested', results, 'POST /uploads');
    expect(results.gaps).toMatchObject([{ reason: expect.stringContaining(omissions.size) }]);
  });

  test.for([
    ['got 200 instead of 201', { status: 201 }],
    ['did not write fees', { writes: ['accounts', 'fees'] }],
  ])('a request that %s is not raced', async ([deviation, inTest]) => {
    const results = await search({ source, requests: [from('a', safeDeposit), from('b', withdrawal, inTest)] });
    expectGap('not-replayed', results, `POST /withdrawals (${deviation})`);
    expect(results.counts).toMatchObject({ routesHarvested: 2, routesReplayed: 1, pairs: 1 });
  });

  test("a route's variants are each raced, but count as one request", async () => {
    const variant = post('/deposits', function* () {
      yield* add('accounts', 10);
      yield* read('accounts');
    });
    const { counts } = await search({ source, requests: [from('a', safeDeposit), from('b', variant)] });
    expect(counts).toMatchObject({ distinctRequests: 1, requestsRaced: 1, pairs: 2 });
  });

  test('the requests without a case are counted', async () => {
    const leftOut = { 'POST /a': { requests: 1, variants: 0 }, 'POST /b': { requests: 5, variants: 2 } };
    const results = await search({ source: { ...source, leftOut }, requests: [from('a', safeDeposit)] });
    expectGap(
      'variants-left-out',
      results,
      'POST /b (5 requests, including 2 variants with other statements)',
      'POST /a (1 request)',
    );
  });

  test('a search ends after one recording if no request replays', async () => {
    expect(await search({ source, requests: [from('a', safeDeposit, { status: 201 })] })).toMatchObject({
      problems: [expect.stringContaining('No harvested request')],
      counts: { routesReplayed: 0, runs: 1 },
    });
  });

  test('a later request of a case may deviate', async () => {
    const later = from('a', withdrawal, { status: 201 });
    expectNoGap('not-replayed', await search({ source, requests: [from('a', safeDeposit), later] }));
  });

  test('requests are paired only within one case', async () => {
    const apart = await search({ source, requests: [from('a', safeDeposit), from('b', withdrawal)] });
    expectGap('separate-tests', apart, 'POST /deposits', 'POST /withdrawals');
    expect(outcomeOf(apart, 'pair')).toBe('unpaired');

    const together = await search({ source, requests: [from('a', safeDeposit), from('a', withdrawal)] });
    expectNoGap('separate-tests', together);
    expect(outcomeOf(together, 'pair')).toBe('passed');
  });
});

describe('requests that are not raced', () => {
  function searchAroundEmptying(empties, tables, body = '') {
    function* handle() {
      for (const table of tables) yield statement(empties, table, { empties });
      yield* insert('items', { item: 'book' });
    }
    return search({ requests: [safeDeposit, post('/lists', handle, { body: () => body }), withdrawal] }, { forMs: 0 });
  }

  test.for([
    ['truncate', ['items']],
    ['delete', ['items', 'tags']],
  ])('a %s of %j is a reset, which no pair spans', async ([empties, tables]) => {
    const results = await searchAroundEmptying(empties, tables);
    expectGap('reset', results, 'POST /lists');
    expectNoGap('no-change', results);
    expect(results.counts.pairs).toBe(2);
  });

  test('a request that empties one table, or that stores its own body, is not a reset', async () => {
    expectNoGap('reset', await searchAroundEmptying('delete', ['items']));
    expectNoGap('reset', await searchAroundEmptying('delete', ['items', 'tags'], '["book"]'));
  });

  test('a WebSocket and a response that stays open are streams', async () => {
    const results = await search({
      requests: [safeDeposit, { ...withdrawal, staysOpen: true }],
      recording: { streams: ['GET /socket'] },
    });
    expectGap('stream', results, 'GET /socket', 'POST /withdrawals');
    expect(results.counts.pairs).toBe(1);
  });

  test('a route that may write is named if none of its requests did', async () => {
    const reading = (method, path) => post(path, () => read('prices'), { method });
    const others = [reading('POST', '/quotes'), reading('POST', '/deposits'), reading('GET', '/prices')];
    expectGap('no-change', await search({ requests: [safeDeposit, ...others] }), 'POST /quotes');
  });

  test('a request is paired with the next 40 writing ones', async () => {
    const note = post('/notes', () => add('notes'));
    const searchWithNotes = (length) =>
      search({ requests: [safeDeposit, ...Array(length).fill(note), withdrawal] }, { forMs: 0 });
    expectGap('far-apart', await searchWithNotes(40), 'POST /deposits and POST /withdrawals');
    expectNoGap('far-apart', await searchWithNotes(39));
  });

  test("a request that needs a value from the other's reply is not paired with it", async () => {
    const issuing = { ...safeDeposit, issues: 'reply body.id' };
    const results = await search({ requests: [issuing, { ...withdrawal, body: (id) => id }] });
    expectGap('dependent-requests', results, 'POST /deposits and POST /withdrawals');
    expect(outcomeOf(results, 'pair')).toBe('unpaired');
    expectNoGap('dependent-requests', await search({ requests: [issuing, withdrawal] }));
  });

  test('a webhook is unused unless a writing request matches it', async () => {
    const ping = post('/ping', () => read('prices'));
    const results = await search({ requests: [safeDeposit, ping], webhooks: ['/deposits', '/ping', 'PUT /deposits'] });
    expectGap('unused-webhooks', results, '/ping', 'PUT /deposits');
  });
});

describe('data that ftest cannot see', () => {
  function searchWithUncompared({ written = [], statements = [], unreadableLinks = [] }) {
    const files = new Map([['/app/main.js', 'old']]);
    const watch = new UncomparedDataWatch({
      nodes: [
        { node: 'app1', role: 'app' },
        { node: 'index1', role: 'index' },
        { node: 'db1', role: 'db', url: 'postgres://db1' },
      ],
      holds: { unreadableLinks },
      scope: { fileVersionsOf: (node) => new Map(node === 'index1' ? [] : files) },
    });
    for (const path of written) files.set(path, 'new');
    return search({ requests, recording: { uncompared: watch.conclude(statements), unreadableLinks } });
  }

  test("the application's changed files are named, and its logs and caches without a warning", async () => {
    const results = await searchWithUncompared({
      written: ['/app/shop.sqlite', '/app/server.log', '/app/cache/a', '/app/cache/b'],
    });
    expectGap('files', results, '/app/shop.sqlite on app');
    expectGap('incidental-files', results, '/app/server.log on app', '/app/cache/ on app');
    expect(results.warnings).toHaveLength(1);
    expectNoGap('other-servers', results);
  });

  test('a server that is not a declared database is named, but an HTTP service is not', async () => {
    const searchWithCall = (fields) => searchWithUncompared({ statements: [statement('call', 'index', fields)] });
    expectGap('other-servers', await searchWithCall({ isOpaque: true }), 'index');
    expectNoGap('other-servers', await searchWithCall({ protocol: 'http' }));
  });

  test('an unreadable link is named, and so is its server unless that is a declared database', async () => {
    const results = await searchWithUncompared({ unreadableLinks: ['app1 to db1', 'app1 to index1'] });
    expectGap('unreadable-traffic', results, 'app1 to db1', 'app1 to index1');
    expectGap('other-servers', results, 'index');
  });

  test('the data that a store omits is a warning', async () => {
    const results = await search({ requests, recording: { omitted: ['images (too large)'] } });
    expectGap('omitted-data', results, 'images (too large)');
    expect(results.warnings).toHaveLength(1);
  });
});
