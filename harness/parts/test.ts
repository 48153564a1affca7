/** A test whose names have been resolved. */

import type { Checker } from '../../checkers/checker.ts';
import type { FaultName } from '../../node-contract/fault.ts';
import type { Service } from '../../node-contract/service.ts';
import type { Guarantee, NodeSystem, Trigger } from '../../node-contract/system.ts';
import type { Generator } from '../generators/generator.ts';
import type { ScheduledHold } from '../schedule/hold-syntax.ts';
import type { TestedSystem } from '../systems/target-kind.ts';
import type { Nemesis, Setting, Workload, WorkloadParts } from './test-parts.ts';
import type { Version } from './versions.ts';

/** A spec with all of its names resolved, ready to run. */
export interface Test extends Setting, Version {
  /** The triggers that the nemeses wait for. */
  readonly triggers?: readonly Trigger[];
  readonly system: TestedSystem;
  /** The guarantees of each version that nodes may be upgraded to. Absent without upgrades. */
  readonly laterGuarantees?: readonly (readonly Guarantee[])[];
  readonly service: Service;
  readonly scenario?: Workload['scenario'];
  readonly keepsToNode?: true;
  /** Warnings that the target or the scenario is the unedited sample code of `init`. */
  readonly templateWarnings?: readonly string[];
  /** The holds of the schedule. Absent if it has none. */
  readonly holds?: readonly ScheduledHold[];
  readonly greeting?: WorkloadParts['greeting'];
  /** The whole run: load and faults, heal, recovery, and final reads. */
  readonly generator: Generator;
  /** The heal, which still runs after an interrupt. */
  readonly interrupted?: Generator;
  /** Every fault that the nemeses may inject. */
  readonly faults?: readonly FaultName[];
  /** The requested nemeses for which the cluster is large enough. */
  readonly nemeses?: readonly Nemesis[];
  /** The reasons why requested faults may not be injected, one clause each. */
  readonly faultObstacles?: readonly string[];
  readonly checkers: readonly Checker[];
}

/** Returns the test's target as a state machine. Throws if it is another kind of target. */
export function nodeSystemOf({ system }: Pick<Test, 'system'>): NodeSystem {
  if (system.kind === 'state-machine') return system;
  throw new Error(`${system.name} is not a state machine, so this runtime cannot host it`);
}
