import { expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { createRegistry } from '../../engine/registry.ts';
import { simRuntime } from '../../runtime/sim/timed/runtime.ts';
import { unrecorded } from '../run/memory-journal.ts';
import { runTest } from '../run/run.ts';
import { defaultSpec } from '../spec/spec.ts';
import { Balancer } from './load-balancing.ts';
import { resolveTest } from './resolved-test.ts';

const nodeIds = ['n1', 'n2', 'n3'];
const ms = 1_000_000;
const write = (key) => ({ key, value: 1 });
const refused = { type: 'fail', error: 'connection-refused' };

/** Sends an op at each of the given times and returns the chosen nodes. Ops take 5 ms by default. */
function ask(balancer, times, { key, thread = 0, answer = () => ({ type: 'ok' }), tookMs = () => 5 } = {}) {
  return times.map((at) => {
    const node = balancer.choose(write(key), thread, at * ms);
    balancer.recordCompletion({ node, time: at * ms }, { ...answer(node), time: (at + tookMs(node)) * ms }, thread);
    return node;
  });
}

test('one stays on the first healthy node, and retries a failed node after a second', () => {
  const times = [0, 10, 20, 500, 1100];
  expect(ask(new Balancer('one', nodeIds), times)).toEqual(['n1', 'n1', 'n1', 'n1', 'n1']);
  const isDown = (node) => (node === 'n1' ? refused : { type: 'ok' });
  expect(ask(new Balancer('one', nodeIds), times, { answer: isDown })).toEqual(['n1', 'n2', 'n2', 'n2', 'n1']);
  const areDown = ask(new Balancer('one', nodeIds), [0, 10, 20, 30], { answer: () => refused });
  expect(areDown).toEqual(['n1', 'n2', 'n3', 'n1']);
});

test('a failed precondition does not mark a node as unhealthy', () => {
  const answer = () => ({ type: 'fail', error: 'precondition-failed' });
  expect(ask(new Balancer('one', nodeIds), [0, 10], { answer })).toEqual(['n1', 'n1']);
});

test('round-robin rotates through the nodes across all clients', () => {
  const balancer = new Balancer('round-robin', nodeIds);
  const asked = [0, 1, 2, 3, 4].flatMap((thread) => ask(balancer, [thread], { thread }));
  expect(asked).toEqual(['n1', 'n2', 'n3', 'n1', 'n2']);
});

test('nearest chooses the fastest node for each client', () => {
  const balancer = new Balancer('nearest', nodeIds);
  const times = [0, 100, 200, 300, 400];
  expect(ask(balancer, times, { tookMs: (node) => (node === 'n2' ? 3 : 30) })).toEqual(['n1', 'n2', 'n3', 'n2', 'n2']);
  const ofOther = ask(balancer, times, { thread: 1, tookMs: (node) => (node === 'n3' ? 3 : 30) });
  expect(ofOther).toEqual(['n1', 'n2', 'n3', 'n3', 'n3']);
});

test('consistent hashing spreads the keys, and moves only those of a removed node', () => {
  const keys = Array.from({ length: 600 }, (_, key) => key);
  const homes = (nodes) => keys.map((key) => new Balancer('consistent-hashing', nodes).choose(write(key), 0, 0));
  const balancer = new Balancer('consistent-hashing', nodeIds);
  const all = keys.map((key) => balancer.choose(write(key), key % 7, key));
  expect(all).toEqual(homes(nodeIds));
  for (const node of nodeIds) expect(all.filter((home) => home === node).length).toBeGreaterThan(100);
  homes(['n1', 'n3']).forEach((home, key) => {
    if (all[key] !== 'n2') expect(home).toBe(all[key]);
  });
  // A transaction is routed by its first key.
  expect(balancer.choose({ value: [['append', 5, 1]] }, 0, 0)).toBe(all[5]);
});

const runWith = async (balance, changes = {}) => {
  const spec = { ...defaultSpec('raft', 'register', 1), timeLimitMs: 3000, options: { balance }, ...changes };
  return runTest(resolveTest(spec, createRegistry()), simRuntime(), unrecorded);
};

test('the policy applies during the load, and each client uses its fixed node afterwards', async () => {
  const { history, results } = await runWith('one');
  expect(results.valid).toBe(true);
  const asked = { faults: new Set(), recovery: new Set() };
  let phase = '';
  for (let line = 0; line < history.length; line++) {
    if (history.f(line) === 'phase') phase = String(history.value(line));
    else if (history.isClient(line)) asked[phase]?.add(history.node(line));
  }
  expect([...asked.faults]).toEqual(['n1']);
  expect([...asked.recovery].sort()).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
});

test('rejects an unknown policy, and a workload or nemesis that cannot be balanced', async () => {
  await expect(runWith('round-robbin')).rejects.toThrow(errorWith('invalid-value', 'round-robbin', 'round-robin'));
  const commit = { ...defaultSpec('two-phase-commit', 'atomic-commit', 1), options: { balance: 'one' } };
  expect(() => resolveTest(commit, createRegistry())).toThrow(errorWith('conflict', 'atomic-commit', '--balance one'));
  await expect(runWith('one', { nemesis: ['any-order'], timeLimitMs: 300 })).rejects.toThrow(
    errorWith('conflict', 'any-order', '--balance one'),
  );
});
