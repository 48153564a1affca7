import { expect, test } from 'vitest';
import { createRegistry } from '../../../engine/registry.ts';
import type { Journal } from '../../../harness/run/interfaces.ts';
import { resolveTest } from '../../../harness/run/resolved-test.ts';
import { runTest } from '../../../harness/run/run.ts';
import { defaultSpec, type TestSpec } from '../../../harness/spec/spec.ts';
import { indexTargets } from '../../../harness/systems/target-kind.ts';
import type { Op } from '../../../history/op.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { echo } from '../../../targets/reference/echo/echo.ts';
import { simRuntime } from './runtime.ts';

const journal: Journal = { record() {}, log() {}, flush() {} };

function runWith(system: NodeSystem, settings: Partial<TestSpec> = {}) {
  const registry = { ...createRegistry(), targets: indexTargets([system]) };
  const spec = { ...defaultSpec(system.name, system.defaultWorkload, 1), timeLimitMs: 5000, ...settings };
  return runTest(resolveTest(spec, registry), simRuntime(), journal);
}

const echoing = echo as NodeSystem;

test('a node that throws ends the run with an error that names the node, the time, and the event', async () => {
  const throwing: NodeSystem = {
    ...echoing,
    step(state, event) {
      if (event.type === 'message' && event.message.src === 'c3') throw new Error('no third client');
      return echoing.step(state, event);
    },
  };
  await expect(runWith(throwing)).rejects.toThrow(/^n3 of echo .* [\d.]+ s.*echo.*no third client$/);
});

test('--paranoid detects a node that mutates a sent message', async () => {
  const sent: Record<string, unknown>[] = [];
  const meddling: NodeSystem = {
    ...echoing,
    step(state, event) {
      for (const body of sent) body.echo = 'changed';
      const effects = echoing.step(state, event);
      for (const effect of effects)
        if (effect.type === 'send') sent.push(effect.body as unknown as Record<string, unknown>);
      return effects;
    },
  };
  await expect(runWith(meddling, { options: { paranoid: 'true' } })).rejects.toThrow('read only');
});

test('--paranoid does not change the history of raft', async () => {
  const settings = { target: 'raft', workload: 'register', nemesis: ['partition', 'kill', 'pause', 'clock'] };
  const sha256 = async (options: TestSpec['options']) => {
    const spec: TestSpec = { ...defaultSpec('raft', 'register', 3), ...settings, nemesisIntervalMs: 1000, options };
    const { results } = await runTest(resolveTest(spec, createRegistry()), simRuntime(), journal);
    expect(results.valid).toBe(true);
    return results.history.sha256;
  };
  expect(await sha256({ paranoid: 'true' })).toBe(await sha256({}));
});

test('an invariant violation is reported once, with the node, the time, and the reason', async () => {
  const watched: NodeSystem = {
    ...echoing,
    invariants: [
      {
        name: 'no-second-node',
        summary: 'Node 2 makes no step.',
        source: 'this test',
        monitor: () => ({ observe: (changed) => (changed === 1 ? 'node 2 made a step' : undefined) }),
      },
    ],
  };
  const { results } = await runWith(watched);
  expect(results.valid).toBe(false);
  expect(results.brokenInvariants).toEqual([
    {
      name: 'no-second-node',
      time: 0,
      node: 'n2',
      reason: 'node 2 made a step',
      rule: 'Node 2 makes no step (this test).',
    },
  ]);
});

test('crashes occur between a write and its sync, and between two effects', async () => {
  const spec: TestSpec = { ...defaultSpec('raft', 'register', 5), nemesis: ['kill'], nemesisIntervalMs: 500 };
  const { results } = await runTest(resolveTest(spec, createRegistry()), simRuntime(), journal);
  expect(results.coveragePoints['crash-between-write-and-sync']).toBeGreaterThan(0);
  expect(results.coveragePoints['crash-between-effects']).toBeGreaterThan(0);
});

test('the history before the first fault does not depend on the choice of nemesis', async () => {
  const record = async (nemesis: readonly string[]) => {
    const ops: Op[] = [];
    const spec: TestSpec = { ...defaultSpec('raft', 'register', 3), timeLimitMs: 20_000, nemesis };
    await runTest(resolveTest(spec, createRegistry()), simRuntime(), { ...journal, record: (op) => ops.push(op) });
    return ops;
  };
  const quiet = await record([]);
  for (const nemesis of [['partition'], ['kill', 'pause'], ['clock']]) {
    const faulty = await record(nemesis);
    const first = faulty.findIndex((op) => op.process === 'nemesis' && op.f !== 'phase');
    expect(first).toBeGreaterThan(100);
    expect(faulty.slice(0, first)).toEqual(quiet.slice(0, first));
  }
});
