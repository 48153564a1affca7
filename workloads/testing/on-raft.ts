/** Runs workloads on Raft in the simulator, to test that they pass on a correct system and detect bugs. */

import type { Journal } from '../../harness/run/interfaces.ts';
import { type Registry, resolveTest } from '../../harness/run/resolved-test.ts';
import { type RunOutcome, runTest } from '../../harness/run/run.ts';
import { defaultSpec, type TestSpec } from '../../harness/spec/spec.ts';
import { indexTargets } from '../../harness/systems/target-kind.ts';
import { nemeses } from '../../nemesis/index.ts';
import { services } from '../../node-contract/services/index.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { withAnyOrder } from '../../runtime/sim/any-order/any-order.ts';
import { simRuntime } from '../../runtime/sim/timed/runtime.ts';
import { raft } from '../../targets/reference/raft/system.ts';
import { workloads } from '../index.ts';

const runtime = withAnyOrder(simRuntime());

const journal: Journal = { record() {}, log() {}, flush() {} };

export interface RaftRun extends Partial<Omit<TestSpec, 'target'>> {
  readonly workload: string;
  /** The system to run instead of Raft. */
  readonly system?: NodeSystem;
}

/** By default, runs for ten seconds with partitions and kills about a second apart. */
export function runOnRaft({ system = raft as unknown as NodeSystem, ...settings }: RaftRun): Promise<RunOutcome> {
  const registry: Registry = {
    targets: indexTargets([system]),
    services,
    workloads,
    nemeses,
    runtimes: new Map([['sim', () => Promise.resolve(runtime)]]),
  };
  const spec: TestSpec = {
    ...defaultSpec(system.name, settings.workload, settings.seed ?? 1, settings.nodes),
    nemesis: ['partition', 'kill'],
    nemesisIntervalMs: 1000,
    timeLimitMs: 10_000,
    ...settings,
  };
  return runTest(resolveTest(spec, registry), runtime, journal);
}

/** Runs a test and returns the workload's checkers that found a violation. */
export async function failingCheckers(run: RaftRun): Promise<string[]> {
  const { results } = await runOnRaft(run);
  const general = ['recovery', 'stats', 'faults', 'invariants'];
  return Object.keys(results.checkers).filter(
    (name) => !general.includes(name) && results.checkers[name]!.valid === false,
  );
}

/**
 * Tries `seeds` seeds from the run's seed, by default 1, and returns the first for which the checker finds a violation.
 */
export async function firstFailingSeed(run: RaftRun, checker: string, seeds: number): Promise<number | undefined> {
  const first = run.seed ?? 1;
  for (let seed = first; seed < first + seeds; seed++) {
    if ((await failingCheckers({ ...run, seed })).includes(checker)) return seed;
  }
  return undefined;
}
