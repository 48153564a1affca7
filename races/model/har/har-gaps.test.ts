import { expect, test } from 'vitest';
import { Gaps } from '../gaps.ts';
import { expectGap, expectNoGap } from '../testing/expect-gap.ts';
import { verdictOfRaces } from '../verdict.ts';
import { HarReplay } from './har-replay.ts';
import { readHar } from './read-har.ts';
import { entry, harText, json } from './testing/entries.ts';

/** Replays the entries against a mock that answers each request with 200. */
async function replay(...entries) {
  const sent = [];
  const send = async ({ path }) => {
    sent.push(path);
    return { status: 200, headers: [], body: '' };
  };
  const target = { originOf: () => 'http://localhost', send, stopped: new AbortController().signal };
  const source = { kind: 'har', file: 'a.har', digest: '', origins: { 'https://shop.test': '' } };
  const gaps = new Gaps();
  const failure = await new HarReplay(readHar(harText(entries), 'a.har'), source, target).run(gaps);
  return { sent, failure, gaps: gaps.all };
}

test('another status is a gap, and a failure if more than half of the writes have one', async () => {
  const created = entry('POST /orders', {}, { status: 201 });
  const half = await replay(created, entry('POST /carts'));
  expectGap('recorded-status', half, 'POST /orders got 200 instead of 201');
  expectGap('lost-write', half, 'POST /orders');
  expect(half.failure).toBeUndefined();
  expect((await replay(created, created, entry('POST /carts'))).failure).toContain('2 of its 3');
});

test('a redirected write that the file lacks makes a search unknown, unless the team has its own floor', async () => {
  const landing = entry('GET /done', { body: 'a=1' });
  const lost = await replay(entry('POST /login'), landing);
  expectGap('lost-write', lost, 'the POST before GET /done');
  const search = { ...lost, counts: { pairs: 1, pairsTested: 1 }, problems: [], findings: [], accepted: [] };
  expect([verdictOfRaces(search).valid, verdictOfRaces({ ...search, minTested: 0 }).valid]).toEqual(['unknown', true]);
  expectNoGap('lost-write', await replay(entry('GET /search', json({ a: 1 }))));
});

test("a reply from the browser's cache counts as 200", async () => {
  expectNoGap('recorded-status', await replay(entry('GET /orders', {}, { status: 304 })));
});

test('another origin gets no request, and is a gap only if it got a write', async () => {
  const results = await replay(
    entry('POST /orders'),
    entry('POST https://api.test/a'),
    entry('GET https://cdn.test/b'),
  );
  expectGap('other-origins', results, 'https://api.test');
  expect(results.sent).toEqual(['/orders']);
});

test('WebSockets, event streams, and reads of 15 seconds are not sent', async () => {
  const results = await replay(
    entry('GET /socket', {}, { status: 101 }),
    entry('GET /events', { headers: { accept: 'text/event-stream' } }),
    entry('GET /poll', {}, {}, { time: 15_000 }),
    entry('GET /report', {}, {}, { time: 14_999 }),
    entry('POST /import', {}, {}, { time: 15_000 }),
  );
  expectGap('stream', results, 'GET /socket', 'GET /events', 'GET /poll');
  expect(results.sent).toEqual(['/report', '/import']);
});
