/** Resolves the names in a `TestSpec` through a `Registry`, validates the result, and assembles the run. */

import type { Checker, Verdict } from '../checkers/checker.ts';
import { availability } from '../checkers/properties/availability.ts';
import { convergence } from '../checkers/properties/convergence.ts';
import { faultsHappened, type RequestedNemesis } from '../checkers/properties/faults.ts';
import { recovery } from '../checkers/properties/recovery.ts';
import { stats } from '../checkers/properties/stats.ts';
import { type LatencyLimit, thresholds } from '../checkers/properties/thresholds.ts';
import type { History } from '../history/history.ts';
import type { Op } from '../history/op.ts';
import type { Body } from '../node-contract/message.ts';
import type { Service, ServiceName } from '../node-contract/service.ts';
import {
  type Guarantee,
  type Moment,
  type NodeSystem,
  type Target,
  toleratesDiskDamage,
} from '../node-contract/system.ts';
import { capabilitiesOf, runtimesHosting } from './capabilities.ts';
import { orList, unknownName } from './diagnostics/did-you-mean.ts';
import type { FaultName } from './fault.ts';
import { faultObstacles, hasNodesFor } from './fault-obstacles.ts';
import {
  anyInOrder,
  clients,
  inTurn,
  nemesis,
  phase,
  phases,
  sequence,
  sleep,
  stagger,
  timeLimit,
} from './generators/combinators.ts';
import type { Context, Generator } from './generators/generator.ts';
import { watched } from './generators/ops.ts';
import type { Announce, Runtime } from './ports.ts';
import { programRun } from './program-run.ts';
import { recoveryChecker, withRecovery } from './recovery-phases.ts';
import { scheduledFaults } from './schedule/scheduled-faults.ts';
import { addedOps, scheduledOps } from './schedule/scheduled-ops.ts';
import { isAskStep } from './schedule/step-syntax.ts';
import { registerEnvironment } from './secrets.ts';
import {
  budgetOf,
  countedNodesOf,
  nemesisBudgets,
  nodeIdsOf,
  type RuntimeName,
  SpecError,
  type TestSpec,
} from './spec.ts';
import { checkUnmasked, registerSecretsOf } from './spec-secrets.ts';
import { operationsOf } from './systems/container-system.ts';
import { checkDisposable } from './systems/external-cluster.ts';
import { checkHaproxy } from './systems/haproxy.ts';
import { readBalance } from './systems/load-balancing.ts';
import { programRecoveryMs, programSystem } from './systems/program-system.ts';
import { peerGroupsOf, type RoleNodes, rolesOf, withNodeNames } from './systems/roles.ts';
import { serverTriggersOf, triggersInOptions } from './systems/server-triggers.ts';
import { checkStack, testCommands } from './systems/stack.ts';
import type { OfKind, RegisteredSystem, TestedSystem } from './systems/target-kind.ts';
import { firstPlan, processesOf, runtimesFor } from './systems/validate-target.ts';
import { type Version, versionOf, versionsOf, withVersion } from './systems/versions.ts';

/** The information that a workload or nemesis gets when it is instantiated for a test. */
export interface Setting {
  /** The test's settings. */
  readonly spec: TestSpec;
  /** The ids of all nodes, normally n1, n2, and so on. */
  readonly nodeIds: readonly string[];
  /** The nodes of each role, if the target has roles. Each fault chooses its nodes within one role. */
  readonly roles?: readonly RoleNodes[];
  /** The target's triggers. Default: none. */
  readonly moments?: readonly Moment[];
  /** The process names of each multi-process node. */
  readonly processes?: ReadonlyMap<string, readonly string[]>;
  /** The names of the target's own operations that this cluster can run. */
  readonly operations?: readonly string[];
  /** The initial version of the nodes and the version to upgrade to. Absent if no upgrade is configured. */
  readonly versions?: readonly [before: string, after: string];
}

/**
 * A workload generates client ops for one service and checks the resulting history. Create one with `defineWorkload`.
 */
export interface Workload {
  /** The name that `--workload` selects. */
  readonly name: string;
  /** A description for `ftest list workloads`. */
  readonly summary: string;
  /** The service that a target must offer to run this workload. */
  readonly service: ServiceName;
  /** The definition of the service, if it is a custom service that belongs to this workload. */
  readonly ownService?: Service;
  /** Set if the checkers accept any sequence of ops, even without final reads. Schedules with `ops` require this. */
  readonly judgesAnyOps?: true;
  /** Set if each client must stay on its node, which rules out `--balance`. */
  readonly keepsToNode?: true;
  /** Instantiates the workload for one test. Throws a `SpecError` if an option is invalid. */
  create(setting: Setting): WorkloadParts;
}

/** An op that is retried after the heal to check that the target has recovered. */
export interface Probe {
  /** The op's name. */
  readonly f: string;
  /** An infinite generator of such ops. */
  readonly generator: Generator;
  /** Set if the op's cost grows with the data. In real time, only a few clients perform it, with a longer timeout. */
  readonly isScan?: boolean;
}

/** The generators and checkers of a workload, instantiated for one test. */
export interface WorkloadParts {
  /** An infinite generator of client ops. The harness applies the rate and the time limit. */
  readonly generator: Generator;
  /**
   * The recovery probes. Each thread retries each probe in turn until it succeeds, so a healthy node must serve all.
   */
  readonly probes: readonly Probe[];
  /** The reads that reveal the final state after recovery. */
  readonly finalReads?: Generator;
  /** For eventually consistent systems: reads that precede the final reads and end once every node shows all writes. */
  readonly untilShown?: Generator;
  /** Observes every event of the run. `generator` misses the ops that complete after the time limit. */
  readonly watch?: (context: Context, event: Op) => void;
  /**
   * Adapts a schedule's ops to the earlier replies. It is needed if the checkers assume that an op continues from
   * the previous one, because shrinking may have removed that.
   */
  adapted?(ops: Generator): Generator;
  /** Returns a message that the node must acknowledge after `init` and before clients start, such as a topology. */
  greeting?(node: string): Body;
  /**
   * Arranges the whole run instead of the standard phases. The run then has no recovery, stats, or availability check.
   */
  wholeRun?(faults: readonly Generator[], heal: Generator): Generator;
  /** The checkers that examine the history. */
  readonly checkers: readonly Checker[];
}

/** A nemesis decides which faults to inject, on which nodes, and when. Create one with `defineNemesis`. */
export interface Nemesis {
  /** The name that `--nemesis` selects. */
  readonly name: string;
  /** A description for `ftest list nemeses`. */
  readonly summary: string;
  /** Every fault that it may inject, including inverses. A runtime must support all of them. */
  readonly faults: readonly FaultName[];
  /** Set if `--nemesis all` includes it, provided that the runtime supports its faults. */
  readonly usual?: true;
  /** Set if `explore` uses it only on request, because other nemeses already cover its faults. */
  readonly onRequest?: true;
  /** Set if it cannot be combined with other nemeses or with scheduled faults. */
  readonly alone?: true;
  /**
   * Set if it damages synced data. Nodes can detect `noticed` damage, which spares a majority unless `--nemesis-budget`
   * is `none`. No node can detect `unnoticed` damage.
   */
  readonly damage?: 'noticed' | 'unnoticed';
  /** The smallest cluster in which it can inject a fault. Default: 1. */
  readonly nodesMin?: number;
  /** Instantiates the nemesis for one test. Throws a `SpecError` if an option is invalid. */
  create(setting: Setting): NemesisParts;
}

/** The generators of a nemesis, instantiated for one test. */
export interface NemesisParts {
  /** An infinite generator that injects and undoes faults, about `nemesisIntervalMs` apart. */
  readonly generator: Generator;
  /** Undoes every fault that `generator` may have injected. */
  readonly heal: Generator;
  /** The triggers that it waits for. A fault then hits the node that reached the trigger. */
  readonly moments?: readonly Moment[];
  /** Whether the user asked for faults only at those triggers. */
  readonly onlyAtMoments?: boolean;
}

/** Maps the names in a `TestSpec` to their implementations. Each entry point supplies one. */
export interface Registry {
  readonly targets: ReadonlyMap<string, RegisteredSystem>;
  readonly services: ReadonlyMap<ServiceName, Service>;
  readonly workloads: ReadonlyMap<string, Workload>;
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  readonly runtimes: ReadonlyMap<RuntimeName, (announce?: Announce) => Promise<Runtime>>;
}

/** A spec with all of its names resolved, ready to run. */
export interface Test extends Setting, Version {
  /** The triggers that the nemeses wait for. */
  readonly moments?: readonly Moment[];
  readonly system: TestedSystem;
  /** The guarantees of each version that nodes may be upgraded to. Absent without upgrades. */
  readonly laterPromises?: readonly (readonly Guarantee[])[];
  readonly service: Service;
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

/**
 * Resolves a spec and assembles its run.
 *
 * @throws SpecError if a name is unknown, a number is out of range, or settings conflict.
 */
export function resolveTest(given: TestSpec, registry: Registry): Test {
  checkNumbers(given);
  const system =
    given.program === undefined
      ? lookUp('target', given.target, registry.targets)
      : programSystem(given, given.program, [...registry.services.keys()]);
  const spec = withSimulator(withNodeNames(given, system), system);
  if (system.kind !== 'state-machine') {
    checkUnmasked(spec);
    // Clients and local servers inherit this environment.
    registerEnvironment(process.env);
    registerSecretsOf(spec);
  }
  const workload = lookUp('workload', spec.workload, registry.workloads);
  lookUp('runtime', spec.runtime, registry.runtimes);
  checkImage(spec);
  checkTls(system, spec);
  const nemeses = spec.nemesis.map((name) => lookUp('nemesis', name, registry.nemeses));
  const alone = nemeses.find((each) => each.alone);
  if (alone !== undefined && nemeses.length + (spec.schedule?.faults.length ?? 0) > 1) {
    throw new SpecError(
      `the nemesis ${alone.name} cannot be combined with other faults: remove the other nemeses and scheduled faults`,
      { code: 'conflict' },
    );
  }
  if (system.kind === 'server' && system.stack !== undefined) checkStack(system, spec);
  checkBudget(system, spec, nemeses);
  checkBalance(spec, workload, alone);
  if (readBalance(spec) === 'haproxy') checkHaproxy(system, spec);
  if (spec.options.client !== undefined) checkClientCommand(system, workload, spec.options.client);
  else if (!system.services.includes(workload.service)) {
    throw new SpecError(
      `workload "${workload.name}" needs the ${workload.service} service, but ${system.name} offers ${system.services.join(', ')}: ${workloadsFor(system, registry)}`,
      { code: 'unsupported' },
    );
  }
  const { hosts, deterministic } = capabilitiesOf(spec.runtime);
  if (spec.simulator !== undefined) checkSimulatedProgram(spec);
  if (system.kind === 'server' || system.kind === 'existing-cluster') checkRuntimeAndSize(system, spec);
  else if (!hosts.includes(system.kind)) {
    const choices = orList(runtimesHosting(system.kind));
    throw new SpecError(`${system.name} cannot run in the ${spec.runtime} runtime: use --runtime ${choices}`, {
      code: 'unsupported',
    });
  }
  if (spec.schedule?.steps !== undefined && !deterministic) {
    throw new SpecError('a schedule with steps requires the simulator: remove the steps, or use --runtime sim', {
      code: 'unsupported',
    });
  }
  const service = registry.services.get(workload.service);
  if (service === undefined) throw new Error(`the registry has no service ${workload.service}`);
  const version = versionOf(system, spec, service.name);
  const versions = versionsOf({ ...version, system, service });
  const scheduled = scheduledFaults(spec);
  const triggers = triggersOf(system, spec, [...triggersInOptions(spec), ...(scheduled?.triggers ?? [])]);
  const moments = system.kind === 'state-machine' ? (system.moments ?? []) : triggers;
  const roles = rolesOf(system, spec);
  const setting: Setting = {
    spec,
    nodeIds: nodeIdsOf(spec),
    moments,
    ...(roles.length === 0 ? {} : { roles }),
    ...(system.kind === 'server'
      ? { processes: processesOf(system, spec), operations: operationsOf(system, spec) }
      : {}),
    ...(versions === undefined ? {} : { versions }),
  };
  const parts = workload.create(setting);
  const { operations = [] } = setting;
  const unknownOperation = scheduled?.operations.find((name) => !operations.includes(name));
  // The runtime refuses the fault if the target has no operations at all.
  if (unknownOperation !== undefined && system.kind === 'server' && system.operations !== undefined)
    throw new SpecError(unknownName('operation', unknownOperation, operations), { code: 'invalid-schedule' });
  const laterPromises = [
    ...(spec.nemesis.includes('upgrade') ? (versions ?? []) : []),
    ...(scheduled?.versions ?? []),
  ].map((to) => withVersion({ ...version, system, service }, to).promises);
  const created = nemeses.map((each) => each.create(setting));
  const faults = [
    ...new Set([...nemeses, ...(scheduled === undefined ? [] : [scheduled])].flatMap((each) => each.faults)),
  ];
  if (system.kind === 'existing-cluster') checkDisposable(system, faults);
  const packages = [...created, ...(scheduled === undefined ? [] : [scheduled])];
  const heal = healing(packages);
  const ops = scheduledOps(spec);
  if (ops !== undefined && !workload.judgesAnyOps) {
    throw new SpecError(
      `the ${workload.name} workload can check only complete runs: remove the ops from the schedule`,
      { code: 'invalid-schedule' },
    );
  }
  const hindrances = faultObstacles(spec, nemeses);
  return {
    ...setting,
    moments: [...new Set([...created.flatMap((each) => each.moments ?? []), ...triggers])],
    ...version,
    ...(laterPromises.length === 0 ? {} : { laterPromises }),
    system,
    service,
    ...(parts.greeting === undefined ? {} : { greeting: parts.greeting }),
    generator:
      ops === undefined
        ? watched(parts.watch, wholeRun(spec, system, parts, packages, heal))
        : scheduledRun(parts.adapted?.(ops) ?? ops, packages, heal),
    interrupted: heal,
    faults,
    nemeses: nemeses.filter((each) => hasNodesFor(each, spec)),
    faultObstacles: hindrances,
    checkers: [
      ...parts.checkers,
      ...(version.promises.some(({ property }) => property === convergence.name) ? [convergence] : []),
      ...(ops === undefined && parts.wholeRun === undefined ? recoveryOf(spec, system, parts.probes) : []),
      ...(parts.wholeRun === undefined
        ? [stats({ mustSucceed: system.kind === 'program' }), availabilityOf(spec, system)]
        : []),
      ...thresholdsOf(spec),
      ...faultCheckers(
        [...nemeses.map((each, i) => requestedNemesis(each, created[i]!)), ...(scheduled?.asked ?? [])],
        hindrances,
      ),
    ],
  };
}

/** Resolves the names of triggers: those that a state machine declares, and those of servers, such as `log:…`. */
function triggersOf(system: TestedSystem, spec: TestSpec, names: readonly string[]): readonly Moment[] {
  const isDeclared = (name: string): boolean => system.kind === 'state-machine' && !name.includes(':');
  const moments = system.kind === 'state-machine' ? (system.moments ?? []) : [];
  const declared = [...new Set(names.filter(isDeclared))].map((name) => {
    if (capabilitiesOf(spec.runtime).deterministic) {
      return lookUp('trigger', name, new Map(moments.map((moment) => [moment.name, moment])));
    }
    throw new SpecError(`the trigger ${name} requires the simulator: remove it, or use --runtime sim`, {
      code: 'unsupported',
    });
  });
  const others = names.filter((name) => !isDeclared(name));
  return [...declared, ...serverTriggersOf(system, spec, others)];
}

function withSimulator(spec: TestSpec, { kind }: TestedSystem): TestSpec {
  const { simulator: _, ...others } = spec;
  if (kind !== 'state-machine' && capabilitiesOf(spec.runtime).deterministic) return { ...spec, simulator: 'node' };
  return spec.simulator === undefined ? spec : others;
}

/** Rejects the options that need the node contract, or another program beside the simulated ones. */
function checkSimulatedProgram(spec: TestSpec): void {
  const [needsProcess] = [
    ...(spec.options.client === undefined ? [] : ['--client']),
    ...(readBalance(spec) === 'haproxy' ? ['--balance haproxy'] : []),
  ];
  if (needsProcess !== undefined) {
    throw new SpecError(`${needsProcess} starts a process, which the simulator cannot run: use a real runtime`, {
      code: 'unsupported',
    });
  }
  if (spec.schedule?.steps !== undefined || spec.options.paranoid !== undefined) {
    const what = spec.schedule?.steps === undefined ? '--paranoid' : 'a schedule with steps';
    throw new SpecError(`${what} applies only to state machines, and ${spec.target} is a program`, {
      code: 'unsupported',
    });
  }
}

/** A `--client` can implement any service, but it needs a server to connect to. */
function checkClientCommand(system: TestedSystem, workload: Workload, command: string): void {
  if (system.kind !== 'server' && system.kind !== 'existing-cluster') {
    throw new SpecError(
      `--client applies to servers, stacks, and existing clusters, but ftest sends messages directly to the nodes of ${system.name}: remove --client`,
      { code: 'unsupported' },
    );
  }
  if (command.trim() === '') throw new SpecError('--client needs a command', { code: 'missing-value' });
  if (workload.service === testCommands) {
    throw new SpecError(`the ${workload.name} workload has no clients: remove --client, or choose another --workload`, {
      code: 'conflict',
    });
  }
}

/**
 * Returns the recovery checker. A Maelstrom program must serve only one client again, and only if there were faults.
 */
function recoveryOf(spec: TestSpec, system: TestedSystem, probes: readonly Probe[]): readonly Checker[] {
  const { concurrency } = spec;
  if (system.kind !== 'program') return [recoveryChecker(spec, system, probes)];
  return hasFaults(spec) ? [recovery({ concurrency, recoveryMs: programRecoveryMs, ofOne: true })] : [];
}

const hasFaults = ({ nemesis, schedule }: TestSpec): boolean => nemesis.length > 0 || schedule !== undefined;

/**
 * Returns the availability checker. A target's availability guarantee is enforced only in virtual time, because a busy
 * machine can delay replies. In real time, outages are only reported.
 */
export function availabilityOf(spec: TestSpec, system: TestedSystem | undefined): Checker {
  const { 'max-outage': outage, availability: share } = spec.options;
  const quorum =
    spec.roles === undefined
      ? countedNodesOf(spec)
      : peerGroupsOf(spec.roles).find(({ hasQuorum }) => hasQuorum)?.nodes;
  return availability({
    ...(quorum === undefined ? {} : { nodeIds: quorum }),
    majority:
      system?.kind === 'state-machine' && capabilitiesOf(spec.runtime).virtualTime ? system.servesMajority : undefined,
    ...(share === undefined ? {} : { atLeast: share === 'total' ? 1 : Number(share) }),
    ...(outage === undefined ? {} : { outageMsMax: Number(outage) * 1000 }),
  });
}

/** Returns the checker for `--min-ok` and `--max-latency`, if either is set. */
export function thresholdsOf({ options }: TestSpec): readonly Checker[] {
  const { 'min-ok': ok, 'max-latency': limits } = options;
  if (ok === undefined && limits === undefined) return [];
  const latencies = (limits?.split(',') ?? []).map((limit): LatencyLimit => {
    const [, name = '', ms] = /^(\w+(?:\.\d+)?)=(\d+)ms$/.exec(limit) ?? [];
    return { percentile: name === 'max' ? 100 : Number(name.slice(1)), msMax: Number(ms) };
  });
  const invalid = latencies.find(({ percentile, msMax }) => !(percentile > 0 && percentile <= 100 && msMax > 0));
  if (invalid !== undefined || (ok !== undefined && !(Number(ok) > 0 && Number(ok) <= 100))) {
    throw new SpecError(
      `min-ok must be a percentage and max-latency a list of limits such as p99=200ms, got ${ok ?? limits}`,
      { code: 'invalid-value' },
    );
  }
  return [thresholds({ latencies, ...(ok === undefined ? {} : { okPercentMin: Number(ok) }) })];
}

const requestedNemesis = (
  { name, faults }: Nemesis,
  { moments = [], onlyAtMoments = false }: NemesisParts,
): RequestedNemesis => ({
  name,
  faults,
  moments: onlyAtMoments ? moments.map((moment) => moment.name) : [],
});

/** Returns a checker that requires every requested nemesis to inject a fault. Otherwise a pass would be vacuous. */
function faultCheckers(nemeses: readonly RequestedNemesis[], faultObstacles: readonly string[]): readonly Checker[] {
  if (nemeses.length === 0) return [];
  const check = (history: History): Verdict => {
    const verdict = faultsHappened(history, nemeses);
    return verdict.valid === true || faultObstacles.length === 0
      ? verdict
      : { ...verdict, reason: [verdict.reason, ...faultObstacles].join(': ') };
  };
  return [{ name: 'faults', check }];
}

function lookUp<Name extends string, Item>(kind: string, name: Name, items: ReadonlyMap<Name, Item>): Item {
  const item = items.get(name);
  if (item === undefined) throw new SpecError(unknownName(kind, name, items.keys()), { code: 'unknown-name' });
  return item;
}

function workloadsFor(system: Target, registry: Registry): string {
  const fitting = [...registry.workloads.values()].filter(({ service }) => system.services.includes(service));
  return `choose ${fitting.map(({ name }) => name).join(' or ')}`;
}

function checkBalance(spec: TestSpec, { name, keepsToNode }: Workload, alone: Nemesis | undefined): void {
  const policy = readBalance(spec);
  if (policy === 'own') return;
  if (keepsToNode) {
    throw new SpecError(`clients of the ${name} workload must stay on one node: remove --balance ${policy}`, {
      code: 'conflict',
    });
  }
  if (alone !== undefined)
    throw new SpecError(`the nemesis ${alone.name} chooses the node for each op: remove --balance ${policy}`, {
      code: 'conflict',
    });
}

/** Rejects nemeses that cause unrecoverable damage, unless the user lifted the budget. */
function checkBudget(system: TestedSystem, spec: TestSpec, nemeses: readonly Nemesis[]): void {
  const given = spec.options['nemesis-budget'];
  const known = nemesisBudgets.find((budget) => budget === given);
  if (given !== undefined && known === undefined) {
    throw new SpecError(unknownName('nemesis budget', given, nemesisBudgets), { code: 'unknown-name' });
  }
  if (budgetOf(spec) === 'none') return;
  const add = 'add --nemesis-budget none to inject it anyway';
  for (const { name: nemesis, damage } of nemeses) {
    if (damage === 'unnoticed')
      throw new SpecError(`nodes cannot detect the damage from ${nemesis}: ${add}`, { code: 'unsupported' });
    if (damage === 'noticed' && !(system.kind === 'state-machine' && toleratesDiskDamage(system))) {
      throw new SpecError(`${system.name} does not tolerate the disk damage from ${nemesis}: ${add}`, {
        code: 'unsupported',
      });
    }
  }
}

/** Returns the test's target as a state machine. Throws if it is another kind of target. */
export function nodeSystemOf({ system }: Pick<Test, 'system'>): NodeSystem {
  if (system.kind === 'state-machine') return system;
  throw new Error(`${system.name} is not a state machine, so this runtime cannot host it`);
}

/** Rejects image options outside Docker, because they would be ignored. */
function checkImage({ runtime, options }: TestSpec): void {
  const [option] = ['image', 'dockerfile'].filter((name) => options[name] !== undefined);
  if (option === undefined || runtime === 'docker') return;
  throw new SpecError(`--${option} has no effect in the ${runtime} runtime: remove it, or use --runtime docker`, {
    code: 'conflict',
  });
}

function checkTls(system: TestedSystem, { options: { tls } }: TestSpec): void {
  if (tls === undefined) return;
  if (tls !== 'true')
    throw new SpecError(`the tls option must be "true" or absent, got ${JSON.stringify(tls)}`, {
      code: 'invalid-value',
    });
  if (system.kind !== 'server') {
    throw new SpecError(
      `--tls applies only to third-party servers that ftest starts, not to ${system.name}: remove --tls`,
      { code: 'unsupported' },
    );
  }
  if (!system.tls) {
    throw new SpecError(
      `the target ${system.name} does not support TLS: remove --tls, or add tls: true and a TLS setup to its definition`,
      { code: 'unsupported' },
    );
  }
}

const runtimePhrases: Readonly<Record<RuntimeName, string>> = {
  sim: 'in the simulator',
  process: 'as processes',
  docker: 'in containers',
  namespace: 'as processes',
  external: 'as an existing cluster',
};

/** Throws if a third-party system does not support the runtime or the number of nodes. */
function checkRuntimeAndSize(
  system: OfKind<'server' | 'existing-cluster'>,
  { runtime, nodes, options }: TestSpec,
): void {
  const { name } = system;
  const runtimes = runtimesFor(system, options);
  const sizes = system.kind === 'existing-cluster' ? [system.nodes.length] : system.sizes;
  const hasImage = options.image !== undefined || options.dockerfile !== undefined;
  if (!runtimes.includes(runtime) && !(runtime === 'docker' && hasImage)) {
    const words = [...new Set(runtimes.map((each) => runtimePhrases[each]))];
    if (runtime === 'sim') {
      const { entrypoint = [], command = [] } = system.kind === 'server' && !system.stack ? firstPlan(system) : {};
      const [program, first = ''] = [...entrypoint, ...command];
      const given = program === undefined ? '' : `, but it starts with ${`${program} ${first}`.trim()}`;
      throw new SpecError(
        `${name} can run in the simulator only if the command of its plan is node FILE or npm run SCRIPT${given}: if it is a Node.js program, name its file in the command; otherwise use --runtime ${orList(runtimes)}`,
        { code: 'unsupported' },
      );
    }
    if (runtime === 'process' && runtimes.includes('namespace')) {
      throw new SpecError(
        `${name} cannot run in the process runtime, in which all nodes share one network: make its plan use the ports and folder of each placement, or add --runtime ${orList(runtimes)}`,
        { code: 'unsupported' },
      );
    }
    throw new SpecError(
      `${name} runs only ${words.join(' or ')}, not in the ${runtime} runtime: add --runtime ${orList(runtimes)}`,
      { code: 'unsupported' },
    );
  }
  if (sizes !== undefined && !sizes.includes(nodes)) {
    throw new SpecError(`${name} supports ${sizes.join(' or ')} nodes, not ${nodes}`, { code: 'unsupported' });
  }
}

function wholeRun(
  spec: TestSpec,
  system: TestedSystem,
  workload: WorkloadParts,
  packages: readonly NemesisParts[],
  heal: Generator,
): Generator {
  const load = clients(loadOf(spec, workload));
  const faults = packages.map(({ generator }) => nemesis(generator));
  if (workload.wholeRun !== undefined) return workload.wholeRun(faults, heal);
  if (system.kind === 'program') return programRun({ spec, load, faults, heal, workload, hasFaults: hasFaults(spec) });
  const underFaults = timeLimit(spec.timeLimitMs, anyInOrder(load, ...faults));
  return withRecovery([phase('faults'), underFaults, heal], spec, system, workload);
}

function loadOf(spec: TestSpec, { generator }: WorkloadParts): Generator {
  const inTime = spec.rate === 0 ? sleep(spec.timeLimitMs) : stagger(1000 / spec.rate, generator);
  const generated = hasTurns(spec) ? inTurn(generator) : inTime;
  const added = addedOps(spec);
  return added === undefined ? generated : anyInOrder(added, generated);
}

/**
 * Whether steps, instead of the rate, decide when clients send ops. That is so in any-order runs and their schedules.
 */
const hasTurns = ({ nemesis, schedule }: TestSpec): boolean =>
  nemesis.includes('any-order') ||
  (schedule?.steps?.some(isAskStep) === true && schedule.faults.some((text) => text.endsWith(' any-order')));

/** The run of a schedule with explicit ops. It has no probes and no final reads. */
const scheduledRun = (ops: Generator, packages: readonly NemesisParts[], heal: Generator): Generator =>
  phases(phase('faults'), anyInOrder(clients(ops), ...packages.map(({ generator }) => nemesis(generator))), heal);

/** Undoes the faults of each nemesis, in order. */
const healing = (packages: readonly NemesisParts[]): Generator =>
  nemesis(sequence(phase('heal'), ...packages.map(({ heal }) => heal)));

function checkNumbers(spec: TestSpec): void {
  checkInteger('nodes', spec.nodes, 1, spec.program === undefined ? 99 : 1000);
  checkInteger('concurrency', spec.concurrency, 1, 10_000);
  checkInteger('seed', spec.seed, 0, 0xffffffff);
  // Below this rate, the intervals exceed the range of `stagger`.
  if (spec.rate !== 0 || spec.program === undefined) {
    checkRange('rate', spec.rate, 0.0005, 1_000_000, 'ops per second');
  }
  checkRange('time limit', spec.timeLimitMs, 1, 86_400_000, 'ms');
  checkRange('op timeout', spec.opTimeoutMs, 1, 3_600_000, 'ms');
  checkRange('nemesis interval', spec.nemesisIntervalMs, 1, 3_600_000, 'ms');
}

function checkInteger(what: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  throw new SpecError(`${what} must be a whole number from ${min} to ${max}, not ${value}`, { code: 'invalid-value' });
}

function checkRange(what: string, value: number, min: number, max: number, unit: string): void {
  if (value >= min && value <= max) return;
  throw new SpecError(`${what} must be from ${min} to ${max} ${unit}, not ${value}`, { code: 'invalid-value' });
}
