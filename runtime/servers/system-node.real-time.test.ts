/** Tests how disk faults interact with the kills and starts of a third-party node. */
import { createServer } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { injectIntoNodes } from '../cluster/node-faults.ts';
import type { Pod } from '../pods/pod.ts';
import type { Sandbox } from '../pods/sandbox.ts';
import { tinyRegister } from '../testing/tiny-register.ts';
import { SystemNode } from './system-node.ts';

const nodes = ['n1'];
const server = createServer();
beforeAll(() => new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve)));
afterAll(() => server.close());

/** Returns a ready node and a record of the later calls to its disk and sandbox. */
async function servingNode(exitCode = 137) {
  const asked: string[] = [];
  let end = (): void => {};
  const state = { running: false, paused: false, summary: '' };
  const become = async (change) => void Object.assign(state, change);
  const sandbox: Partial<Sandbox> = {
    create: async () => {},
    attach: async () => ({ write() {}, ended: new Promise<void>((resolve) => (end = resolve)) }),
    start: () => become({ running: true }),
    pause: () => become({ paused: true }),
    resume: () => become({ paused: false }),
    kill: async () => {
      asked.push('kill');
      state.running = false;
      end();
    },
    wait: async () => exitCode,
    state: async () => state,
  };
  const ask = (what: string) => async () => void asked.push(what);
  const disk = {
    ended: new Promise<void>(() => {}),
    folders: [],
    hasLostWrites: false,
    watchEffects() {},
    inject: ({ f }: { f: string }) => ask(f)(),
    syncAll: ask('keep'),
    reread: ask('reread'),
    async failPower(kill?: () => Promise<void>) {
      asked.push('power off');
      await kill?.();
      asked.push('power on');
    },
  };
  const { port } = server.address() as { port: number };
  const pod = { host: '127.0.0.1', ports: { 8080: port }, address: '127.0.0.1' } as Partial<Pod> as Pod;
  const { status: _, ...system } = tinyRegister();
  const node = new SystemNode(
    { ...system, versionInLog: /version (\S+)/, haltedInLog: /frozen/g },
    {
      id: 'n1',
      role: undefined,
      restarts: false,
      pod,
      sandbox: sandbox as Sandbox,
      disk,
      upgraded: async () => sandbox as Sandbox,
      followLogs: async () => {},
    },
    {
      log() {},
      changed() {},
      crashed() {},
      fail(error) {
        throw error;
      },
    },
  );
  await node.create();
  expect(await node.start()).toBe(true);
  asked.length = 0;
  return { node, asked, byId: new Map([['n1', node]]) };
}

test('a torn write has no effect on a node that is down, even later', async () => {
  const { node, asked, byId } = await servingNode();
  await node.kill();
  expect(await injectIntoNodes({ f: 'torn-write', nodes }, byId)).toEqual({ f: 'torn-write', nodes: [] });
  expect(asked).toEqual(['kill']);
});

test('a power failure affects a node that is down, unlike a kill', async () => {
  const { node, asked, byId } = await servingNode();
  expect(await node.kill()).toBe(true);
  expect(await injectIntoNodes({ f: 'lose-unfsynced', nodes }, byId)).toEqual({ f: 'lose-unfsynced', nodes });
  expect(asked).toEqual(['kill', 'power off', 'power on']);
  expect(await injectIntoNodes({ f: 'kill', nodes }, byId)).toEqual({ f: 'kill', nodes: [] });
});

test("a restart does not persist the previous incarnation's unsynced writes", async () => {
  const { node, asked } = await servingNode();
  await node.kill();
  expect(await node.start()).toBe(true);
  expect(asked).toEqual(['kill', 'reread']);
  await node.kill();
});

test('a power failure cuts the disk before it kills the node', async () => {
  const { asked, byId } = await servingNode();
  await injectIntoNodes({ f: 'lose-unfsynced', nodes }, byId);
  expect(asked).toEqual(['power off', 'kill', 'power on']);
});

test('a node that exits with an error during a power failure has not crashed', async () => {
  const { node } = await servingNode(1);
  await node.failPower();
  expect(node.hasCrashed).toBe(false);
});

test('records the version before and after an upgrade', async () => {
  const { node } = await servingNode();
  node.log('version 1');
  await node.switchToPlan({});
  node.log('version 2');
  expect(node.versions.map(({ version }) => version)).toEqual(['1', '2']);
  await node.kill();
});

test('a node is not ready while only a forwarder accepts connections for it', async () => {
  const answers = [[], [8000], [8000, 9229]];
  const options = {
    id: 'app',
    pod: { host: '127.0.0.1', ports: { 9229: server.address().port } },
    sandbox: { attach: async () => ({ ended: new Promise(() => {}) }), async start() {} },
    openPorts: async () => answers.shift(),
  };
  const node = new SystemNode({ clientPorts: [9229] }, options, { changed() {} });
  expect([await node.start(), answers]).toEqual([true, []]);
});

/** Injects the named faults in order, and logs each step that has a space. */
async function nodeAfter(...steps) {
  const { node, asked, byId } = await servingNode();
  for (const step of steps) {
    if (step.includes(' ')) node.log(step);
    else await injectIntoNodes({ f: step, nodes }, byId);
  }
  return { node, byId, starts: () => asked.filter((call) => call === 'reread').length };
}

test.each([
  [['eio', 'it is frozen', 'restore-disks', 'restore-disks'], 1],
  [['eio', 'it is frozen'], 0],
  [['eio', 'a write has failed', 'restore-disks'], 0],
  [['slow-disk', 'it is frozen', 'restore-disks'], 0],
  [['eio', 'it is frozen', 'kill', 'restore-disks'], 0],
  [['enospc', 'kill', 'start', 'it is frozen', 'restore-disks'], 2],
  [['eio', 'restore-disks', 'kill', 'start', 'it is frozen', 'restore-disks'], 1],
  [['eio', 'it is frozen', 'pause', 'restore-disks'], 0],
  [['eio', 'it is frozen', 'pause', 'restore-disks', 'resume'], 1],
])('the steps %j start a node %i times', async (steps, count) => {
  expect((await nodeAfter(...steps)).starts()).toBe(count);
});

test('a node that halts just after the restore of its disk is restarted once', async () => {
  const { node, starts } = await nodeAfter('eio', 'restore-disks', 'the log is frozen', 'the store is frozen');
  await expect.poll(() => starts() > 0 && node.up).toBe(true);
  expect(starts()).toBe(1);
});

test.each([
  ['kill', nodes, false],
  ['lose-unfsynced', nodes, false],
  ['start', [], true],
])('a %s during the restart of a halted node applies to its next incarnation', async (f, affected, isUp) => {
  const { node, byId, starts } = await nodeAfter('eio', 'it is frozen');
  const restored = injectIntoNodes({ f: 'restore-disks' }, byId);
  await Promise.resolve();
  expect(node.up).toBe(false);
  expect(await injectIntoNodes({ f, nodes }, byId)).toEqual({ f, nodes: affected });
  await restored;
  expect([node.up, starts()]).toEqual([isUp, 1]);
});
