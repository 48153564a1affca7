/** Tests the race between a kill and a crash, using a stub sandbox. */
import { describe, expect, test } from 'vitest';
import { type ClusterCallbacks, PodNode } from './node.ts';
import type { Pod } from './pod.ts';
import type { Sandbox } from './sandbox.ts';

class TestNode extends PodNode {
  deaths = 0;
  changeClock(): void {}
  protected awaitReady(): Promise<boolean> {
    return Promise.resolve(true);
  }
  protected override died(): void {
    this.deaths++;
  }
}

/** Returns a ready node whose program exits with `code` when it is killed. */
async function nodeThatEndsWith(code: number) {
  let end = (): void => {};
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  const sandbox: Partial<Sandbox> = {
    create: async () => {},
    attach: async () => ({ write() {}, ended }),
    start: async () => {},
    kill: async () => end(),
    wait: async () => code,
    state: async () => ({ running: false, paused: false, summary: 'exited' }),
  };
  const ends: number[] = [];
  const logs: string[] = [];
  const callbacks: ClusterCallbacks = {
    log: (_node, line) => logs.push(line),
    changed() {},
    crashed: (_node, endedWith) => ends.push(endedWith),
    fail(error) {
      throw error;
    },
  };
  const node = new TestNode({ id: 'n1', pod: {} as Pod, sandbox: sandbox as Sandbox }, callbacks);
  await node.create();
  expect(await node.start()).toBe(true);
  return { node, ends, logs };
}

describe('a kill', () => {
  test('ends the incarnation without reporting a crash', async () => {
    const { node, ends, logs } = await nodeThatEndsWith(137);
    expect(await node.kill()).toBe(true);
    expect([node.role, node.deaths, ends, logs]).toEqual(['down', 1, [], []]);
    expect(await node.kill()).toBe(false);
  });

  test('returns false and reports the crash if the node had just exited', async () => {
    const { node, ends, logs } = await nodeThatEndsWith(7);
    expect(await node.kill()).toBe(false);
    expect([node.role, node.deaths, ends, logs]).toEqual(['down', 1, [7], [expect.stringMatching(/n1.*code 7/)]]);
  });
});
