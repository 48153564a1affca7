/** Makes an ordinary run of the application perform a trial. */

import { loadSqlParser } from '../application/sql/sql-parser.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import type { Test } from '../harness/parts/test.ts';
import { sha1Of } from '../harness/support/hashes.ts';
import { databaseOfNode, descriptorOfKind } from '../harness/systems/databases.ts';
import {
  mainPortOf,
  type NodePlan,
  type Placement,
  type PlanInput,
  type ServerDefinition,
} from '../harness/systems/server-definition.ts';
import type { GateReports } from '../runtime/holds/gates.ts';
import type { DrivenCluster } from '../runtime/servers/run-driver.ts';
import type { DrivenBoot, PreparedNode, SimulationDriver } from '../runtime/sim/hosting/servers/simulation-driver.ts';
import { NativeDisk } from '../runtime/sim/linux/files/disk.ts';
import { transcriptOf } from '../runtime/sim/linux/transcript.ts';
import type { SimulatedDisk } from '../runtime/sim/machine/files/simulated-disk.ts';
import type { Machine } from '../runtime/sim/machine/incarnation.ts';
import { stackTagSwitch, withStackTags } from '../runtime/sim/machine/recording/stack-tags.ts';
import { runAs } from '../runtime/sim/machine/running.ts';
import type { World } from '../runtime/sim/machine/world.ts';
import { withAdapters } from './harvest/adapter-files.ts';
import { refuseGeneratedModule } from './harvest/generated-files.ts';
import { failedStartOf, followSuite } from './harvest/server/harvest-network.ts';
import { replacedSchemaOf, replayPlanOf } from './harvest/server/replay-plan.ts';
import { bytecodeFolderOf, readHarvestOutputs } from './harvest/stored-harvest.ts';
import type { FailedStart } from './model/harvest/suite-server.ts';
import type { HarvestSource } from './model/request-source.ts';
import type { Trial, TrialReport } from './model/trial.ts';
import { checkpointsOf } from './model/trial-checkpoints.ts';
import { runTrial } from './trial/run-trial.ts';
import { recordingOf } from './trial/sources/har.ts';

export class TrialDriver implements SimulationDriver {
  readonly gates: GateReports;
  readonly isTraced: boolean;
  readonly #trial: Trial;
  readonly #test: Test;
  readonly #harvest: HarvestSource | undefined;
  #boot: DrivenBoot | undefined;

  constructor(trial: Trial, test: Test) {
    const { source, experiment } = trial;
    this.gates = { reportsOwnQueries: true, digestsResponses: experiment?.script.type === 'serial' };
    this.isTraced = experiment?.isTraced === true;
    this.#trial = trial;
    this.#test = test;
    this.#harvest = source.kind === 'harvest' ? source : undefined;
  }

  get boot(): DrivenBoot {
    this.#boot ??= bootOf(this.#trial, specOptions(this.#test.spec).test);
    return this.#boot;
  }

  placementOf(role: string | undefined): Partial<Placement> {
    return { isRaceSearch: true, ...(this.#harvest && { replacedSchema: replacedSchemaOf(this.#harvest, role) }) };
  }

  adjustPlan(plan: NodePlan, { id, role, urls }: PlanInput, system: ServerDefinition): NodePlan | undefined {
    if (this.#harvest === undefined) return undefined;
    const hasClients = this.#test.roles?.find((each) => each.role === role)?.hasClients ?? true;
    const clientPort = hasClients ? mainPortOf(system, id) : undefined;
    return replayPlanOf(plan, this.#harvest, { role, urls, defaultEnvironment: system.defaultEnvironment, clientPort });
  }

  drive(cluster: DrivenCluster): Promise<TrialReport> {
    return runTrial(this.#trial, cluster);
  }

  async load(): Promise<void> {
    await loadSqlParser();
    if (this.#trial.source.kind === 'har') recordingOf(this.#trial.source);
  }

  enter(world: World): void {
    const { testSeed, clockShiftMs = 0, experiment } = this.#trial;
    const untilHarvestEndMs = Math.max(0, (this.#harvest?.endedAtMs ?? 0) - world.wallClock.startMs);
    runAs(undefined, () => world.optimization.noteDriver());
    world.stateOf(transcriptOf).isKept = experiment === undefined;
    world.seedClients(testSeed);
    world.wallClock.shiftMs = clockShiftMs + untilHarvestEndMs;
    world.sharesClientFetch = true;
    // A harvested request lacks its test's mocks, and must only fail by itself.
    world.allowsUnknownNames = this.#harvest !== undefined;
  }

  connect(machine: Machine, system: ServerDefinition): readonly string[] {
    return this.#harvest ? followSuite(machine, this.#harvest, this.#test, system) : [];
  }

  prepareNode(disk: SimulatedDisk, plan: NodePlan, system: ServerDefinition): PreparedNode {
    const database = databaseOfNode(system, disk.machine.id);
    // A container also runs scripts, which may need the file.
    if (database && descriptorOfKind(database).pollsOwnStat && !plan.container && disk instanceof NativeDisk)
      disk.kernel.hidesOwnStat = true;
    const outputs = this.#harvest && takeOverOutputs(disk.machine, this.#harvest, !database && !plan.container);
    const { loadsStackTags } = this.#trial;
    // A harvest loads the adapters for Python and Ruby anyway.
    if (database || !(disk instanceof NativeDisk) || !(loadsStackTags || this.#harvest)) return { plan, ...outputs };
    const tagged = withAdapters(loadsStackTags ? withStackTags(plan) : plan, { FTEST_STACK_TAGS: stackTagSwitch });
    return { plan: tagged, hasStackTags: true, ...outputs };
  }

  explainFailedStart(world: World, id: string, system: ServerDefinition): FailedStart | undefined {
    return this.#harvest && failedStartOf(world, id, this.#test, system);
  }
}

function bootOf(trial: Trial, command: string | undefined): DrivenBoot {
  const { source, testSeed, loadsStackTags, clockShiftMs, experiment } = trial;
  const isHarvest = source.kind === 'harvest';
  const testDigest = sha1Of(JSON.stringify([source, command]));
  return {
    key: [testSeed, isHarvest && [source.folder, source.adjustments], loadsStackTags === true, clockShiftMs],
    checkpoints: checkpointsOf(trial).map(({ name, isCommon }) => ({ key: `${testDigest} ${name}`, isCommon })),
    // A harvest fills any limit, and the checkpoint of one of its cases is quickly made again.
    keptBytes: (isHarvest ? 3 : 4) * 2 ** 30,
    measuresSources: experiment === undefined,
  };
}

/** Gives a machine what the migration and the suite have left: the migrated data, Python's bytecode, and the generated files. */
function takeOverOutputs(
  machine: Machine,
  { folder }: HarvestSource,
  seesProject: boolean,
): Omit<PreparedNode, 'plan'> {
  const outputs = runAs(undefined, () => readHarvestOutputs(folder));
  const files = (seesProject && outputs?.files) || [];
  machine.generatedFiles = new Set(files.map(({ path }) => path));
  machine.checkModule = (module) => refuseGeneratedModule(machine.generatedFiles, module);
  machine.pythonBytecode = bytecodeFolderOf(folder);
  return { files, migrated: outputs?.migrated.get(machine.id) };
}
