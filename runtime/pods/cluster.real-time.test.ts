/** Tests failed and aborted startups, using stub nodes. */
import { describe, expect, test } from 'vitest';
import type { Test } from '../../harness/parts/test.ts';
import { Observer } from '../cluster/observer.ts';
import { PodCluster } from './cluster.ts';
import type { Hosting } from './hosting.ts';
import type { PodNode } from './node.ts';

const maker = { makeNetwork: async () => {}, makePod: () => Promise.reject(new Error('there are no pods')) };

/** Asynchronous steps that the test completes manually. */
class Steps {
  readonly begun: string[] = [];
  #end: (() => void)[] = [];

  begin(step: string): Promise<void> {
    this.begun.push(step);
    return new Promise((resolve) => this.#end.push(resolve));
  }

  endAll(): void {
    for (const end of this.#end.splice(0)) end();
  }
}

function clusterOf(nodes: readonly Partial<PodNode>[]): PodCluster {
  const hosting: Hosting = {
    network: { ports: [] },
    hostNames: () => [],
    create: async () => nodes as readonly PodNode[],
    upgrade: async () => {},
    setUp: async () => {},
    request: () => new Promise(() => {}),
    crashed() {},
    close() {},
  };
  return new PodCluster(
    { system: { kind: 'state-machine' }, nodeIds: [] } as unknown as Test,
    maker,
    hosting,
    new Observer({ record() {}, log() {}, flush() {} }),
  );
}

const turn = () => new Promise((resolve) => setImmediate(resolve));

/** Returns a promise's state, or its error message, after one turn of the event loop. */
async function stateOf(promise: Promise<unknown>): Promise<string> {
  let state = 'pending';
  promise.then(
    () => {
      state = 'resolved';
    },
    (error: Error) => {
      state = error.message;
    },
  );
  await turn();
  return state;
}

describe('startup', () => {
  test('rejects with the first error once all nodes have finished being created', async () => {
    const steps = new Steps();
    const cluster = clusterOf([
      { id: 'n1', create: () => steps.begin('make n1'), start: async () => true },
      { id: 'n2', create: () => Promise.reject(new Error('no such folder')) },
    ]);
    const start = cluster.start();
    expect(await stateOf(start)).toBe('pending');
    steps.endAll();
    expect(await stateOf(start)).toBe('no such folder');
    expect(await stateOf(cluster.startEnded)).toBe('resolved');
    expect(cluster.hasStarted).toBe(false);
  });

  test("reports a node's failure without waiting for the other nodes", async () => {
    const steps = new Steps();
    const cluster = clusterOf([
      { id: 'n1', create: async () => {}, start: () => steps.begin('start n1').then(() => true) },
      { id: 'n2', create: async () => {}, start: () => Promise.reject(new Error('no such program')) },
    ]);
    expect(await stateOf(cluster.start())).toBe('no such program');
    expect(await stateOf(cluster.startEnded)).toBe('pending');
    steps.endAll();
    expect(await stateOf(cluster.startEnded)).toBe('resolved');
  });

  test('ends after the current step if the cluster is stopped', async () => {
    const steps = new Steps();
    const cluster = clusterOf([
      { id: 'n1', create: () => steps.begin('make n1'), start: () => steps.begin('start n1').then(() => true) },
    ]);
    const start = cluster.start();
    expect(await stateOf(start)).toBe('pending');
    cluster.stop();
    expect(await stateOf(cluster.startEnded)).toBe('pending');
    steps.endAll();
    expect(await stateOf(cluster.startEnded)).toBe('resolved');
    expect(await stateOf(start)).toContain('stopped');
    expect([steps.begun, cluster.hasStarted]).toEqual([['make n1'], false]);
  });
});
