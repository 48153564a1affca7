/** Checks the lock service against statements in the Chubby paper (Burrows, OSDI 2006). */
import { describe, expect, test } from 'vitest';
import { Cluster } from './testing/cluster.ts';

const acquire = { type: 'acquire', key: 'L', client: 'a' };
const acquireToo = { type: 'acquire', key: 'L', client: 'b' };
const use = (sequencer: number) => ({ type: 'use', key: 'L', sequencer });
const store = (sequencer: number) => ({ type: 'store', key: 'L', sequencer });
const release = (sequencer: number) => ({ type: 'release', key: 'L', sequencer });
const read = { type: 'read', key: 'F' };
const write = (value: number) => ({ type: 'write', key: 'F', value });
const refused = { type: 'error', code: 22 };

function begun(options: ConstructorParameters<typeof Cluster>[0] = {}): Cluster {
  const cluster = new Cluster(options);
  cluster.begin();
  return cluster;
}

describe('§2.4, locks and sequencers', () => {
  test('"one client handle may hold the lock in exclusive mode"', () => {
    const cluster = begun();
    expect(cluster.ask('c1', 'n2', acquire)).toMatchObject({ type: 'acquire_ok', sequencer: 1 });
    expect(cluster.ask('c2', 'n3', acquireToo)).toEqual(refused);
    expect(cluster.ask('c1', 'n2', release(1))).toEqual({ type: 'release_ok' });
    expect(cluster.ask('c2', 'n3', acquireToo)).toMatchObject({ sequencer: 2 });
  });

  test('reacquiring a held lock issues a new sequencer, so a late release does not free it', () => {
    const cluster = begun();
    cluster.ask('c1', 'n2', acquire);
    expect(cluster.ask('c7', 'n2', acquire)).toMatchObject({ sequencer: 2 });
    expect(cluster.ask('c1', 'n2', release(1))).toEqual(refused);
    expect(cluster.ask('c2', 'n3', acquireToo)).toEqual(refused);
  });

  test('"the recipient server is expected to test whether the sequencer is still valid", by "the most recent [it] has observed"', () => {
    const cluster = begun();
    expect(cluster.ask('c1', 'n2', store(4))).toEqual({ type: 'store_ok', version: 1, replaced: null });
    expect(cluster.ask('c2', 'n3', store(7))).toEqual({ type: 'store_ok', version: 2, replaced: 4 });
    expect(cluster.ask('c1', 'n2', store(4))).toEqual(refused);
  });
});

describe('§2.7, caching', () => {
  const isAskedOfMaster = (cluster: Cluster, node: string): boolean => {
    const before = cluster.coveragePoints.get('read-from-cache') ?? 0;
    cluster.ask('c1', node, read);
    return (cluster.coveragePoints.get('read-from-cache') ?? 0) === before;
  };

  test('"the modification is blocked while the master sends invalidations", until "the client acknowledged"', () => {
    const cluster = begun();
    cluster.ask('c1', 'n2', write(1));
    expect([isAskedOfMaster(cluster, 'n3'), isAskedOfMaster(cluster, 'n3')]).toEqual([true, false]);
    // n3 misses the invalidation and keeps serving its cached copy.
    expect(cluster.ask('c2', 'n2', write(2), ['n3'])).toBeUndefined();
    expect(cluster.ask('c3', 'n2', read, ['n3'])).toMatchObject({ value: 1 });
    expect(cluster.ask('c1', 'n3', read)).toMatchObject({ value: 1 });
    cluster.keepAlive();
    expect(cluster.replies.some(({ dest, body }) => dest === 'c2' && body.type === 'write_ok')).toBe(true);
    expect(cluster.ask('c1', 'n3', read)).toMatchObject({ value: 2 });
  });

  test('"or because the client allowed its cache lease to expire"', () => {
    const cluster = begun();
    cluster.ask('c1', 'n2', write(1));
    cluster.ask('c1', 'n3', read);
    expect(cluster.ask('c2', 'n2', write(2), ['n3'])).toBeUndefined();
    cluster.fire('n1', 'session-n3');
    cluster.settle(['n3']);
    expect(cluster.ask('c2', 'n2', read, ['n3'])).toMatchObject({ value: 2 });
  });

  test('"the master treats the node as uncachable while cache invalidations remain unacknowledged"', () => {
    const cluster = begun();
    cluster.ask('c1', 'n2', write(1));
    cluster.ask('c1', 'n3', read);
    cluster.ask('c2', 'n1', write(2), ['n3']);
    expect([isAskedOfMaster(cluster, 'n2'), isAskedOfMaster(cluster, 'n2')]).toEqual([true, true]);
  });
});

describe('§2.8, sessions and KeepAlives', () => {
  /** Fires all of a node's lease timers. */
  const endLease = (cluster: Cluster, node: string): void => {
    for (const name of [...cluster.node(node).timers.keys()]) if (name.startsWith('lease-')) cluster.fire(node, name);
  };

  test('"if a client\'s local lease timeout expires" its "session is in jeopardy": calls block until it is safe', () => {
    const cluster = begun();
    cluster.ask('c1', 'n2', acquire);
    expect(cluster.ask('c1', 'n2', use(1))).toEqual({ type: 'use_ok' });
    endLease(cluster, 'n2');
    expect(cluster.ask('c1', 'n2', use(1))).toBeUndefined();
    cluster.keepAlive(['n2']);
    expect(cluster.replies.at(-1)).toMatchObject({ dest: 'c1', body: { type: 'use_ok' } });
    expect([cluster.coveragePoints.get('jeopardy'), cluster.coveragePoints.get('safe')]).toEqual([1, 1]);
  });

  test('after the grace period "the client assumes that the session has expired"', () => {
    const cluster = begun();
    cluster.ask('c1', 'n2', acquire);
    endLease(cluster, 'n2');
    cluster.ask('c1', 'n2', use(1), ['n2']);
    cluster.fire('n2', 'grace');
    expect(cluster.replies.at(-1)).toMatchObject({ dest: 'c1', body: { type: 'error', code: 22 } });
    cluster.settle();
    expect(cluster.ask('c2', 'n3', acquireToo)).toMatchObject({ sequencer: 2 });
  });

  test('the master ends a session whose lease expires, and frees its locks', () => {
    const cluster = begun();
    cluster.ask('c1', 'n2', acquire);
    cluster.fire('n1', 'session-n2');
    cluster.settle(['n2']);
    expect(cluster.ask('c2', 'n3', acquireToo, ['n2'])).toMatchObject({ sequencer: 2 });
    cluster.keepAlive();
    expect(cluster.ask('c1', 'n2', use(1))).toEqual(refused);
  });
});

describe('§2.9, fail-overs', () => {
  test('sessions and locks survive; "this causes clients to flush their caches", and "the master waits until each session acknowledges"', () => {
    const cluster = begun();
    cluster.ask('c1', 'n3', acquire);
    cluster.ask('c2', 'n2', write(1));
    cluster.ask('c2', 'n3', read);
    cluster.elect('n2', ['n1']);
    expect(cluster.ask('c1', 'n3', use(1))).toEqual({ type: 'use_ok' });
    expect(cluster.ask('c2', 'n2', write(2), ['n1'])).toBeUndefined();
    cluster.keepAlive(['n2', 'n3'], ['n1']);
    // n1 may still have the file cached.
    expect(cluster.ask('c4', 'n2', read, ['n1'])).toMatchObject({ value: 1 });
    cluster.fire('n2', 'session-n1');
    cluster.settle(['n1']);
    expect(cluster.ask('c4', 'n3', read, ['n1'])).toMatchObject({ value: 2 });
  });

  test("a deposed master's request to end a session has no effect, even if a later master finds it in the log", () => {
    const cluster = begun();
    cluster.ask('c1', 'n3', acquire);
    cluster.elect('n2', ['n1']);
    // One of these requests gets the slot in which n2 began its epoch, and the other gets the next slot.
    for (const node of ['n2', 'n3']) {
      cluster.fire('n1', `session-${node}`);
      while (cluster.sync('n1'));
      cluster.deliver(cluster.network.findIndex(({ src, dest }) => src === 'n1' && dest === 'n1'));
    }
    cluster.keepAlive(['n2', 'n3'], ['n1']);
    cluster.network.splice(0);
    for (let i = 0; i < 2; i++) cluster.fire('n1', 'check-quorum');
    cluster.elect('n1', ['n2']);
    const found = cluster.state('n1').accepted.map(({ command }) => command?.request);
    expect(found).toContainEqual(expect.objectContaining({ type: 'end-session', node: 'n3' }));
    expect(cluster.ask('c2', 'n1', acquireToo, ['n2'])).toEqual(refused);
    expect(cluster.ask('c1', 'n3', use(1), ['n2'])).toEqual({ type: 'use_ok' });
  });
});

test('a read that a stand-in relays twice does not cache a stale value', () => {
  const cluster = begun();
  cluster.ask('c1', 'n1', write(1));
  const relay = {
    src: 'n3',
    dest: 'n2',
    body: { type: 'relay', client: 'c2', request: { ...read, msg_id: 99 }, via: ['n3'] },
  };
  cluster.receive(relay);
  const isAnswer = ({ body }) => body.type === 'answer';
  while (!cluster.network.some(isAnswer)) cluster.deliver(0);
  const [late] = cluster.network.splice(cluster.network.findIndex(isAnswer), 1);
  expect(cluster.ask('c1', 'n1', write(2))).toEqual({ type: 'write_ok' });
  cluster.receive(relay);
  cluster.receive(late);
  cluster.settle();
  expect(cluster.ask('c3', 'n2', read)).toMatchObject({ value: 2 });
});
