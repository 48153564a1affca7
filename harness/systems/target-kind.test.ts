import { expect, test } from 'vitest';
import { builtInTargets } from '../../engine/registry.ts';
import { run } from '../../index.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { targets } from '../../targets/reference/index.ts';
import type { ExternalCluster } from './external-cluster.ts';
import { withKind } from './target-kind.ts';

const raft = targets.get('raft') as NodeSystem;

test('the kind is derived without modifying the definition', () => {
  const etcd = builtInTargets.get('etcd');
  expect(withKind(Object.freeze({ ...raft })).kind).toBe('state-machine');
  expect(etcd?.kind).toBe('server');
  expect(withKind({ ...etcd, nodes: [] } as unknown as ExternalCluster).kind).toBe('existing-cluster');
  expect(raft).not.toHaveProperty('kind');
});

test('a class instance with private state runs like the plain definition', async () => {
  class Counting {
    #steps = 0;
    step(...args: Parameters<NodeSystem['step']>): ReturnType<NodeSystem['step']> {
      this.#steps++;
      return raft.step(...args);
    }
    steps(): number {
      return this.#steps;
    }
  }
  const { step: _, ...rest } = raft;
  const target = Object.assign(new Counting(), rest);
  const options = { seed: 1, nodes: 3, timeLimitMs: 1000 };
  const [custom, plain] = [await run({ target, ...options }), await run({ target: raft, ...options })];
  expect([...custom.history.ops()]).toEqual([...plain.history.ops()]);
  expect(target.steps()).toBeGreaterThan(0);
});
