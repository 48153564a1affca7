/** Tests that faults hit nodes exactly at the triggers that targets declare. */
import { describe, expect, test } from 'vitest';
import { sampled } from '../../../dev/testing/cases.ts';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { createRegistry } from '../../../engine/registry.ts';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { resolveTest } from '../../../harness/run/resolved-test.ts';
import { runTest } from '../../../harness/run/run.ts';
import { defaultSpec, type TestSpec } from '../../../harness/spec/spec.ts';
import { randomStream } from '../../../harness/support/random.ts';
import { indexTargets } from '../../../harness/systems/target-kind.ts';
import type { Op } from '../../../history/op.ts';
import type { Description, Effect } from '../../../node-contract/node.ts';
import { type NodeSystem, type Trigger, tuningParametersOf } from '../../../node-contract/system.ts';
import { targets } from '../../../targets/reference/index.ts';
import { processRuntime } from '../../real/process/runtime.ts';
import { simRuntime } from './runtime.ts';
import { TriggerWatch } from './trigger-watch.ts';

async function run(system: NodeSystem, settings: Partial<TestSpec>) {
  const ops: Op[] = [];
  const registry = { ...createRegistry(), targets: indexTargets([system]) };
  const spec = { ...defaultSpec(system.name, system.defaultWorkload, 1), ...settings };
  const journal = { record: (op: Op) => void ops.push(op), log() {}, flush() {} };
  const { results } = await runTest(resolveTest(spec, registry), simRuntime(), journal);
  const momentOf = (op: Op): unknown => (op.value as { readonly moments?: unknown } | null)?.moments;
  return { results, ops, hits: ops.filter((op) => op.process === 'nemesis' && momentOf(op) !== undefined) };
}

const stated = [...targets.values()].flatMap((system) =>
  (system.triggers ?? []).map((moment) => ({ target: system.name, name: moment.name, system, moment })),
);

const killed = sampled(stated, 7);

describe.each(stated)('$target at the trigger $name', ({ system, name, moment }) => {
  test.runIf(killed.some((each) => each.moment === moment))(
    'is killed within five seconds and stays correct',
    async () => {
      const settings = { timeLimitMs: 5000, nemesisIntervalMs: 1250, nemesis: ['kill'] };
      // With the default interval, the run might end before the first checkpoint or snapshot.
      const parameter = tuningParametersOf(system).find(({ name }) => /^(checkpoint|snapshot)-every$/.test(name));
      const options = { kill: name, ...(parameter === undefined ? {} : { 'target-option': `${parameter.name}=20` }) };
      for (const seed of [1, 2]) {
        const { results, hits } = await run(system, { ...settings, options, seed });
        expect(hits.length, `seed ${seed}`).toBeGreaterThan(0);
        expect(results.checkers.faults).toMatchObject({ valid: true });
        expect(results.valid).toBe(true);
      }
    },
  );

  test('refers to a declared coverage point, or to a number or list in the description', () => {
    const { condition } = moment;
    if ('coveragePoint' in condition) {
      expect(Object.keys(system.coveragePoints)).toContain(condition.coveragePoint);
      return;
    }
    const config = system.configure(system.services[0]!);
    const description = system.describe(system.create({ id: 'n1', nodeIds: ['n1'], config }));
    const value = (description as unknown as Record<string, unknown>)[
      'grows' in condition ? condition.grows : condition.during
    ];
    expect(Array.isArray(value) || typeof value === 'number').toBe(true);
  });
});

/** An echo server that counts its requests. */
const counting = {
  ...(targets.get('echo') as NodeSystem),
  create: () => ({ role: 'server', primary: false, term: 0, served: 0 }),
  step(state: { served: number }, event: Parameters<NodeSystem['step']>[1]) {
    const effects = targets.get('echo')!.step(state, event);
    if (event.type === 'message') state.served++;
    return effects;
  },
  describe: (state: Description) => state,
  triggers: [{ name: 'answer', summary: 'It is about to answer.', condition: { grows: 'served' } }],
} as unknown as NodeSystem;

test("a kill at a trigger discards the step's effects, so the client gets no reply", async () => {
  const { ops, hits } = await run(counting, {
    nemesis: ['kill'],
    options: { kill: 'answer' },
    nemesisIntervalMs: 1000,
  });
  expect(hits.length).toBeGreaterThan(10);
  for (const hit of hits) {
    const [node] = (hit.value as unknown as { readonly nodes: readonly string[] }).nodes;
    const next = ops.find((op) => op.index > hit.index && op.node === node && op.type !== 'invoke');
    expect(next).toMatchObject({ error: 'connection-reset' });
  }
});

test('a node that is paused at a trigger finishes its step when it resumes', async () => {
  const settings = { nemesis: ['pause'], options: { pause: 'answer' }, nemesisIntervalMs: 1000, opTimeoutMs: 30_000 };
  const { ops, hits } = await run(counting, settings);
  expect(hits.length).toBeGreaterThan(10);
  // A pause loses nothing, so every op is answered.
  expect(ops.filter(({ type, process }) => process !== 'nemesis' && (type === 'fail' || type === 'info'))).toEqual([]);
});

test('a step stops at each of its triggers, and coinciding triggers share one stop', () => {
  const trigger = (name: string, condition: Trigger['condition']): Trigger => ({ name, summary: '', condition });
  const triggers = [trigger('a', { coveragePoint: 'm' }), trigger('b', { grows: 'n' }), trigger('c', { during: 'n' })];
  const watching = new TriggerWatch(triggers, () => randomStream(1, 'moments'));
  const description = (n: number) => ({ role: '', term: 0, primary: false, n }) as Description;
  watching.before(description(1));
  expect(watching.after(description(2), [{ type: 'sync' }, { type: 'mark', name: 'm' }])).toEqual([
    { effects: 0, triggers: ['b', 'c'] },
    { effects: 2, triggers: ['a'] },
  ]);
});

test('a trigger that never fires does not block other triggers', async () => {
  const triggers = [
    { name: 'never', summary: '', condition: { coveragePoint: 'never' } },
    ...(counting.triggers ?? []),
  ];
  const system = { ...counting, triggers } as NodeSystem;
  for (const seed of [1, 2, 3, 4]) {
    const { hits } = await run(system, {
      seed,
      timeLimitMs: 5000,
      nemesis: ['kill'],
      options: { kill: 'never,answer' },
    });
    expect(hits.length, `seed ${seed}`).toBeGreaterThan(0);
  }
});

test('a trigger that never fires makes the run unknown, with a reason', async () => {
  const never = {
    ...counting,
    triggers: [{ name: 'never', summary: '', condition: { coveragePoint: 'never' } }],
  } as NodeSystem;
  const { results } = await run(never, { timeLimitMs: 5000, nemesis: ['kill'], options: { kill: 'never' } });
  expect(results.valid).toBe('unknown');
  expect(results.checkers.faults?.reason).toEqual(mentioning('kill', 'never'));
});

test('the same seed gives the same history', async () => {
  const settings = { nemesis: ['kill', 'partition'], options: { kill: 'election', partition: 'commit,one' }, seed: 4 };
  const hashes = await Promise.all(
    [1, 2].map(async () => (await run(targets.get('raft')!, { ...settings, timeLimitMs: 20_000 })).results.history),
  );
  expect(hashes[0]).toEqual(hashes[1]);
});

test('the process runtime refuses triggers', async () => {
  const spec = { ...defaultSpec('raft', 'register', 1), runtime: 'process' as const, nemesis: ['kill'] };
  const real = await processRuntime(() => ['false']);
  const resolved = resolveTest({ ...spec, options: { kill: 'election' } }, createRegistry());
  const running = runTest(resolved, real, { record() {}, log() {}, flush() {} });
  await expect(running).rejects.toThrow(SpecError);
  await expect(running).rejects.toThrow(/process.*election.*simulator/);
});

describe('a trigger is detected', () => {
  const description = (fields: object) => ({ role: '', term: 0, primary: false, ...fields }) as Description;
  const mark = (name: string): Effect => ({ type: 'mark', name });
  const watch = (moment: Pick<Trigger, 'condition' | 'primary'>) =>
    new TriggerWatch([{ name: 'it', summary: '', ...moment }], () => randomStream(1, 'moments'));

  test('by a coverage point, and the step stops at a random effect after it', () => {
    const watching = watch({ condition: { coveragePoint: 'won' } });
    const effects = [mark('other'), mark('won'), { type: 'sync' }, { type: 'sync' }] as const;
    const counts = new Set<number | undefined>();
    for (let i = 0; i < 100; i++) counts.add(watching.after(description({}), effects)[0]?.effects);
    expect([...counts].sort()).toEqual([2, 3, 4]);
    expect(watching.after(description({}), [mark('other')])).toEqual([]);
  });

  test('by a growing number, only on a primary if it requires one', () => {
    const watching = watch({ condition: { grows: 'commitIndex' }, primary: true });
    watching.before(description({ commitIndex: 3 }));
    expect(watching.after(description({ commitIndex: 3, primary: true }), [])).toEqual([]);
    expect(watching.after(description({ commitIndex: 4 }), [])).toEqual([]);
    expect(watching.after(description({ commitIndex: 4, primary: true }), [])).toEqual([
      { triggers: ['it'], effects: 0 },
    ]);
  });

  test('by a list that was nonempty before the step', () => {
    const watching = watch({ condition: { during: 'uncertain' } });
    watching.before(undefined);
    expect(watching.after(description({ uncertain: ['t'] }), [])).toEqual([]);
    watching.before(description({ uncertain: ['t'] }));
    expect(watching.after(description({ uncertain: [] }), [])).toEqual([{ triggers: ['it'], effects: 0 }]);
  });
});

test('a node that is paused in its first step continues when it is resumed', async () => {
  const { results, hits } = await run(targets.get('two-phase-commit'), {
    workload: 'register',
    nemesis: ['packet', 'pause', 'reorder', 'eio', 'enospc', 'failed-fsync'],
    rate: 12,
    timeLimitMs: 25_000,
    opTimeoutMs: 1000,
    nemesisIntervalMs: 5000,
    options: { 'target-option': 'checkpoint-every=1', pause: 'snapshot,one,primaries' },
    seed: 1107684771,
  });
  expect(hits).not.toEqual([]);
  expect(results.checkers.recovery.valid).toBe(true);
});

test('a node restarts even if it learns of a failed sync only after its disk is restored', async () => {
  const faults = [
    'at 1 s slow-disk n1 n2 n3 100 times',
    'at 2 s eio n1 n2 n3 100 %',
    'at 2 s pause n1 n2 n3',
    'at 3 s restore-disks',
  ];
  const schedule = { file: '', options: [], faults };
  const { results } = await run(targets.get('single-decree-paxos'), { nodes: 3, timeLimitMs: 4000, schedule });
  const stops = results.nodeChanges.filter(({ role }) => role === 'down');
  expect(stops.some(({ time }) => time > 3e9)).toBe(true);
  expect(results.checkers.recovery.valid).toBe(true);
});
