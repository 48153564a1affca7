/** The part of a `RunDriver` that only the simulator calls. Its runs share their prepared data and their database's unused files. */

import type { ProgramNotStarted } from '../../../../harness/diagnostics/failures.ts';
import type { Test } from '../../../../harness/parts/test.ts';
import type { NodePlan, ServerDefinition } from '../../../../harness/systems/server-definition.ts';
import type { GeneratedFile, MigratedData } from '../../../servers/initial-data.ts';
import type { RunDriver } from '../../../servers/run-driver.ts';
import type { SimulatedDisk } from '../../machine/files/simulated-disk.ts';
import type { Machine } from '../../machine/incarnation.ts';
import type { World } from '../../machine/world.ts';

export interface SimulationDriver extends RunDriver {
  readonly boot: DrivenBoot;
  /** Whether the steps of programs are recorded. The driver begins the trace itself, through its scope. */
  readonly isTraced: boolean;
  /** Loads what the run needs. That takes real time, so it cannot happen during the simulation. */
  load(): Promise<void>;
  /** Called before any machine exists. A run may have several worlds, because a shared boot may start again. */
  enter(world: World): void;
  /** Called for each new machine. Returns its further host names. */
  connect(machine: Machine, system: ServerDefinition): readonly string[];
  /** Called before a node's first start. */
  prepareNode(disk: SimulatedDisk, plan: NodePlan, system: ServerDefinition): PreparedNode;
  /** Returns the facts about a node that has not started, if the search could do something about it. */
  explainFailedStart(world: World, id: string, system: ServerDefinition): ProgramNotStarted['start'];
}

/** A test as the registry gives it to a runtime. */
export interface DrivenTest extends Test {
  readonly driver?: SimulationDriver;
}

/** The boot of a driven run ends at the last of its checkpoints. The driver reports each through `ScenarioScope.checkpoint`. */
export interface DrivenBoot {
  /** JSON with all that the driver changes before its first checkpoint. */
  readonly key: unknown;
  /** The checkpoints after the first. Two runs share one if their keys up to it are the same. */
  readonly checkpoints: readonly DrivenCheckpoint[];
  /** The limit for all kept checkpoints of the search. */
  readonly keptBytes: number;
  /** Whether the cost of the run includes `sourceBytes`. */
  readonly measuresSources: boolean;
}

export interface DrivenCheckpoint {
  readonly key: string;
  /** Whether so many runs pass it that it is also made on the way to a later one. */
  readonly isCommon: boolean;
}

export interface PreparedNode {
  readonly plan: NodePlan;
  /** Whether the node's programs have the code that `ScenarioScope.beginStackTags` activates. */
  readonly hasStackTags?: boolean;
  /** The files that the node finds in its project, although the real disk lacks them. */
  readonly files?: readonly GeneratedFile[];
  /** Replaces the plan's migration. */
  readonly migrated?: MigratedData | undefined;
}
