/**
 * The contract between a runtime and its nodes and clients, tested on every runtime. The nodes are puppets, which
 * perform the effects that clients request. A failed expectation inside a script fails the run, and with it the test.
 * contract-checks.real-time.test.ts covers the checks that a target declares.
 */

import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Runtime } from '../harness/run/interfaces.ts';
import { type Fault, type FaultName, type FileDamageDone, faultNames, type Link } from '../harness/spec/fault.ts';
import { withKind } from '../harness/systems/target-kind.ts';
import type { Effect } from '../node-contract/node.ts';
import { dockerRuntime } from './real/docker/runtime.ts';
import { externalRuntime } from './real/external/runtime.ts';
import { namespaceRuntime } from './real/namespace/runtime.ts';
import { hostedBy, processRuntime } from './real/process/runtime.ts';
import { withAnyOrder } from './sim/any-order/any-order.ts';
import { simRuntime } from './sim/timed/runtime.ts';
import { type Bundle, bundle } from './testing/bundle.ts';
import { whyNoDocker } from './testing/docker.ts';
import { faultsOf, type Host } from './testing/fault-support.ts';
import { whyNoNamespaces } from './testing/namespaces.ts';
import { type Memory, puppet, tag } from './testing/puppet.ts';
import { asExistingCluster, asServers, inSteps, nodeSimulator } from './testing/puppet-hosts.ts';
import {
  become,
  begin,
  ended,
  inject,
  perform,
  recall,
  recallUntil,
  runScript,
  type Script,
  type ScriptOf,
  Stage,
  wait,
} from './testing/script.ts';

interface Subject {
  readonly name: string;
  open(program: string): Promise<Runtime>;
  /** The time after which an undelivered message can be considered lost. */
  readonly settleMs: number;
  /** The longest time that a killed node takes to die. */
  readonly deathMs: number;
  /** Whether time is virtual. If so, upper time bounds hold too, and a kill may leave a prefix of unsynced writes. */
  readonly virtual: boolean;
  /** The faults that it must inject. It must refuse all others. */
  readonly faults: readonly FaultName[];
  /** The puppets run as a third-party system, so the runtime cannot see their descriptions or coverage points. */
  readonly thirdParty?: true;
  /** Messages that cannot be delivered because of this fault arrive when it ends. */
  readonly delaysBy?: 'partition' | 'kill';
  /** The reason why the runtime is unavailable on this machine. */
  readonly missing?: string | undefined;
}

let puppets: Bundle;
let servers: Bundle;
beforeAll(async () => {
  puppets = await bundle('runtime/testing/puppet-node.ts');
  servers = await bundle('runtime/testing/puppet-server.ts');
  // The external runtime records its faults in this folder.
  vi.stubEnv('XDG_STATE_HOME', join(dirname(servers.path), 'state'));
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await Promise.all([puppets.remove(), servers.remove()]);
});

const anyOrder = inSteps(withAnyOrder(simRuntime()));

/** A puppet drops a message that has waited for a connection for a second. */
const asThirdParty = { settleMs: 1500, deathMs: 0, virtual: false, thirdParty: true } as const;

/** Returns a host's faults, without those that a puppet server would have to declare. */
const ofServers = (host: Host): readonly FaultName[] =>
  faultsOf(host).filter((f) => !['kill-process', 'pause-process', 'remove', 'operate'].includes(f));

const subjects: readonly Subject[] = [
  {
    name: 'sim',
    faults: faultsOf('sim state-machine').filter((f) => f !== 'any-order'),
    open: () => Promise.resolve(simRuntime()),
    settleMs: 2000,
    deathMs: 100,
    virtual: true,
  },
  {
    name: 'process',
    faults: faultsOf('process state-machine'),
    open: (program) => processRuntime(hostedBy(program)),
    settleMs: 100,
    deathMs: 0,
    virtual: false,
  },
  {
    name: 'any-order',
    open: () => Promise.resolve(anyOrder),
    settleMs: 2000,
    deathMs: 1,
    virtual: true,
    faults: ['kill', 'any-order'],
    delaysBy: 'kill',
  },
  {
    name: 'loopback',
    faults: ofServers('process server'),
    open: async () => asServers(await processRuntime(() => []), servers.path),
    ...asThirdParty,
    delaysBy: 'partition',
  },
  {
    name: 'external',
    faults: ['kill', 'pause'],
    open: async () => asExistingCluster(externalRuntime(), servers.path),
    ...asThirdParty,
  },
  {
    name: 'namespace',
    faults: faultsOf('pods state-machine'),
    open: (program) => namespaceRuntime({ program }),
    // The kernel abandons undeliverable data within this time, so nothing sent during a partition arrives after it.
    settleMs: 2500,
    deathMs: 0,
    virtual: false,
    missing: whyNoNamespaces,
  },
  {
    name: 'docker',
    faults: faultsOf('pods state-machine'),
    open: (program) => dockerRuntime({ program }),
    // The same kernel timeouts apply as in namespaces.
    settleMs: 2500,
    deathMs: 0,
    virtual: false,
    missing: whyNoDocker,
  },
];

const inNodeSimulator: Subject = {
  name: 'node-sim',
  faults: ofServers('sim server'),
  open: async () => asServers(nodeSimulator, servers.path),
  ...asThirdParty,
  virtual: true,
  delaysBy: 'partition',
};

const cut = (...links: readonly Link[]): Fault => ({ f: 'partition', shape: 'one', direction: 'both', cut: links });
const link = (from: string, to: string): Link => ({ from, to });
const append = (entry: number): Effect => ({ type: 'append', log: 'entries', entries: [entry] });
const sync: Effect = { type: 'sync' };
const entriesOf = (memory: Memory): readonly unknown[] => memory.logs.entries?.entries ?? [];

// The runtimes are tested concurrently because they spend most of their time waiting.
for (const subject of subjects) describe.skipIf(subject.missing).concurrent(subject.name, () => testContract(subject));
// This simulator replaces the thread's globals, so nothing else may run meanwhile.
describe(inNodeSimulator.name, () => testContract(inNodeSimulator));

function testContract({ open, faults, settleMs, deathMs, virtual, thirdParty, delaysBy }: Subject): void {
  let runtime: Runtime;
  let stage: Stage;
  beforeAll(async () => {
    runtime = await open(puppets.path);
    stage = new Stage(runtime, 3);
  });
  afterAll(() => stage.close());

  const refusalOf = (f: FaultName) => runtime.refuses(f, withKind(puppet));
  /** Registers a test that needs a fault. If the runtime must refuse the fault, the test asserts that instead. */
  function testWith(f: FaultName, title: string, body: () => Promise<unknown>): void {
    if (faults.includes(f)) test(title, body);
    else test(`refuse ${f} with a reason`, () => expect(refusalOf(f)).toMatch(/^[a-z].{20,}/));
  }

  /** Plays a script. In virtual time each script gets a new run; in real time the scripts share three nodes. */
  const run = (nodes: number, script: ScriptOf): Promise<unknown> =>
    virtual ? runScript(runtime, nodes, script) : stage.play(script);
  /** Plays a script on new nodes, for scripts that leave their nodes unusable. */
  const runOnce = (nodes: number, script: ScriptOf): Promise<unknown> => runScript(runtime, nodes, script);
  const settle = (): Script => wait(settleMs);
  /** Long enough for a node to finish any pending work. */
  const momentMs = virtual ? 2000 : 100;
  const moment = (): Script => wait(momentMs);
  function* kill(node: string): Script {
    yield* inject({ f: 'kill', nodes: [node] });
    yield* wait(deathMs);
  }
  /** Resends a message until it arrives, because a message that waits for a connection may be lost. */
  function* reach(from: string, to: string, name: string): Script {
    while (true) {
      yield* perform(from, { effects: [tag(to, name)] });
      for (let look = 0; look < 100; look++) {
        if ((yield* recall(to)).received.includes(`${from} ${name}`)) return;
        yield* wait(20);
      }
    }
  }
  /** Returns the distinct messages that a node has received. */
  function* received(node: string): Script<readonly string[]> {
    return [...new Set((yield* recall(node)).received)];
  }
  /**
   * Connects two nodes in both directions. TCP cannot complete a handshake across a one-way partition, so the other
   * direction works only over an existing connection.
   */
  function* connect(a: string, b: string): Script {
    yield* reach(a, b, 'before');
    yield* reach(b, a, 'before');
  }
  function* restart(node: string): Script {
    yield* kill(node);
    yield* inject({ f: 'start', nodes: [node] });
  }

  test.sequential('injects exactly the expected faults', () => {
    expect(faultNames.filter((f) => refusalOf(f) === undefined)).toEqual(faults);
  });

  describe.sequential('messages', () => {
    test('are delivered exactly once without faults, including those to the sender itself', async () => {
      await run(3, function* () {
        const names = ['a', 'b', 'c', 'd'];
        const arrived = (received: readonly string[]) => received.filter((each) => !each.endsWith('before'));
        yield* connect('n1', 'n2');
        yield* connect('n2', 'n3');
        yield* connect('n3', 'n1');
        for (const from of ['n1', 'n2', 'n3']) {
          yield* perform(from, { effects: ['n1', 'n2', 'n3'].flatMap((to) => names.map((name) => tag(to, name))) });
        }
        for (const to of ['n1', 'n2', 'n3']) {
          yield* recallUntil(to, ({ received }) => arrived(received).length >= 12);
        }
        yield* moment();
        for (const to of ['n1', 'n2', 'n3']) {
          const expected = ['n1', 'n2', 'n3'].flatMap((from) => names.map((name) => `${from} ${name}`));
          expect(arrived((yield* recall(to)).received).sort()).toEqual(expected);
        }
      });
    });

    testWith('partition', 'are dropped in one direction by a blocked link until it is healed', async () => {
      await run(2, function* () {
        yield* connect('n1', 'n2');
        yield* inject(cut(link('n1', 'n2')));
        yield* perform('n1', { effects: [tag('n2', 'there')] });
        yield* perform('n2', { effects: [tag('n1', 'back')] });
        yield* recallUntil('n1', ({ received }) => received.includes('n2 back'));
        yield* settle();
        expect(yield* received('n2')).toEqual(['n1 before']);
        yield* inject({ f: 'heal' });
        yield* reach('n1', 'n2', 'later');
        yield* moment();
        const delayed = delaysBy === 'partition' ? ['n1 there'] : [];
        expect(yield* received('n2')).toEqual(['n1 before', ...delayed, 'n1 later']);
      });
    });

    testWith('partition', 'a new partition replaces the previous one', async () => {
      await run(2, function* () {
        yield* connect('n1', 'n2');
        yield* inject(cut(link('n1', 'n2')));
        yield* inject(cut(link('n2', 'n1')));
        yield* perform('n2', { effects: [tag('n1', 'back')] });
        yield* reach('n1', 'n2', 'there');
        yield* moment();
        expect(yield* received('n1')).toEqual(['n2 before']);
      });
    });

    testWith('partition', 'clients can reach an isolated node', async () => {
      await run(2, function* () {
        yield* inject(cut(link('n1', 'n2'), link('n2', 'n1')));
        expect(yield* perform('n1', { effects: [] })).toMatchObject({ type: 'ok' });
      });
    });

    if (delaysBy !== 'kill')
      test('are lost if the recipient is down', async () => {
        await run(2, function* () {
          yield* kill('n2');
          yield* perform('n1', { effects: [tag('n2', 'lost')] });
          yield* settle();
          yield* inject({ f: 'start', nodes: ['n2'] });
          yield* reach('n1', 'n2', 'later');
          yield* moment();
          expect(yield* received('n2')).toEqual(['n1 later']);
        });
      });
  });

  describe.sequential('links between nodes', () => {
    const links = [link('n1', 'n2')];
    const restored: Fault = { f: 'restore-packets' };
    /** Returns the time that a message takes from n1 to n2, in milliseconds. */
    function* timeOf(name: string): Script<number> {
      const before = yield* recall('n2');
      yield* reach('n1', 'n2', name);
      return (yield* recall('n2')).nowMs - before.nowMs;
    }

    for (const { what, fault, text } of [
      { what: 'a delay', fault: { f: 'delay', links, timeMs: 500, jitterMs: 0 }, text: 'message' },
      { what: 'a rate limit', fault: { f: 'rate', links, bitsPerSecond: 160_000 }, text: 'x'.repeat(30_000) },
    ] as const)
      testWith(fault.f, `are slowed by ${what} until they are restored`, async () => {
        await run(2, function* () {
          yield* connect('n1', 'n2');
          yield* inject(fault);
          expect(yield* timeOf(`late ${text}`)).toBeGreaterThanOrEqual(499);
          yield* inject(restored);
          // Retry, because a busy machine can delay any single message.
          for (let attempt = 0; (yield* timeOf(`${attempt} ${text}`)) >= 499; attempt++)
            expect(attempt).toBeLessThan(500);
        });
      });

    for (const fault of [
      { f: 'loss', links, percent: 100 },
      { f: 'corrupt', links, percent: 100 },
    ] as const)
      testWith(fault.f, `deliver nothing under total ${fault.f} until they are restored`, async () => {
        await run(2, function* () {
          yield* connect('n1', 'n2');
          yield* inject(fault);
          yield* perform('n1', { effects: [tag('n2', 'lost')] });
          yield* settle();
          expect(yield* received('n2')).toEqual(['n1 before']);
          yield* inject(restored);
          yield* reach('n1', 'n2', 'later');
          // A network that holds data during a partition also retransmits lost packets.
          const delayed = delaysBy === 'partition' ? ['n1 lost'] : [];
          expect(yield* received('n2')).toEqual(['n1 before', ...delayed, 'n1 later']);
        });
      });

    testWith('duplicate', 'duplicate messages until they are restored', async () => {
      const fault: Fault = { f: 'duplicate', links, percent: 100 };
      await run(2, function* () {
        yield* inject(fault);
        yield* perform('n1', { effects: [tag('n2', 'twice')] });
        yield* recallUntil('n2', ({ received }) => received.length === 2);
        yield* inject(restored);
        yield* perform('n1', { effects: [tag('n2', 'once')] });
        yield* recallUntil('n2', ({ received }) => received.includes('n1 once'));
        yield* settle();
        expect((yield* recall('n2')).received).toEqual(['n1 twice', 'n1 twice', 'n1 once']);
      });
    });

    testWith('reorder', 'reorder messages', async () => {
      const fault: Fault = { f: 'reorder', links, percent: 50 };
      await run(2, function* () {
        yield* inject(fault);
        const names = Array.from({ length: 40 }, (_, i) => String(i));
        yield* perform('n1', { effects: names.map((name) => tag('n2', name)) });
        const { received } = yield* recallUntil('n2', ({ received }) => received.length === names.length);
        expect(received).not.toEqual(names.map((name) => `n1 ${name}`));
        expect([...received].sort()).toEqual(names.map((name) => `n1 ${name}`).sort());
      });
    });

    testWith('hold', 'hold messages and deliver all of them on release', async () => {
      const fault: Fault = { f: 'hold', links };
      await run(2, function* () {
        yield* inject(fault);
        yield* perform('n1', { effects: [tag('n2', 'a'), tag('n2', 'b')] });
        yield* settle();
        expect((yield* recall('n2')).received).toEqual([]);
        yield* inject({ f: 'release' });
        const { received } = yield* recallUntil('n2', ({ received }) => received.length === 2);
        expect([...received].sort()).toEqual(['n1 a', 'n1 b']);
      });
    });
  });

  describe.sequential('timers', () => {
    test('fire once, no earlier than minMs', async () => {
      await run(1, function* () {
        const before = yield* recall('n1');
        yield* perform('n1', { effects: [{ type: 'set-timer', name: 'alarm', minMs: 50, maxMs: 80 }] });
        const after = yield* recallUntil('n1', ({ fired }) => fired.length > 0);
        const waited = (after.fired[0]?.nowMs as number) - before.nowMs;
        expect(waited).toBeGreaterThanOrEqual(49);
        yield* moment();
        expect((yield* recall('n1')).fired).toEqual(after.fired);
      });
    });

    if (virtual)
      test('fire no later than maxMs in virtual time', async () => {
        await run(1, function* () {
          for (let i = 0; i < 50; i++) {
            yield* perform('n1', { effects: [{ type: 'set-timer', name: 'alarm', minMs: 50, maxMs: 80 }] });
            const before = yield* recall('n1');
            const { fired } = yield* recallUntil('n1', ({ fired }) => fired.length > i);
            expect((fired[i]?.nowMs as number) - before.nowMs).toBeLessThanOrEqual(81);
          }
        });
      });

    test('do not fire after being cleared', async () => {
      await run(1, function* () {
        yield* perform('n1', {
          effects: [
            { type: 'set-timer', name: 'cleared', minMs: 10, maxMs: 10 },
            { type: 'clear-timer', name: 'cleared' },
            { type: 'clear-timer', name: 'never set' },
            { type: 'set-timer', name: 'alarm', minMs: 50, maxMs: 50 },
          ],
        });
        const { fired } = yield* recallUntil('n1', ({ fired }) => fired.length > 0);
        expect(fired.map(({ name }) => name)).toEqual(['alarm']);
      });
    });

    test('fire once, at the new time, after being reset', async () => {
      await run(1, function* () {
        // The delay is long enough that the timer cannot fire before it is reset, even on a busy machine.
        yield* perform('n1', { effects: [{ type: 'set-timer', name: 'alarm', minMs: 60_000, maxMs: 60_000 }] });
        yield* perform('n1', {
          effects: [
            { type: 'set-timer', name: 'alarm', minMs: 0, maxMs: 0 },
            { type: 'set-timer', name: 'alarm', minMs: momentMs, maxMs: momentMs },
            { type: 'set-timer', name: 'other', minMs: 1, maxMs: 1 },
          ],
        });
        const { fired } = yield* recallUntil('n1', ({ fired }) => fired.some(({ name }) => name === 'alarm'));
        const alarms = fired.filter(({ name }) => name === 'alarm');
        yield* moment();
        expect((yield* recall('n1')).fired.filter(({ name }) => name === 'alarm')).toEqual(alarms);
        expect(fired.findIndex(({ name }) => name === 'other')).toBeLessThan(fired.indexOf(alarms.at(-1) as never));
      });
    });

    test('do not survive a restart', async () => {
      await run(1, function* () {
        yield* perform('n1', { effects: [{ type: 'set-timer', name: 'alarm', minMs: 100, maxMs: 100 }] });
        yield* restart('n1');
        yield* moment();
        expect((yield* recall('n1')).fired).toEqual([]);
      });
    });
  });

  describe.sequential('durable writes', () => {
    test('of every kind survive a kill once synced', async () => {
      await run(1, function* () {
        yield* perform('n1', {
          effects: [
            { type: 'put', key: 'term', value: 1 },
            { type: 'put', key: 'term', value: { number: 2, of: ['n1', null, 'ü'] } },
            { type: 'append', log: 'entries', entries: ['one', 'two', 'three', 'four'] },
            { type: 'truncate', log: 'entries', from: 4 },
            { type: 'append', log: 'entries', entries: ['4th'] },
            { type: 'compact', log: 'entries', before: 2 },
            { type: 'append', log: 'emptied', entries: ['one', 'two'] },
            { type: 'compact', log: 'emptied', before: 7 },
            sync,
          ],
        });
        yield* restart('n1');
        const { values, logs } = yield* recall('n1');
        expect(values).toEqual({ term: { number: 2, of: ['n1', null, 'ü'] } });
        expect(logs).toEqual({
          entries: { first: 2, entries: ['two', 'three', '4th'] },
          emptied: { first: 7, entries: [] },
        });
      });
    });

    test(`are lost ${virtual ? 'except for a prefix' : 'entirely'} in a kill if not synced`, async () => {
      await run(1, function* () {
        yield* perform('n1', { effects: [append(1), append(2), sync] });
        yield* perform('n1', { effects: [append(3), append(4), append(5)] });
        yield* restart('n1');
        const entries = entriesOf(yield* recall('n1'));
        expect(entries).toEqual([1, 2, 3, 4, 5].slice(0, entries.length));
        expect(entries.length).toBeGreaterThanOrEqual(2);
        if (!virtual) expect(entries).toEqual([1, 2]);
      });
    });

    test('accumulate across restarts', async () => {
      await run(1, function* () {
        for (let life = 1; life <= 2; life++) {
          yield* perform('n1', { effects: [append(life), sync] });
          yield* restart('n1');
        }
        expect(entriesOf(yield* recall('n1'))).toEqual([1, 2]);
      });
    });

    test('reach the disk before a reply from a later step is sent', async () => {
      await run(1, function* () {
        const rounds = virtual ? 50 : 2;
        const text = 'x'.repeat(virtual ? 1 : 4_000_000);
        for (let round = 1; round <= rounds; round++) {
          const value = `${round} ${text}`;
          yield* perform('n1', { effects: [{ type: 'put', key: 'round', value }, sync], reply: 'next-step' });
          yield* restart('n1');
          expect((yield* recall('n1')).values.round === value, `the write of round ${round} is there`).toBe(true);
        }
        // Overwrite the large value so that later incarnations do not have to load it.
        yield* perform('n1', { effects: [{ type: 'put', key: 'round', value: null }, sync] });
      });
    });

    test('are not visible to other nodes', async () => {
      await run(2, function* () {
        yield* perform('n1', { effects: [append(1), sync] });
        yield* restart('n2');
        expect((yield* recall('n2')).logs).toEqual({});
      });
    });
  });

  describe.sequential('disks', () => {
    /** Returns a test that durably appends 1 on n1, injects the fault, and plays the script. */
    const under =
      (fault: Fault, script: () => Script, play = run) =>
      async () => {
        await play(1, function* () {
          yield* perform('n1', { effects: [append(1), sync] });
          yield* inject(fault);
          yield* script();
        });
      };
    const nodes = ['n1'];
    const start = (): Script<Fault> => inject({ f: 'start', nodes });
    const restore = (): Script<Fault> => inject({ f: 'restore-disks' });
    function* found(): Script<readonly unknown[]> {
      return entriesOf(yield* recall('n1'));
    }

    testWith(
      'lose-unfsynced',
      'lose all unsynced writes in a power failure',
      under({ f: 'slow-disk', nodes, factor: 1 }, function* () {
        yield* perform('n1', { effects: [append(2)] });
        yield* inject({ f: 'lose-unfsynced', nodes });
        yield* start();
        expect(yield* found()).toEqual([1]);
      }),
    );

    testWith(
      'torn-write',
      'discard a write that is torn by a power failure',
      under({ f: 'torn-write', nodes }, function* () {
        // A torn write is never acknowledged. If the node is already dead, the request never arrives.
        yield* ended(yield* begin('n1', 'perform', { effects: [append(2), sync] }));
        yield* wait(deathMs * 3);
        yield* start();
        expect(yield* found()).toEqual([1]);
      }),
    );

    for (const fault of [
      { f: 'enospc', nodes },
      { f: 'eio', nodes, percent: 100 },
    ] as const)
      testWith(fault.f, `crash the node with ${fault.f} until they are restored`, async () => {
        await under(fault, function* () {
          // A full disk still accepts a write that fits into an allocated page.
          const filler: Effect = { type: 'put', key: 'filler', value: 'x'.repeat(10_000) };
          const { type, error } = yield* perform('n1', { effects: [append(2), filler, sync] });
          expect([type, error]).toEqual(['info', 'connection-reset']);
          yield* restore();
          const entries = yield* found();
          expect(entries).toEqual([1, 2].slice(0, entries.length));
          yield* perform('n1', { effects: [append(3), sync] });
          yield* restart('n1');
          expect(yield* found()).toEqual([...entries, 3]);
        })();
      });

    testWith(
      'failed-fsync',
      'crash the node when one sync fails, and then work again',
      under({ f: 'failed-fsync', nodes }, function* () {
        expect(yield* perform('n1', { effects: [append(2), sync] })).toMatchObject({ type: 'info' });
        yield* start();
        const entries = yield* found();
        expect(yield* perform('n1', { effects: [append(3), sync] })).toMatchObject({ type: 'ok' });
        yield* restart('n1');
        expect(yield* found()).toEqual([...entries, 3]);
      }),
    );

    testWith(
      'misdirect',
      'report a misdirected write, and a node that cannot repair it stays down',
      under(
        { f: 'misdirect', nodes },
        function* () {
          yield* perform('n1', { effects: [append(2), sync] });
          yield* kill('n1');
          expect(yield* start()).toMatchObject({ nodes: [] });
          expect(yield* ended(yield* begin('n1', 'recall'))).toMatchObject({ error: 'connection-refused' });
        },
        runOnce,
      ),
    );

    testWith(
      'misdirect',
      'do not misdirect a write after being restored',
      under({ f: 'misdirect', nodes }, function* () {
        yield* restore();
        yield* perform('n1', { effects: [append(2), sync] });
        yield* restart('n1');
        expect(yield* found()).toEqual([1, 2]);
      }),
    );

    for (const restores of [false, true])
      testWith(
        'ignored-fsync',
        `lose ignored syncs in a crash unless restored first (restored: ${restores})`,
        async () => {
          await under({ f: 'ignored-fsync', nodes }, function* () {
            yield* perform('n1', { effects: [append(2), sync] });
            if (restores) yield* restore();
            yield* restart('n1');
            expect(yield* found()).toEqual(restores ? [1, 2] : [1]);
          })();
        },
      );

    testWith('slow-disk', 'delay replies while they are slow', async () => {
      await run(1, function* () {
        for (const factor of [1000, 0]) {
          yield* inject(factor === 0 ? { f: 'restore-disks' } : { f: 'slow-disk', nodes, factor });
          const call = yield* begin('n1', 'perform', { effects: [append(1), sync] });
          yield* wait(100);
          if (factor > 0) expect(call.completion).toBeUndefined();
          yield* ended(call);
        }
      });
    });
  });

  describe.sequential('processes', () => {
    test('count incarnations per node', async () => {
      await run(2, function* () {
        const before = (yield* recall('n1')).incarnation;
        const ofOther = (yield* recall('n2')).incarnation;
        yield* restart('n1');
        yield* restart('n1');
        expect((yield* recall('n1')).incarnation).toBe(before + 2);
        expect((yield* recall('n2')).incarnation).toBe(ofOther);
      });
    });

    testWith('remove', 'are removed and added by an operator that retries at the leader', async () => {
      await run(3, function* () {
        yield* become('n1', { role: 'leader', term: 1, primary: true });
        yield* inject({ f: 'remove', node: 'n3' });
        yield* recallUntil('n1', ({ members }) => members.join() === 'n1,n2');
        yield* inject({ f: 'add' });
        yield* recallUntil('n1', ({ members }) => members.join() === 'n1,n2,n3');
        expect((yield* recall('n2')).members).toEqual(['n1', 'n2', 'n3']);
      });
    });

    if (!thirdParty)
      testWith('upgrade', 'keep their data in a rolling upgrade, and start upgraded if they were down', async () => {
        await run(3, function* (view) {
          yield* perform('n1', { effects: [append(1), sync] });
          yield* kill('n3');
          const upgrade = { f: 'upgrade', nodes: ['n1'], to: 'bug=altered' } as const;
          expect(yield* inject(upgrade)).toEqual(upgrade);
          const upgraded = yield* recall('n1');
          expect([upgraded.isAltered, entriesOf(upgraded)]).toEqual([true, [1]]);
          expect((yield* recall('n2')).isAltered).toBe(false);
          expect(yield* inject(upgrade)).toEqual({ ...upgrade, nodes: [] });
          yield* inject({ f: 'finish-upgrade' });
          expect([(yield* recall('n1')).incarnation, (yield* recall('n2')).isAltered]).toEqual([
            upgraded.incarnation,
            true,
          ]);
          expect(view.stateOf('n3')).toBe('down');
          yield* inject({ f: 'start', nodes: ['n3'] });
          expect((yield* recall('n3')).isAltered).toBe(true);
          yield* inject({ f: 'finish-upgrade', to: 'bug=none' });
          for (const node of view.nodeIds) expect((yield* recall(node)).isAltered).toBe(false);
        });
      });

    testWith('pause', 'do nothing while paused, and handle all pending events on resume', async () => {
      await run(2, function* () {
        const before = (yield* recall('n1')).incarnation;
        yield* perform('n1', { effects: [{ type: 'set-timer', name: 'alarm', minMs: 50, maxMs: 50 }] });
        yield* inject({ f: 'pause', nodes: ['n1'] });
        yield* perform('n2', { effects: [tag('n1', 'meanwhile')] });
        const asked = yield* begin('n1', 'perform', { effects: [] });
        yield* moment();
        expect(asked.completion).toBeUndefined();
        yield* inject({ f: 'resume', nodes: ['n1'] });
        expect(yield* ended(asked)).toMatchObject({ type: 'ok' });
        const { received, fired, incarnation } = yield* recallUntil('n1', ({ fired }) => fired.length > 0);
        expect({ received, incarnation, fired: fired.length }).toEqual({
          received: ['n2 meanwhile'],
          incarnation: before,
          fired: 1,
        });
      });
    });

    testWith('slow', 'respond late while slowed, even after a restart, until their speed is restored', async () => {
      // At 1% speed a node stalls for 99 ms of every 100. In virtual time each step takes 10 ms.
      const [stillMs, rowMs] = virtual ? [9, 100] : [80, 250];
      /** Whether the node stalls during a series of requests. */
      const standsStill = function* (): Script<boolean> {
        const begin = (yield* recall('n1')).nowMs;
        for (let last = begin; last - begin < rowMs; ) {
          const { nowMs } = yield* recall('n1');
          if (nowMs - last >= stillMs) return true;
          last = nowMs;
        }
        return false;
      };
      await run(1, function* () {
        yield* inject({ f: 'slow', nodes: ['n1'], percent: 1 });
        expect(yield* standsStill()).toBe(true);
        yield* restart('n1');
        expect(yield* standsStill()).toBe(true);
        yield* inject({ f: 'restore-speed' });
        // Any node stalls occasionally on a busy machine, but a slowed node stalls in every series.
        for (let attempt = 0; yield* standsStill(); attempt++) expect(attempt).toBeLessThan(2000);
      });
    });

    testWith('pause', 'can be killed while paused, and come back unpaused', async () => {
      await run(1, function* () {
        const before = (yield* recall('n1')).incarnation;
        yield* inject({ f: 'pause', nodes: ['n1'] });
        yield* restart('n1');
        expect((yield* recall('n1')).incarnation).toBe(before + 1);
      });
    });

    testWith('stop', 'exit at a stop signal, even while paused, and come back', async () => {
      await run(1, function* (view, heard) {
        const before = (yield* recall('n1')).incarnation;
        yield* inject({ f: 'pause', nodes: ['n1'] });
        expect(yield* inject({ f: 'stop', nodes: ['n1'], waitMs: 60_000 })).toMatchObject({ nodes: ['n1'] });
        expect(view.stateOf('n1')).toBe('down');
        // The simulator passes on log lines in batches.
        for (let i = 0; i < 1000 && !heard().includes('n1 received SIGTERM'); i++) yield* wait(10);
        expect(heard()).toContain('n1 received SIGTERM');
        yield* inject({ f: 'start', nodes: ['n1'] });
        expect((yield* recall('n1')).incarnation).toBe(before + 1);
      });
    });

    testWith('pause', 'report only the nodes that a fault affected', async () => {
      await run(2, function* () {
        expect(yield* inject({ f: 'kill', nodes: ['n1'] })).toEqual({ f: 'kill', nodes: ['n1'] });
        yield* wait(deathMs);
        expect(yield* inject({ f: 'kill', nodes: ['n1', 'n2'] })).toEqual({ f: 'kill', nodes: ['n2'] });
        yield* wait(deathMs);
        expect(yield* inject({ f: 'pause', nodes: ['n1'] })).toEqual({ f: 'pause', nodes: [] });
        expect(yield* inject({ f: 'start', nodes: ['n1', 'n2'] })).toEqual({ f: 'start', nodes: ['n1', 'n2'] });
        expect(yield* inject({ f: 'start', nodes: ['n1'] })).toEqual({ f: 'start', nodes: [] });
        expect(yield* inject({ f: 'resume', nodes: ['n1'] })).toEqual({ f: 'resume', nodes: [] });
      });
    });
  });

  describe.sequential('clients', () => {
    test('are refused by a node that is down', async () => {
      await run(1, function* () {
        yield* kill('n1');
        const asked = yield* perform('n1', { effects: [] });
        expect(asked).toMatchObject({ type: 'fail', error: 'connection-refused' });
      });
    });

    testWith('pause', 'complete a write as info and a read as fail if the node dies', async () => {
      await run(1, function* () {
        yield* inject({ f: 'pause', nodes: ['n1'] });
        const write = yield* begin('n1', 'perform', { effects: [], reply: 'never' });
        const read = yield* begin('n1', 'recall');
        yield* inject({ f: 'kill', nodes: ['n1'] });
        expect(yield* ended(write)).toMatchObject({ type: 'info', error: 'connection-reset' });
        expect(yield* ended(read)).toMatchObject({ type: 'fail', error: 'connection-reset' });
      });
    });
  });

  describe.sequential('clocks', () => {
    const aheadOf = function* (node: string, other: string): Script<number> {
      return (yield* recall(node)).nowMs - (yield* recall(other)).nowMs;
    };

    testWith(
      'bump',
      'jump forward and back when bumped, without affecting timers, and keep the offset after a restart',
      async () => {
        await run(2, function* () {
          const hour = 3_600_000;
          const minute = 60_000;
          yield* perform('n1', { effects: [{ type: 'set-timer', name: 'alarm', minMs: 600_000, maxMs: 600_000 }] });
          yield* inject({ f: 'bump', deltaMs: { n1: hour } });
          expect(Math.abs((yield* aheadOf('n1', 'n2')) - hour)).toBeLessThan(minute);
          yield* moment();
          expect((yield* recall('n1')).fired).toEqual([]);
          yield* restart('n1');
          expect(Math.abs((yield* aheadOf('n1', 'n2')) - hour)).toBeLessThan(minute);
          yield* inject({ f: 'bump', deltaMs: { n1: -2 * hour } });
          expect(Math.abs((yield* aheadOf('n1', 'n2')) + hour)).toBeLessThan(minute);
          yield* inject({ f: 'reset-clock' });
          expect(Math.abs(yield* aheadOf('n1', 'n2'))).toBeLessThan(minute);
        });
      },
    );

    testWith('strobe', 'alternate while strobed, even after a restart, until they are reset', async () => {
      const hour = 3_600_000;
      const isAhead = function* (): Script<boolean> {
        return (yield* aheadOf('n1', 'n2')) > hour / 2;
      };
      const showsBoth = function* (): Script {
        for (const expected of [true, false, true]) {
          for (let attempt = 0; (yield* isAhead()) !== expected; attempt++) {
            expect(attempt, `ahead: ${expected}`).toBeLessThan(1000);
            yield* wait(10);
          }
        }
      };
      await run(2, function* () {
        yield* inject({ f: 'strobe', nodes: ['n1'], deltaMs: hour, periodMs: 100, durationMs: 600_000 });
        yield* showsBoth();
        yield* restart('n1');
        yield* showsBoth();
        yield* inject({ f: 'reset-clock' });
        for (let look = 0; look < 20; look++) {
          expect(yield* isAhead()).toBe(false);
          yield* wait(15);
        }
        // A strobe ends without a reset once its duration has elapsed.
        yield* inject({ f: 'strobe', nodes: ['n1'], deltaMs: hour, periodMs: 600_000, durationMs: momentMs });
        for (let attempt = 0; yield* isAhead(); attempt++) {
          expect(attempt).toBeLessThan(1000);
          yield* wait(10);
        }
      });
    });

    testWith('drift', 'drift until they are reset', async () => {
      await run(2, function* () {
        yield* inject({ f: 'drift', partsPerMillion: { n1: 2_000_000 } });
        const before = yield* recall('n1');
        const otherBefore = yield* recall('n2');
        yield* moment();
        const otherAfter = yield* recall('n2');
        const after = yield* recall('n1');
        const gained = after.nowMs - before.nowMs - (otherAfter.nowMs - otherBefore.nowMs);
        expect(gained).toBeGreaterThan(momentMs);
        yield* inject({ f: 'reset-clock' });
        expect(Math.abs(yield* aheadOf('n1', 'n2'))).toBeLessThan(60_000);
      });
    });
  });

  if (!thirdParty)
    describe.sequential('observing nodes', () => {
      test('lists the running nodes that claim to be primary, highest term first', async () => {
        await run(3, function* (view) {
          expect(view.primaries()).toEqual([]);
          yield* become('n1', { role: 'leader', term: 1, primary: true });
          yield* become('n2', { role: 'leader', term: 3, primary: true });
          yield* become('n3', { role: 'leader', term: 2, primary: true });
          expect(view.primaries()).toEqual(['n2', 'n3', 'n1']);
          yield* become('n3', { role: 'follower', term: 3, primary: false });
          yield* kill('n2');
          expect(view.primaries()).toEqual(['n1']);
        });
      });

      test('records role changes, pauses, and crashes in order, along with coverage points and log lines', async () => {
        const canPause = faults.includes('pause');
        const { execution, logLines } = await runScript(runtime, 1, function* () {
          expect((yield* recall('n1')).incarnation).toBe(1);
          yield* become('n1', { role: 'leader', term: 4, primary: true });
          yield* perform('n1', {
            effects: [
              { type: 'mark', name: 'remarkable' },
              { type: 'mark', name: 'remarkable' },
              { type: 'log', text: 'I lead' },
            ],
          });
          if (canPause) {
            yield* inject({ f: 'pause', nodes: ['n1'] });
            yield* moment();
            yield* inject({ f: 'resume', nodes: ['n1'] });
          }
          yield* moment();
          yield* kill('n1');
        });
        const roles = execution.nodeChanges.map(({ node, role, term, primary }) => ({ node, role, term, primary }));
        const leader = { node: 'n1', role: 'leader', term: 4, primary: true };
        const expected = [
          { node: 'n1', role: 'puppet', term: 0, primary: false },
          leader,
          ...(canPause ? [{ node: 'n1', role: 'paused', term: 4, primary: false }, leader] : []),
          { node: 'n1', role: 'down', term: 4, primary: false },
        ];
        expect(roles.slice(-expected.length)).toEqual(expected);
        expect(execution.coveragePoints.remarkable).toBe(2);
        expect(logLines).toContain('n1 I lead');
        expect(execution.duration).toBeGreaterThan(0);
      });
    });

  if (!thirdParty)
    describe.sequential('files', () => {
      const seed = 5;
      const damagedAt = /^n1 .*the journal .* is damaged at byte \d+ of \d+/;

      testWith('truncate', 'lose acknowledged writes when truncated, unless their node is running', async () => {
        await run(2, function* (_, heard) {
          for (const node of ['n1', 'n2']) yield* perform(node, { effects: [append(1), append(2), sync] });
          yield* perform('n1', { effects: [append(3), sync] });
          yield* kill('n1');
          const truncate = { f: 'truncate', nodes: ['n1', 'n2'], dropBytes: 1, seed } as const;
          const { damaged, ...done } = (yield* inject(truncate)) as FileDamageDone;
          expect(done).toEqual({ ...truncate, nodes: ['n1'] });
          expect(damaged).toMatchObject([{ node: 'n1', droppedBytes: 1, flippedBits: 0 }]);
          expect(damaged[0]?.path).toMatch(/journal$/);
          yield* inject({ f: 'start', nodes: ['n1'] });
          yield* restart('n2');
          expect(entriesOf(yield* recall('n1'))).toEqual([1, 2]);
          expect(entriesOf(yield* recall('n2'))).toEqual([1, 2]);
          // A kill returns only after all of the node's output has been read.
          for (const node of ['n1', 'n2']) yield* kill(node);
          expect(heard().filter((line) => line.includes('torn'))).toEqual([
            expect.stringMatching(/^n1 .*journal.* \d+ bytes/),
          ]);
        });
      });

      testWith(
        'bitflip',
        'with flipped bits keep their node down with a logged reason, and the run continues',
        async () => {
          await run(2, function* (view, heard) {
            yield* perform('n1', { effects: [append(1), sync] });
            yield* kill('n1');
            const done = (yield* inject({ f: 'bitflip', nodes: ['n1', 'n2'], probability: 0, seed })) as FileDamageDone;
            expect(done.nodes).toEqual(['n1']);
            expect(done.damaged).toMatchObject([{ node: 'n1', droppedBytes: 0, flippedBits: 1 }]);
            expect(yield* inject({ f: 'start', nodes: ['n1'] })).toEqual({ f: 'start', nodes: [] });
            expect(view.stateOf('n1')).toBe('down');
            expect(yield* perform('n1', { effects: [] })).toMatchObject({ type: 'fail', error: 'connection-refused' });
            expect(yield* perform('n2', { effects: [] })).toMatchObject({ type: 'ok' });
            // Flipping the same bit again restores the file.
            expect(yield* inject({ f: 'bitflip', nodes: ['n1'], probability: 0, seed })).toMatchObject({
              nodes: ['n1'],
            });
            expect(yield* inject({ f: 'start', nodes: ['n1'] })).toEqual({ f: 'start', nodes: ['n1'] });
            expect(entriesOf(yield* recall('n1'))).toEqual([1]);
            yield* kill('n1');
            expect(heard().filter((line) => damagedAt.test(line))).toHaveLength(1);
          });
        },
      );

      testWith('bitflip', 'that are damaged on one node do not excuse a crash of another', async () => {
        const damaging = run(3, function* () {
          yield* perform('n1', { effects: [append(1), sync] });
          yield* kill('n1');
          yield* inject({ f: 'bitflip', nodes: ['n1'], probability: 0, seed });
          yield* begin('n3', 'crash');
          yield* wait(200_000);
        });
        await expect(damaging).rejects.toThrow(/\bn3\b/);
      });
    });
}

test('under random steps, every acknowledged write survives the crashes', async () => {
  // Each seed draws its own mix of steps, and some mixes have no crashes.
  let [crashes, writes] = [0, 0];
  function* script() {
    const acknowledged: number[] = [];
    yield* inject({ f: 'any-order' });
    for (let entry = 0; entry < 500; entry++) {
      if ((yield* perform('n1', { effects: [append(entry), sync] })).type === 'ok') acknowledged.push(entry);
      yield* wait(1);
    }
    yield* inject({ f: 'in-order' });
    yield* inject({ f: 'kill', nodes: ['n1'] });
    yield* wait(1);
    yield* inject({ f: 'start', nodes: ['n1'] });
    const memory = yield* recall('n1');
    expect(entriesOf(memory)).toEqual(expect.arrayContaining(acknowledged));
    crashes += memory.incarnation - 2;
    writes += acknowledged.length;
  }
  for (let seed = 1; seed <= 24; seed++) await runScript(anyOrder, 1, script, seed);
  expect(crashes).toBeGreaterThan(2);
  expect(writes).toBeGreaterThan(100);
});
