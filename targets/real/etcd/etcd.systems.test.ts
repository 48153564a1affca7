/** Tests the etcd clients against a local member that is healthy, killed, or paused. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { linearizable } from '../../../checkers/linearizable/linearizable.ts';
import { casRegister } from '../../../checkers/models/register.ts';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import type { SystemClient } from '../../../harness/systems/server-definition.ts';
import type { Json } from '../../../node-contract/message.ts';
import type { ServiceName, ServiceOp } from '../../../node-contract/service.ts';
import type { MicroOp } from '../../../node-contract/services/txn.ts';
import { clientPort, Gateway } from './gateway.ts';
import { etcd } from './system.ts';
import {
  acquire,
  agreed,
  ask,
  askUntilOk,
  cas,
  closeClients,
  leased,
  local,
  never,
  type Options,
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

if (etcdBinary === undefined)
  console.log('skipped the tests of etcd: it is not installed here (apt-get install etcd-server)');

afterEach(closeClients);

describe.skipIf(etcdBinary === undefined)('a single etcd member', () => {
  let cluster: LocalCluster;
  beforeAll(async () => {
    cluster = await LocalCluster.start(1);
  });
  afterAll(() => cluster?.end());

  test('reports itself as the leader', async () => {
    const status = await etcd.status?.(cluster.endpoint('n1'), never);
    expect(status).toEqual({ role: 'leader', term: expect.any(Number), primary: true });
    expect(status?.term).toBeGreaterThan(0);
  });

  test.each([agreed, local])('a register starts as null and stores any JSON value: %j', async (options) => {
    const client = open(cluster, 'register', 'n1', options);
    const key = `kinds, ${options.reads}`;
    expect(await ask(client, read(key))).toEqual({ type: 'ok', value: null });
    for (const value of [1, 0, -7, '', 'two', false, null, [1, 'ü'], { a: 1 }]) {
      expect(await ask(client, write(key, value))).toEqual({ type: 'ok', value });
      expect(await ask(client, read(key))).toEqual({ type: 'ok', value });
    }
  });

  test('registers with different keys are independent', async () => {
    const client = open(cluster, 'register');
    const keys = [1, '1', 'a', 'a/', 'a/b', 'ä', '', 10, null];
    for (const [value, key] of keys.entries()) await ask(client, write(key, value));
    for (const [value, key] of keys.entries()) expect(await ask(client, read(key))).toEqual({ type: 'ok', value });
  });

  test('cas succeeds only if the register holds the expected value', async () => {
    const client = open(cluster, 'register');
    const refused = { type: 'fail', error: 'precondition-failed' };
    expect(await ask(client, cas('c', null, 1))).toMatchObject(refused);
    expect(await ask(client, cas('c', 0, 1))).toMatchObject(refused);
    await ask(client, write('c', 1));
    expect(await ask(client, cas('c', 2, 3))).toMatchObject(refused);
    expect(await ask(client, read('c'))).toEqual({ type: 'ok', value: 1 });
    expect(await ask(client, cas('c', 1, 3))).toEqual({ type: 'ok', value: [1, 3] });
    expect(await ask(client, read('c'))).toEqual({ type: 'ok', value: 3 });
  });

  test('an oversized request is a definite failure', async () => {
    const client = open(cluster, 'register');
    await ask(client, write('large', 1));
    expect(await ask(client, write('large', 'x'.repeat(1_600_000)))).toMatchObject({
      type: 'fail',
      error: 'etcdserver: request is too large',
    });
    expect(await ask(client, read('large'))).toEqual({ type: 'ok', value: 1 });
  });

  test('sequential transactions behave like a map', async () => {
    const client = open(cluster, 'txn');
    const model = new Map<number, Json>();
    for (let i = 0; i < 60; i++) {
      // Keys 0 to 2 are lists, 3 and 4 registers.
      const asked = Array.from({ length: 1 + (i % 5) }, (_, j): MicroOp => {
        const key = (i * 7 + j * j) % 5;
        if ((i + j) % 3 === 0) return ['r', key, null];
        return key < 3 ? ['append', key, i * 10 + j] : ['w', key, i * 10 + j];
      });
      const expected = asked.map(([f, key, value]): MicroOp => {
        const before = model.get(key as number) ?? null;
        if (f === 'r') return ['r', key, before];
        model.set(key as number, f === 'w' ? value : [...((before ?? []) as Json[]), value]);
        return [f, key, value];
      });
      expect(await ask(client, txn(...asked))).toEqual({ type: 'ok', value: expected });
    }
  });

  test('a transaction fails and writes nothing if a key changed after it was read', async () => {
    const clients = Array.from({ length: 8 }, () => open(cluster, 'txn'));
    const append = (client: SystemClient, value: number) =>
      ask(client, txn(['append', 'contended', value], ['append', `own ${value}`, value]));
    const outcomes = await Promise.all(clients.map(append));
    const won = outcomes.flatMap(({ type }, value) => (type === 'ok' ? [value] : []));
    expect(won.length).toBeGreaterThan(0);
    expect(won.length).toBeLessThan(clients.length);
    for (const { type, error } of outcomes) if (type !== 'ok') expect([type, error]).toEqual(['fail', 'txn-conflict']);
    const reads = clients.map((_, value): MicroOp => ['r', `own ${value}`, null]);
    const { value } = await ask(clients[0]!, txn(['r', 'contended', null], ...reads));
    const [contended, ...own] = (value as readonly MicroOp[]).map((microOp) => microOp[2]);
    expect((contended as number[]).toSorted()).toEqual(won);
    expect(own.flat().filter((element) => element !== null)).toEqual(won);
  });

  test('concurrent transactions do not exhibit write skew', async () => {
    const [one, two] = [open(cluster, 'txn'), open(cluster, 'txn')];
    let conflicts = 0;
    for (let i = 0; i < 30; i++) {
      const [a, b] = [`skew a${i}`, `skew b${i}`];
      const outcomes = await Promise.all([
        ask(one, txn(['r', a, null], ['w', b, 1])),
        ask(two, txn(['r', b, null], ['w', a, 1])),
      ]);
      const sawNothing = outcomes.filter(({ type, value }) => type === 'ok' && (value as MicroOp[])[0]![2] === null);
      expect(sawNothing, JSON.stringify(outcomes)).toHaveLength(1);
      conflicts += outcomes.filter(({ error }) => error === 'txn-conflict').length;
    }
    expect(conflicts).toBeGreaterThan(0);
  });

  test('a read-only transaction sees a snapshot despite concurrent writes', async () => {
    const writer = open(cluster, 'txn');
    const reader = open(cluster, 'txn');
    const seen: unknown[] = [];
    let writing = true;
    const writes = async () => {
      for (let i = 0; i < 100; i++) await ask(writer, txn(['w', 'left', i], ['w', 'right', i]));
      writing = false;
    };
    const reads = async () => {
      while (writing) {
        const { value } = await ask(reader, txn(['r', 'left', null], ['r', 'right', null]));
        seen.push(value);
      }
    };
    await Promise.all([writes(), reads()]);
    expect(seen.length).toBeGreaterThan(10);
    for (const value of seen) {
      const [left, right] = value as readonly MicroOp[];
      expect(left![2]).toEqual(right![2]);
    }
  });

  test('an unknown op is rejected with the names of the supported ops', async () => {
    await expect(ask(open(cluster, 'register'), { f: 'add', value: 1 })).rejects.toThrow('read, write, cas');
    await expect(ask(open(cluster, 'txn'), { f: 'add', value: 1 })).rejects.toThrow('only txn');
    await expect(ask(open(cluster, 'lock'), { f: 'add', value: 1 })).rejects.toThrow('acquire, release');
    await expect(ask(open(cluster, 'set'), { f: 'remove', value: 1 })).rejects.toThrow('add, write, read');
  });

  test.each([agreed, local])('a set returns its elements in insertion order: %j', async (options) => {
    const client = open(cluster, 'set', 'n1', options);
    const key = `set, ${options.reads}`;
    const all = (...value: unknown[]) => ({ type: 'ok', value });
    expect(await ask(client, read(key))).toEqual(all());
    for (const value of [10, 9, '9', 'a/b', 9]) {
      expect(await ask(client, { f: 'add', key, value })).toEqual({ type: 'ok', value });
    }
    expect(await ask(client, { f: 'write', key: `${key}/`, value: 1 })).toEqual({ type: 'ok', value: 1 });
    expect(await ask(client, read(key))).toEqual(all(10, 9, '9', 'a/b'));
    expect(await ask(client, read(`${key}/`))).toEqual(all(1));
    expect((await ask(client, { f: 'add', value: 1 })).type).toBe('ok');
    expect((await ask(client, { f: 'read', value: null })).type).toBe('ok');
  });

  describe('locks', () => {
    test('have one holder and increasing tokens, and are free after a release', async () => {
      const client = open(cluster, 'lock');
      const tokens: number[] = [];
      for (let i = 0; i < 3; i++) {
        const { type, value } = await ask(client, acquire('k', 'a'));
        expect(type).toBe('ok');
        tokens.push((value as { readonly token: number }).token);
        expect(await ask(client, acquire('k', 'b'))).toMatchObject({ type: 'fail', error: 'precondition-failed' });
        expect(await ask(client, release('k', 'b'))).toMatchObject({ type: 'fail', error: 'precondition-failed' });
        expect(await ask(client, release('k', 'a'))).toEqual({ type: 'ok', value: { client: 'a' } });
        expect(await ask(client, release('k', 'a'))).toMatchObject({ type: 'fail' });
      }
      expect(tokens).toEqual(tokens.toSorted((a, b) => a - b));
      expect(new Set(tokens).size).toBe(3);
    });

    test('can be released on behalf of a closed client', async () => {
      const first = open(cluster, 'lock');
      expect((await ask(first, acquire('left', 'c'))).type).toBe('ok');
      first.close();
      const second = open(cluster, 'lock');
      expect((await ask(second, acquire('left', 'd'))).type).toBe('fail');
      expect((await ask(second, release('left', 'c'))).type).toBe('ok');
      expect((await ask(second, acquire('left', 'd'))).type).toBe('ok');
    });

    test('skip a client that stopped waiting', async () => {
      const clients = ['e', 'f', 'g'].map((name) => ({ name, client: open(cluster, 'lock') }));
      const [e, f, g] = clients as [(typeof clients)[0], (typeof clients)[0], (typeof clients)[0]];
      expect((await ask(e.client, acquire('queue', 'e'))).type).toBe('ok');
      expect((await ask(f.client, acquire('queue', 'f'))).type).toBe('fail');
      const waiting = askUntilOk(g.client, acquire('queue', 'g'));
      expect((await ask(e.client, release('queue', 'e'))).type).toBe('ok');
      await waiting;
      expect((await ask(f.client, release('queue', 'f'))).type).toBe('fail');
    });

    test('do not leak leases', async () => {
      const gateway = new Gateway(cluster.endpoint('n1'));
      const leases = async (): Promise<readonly unknown[]> => {
        const { leases = [] } = (await gateway.call('lease/leases', {})) as { readonly leases?: readonly unknown[] };
        return leases;
      };
      const client = open(cluster, 'lock');
      const before = await leases();
      expect((await ask(client, acquire('tidy', 'k'))).type).toBe('ok');
      expect(await leases()).toHaveLength(before.length + 1);
      expect((await ask(client, acquire('tidy', 'l'))).type).toBe('fail');
      expect(await leases()).toHaveLength(before.length + 1);
      expect((await ask(client, release('tidy', 'k'))).type).toBe('ok');
      expect(await leases()).toEqual(before);
      gateway.close();
    });

    test('with short leases are kept by a live client and lost by a closed one', async () => {
      const other = open(cluster, 'lock', 'n1', leased);
      /** Whether the client keeps the lock for twice the lease time, measured in attempts of half a second each. */
      const isKept = async (client: SystemClient, key: string): Promise<boolean> => {
        expect((await ask(client, acquire(key, 'i'))).type).toBe('ok');
        for (let tries = 0; tries < 8; tries++) {
          if ((await ask(other, acquire(key, 'j'))).type === 'ok') return false;
        }
        return true;
      };
      // Retry, because a renewal may be late if the host stalls for a second.
      let key = 0;
      let client = open(cluster, 'lock', 'n1', leased);
      while (!(await isKept(client, `kept ${key}`))) {
        expect(++key).toBeLessThan(30);
        client = open(cluster, 'lock', 'n1', leased);
      }
      client.close();
      let type = 'fail';
      while (type === 'fail') ({ type } = await ask(other, acquire(`kept ${key}`, 'j')));
      expect(type).toBe('ok');
    });

    test('are independent even if one name is a prefix of another', async () => {
      const client = open(cluster, 'lock');
      for (const key of ['p', 'p/q', 1, 11]) expect((await ask(client, acquire(key, 'h'))).type, `${key}`).toBe('ok');
      for (const key of [11, 'p', 1, 'p/q']) expect((await ask(client, release(key, 'h'))).type, `${key}`).toBe('ok');
    });
  });

  test('when paused, fails reads, leaves writes indeterminate, and resumes with its data', async () => {
    const clients = await openConnected(cluster, 'register', 4);
    await ask(clients[0]!, write('paused', 0));
    await cluster.pause('n1');
    const abort = new AbortController();
    const asked = [read('paused'), write('paused', 1), cas('paused', 0, 2), read('paused')].map((op, i) =>
      ask(clients[i]!, op, abort.signal),
    );
    setTimeout(() => abort.abort(), 300);
    const outcomes = await Promise.all(asked);
    cluster.resume('n1');
    expect(types(outcomes)).toEqual(['fail', 'info', 'info', 'fail']);
    expect([0, 1, 2]).toContain(await askUntilOk(clients[0]!, read('paused')));
  });

  test('when killed, fails later ops definitely and keeps acknowledged writes', async () => {
    const recorder = new Recorder();
    let killed: Promise<void> | undefined;
    let value = 0;
    const next = (): ServiceOp | undefined => {
      if (value === 60) killed = cluster.kill('n1');
      return value < 120 ? write('killed', value++) : undefined;
    };
    const clients = Array.from({ length: 4 }, () => recorder.drive(() => open(cluster, 'register'), next, 5000));
    await Promise.all(clients);
    await killed;
    expect(recorder.count('ok')).toBeGreaterThan(40);
    expect(recorder.count('fail')).toBeGreaterThan(30);
    for (const op of [write('killed', -1), cas('killed', 1, -2), read('killed')]) {
      expect(await ask(open(cluster, 'register'), op)).toMatchObject({
        type: 'fail',
        error: expect.stringContaining('ECONNREFUSED'),
      });
    }
    expect((await ask(open(cluster, 'txn'), txn(['w', 'x', 1]))).type).toBe('fail');
    expect((await ask(open(cluster, 'lock'), acquire('x', 'a'))).type).toBe('fail');
    expect(await etcd.ready?.(cluster.endpoint('n1'), never)).toBe(false);
    cluster.run('n1');
    await cluster.ready('n1');
    const last = open(cluster, 'register');
    await askUntilOk(last, read('killed'));
    const before = recorder.count('ok');
    await recorder.drive(() => last, once(read('killed')), 30_000);
    expect(recorder.count('ok')).toBe(before + 1);
    expect(linearizable({ model: casRegister() }).check(recorder.history)).toMatchObject({ valid: true });
  });
});

describe('the etcd target', () => {
  test('has known limitations only if an option gives up a guarantee', () => {
    const isLimit = (options: Options, service: ServiceName, property: string, ...faults: string[]): boolean =>
      isKnownLimitation(etcd.guaranteesWith?.(options, service) ?? [], property, faults);
    for (const property of ['linearizable', 'list-append', 'rw-register', 'set', 'set-full']) {
      const faults = ['partition', 'kill', 'pause', 'loss', 'rate', 'delay'];
      expect(isLimit(agreed, 'register', property, ...faults), property).toBe(false);
      expect(isLimit(local, 'register', property), property).toBe(true);
      expect(isLimit(leased, 'register', property, 'partition'), property).toBe(false);
    }
    for (const property of ['long-fork', 'causal', 'causal-reverse', 'recovery']) {
      expect(isLimit(local, 'txn', property, 'partition'), property).toBe(false);
    }
    for (const property of ['lock-ownership', 'linearizable']) {
      expect(isLimit(local, 'lock', property, 'partition'), property).toBe(false);
      expect(isLimit(leased, 'lock', property), property).toBe(false);
      expect(isLimit(leased, 'lock', property, 'partition'), property).toBe(true);
    }
    expect(etcd.guaranteesWith?.(agreed, 'register')).toEqual(etcd.guarantees);
  });

  test('plans a node that stores data in its volume and knows its peers', () => {
    const members = ['n1', 'n2', 'n3'].map((id, i) => ({ id, address: `10.0.0.${i + 1}` }));
    const plan = etcd.plan({ id: 'n2', address: '10.0.0.2', members, options: {} });
    expect(plan.volumes).toEqual(['/var/lib/etcd']);
    expect(plan.command).toContain('--data-dir=/var/lib/etcd/data');
    expect(plan.command).toContain(
      '--initial-cluster=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380',
    );
    const joining = etcd.plan({ id: 'n2', address: '10.0.0.2', members, joined: 1, options: {} });
    expect(joining.command).toContain('--data-dir=/var/lib/etcd/data1');
    expect(joining.command).toContain('--initial-cluster-state=existing');
    expect(etcd.clientPorts).toContain(clientPort);
    expect(etcd.services).toEqual(Object.keys(etcd.clients));
  });
});
