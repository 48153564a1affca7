/**
 * A Maelstrom program as a target. ftest knows only how to start it, so it is assumed to offer every service and
 * declares no guarantees.
 */

import type { ServiceName } from '../../node-contract/service.ts';
import type { Target } from '../../node-contract/system.ts';
import { specOptions } from '../options/spec-options.ts';
import { defaultSpec, type ProgramSpec, type TestSpec } from '../spec/spec.ts';

export interface ProgramSystem extends Target {
  readonly kind: 'program';
  readonly guarantees: readonly [];
  readonly program: ProgramSpec;
}

/** How long a program may take after the heal to serve again and to replicate its data to every node. */
export const programRecoveryMs = 10_000;

export const programSystem = (
  { target, workload }: Pick<TestSpec, 'target' | 'workload'>,
  program: ProgramSpec,
  services: readonly ServiceName[],
): ProgramSystem => ({
  kind: 'program',
  name: target,
  summary: "A program that speaks Maelstrom's protocol.",
  sources: [],
  services,
  defaultWorkload: workload,
  bugs: [],
  invariants: [],
  guarantees: [],
  program,
});

/** Returns Maelstrom's defaults, and those of `defaultSpec` for settings that Maelstrom lacks. */
export function programDefaults(spec: Pick<TestSpec, 'target' | 'workload' | 'seed' | 'nodes' | 'options'>): TestSpec {
  const { target, workload, seed, nodes } = spec;
  const { latencyMs = 0 } = specOptions(spec);
  return {
    ...defaultSpec(target, workload, seed, nodes),
    runtime: 'process',
    concurrency: nodes,
    rate: 5,
    opTimeoutMs: workload === 'lin-kv' ? Math.max(1000, 10 * latencyMs) : 5000,
  };
}
