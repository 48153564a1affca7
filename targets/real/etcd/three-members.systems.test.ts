/** Tests the etcd clients against three local members that are healthy, killed, lagging, or without a quorum. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { linearizable } from '../../../checkers/linearizable/linearizable.ts';
import { fencedMutex } from '../../../checkers/models/mutex.ts';
import { type LockOwnershipVerdict, lockOwnership } from '../../../checkers/properties/lock-ownership.ts';
import { listAppend } from '../../../checkers/transactional/list-append.ts';
import type { SystemClient } from '../../../harness/systems/server-definition.ts';
import type { ServiceOp } from '../../../node-contract/service.ts';
import type { MicroOp } from '../../../node-contract/services/txn.ts';
import { Gateway } from './gateway.ts';
import { hashKv } from './hash-kv.ts';
import { etcd } from './system.ts';
import {
  acquire,
  ask,
  askUntilOk,
  cas,
  closeClients,
  local,
  never,
  once,
  open,
  openConnected,
  Recorder,
  read,
  release,
  txn,
  types,
  write,
} from './testing/clients.ts';
import { etcdBinary, LocalCluster } from './testing/local-cluster.ts';

afterEach(closeClients);

describe.skipIf(etcdBinary === undefined)('three etcd members', () => {
  const nodes = ['n1', 'n2', 'n3'];
  let cluster: LocalCluster;
  beforeAll(async () => {
    cluster = await LocalCluster.start(3);
  });
  afterAll(() => cluster?.end());

  test('agree on one leader and term', async () => {
    const statuses = await Promise.all(nodes.map((id) => etcd.status?.(cluster.endpoint(id), never)));
    expect(statuses.filter((status) => status?.primary)).toHaveLength(1);
    expect(new Set(statuses.map((status) => status?.term)).size).toBe(1);
    expect(statuses.map((status) => status?.role).toSorted()).toEqual(['follower', 'follower', 'leader']);
  });

  test('run their operations, after which a watch of discarded revisions is cancelled and an open one continues', async () => {
    const [writer, watcher] = [open(cluster, 'watch', 'n1'), open(cluster, 'watch', 'n1')];
    const change = (...changes) => askUntilOk(writer, { f: 'change', value: { changes } });
    const watch = (id, from) => askUntilOk(watcher, { f: 'watch', value: { id, key: null, from } });
    const poll = (id, until) => askUntilOk(watcher, { f: 'poll', value: { id, until } });
    const operate = (name, node) => {
      const { run } = etcd.operations.find((operation) => operation.name === name);
      const attempt = () => run(cluster.endpoint(node), never, cluster.endpoints).then(() => true);
      return expect.poll(attempt, { timeout: 60_000 }).toBe(true);
    };
    await watch(0, null);
    const first = await change([0, 1], [1, null]);
    const { revision } = await change([0, 2]);
    expect(first.changes).toEqual([[0, 1]]);
    const eventsUntil = async (until) => (await poll(0, until)).responses.flatMap(({ events }) => events);
    expect(await eventsUntil(revision)).toContainEqual([first.revision, 0, 1]);

    for (const name of ['compact', 'defragment', 'snapshot']) await operate(name, 'n1');
    await watch(1, first.revision);
    expect(await poll(1, revision)).toEqual({ id: 1, responses: [{ compacted: revision }], closed: true });
    const last = await change([0, 3]);
    expect(await eventsUntil(last.revision)).toContainEqual([last.revision, 0, 3]);

    const { term } = await etcd.status(cluster.endpoint('n2'), never);
    await operate('transfer-leader', 'n2');
    await askUntilOk(open(cluster, 'register', 'n2'), read('transferred'));
    expect((await etcd.status(cluster.endpoint('n2'), never)).term).toBeGreaterThan(term);
  });

  test('keep a contended lock exclusive, according to both lock checkers', async () => {
    const recorder = new Recorder();
    let acquired = 0;
    const clients = Array.from({ length: 6 }, (_, i) => {
      let held = false;
      const next = (): ServiceOp | undefined => {
        if (held) return release('shared', `${i}`);
        return acquired < 20 ? acquire('shared', `${i}`) : undefined;
      };
      const client = open(cluster, 'lock', nodes[i % 3]);
      const observed: SystemClient = {
        async invoke(op, signal) {
          const outcome = await client.invoke(op, signal);
          if (outcome.type !== 'ok') return outcome;
          held = op.f === 'acquire';
          if (held) acquired++;
          return outcome;
        },
        close: () => client.close(),
      };
      return recorder.drive(() => observed, next, 30_000);
    });
    await Promise.all(clients);
    expect(recorder.count('info')).toBe(0);
    const ownership = lockOwnership({ fenced: true }).check(recorder.history) as LockOwnershipVerdict;
    expect(ownership).toMatchObject({ valid: true });
    expect(ownership.acquireCount).toBeGreaterThanOrEqual(20);
    expect(linearizable({ model: fencedMutex() }).check(recorder.history)).toMatchObject({ valid: true });
  });

  test('keep transactions strictly serializable while the leader is killed', async () => {
    const recorder = new Recorder();
    const leader = await cluster.leader();
    let count = 0;
    let killed: Promise<void> | undefined;
    const nextOf = () => {
      let left = 60;
      return (): ServiceOp | undefined => {
        if (left-- === 0) return undefined;
        const i = count++;
        if (i === 100) killed = cluster.kill(leader).then(() => cluster.run(leader));
        const key = (i * i) % 3;
        if (i % 3 === 0) return txn(['r', key, null], ['r', (key + 1) % 3, null]);
        return txn(['append', key, i], ['r', (i + 1) % 3, null]);
      };
    };
    const clients = nodes.flatMap((id) =>
      [1, 2].map(() => recorder.drive(() => open(cluster, 'txn', id), nextOf(), 10_000)),
    );
    await Promise.all(clients);
    await killed;
    await cluster.ready(leader);
    const all = txn(['r', 0, null], ['r', 1, null], ['r', 2, null]);
    for (const id of nodes) {
      const client = open(cluster, 'txn', id);
      await askUntilOk(client, all);
      await recorder.drive(() => client, once(all), 30_000);
    }
    expect(recorder.count('ok')).toBeGreaterThan(100);
    const verdict = listAppend({ consistencyModels: ['strict-serializable'] }).check(recorder.history);
    expect(verdict).toMatchObject({ valid: true });
  });

  test('have equal digests after a restart and a compaction, and other ones after a write', async () => {
    const endpoints = nodes.map((id) => cluster.endpoint(id));
    const digests = async () =>
      (await etcd.digests!(endpoints, never)).map(({ position, digest }) => [position, digest]);
    const { latest: revision } = await hashKv(endpoints[0], 0, never);
    const gateway = new Gateway(endpoints[0]);
    await gateway.call('kv/compaction', { revision }, never).finally(() => gateway.close());
    await askUntilOk(open(cluster, 'register'), write('hashed', 1));
    const { hash, latest } = await hashKv(endpoints[0], 0, never);
    const equal = nodes.map(() => [`revision ${latest}, compacted at ${revision}`, String(hash)]);
    await expect.poll(digests, { timeout: 30_000 }).toEqual(equal);

    await askUntilOk(open(cluster, 'register'), write('hashed', 2));
    expect((await hashKv(endpoints[0], 0, never)).hash).not.toBe(hash);
    expect(await hashKv(endpoints[0], latest, never)).toMatchObject({ hash, compacted: revision });
    await expect(hashKv(endpoints[0], latest + 1000, never)).rejects.toThrow();
  });

  test('serve stale serializable reads from a lagging member, but no linearizable ones', async () => {
    const leader = await cluster.leader();
    const behind = nodes.find((id) => id !== leader) as string;
    const others = nodes.filter((id) => id !== behind);
    const writer = open(cluster, 'register', leader);
    await askUntilOk(writer, write('stale', 'old'));
    await askUntilOk(open(cluster, 'txn', leader), txn(['w', 'stale', 'old']));
    expect(await askUntilOk(open(cluster, 'register', behind), read('stale'))).toBe('old');
    await cluster.pause(behind);
    // Fill the socket buffers, so that later writes cannot reach the paused member.
    for (let i = 0; i < 24; i++) await askUntilOk(writer, write('filler', `${i}`.repeat(500_000)));
    await askUntilOk(writer, write('stale', 'new'));
    await askUntilOk(open(cluster, 'txn', leader), txn(['w', 'stale', 'new']));
    for (const id of others) await cluster.pause(id);
    cluster.resume(behind);

    expect(await ask(open(cluster, 'register', behind, local), read('stale'))).toEqual({ type: 'ok', value: 'old' });
    const reads: MicroOp = ['r', 'stale', null];
    expect(await ask(open(cluster, 'txn', behind, local), txn(reads))).toEqual({
      type: 'ok',
      value: [['r', 'stale', 'old']],
    });
    const soon = AbortSignal.timeout(1000);
    const agreedOutcomes = [
      ask(open(cluster, 'register', behind), read('stale'), soon),
      ask(open(cluster, 'txn', behind), txn(reads), soon),
      ask(open(cluster, 'txn', behind), txn(reads, ['w', 'stale', 'never']), soon),
      ask(open(cluster, 'txn', behind, local), txn(reads, ['w', 'stale', 'later']), soon),
    ];
    expect(types(await Promise.all(agreedOutcomes))).toEqual(['fail', 'fail', 'fail', 'info']);

    for (const id of others) cluster.resume(id);
    const after = open(cluster, 'txn', behind);
    // The transaction that wrote 'later' read a stale revision, so it can never commit.
    expect(await askUntilOk(after, txn(reads))).toEqual([['r', 'stale', 'new']]);
    expect(await askUntilOk(open(cluster, 'register', behind), read('stale'))).toBe('new');
  });

  test('without a quorum, fail linearizable reads, leave writes indeterminate, and report a restarted member as ready', async () => {
    await askUntilOk(open(cluster, 'register'), write('alone', 1));
    const clients = await openConnected(cluster, 'register', 4);
    await cluster.kill('n2');
    await cluster.kill('n3');
    const soon = AbortSignal.timeout(1000);
    const outcomes = await Promise.all([
      ask(clients[0]!, read('alone'), soon),
      ask(clients[1]!, write('alone', 2), soon),
      ask(clients[2]!, cas('alone', 1, 3), soon),
      ask(open(cluster, 'lock'), acquire('alone', 'a'), soon),
      // No client timeout: etcd times out and returns an error.
      ask(clients[3]!, write('alone', 4)),
    ]);
    expect(types(outcomes)).toEqual(['fail', 'info', 'info', 'fail', 'info']);
    expect(await ask(open(cluster, 'register', 'n1', local), read('alone'))).toEqual({ type: 'ok', value: 1 });
    expect(await etcd.status?.(cluster.endpoint('n1'), never)).toMatchObject({ primary: false });

    await cluster.kill('n1');
    cluster.run('n1');
    await cluster.ready('n1');
    cluster.run('n2');
    const last = open(cluster, 'register');
    await askUntilOk(last, write('alone', 5));
    expect(await askUntilOk(last, read('alone'))).toBe(5);
  });
});
