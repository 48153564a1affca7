/** Runs workloads against scripted replies, for testing their generators without a cluster. */
import {
  clients,
  limit,
  nothing,
  observed,
  phase,
  phases,
  stagger,
  timeLimit,
} from '../../harness/generators/combinators.ts';
import type { WorkloadParts } from '../../harness/parts/test-parts.ts';
import { defaultSpec, type TestSpec } from '../../harness/spec/spec.ts';
import { type Simulation, simulate } from '../../harness/testing/simulate.ts';
import type { Op } from '../../history/op.ts';
import { workloads } from '../index.ts';

const nodeIdsOf = (nodes: number): string[] => Array.from({ length: nodes }, (_, i) => `n${i + 1}`);

export interface ScriptedSettings extends Partial<Omit<TestSpec, 'target' | 'workload'>> {
  /** The number of ops in the load. Default: 1000. */
  readonly ops?: number;
  readonly respond?: Simulation['respond'];
  /** The duration of each op, which must be below the op timeout of one second. Default: 5. */
  readonly latencyMs?: number;
}

export interface ScriptedRun {
  readonly load: readonly Op[];
  /** The ops after the load. */
  readonly final: readonly Op[];
  /** The whole history, including the phase marker. */
  readonly history: readonly Op[];
}

export function specOf(workload: string, settings: ScriptedSettings = {}): TestSpec {
  const { ops: _, respond: __, latencyMs: ___, ...spec } = settings;
  return { ...defaultSpec('raft', workload, settings.seed ?? 1, settings.nodes), ...spec };
}

export function partsOf(workload: string, settings: ScriptedSettings = {}): WorkloadParts {
  const spec = specOf(workload, settings);
  return workloads.get(workload)!.create({ spec, nodeIds: nodeIdsOf(spec.nodes) });
}

/** The harness's limit for final reads with the default op timeout of five seconds. */
const finalReadsMs = 15_000;

/** Runs the load and then the final reads. */
export function runScripted(workload: string, settings: ScriptedSettings = {}): ScriptedRun {
  const { concurrency, nodes, seed } = specOf(workload, settings);
  const { generator, finalReads = nothing, watch } = partsOf(workload, settings);
  const load = clients(limit(settings.ops ?? 1000, stagger(1, generator)));
  const run = phases(load, phase('final-reads'), timeLimit(finalReadsMs, clients(finalReads)));
  const history = simulate(observed(watch, run), {
    concurrency,
    nodeIds: nodeIdsOf(nodes),
    seed,
    latencyMs: settings.latencyMs ?? 5,
    ...(settings.respond === undefined ? {} : { respond: settings.respond }),
  });
  const boundary = history.findIndex(({ f }) => f === 'phase');
  const ofClients = (ops: readonly Op[]): Op[] => ops.filter(({ process }) => process !== 'nemesis');
  return { load: ofClients(history.slice(0, boundary)), final: ofClients(history.slice(boundary)), history };
}

/** Returns `count` invocations of each probe, in probe order. */
export function probed(workload: string, count: number, settings: ScriptedSettings = {}): Op[][] {
  const { concurrency, seed } = specOf(workload, settings);
  return partsOf(workload, settings).probes.map(({ generator }) =>
    invocations(simulate(clients(limit(count, generator)), { concurrency, seed })),
  );
}

export const invocations = (history: readonly Op[]): Op[] => history.filter(({ type }) => type === 'invoke');
