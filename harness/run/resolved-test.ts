/** Resolves the names in a `TestSpec` through a `Registry`, validates the result, and assembles the run. */

import { convergence } from '../../checkers/properties/convergence.ts';
import { stats } from '../../checkers/properties/stats.ts';
import type { Service, ServiceName } from '../../node-contract/service.ts';
import type { Moment, Trigger } from '../../node-contract/system.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import { unknownName } from '../diagnostics/did-you-mean.ts';
import { observed } from '../generators/ops.ts';
import { specOptions } from '../options/spec-options.ts';
import { defineScenario } from '../parts/scenario-workload.ts';
import type { Test } from '../parts/test.ts';
import { type Nemesis, nemesisPartsWithBothNames, type Setting, type Workload } from '../parts/test-parts.ts';
import { versionOf, versionsOf, withVersion } from '../parts/versions.ts';
import {
  asWarning,
  availabilityOf,
  episodeCheckers,
  faultCheckers,
  faultObstacles,
  hasNodesFor,
  recoveryOf,
  requestedNemesis,
  thresholdsOf,
} from '../results/run-checkers.ts';
import type { Announce, Runtime } from '../run/interfaces.ts';
import { healPhase, scheduledRun, wholeRun } from '../run/run-generator.ts';
import { commandWorkload } from '../scenarios/scenario.ts';
import { scheduledHoldsOf } from '../schedule/hold-syntax.ts';
import { scheduledOps } from '../schedule/op-syntax.ts';
import { scheduledFaults } from '../schedule/scheduled-faults.ts';
import { registerEnvironment } from '../secrets/secrets.ts';
import { checkUnmasked, registerSecretsOf } from '../secrets/spec-secrets.ts';
import { capabilitiesOf } from '../spec/capabilities.ts';
import { triggerWithBothNames, withBothNames } from '../spec/former-names.ts';
import { isDriven, nodeIdsOf, type RuntimeName, type TestSpec } from '../spec/spec.ts';
import { checkDisposable } from '../systems/external-cluster.ts';
import { programSystem } from '../systems/program-system.ts';
import { rolesOf, withNodeNames } from '../systems/roles.ts';
import { operationsOf } from '../systems/server-definition.ts';
import { serverTriggersOf, triggersInOptions } from '../systems/server-triggers.ts';
import type { RegisteredSystem, TestedSystem } from '../systems/target-kind.ts';
import { processesOf } from '../systems/validate-target.ts';
import { templateWarnings } from './template-warnings.ts';
import { checkCombination, checkNumbers } from './validate-spec.ts';

/** Maps the names in a `TestSpec` to their implementations. Each entry point supplies one. */
export interface Registry {
  readonly targets: ReadonlyMap<string, RegisteredSystem>;
  readonly services: ReadonlyMap<ServiceName, Service>;
  readonly workloads: ReadonlyMap<string, Workload>;
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  readonly runtimes: ReadonlyMap<RuntimeName, (announce?: Announce) => Promise<Runtime>>;
}

/**
 * Resolves a spec and assembles its run.
 *
 * @throws SpecError if a name is unknown, a number is out of range, or settings conflict.
 */
export function resolveTest(input: TestSpec, registry: Registry): Test {
  checkNumbers(input);
  const system =
    input.program === undefined
      ? lookUp('target', input.target, registry.targets)
      : programSystem(input, input.program, [...registry.services.keys()]);
  const workload = workloadOf(input, registry);
  const spec = withScenario(withSimulator(withNodeNames(input, system), system), workload);
  if (system.kind !== 'state-machine') {
    checkUnmasked(spec);
    // Clients and local servers inherit this environment.
    registerEnvironment(process.env);
    registerSecretsOf(spec);
  }
  lookUp('runtime', spec.runtime, registry.runtimes);
  const nemeses = spec.nemesis.map((name) => lookUp('nemesis', name, registry.nemeses));
  checkCombination(spec, { system, workload, nemeses }, registry.workloads.values());
  const service = registry.services.get(workload.service) ?? workload.ownService;
  if (service === undefined) throw new Error(`the registry has no service ${workload.service}`);
  const version = versionOf(system, spec, service.name);
  const versions = versionsOf({ ...version, system, service });
  const scheduled = scheduledFaults(spec);
  const holds = scheduledHoldsOf(spec, system);
  const requestedTriggers = triggersOf(system, spec, [...triggersInOptions(spec), ...(scheduled?.triggerNames ?? [])]);
  const triggers = system.kind === 'state-machine' ? (system.triggers ?? []) : requestedTriggers;
  const roles = rolesOf(system, spec);
  const setting: Setting = {
    spec,
    nodeIds: nodeIdsOf(spec),
    ...withBothNames({ triggers: triggers as readonly (Trigger & Moment)[] }),
    ...(roles.length === 0 ? {} : { roles }),
    ...(system.kind === 'server'
      ? { processes: processesOf(system, spec), operations: operationsOf(system, spec), canDelete: system.canDelete }
      : {}),
    ...(versions === undefined ? {} : { versions }),
  };
  const parts = workload.create(setting);
  const { operations = [] } = setting;
  const unknownOperation = scheduled?.operations.find((name) => !operations.includes(name));
  // The runtime refuses the fault if the target has no operations at all.
  if (unknownOperation !== undefined && system.kind === 'server' && system.operations !== undefined)
    throw SpecError.invalidSchedule(unknownName('operation', unknownOperation, operations));
  const laterGuarantees = [
    ...(spec.nemesis.includes('upgrade') ? (versions ?? []) : []),
    ...(scheduled?.versions ?? []),
  ].map((to) => withVersion({ ...version, system, service }, to).guarantees);
  const nemesisParts = nemeses.map((each) => nemesisPartsWithBothNames(each.create(setting)));
  const faults = [
    ...new Set([...nemeses, ...(scheduled === undefined ? [] : [scheduled])].flatMap((each) => each.faults)),
  ];
  if (system.kind === 'existing-cluster') checkDisposable(system, faults);
  const faultSources = [...nemesisParts, ...(scheduled === undefined ? [] : [scheduled])];
  const heal = healPhase(faultSources);
  const ops = scheduledOps(spec);
  if (ops !== undefined && !workload.checksAnyOps) {
    throw SpecError.invalidSchedule(
      `the ${workload.name} workload can check only complete runs: remove the ops from the schedule`,
    );
  }
  const obstacles = faultObstacles(spec, nemeses);
  return {
    ...setting,
    triggers: [...new Set([...nemesisParts.flatMap((each) => each.triggers ?? []), ...requestedTriggers])],
    ...version,
    ...(laterGuarantees.length === 0 ? {} : { laterGuarantees }),
    system,
    service,
    ...(workload.scenario && { scenario: workload.scenario }),
    ...(!isDriven(spec) && { templateWarnings: templateWarnings(system, workload) }),
    ...(workload.keepsToNode && { keepsToNode: true }),
    ...(holds.length === 0 ? {} : { holds }),
    ...(parts.greeting === undefined ? {} : { greeting: parts.greeting }),
    generator:
      ops === undefined
        ? observed(parts.watch, wholeRun({ spec, system, service }, parts, faultSources, heal))
        : scheduledRun(parts.adapted?.(ops) ?? ops, faultSources, heal),
    interrupted: heal,
    faults,
    nemeses: nemeses.filter((each) => hasNodesFor(each, spec)),
    faultObstacles: obstacles,
    checkers: [
      ...parts.checkers.filter(({ name }) => name !== 'linearizable' || !specOptions(spec).allowStaleReads),
      ...(version.guarantees.some(({ property }) => property === convergence.name) ? [convergence] : []),
      ...(ops === undefined && parts.wholeRun === undefined ? recoveryOf(spec, system, parts.probes) : []),
      ...(parts.wholeRun === undefined
        ? [stats({ mustSucceed: system.kind === 'program' }), availabilityOf(spec, system)]
        : []),
      ...thresholdsOf(spec),
      ...episodeCheckers(spec),
      ...faultCheckers(
        [...nemeses.map((each, i) => requestedNemesis(each, nemesisParts[i]!)), ...(scheduled?.requestedNemeses ?? [])],
        obstacles,
      ).map((checker) => (spec.isScenario ? asWarning(checker) : checker)),
    ],
  };
}

/** Resolves the names of triggers: those that a state machine declares, and those of servers, such as `log:…`. */
function triggersOf(system: TestedSystem, spec: TestSpec, names: readonly string[]): readonly Trigger[] {
  const isDeclared = (name: string): boolean => system.kind === 'state-machine' && !name.includes(':');
  const triggers = system.kind === 'state-machine' ? (system.triggers ?? []) : [];
  const declared = [...new Set(names.filter(isDeclared))].map((name) => {
    if (capabilitiesOf(spec.runtime).deterministic) {
      return lookUp('trigger', name, new Map(triggers.map((trigger) => [trigger.name, trigger])));
    }
    throw SpecError.unsupported(`the trigger ${name} requires the simulator: remove it, or use --runtime sim`);
  });
  const others = names.filter((name) => !isDeclared(name));
  return [...declared, ...serverTriggersOf(system, spec, others).map(triggerWithBothNames)];
}

/** The runtime runs a test command in place of its scenario. Faults wait for the command as they wait for `prepare`. */
function workloadOf(spec: TestSpec, { workloads }: Registry): Workload {
  const isCommand = spec.workload === commandWorkload && (specOptions(spec).test !== undefined || isDriven(spec));
  return isCommand
    ? defineScenario(commandWorkload, ({ prepare }) => prepare(() => {}))
    : lookUp('workload', spec.workload, workloads);
}

function withSimulator(spec: TestSpec, { kind }: TestedSystem): TestSpec {
  const { simulator: _, ...others } = spec;
  if (kind !== 'state-machine' && capabilitiesOf(spec.runtime).deterministic) return { ...spec, simulator: 'node' };
  return spec.simulator === undefined ? spec : others;
}

/** A scenario is a single client. Its faults cannot be paced, because paced faults wait for successful ops. */
function withScenario(spec: TestSpec, { scenario }: Workload): TestSpec {
  const { isScenario, ...others } = spec;
  if (scenario === undefined) return isScenario ? others : spec;
  const { paced: _, ...unpaced } = others;
  return { ...unpaced, concurrency: 1, isScenario: true };
}

function lookUp<Name extends string, Item>(kind: string, name: Name, items: ReadonlyMap<Name, Item>): Item {
  const item = items.get(name);
  if (item === undefined) throw SpecError.unknownName(unknownName(kind, name, items.keys()));
  return item;
}
