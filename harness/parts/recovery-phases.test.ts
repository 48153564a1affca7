/** Runs the end of a real-time test in virtual time, against a scripted system. */
import { describe, expect, test } from 'vitest';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import { eachThread, nemesis, once, repeat, sequence, sleep } from '../generators/combinators.ts';
import type { Generator } from '../generators/generator.ts';
import { defaultSpec } from '../spec/spec.ts';
import { withKind } from '../systems/target-kind.ts';
import { completeTarget } from '../systems/validate-target.ts';
import { type Simulation, simulate } from '../testing/simulate.ts';
import { recoveryChecker, withRecovery } from './recovery-phases.ts';
import type { WorkloadParts } from './test-parts.ts';

const system = completeTarget({
  name: 'custom',
  defaultWorkload: 'set',
  clientPorts: [80],
  plan: () => ({ command: ['server'] }),
  settled: async () => true,
  clients: { set: () => ({ invoke: async () => ({ type: 'ok' }), close() {} }) },
});

const read = { f: 'read', value: null };
const workload: WorkloadParts = {
  generator: repeat(read),
  probes: [
    { f: 'add', generator: repeat({ f: 'add', value: 1 }) },
    { f: 'read', generator: repeat(read), isScan: true },
  ],
  finalReads: eachThread(once(read)),
  checkers: [],
};

function run(load: Generator, simulation: Simulation) {
  const { concurrency = 2, opTimeoutMs = 1000 } = simulation;
  const spec = { ...defaultSpec('custom', 'set', 1, 1), runtime: 'namespace' as const, concurrency, opTimeoutMs };
  const history = simulate(withRecovery([load], spec, withKind(system), workload), { nodeIds: ['n1'], ...simulation });
  const after = history.slice(history.findIndex(({ value }) => value === 'recovery'));
  return { after, verdict: recoveryChecker(spec, withKind(system), workload.probes).check(History.from(history)) };
}

describe('the recovery limit', () => {
  /** Runs the steps (faults, or pauses in seconds) against a system that then stays unavailable for `outageS`. */
  function verdictAfter(steps: readonly (string | number)[], outageS: number) {
    const ops = steps.map((step) => (typeof step === 'number' ? sleep(step * 1000) : once({ f: step, value: null })));
    const recoversAtS = steps.reduce<number>((sum, step) => sum + (typeof step === 'number' ? step : 0), outageS);
    const respond = ({ time }: Op) => ({ type: time >= recoversAtS * 1e9 ? ('ok' as const) : ('fail' as const) });
    return run(nemesis(sequence(...ops)), { respond, latencyMs: 0 }).verdict;
  }

  test.for([
    ['no network fault', ['kill', 60, 'start', 'heal'], 30],
    ['a short partition', ['partition', 2, 'heal'], 33],
    ['a long partition', ['partition', 57, 'heal'], 88],
    ['long packet loss', ['loss', 57, 'restore-packets', 'heal'], 88],
    ['a partition longer than the largest timeout of TCP', ['partition', 600, 'heal'], 150],
    ['partitions with a short gap', ['partition', 20, 'heal', 5, 'partition', 20, 'heal'], 76],
    ['partitions with a long gap', ['partition', 20, 'heal', 25, 'partition', 10, 'heal'], 41],
    ['a partition that was healed long ago', ['partition', 20, 'heal', 40, 'heal'], 30],
  ] as const)('after %s', ([, steps, limitS]) => {
    expect(verdictAfter(steps, limitS - 1)).toMatchObject({ valid: true });
    expect(verdictAfter(steps, limitS + 1)).toMatchObject({
      valid: false,
      reason: expect.stringContaining(`${limitS * 1000} ms`),
    });
  });
});

describe('after heavy load', () => {
  const load = repeat({ f: 'add', value: 1, process: 0 }, 25_000);
  const heavy = (readMs: number) =>
    run(load, { concurrency: 20, respond: ({ f }) => ({ type: 'ok', latencyMs: f === 'read' ? readMs : 0 }) });

  test('reads may take longer than the op timeout, and few clients probe with them', () => {
    const { after, verdict } = heavy(20_000);
    expect(verdict).toMatchObject({ valid: true });
    expect(after.filter(({ type }) => type === 'fail')).toEqual([]);
    const probes = after.slice(
      0,
      after.findIndex(({ value }) => value === 'final-reads'),
    );
    const clientsOf = (kind: string) => new Set(probes.filter(({ f }) => f === kind).map(({ process }) => process));
    expect([clientsOf('add').size, clientsOf('read').size]).toEqual([20, 2]);
  });

  test('a system that never answers reads has not recovered', () => {
    expect(heavy(1e9).verdict).toMatchObject({ valid: false, notRecovered: [0, 1] });
  });
});

test.for([
  ['no fault', [], {}, {}, 0.5],
  ['a kill', ['kill', 'start'], {}, {}, 3],
  ['a partition', ['partition', 'heal'], {}, {}, 9],
  ['a schedule', [], { schedule: { faults: [] } }, {}, 15],
  ['an audit', [], { options: { audit: 'audit.sql' } }, {}, 15],
  ['digests', [], {}, { digests: async () => [] }, 15],
])('the pause between final reads with %s', ([, faults, settings, fields, pauseS]) => {
  const spec = { ...defaultSpec('custom', 'set', 1, 1), runtime: 'sim', concurrency: 2, ...settings };
  const load = nemesis(sequence(...faults.flatMap((f) => [sleep(8000), once({ f, value: null })])));
  const target = withKind({ ...system, settled: undefined, ...fields });
  const history = simulate(withRecovery([load], spec, target, workload), { nodeIds: ['n1'], latencyMs: 0 });
  const began = history.find(({ value }) => value === 'final-reads');
  expect((history.at(-1).time - began.time) / 1e9).toBeCloseTo(pauseS, 1);
});

test('probes do not inherit a short op timeout', () => {
  expect(run(sleep(1), { opTimeoutMs: 50, latencyMs: 500 }).verdict).toMatchObject({ valid: true });
});

test('clients whose simultaneous probes conflict all recover', () => {
  let lastCommit = Number.NEGATIVE_INFINITY;
  const respond = ({ f, time }: Op) => {
    if (f !== 'add') return { type: 'ok' as const };
    if (time - lastCommit < 2e6) return { type: 'fail' as const };
    lastCommit = time;
    return { type: 'ok' as const };
  };
  expect(run(sequence(), { respond, latencyMs: 1, concurrency: 200 }).verdict.valid).toBe(true);
});
