import { describe, expect, test } from 'vitest';
import { seeds } from '../../dev/testing/cases.ts';
import { createRegistry } from '../../engine/registry.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { runTest } from '../../harness/run/run.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { runJob } from './job.ts';
import { QuickRuns, runUntilTimeLimit } from './quick-runs.ts';

const registry = createRegistry();

const specOf = (target, given = {}) => ({
  ...defaultSpec(target, registry.targets.get(target).defaultWorkload, 1, 3),
  nemesis: ['any-order'],
  rate: 60,
  timeLimitMs: 400,
  opTimeoutMs: 100,
  ...given,
});

const perform = async (spec) =>
  (await runTest(resolveTest(spec, registry), await registry.runtimes.get('sim')(), unrecorded)).results;

describe('a quick run', () => {
  test.each([
    ['raft', 400],
    ['paxos', 400],
    ['two-phase-commit', 400],
    ['cache', 4000],
  ])('of %s is a prefix of the full run', async (target, timeLimitMs) => {
    const sim = await registry.runtimes.get('sim')();
    for (const seed of seeds(4)) {
      const resolved = resolveTest({ ...specOf(target, { timeLimitMs }), seed }, registry);
      const seen = [...runUntilTimeLimit(resolved).history.ops()];
      const whole = [...(await runTest(resolved, sim, unrecorded)).history.ops()];
      expect(seen.length).toBeGreaterThan(10);
      expect(seen).toEqual(whole.slice(0, seen.length));
    }
  });

  test.each([
    ['raft', 'stale-read'],
    ['raft', 'minority-quorum'],
    ['two-phase-commit', 'early-lock-release'],
    ['single-decree-paxos', 'learns-from-one'],
  ])('of %s with %s finds the same violation as the full run', async (target, bug) => {
    const spec = specOf(target, { bug, timeLimitMs: 800 });
    const { findings, runs } = await runJob({ spec, runs: 2000, before: 0 }, perform, registry);
    expect(runs).toBeLessThan(2000);
    const [{ spec: found, violation }] = findings;
    const { checkers } = await perform(found);
    expect(checkers[violation.checker]).toMatchObject({ valid: false, reason: violation.reason });
  });

  test('is skipped if the checkers need a full run', () => {
    const looks = new QuickRuns(specOf('raft', { workload: 'set' }), registry);
    const sights = seeds(4).map((seed) => looks.run(seed)?.valid);
    expect(new Set(sights)).toEqual(new Set([undefined]));
  });
});

test('a short run that breaks an invariant is extended until clients observe the violation', async () => {
  const spec = specOf('raft');
  const violated = (checker) => ({
    valid: false,
    checkers: { [checker]: { valid: false, reason: checker } },
    brokenInvariants: [{ name: 'log-matching' }],
    coveragePoints: {},
    nodeChanges: [],
    faults: {},
    simulatedMs: 0,
  });
  const later = async ({ timeLimitMs }) => violated(timeLimitMs > spec.timeLimitMs ? 'linearizable' : 'invariants');
  const { findings } = await runJob({ spec, runs: 1, before: 0 }, later, registry);
  expect(findings).toMatchObject([
    { violation: { checker: 'linearizable' }, spec: { seed: spec.seed } },
    { violation: { checker: 'invariants' }, spec },
  ]);
  const never = async () => violated('invariants');
  expect((await runJob({ spec, runs: 1, before: 0 }, never, registry)).findings).toMatchObject([
    { violation: { checker: 'invariants' }, spec },
  ]);
});
