import { expect, test } from 'vitest';
import { Restarts } from './restarts.ts';
import { Untestable } from './trials.ts';

const reading = (table) => [{ reads: [table], writes: [] }];

const requestOf = (table) => ({
  request: { role: 'app' },
  position: [1, 0],
  reply: { status: 200 },
  isWriting: true,
  reads: [],
  writes: [table],
  changes: [],
  statements: ['a', 'b', 'c'].map((site) => ({ site, commits: true, reads: [], writes: [table] })),
});

/** Returns whether a crash of the request that writes orders may use the spare, and the scripts that have decided that. */
async function decisionOf({ spareStart, restart = [], origin, nodes = ['app1', 'app2'] }) {
  const scripts = [];
  const trials = {
    hasCostlyStart: true,
    test: { withTwoCopies: { roles: [{ role: 'app', nodes }] } },
    async perform({ script }) {
      scripts.push(script.type);
      if (spareStart instanceof Error) throw spareStart;
      return { spareStart, statements: restart };
    },
  };
  const requests = ['users', 'orders'].map((table) => ({ ...requestOf(table), origin }));
  const idle = { changes: [], strayWork: [] };
  const restarts = new Restarts(trials, requests, {
    idle,
    requests,
    uncompared: [],
    unreadableLinks: [],
    directWrites: ['keys'],
  });
  return [await restarts.canUseSpare(requests[1]), ...scripts];
}

test("the spare's start decides if it reads nothing that the test changes, or if it writes", async () => {
  expect(await decisionOf({ spareStart: reading('migrations') })).toEqual([true, 'serial']);
  expect(await decisionOf({ spareStart: [{ reads: [], writes: ['starts'] }] })).toEqual([false, 'serial']);
});

test.each(['users', 'keys'])(
  'a restart decides if the start reads %s, whose rows may lead it to orders',
  async (table) => {
    const spareStart = reading(table);
    expect(await decisionOf({ spareStart, restart: spareStart })).toEqual([true, 'serial', 'restart']);
    expect(await decisionOf({ spareStart, restart: reading('orders') })).toEqual([false, 'serial', 'restart']);
  },
);

test('a restart decides for a harvest, and if the start of the spare says too little', async () => {
  expect(await decisionOf({ origin: { test: 'test_order' } })).toEqual([true, 'restart']);
  expect(await decisionOf({})).toEqual([true, 'serial', 'restart']);
});

test('there is no spare if it cannot start, or if the role has only one node', async () => {
  expect(await decisionOf({ spareStart: new Untestable('test-varies') })).toEqual([false, 'serial']);
  expect(await decisionOf({ nodes: ['app1'] })).toEqual([false]);
});
