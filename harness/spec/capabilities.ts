/**
 * The capabilities of each runtime. They are declared by name because specs and stored runs are validated without
 * loading a runtime.
 */

import { type RuntimeName, runtimeNames } from './spec.ts';

export interface Capabilities {
  /** The kinds of target that the runtime can run. The simulator runs only the servers and programs that Node.js can. */
  readonly hosts: readonly TargetKind[];
  /** The seed determines the history, so a run can be replayed, shrunk, or repeated on another thread or machine. */
  readonly deterministic: boolean;
  /** Time is simulated, so time limits are exact and do not depend on the load of the machine. */
  readonly virtualTime: boolean;
  /** State machines run in the harness's thread, so it can check their invariants and take their code by value. */
  readonly inProcess: boolean;
}

const realTime = { deterministic: false, virtualTime: false, inProcess: false } as const;

const capabilities: Readonly<Record<RuntimeName, Capabilities>> = {
  sim: { hosts: ['state-machine', 'server', 'program'], deterministic: true, virtualTime: true, inProcess: true },
  process: { hosts: ['state-machine', 'server', 'program'], ...realTime },
  docker: { hosts: ['state-machine', 'server'], ...realTime },
  namespace: { hosts: ['state-machine', 'server'], ...realTime },
  external: { hosts: ['existing-cluster'], ...realTime },
};

/** An unknown name, which a stored run or a queued job may contain, has no capabilities. */
export const capabilitiesOf = (runtime: string): Capabilities =>
  capabilities[runtime as RuntimeName] ?? { hosts: [], ...realTime };

/** The runtimes that can run this kind of target, the default first. */
export const runtimesHosting = (kind: TargetKind): readonly RuntimeName[] =>
  runtimeNames.filter((name) => capabilities[name].hosts.includes(kind));

/** The kinds of target. harness/systems/target-kind.ts derives them from definitions. */
export type TargetKind = 'state-machine' | 'server' | 'existing-cluster' | 'program';
