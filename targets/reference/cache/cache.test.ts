import { describe, expect, test } from 'vitest';
import type { CacheBody } from './messages.ts';
import { Cluster } from './testing/cluster.ts';

const typesOf = (cluster: Cluster): readonly string[] => cluster.network.map(({ body }) => body.type);

describe('a read', () => {
  test('fills the cache, so the next read hits', () => {
    const cluster = new Cluster();
    cluster.write(1);
    expect(cluster.read()).toBe(1);
    expect(cluster.coveragePoints.has('hit')).toBe(false);
    expect(cluster.read(['n1'])).toBe(1);
    expect(cluster.coveragePoints.get('hit')).toBe(1);
  });

  test('falls back to the store if the cache is down, and fails if the store is down', () => {
    const cluster = new Cluster({ nodes: 3 });
    cluster.write(1);
    cluster.crash('n2');
    cluster.crash('n3');
    const id = cluster.sendRequest('n1', 'read');
    cluster.elapse(2);
    expect(cluster.answerTo(id)).toBe(1);
    cluster.start('n2');
    cluster.crash('n1');
    const lost = cluster.sendRequest('n2', 'read');
    cluster.elapse(4);
    expect(cluster.replies.find(({ body }) => body.in_reply_to === lost)?.body).toMatchObject({
      type: 'error',
      code: 11,
    });
  });

  test('returns an error for an unwritten key, a missing key, or an unsupported request', () => {
    const cluster = new Cluster();
    expect(cluster.read()).toBeUndefined();
    expect(cluster.replies.at(-1)?.body).toMatchObject({ type: 'error', code: 20 });
    cluster.request('c1', 'n2', { type: 'read' } as CacheBody);
    expect(cluster.replies.at(-1)?.body).toMatchObject({ type: 'error', code: 12 });
    cluster.request('c1', 'n2', { type: 'cas', key: 'x' } as CacheBody);
    expect(cluster.replies.at(-1)?.body).toMatchObject({ type: 'error', code: 10 });
  });
});

test('a duplicated write is applied once', () => {
  const cluster = new Cluster();
  cluster.sendRequest('n2', 'write', 1);
  const [write] = cluster.inFlight('store');
  cluster.settle();
  cluster.write(2);
  if (write !== undefined) cluster.receive(write);
  cluster.settle();
  expect(cluster.read()).toBe(2);
});

describe('a lease', () => {
  test('has one holder at a time, and is granted again after it expires', () => {
    const cluster = new Cluster();
    cluster.sendRequest('n2', 'read');
    cluster.pass('get');
    cluster.network.splice(0);
    cluster.sendRequest('n1', 'read');
    cluster.pass('get');
    expect(cluster.inFlight('miss').map(({ body }) => (body as { readonly lease?: unknown }).lease)).toEqual([null]);
    cluster.network.splice(0);
    cluster.age(500);
    cluster.sendRequest('n1', 'read');
    cluster.pass('get');
    expect(typesOf(cluster)).toEqual(['miss']);
    expect(cluster.inFlight('miss')[0]?.body).toMatchObject({ lease: expect.any(Number) });
  });

  test('is invalid after the cache server restarts', () => {
    const cluster = new Cluster();
    cluster.write(1);
    cluster.sendRequest('n2', 'read');
    cluster.pass('get', 'miss', 'query', 'found');
    const [late] = cluster.inFlight('fill');
    cluster.network.splice(0);
    cluster.crash('n2');
    cluster.start('n2');
    cluster.sendRequest('n1', 'read');
    cluster.pass('get');
    if (late !== undefined) cluster.receive(late);
    expect(cluster.coveragePoints.get('late-fill')).toBe(1);
  });
});

test('a full cache server evicts its oldest entry', () => {
  const cluster = new Cluster({ config: { entriesMax: 2 } });
  const read = (key: number): void => {
    cluster.request('c1', 'n1', { type: 'read', key } as CacheBody);
    cluster.settle();
  };
  for (const key of [1, 2, 3, 2, 3]) read(key);
  expect(cluster.coveragePoints.get('hit')).toBe(2);
  read(1);
  expect(cluster.coveragePoints.get('hit')).toBe(2);
});
