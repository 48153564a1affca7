/** Test: a TestSpec resolved through a Registry into the values that a run consists of. */
import type { Checker, Verdict } from '../checkers/checker.ts';
import { availability } from '../checkers/properties/availability.ts';
import { type AskedNemesis, faultsHappened } from '../checkers/properties/faults.ts';
import { recovery } from '../checkers/properties/recovery.ts';
import { stats } from '../checkers/properties/stats.ts';
import { type LatencyLimit, thresholds } from '../checkers/properties/thresholds.ts';
import type { History } from '../history/history.ts';
import type { Op } from '../history/op.ts';
import type { Body } from '../protocol/message.ts';
import type { Service, ServiceName } from '../protocol/service.ts';
import type { Guarantee, Moment, NodeSystem, Target } from '../protocol/system.ts';
import { capabilitiesOf, runtimesHosting } from './capabilities.ts';
import { orList, unknownName } from './diagnostics/did-you-mean.ts';
import type { FaultName } from './fault.ts';
import { hasNodesFor, hindrancesOf } from './fault-hindrances.ts';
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
import type { Runtime } from './ports.ts';
import { programRun } from './program-run.ts';
import { recoveryChecker, withRecovery } from './recovery-phases.ts';
import { scheduledFaults } from './schedule/scheduled-faults.ts';
import { addedOps, scheduledOps } from './schedule/scheduled-ops.ts';
import { givesTurn } from './schedule/step-words.ts';
import {
  budgetOf,
  countedNodesOf,
  nemesisBudgets,
  nodeIdsOf,
  type RuntimeName,
  SpecError,
  type TestSpec,
} from './spec.ts';
import { checkDisposable } from './systems/external-cluster.ts';
import { checkHaproxy } from './systems/haproxy.ts';
import { readBalance } from './systems/load-balancing.ts';
import { programRecoveryMs, programSystem } from './systems/program-system.ts';
import { type RoleNodes, rolesOf, withNodeNames } from './systems/roles.ts';
import type { OfKind, RegisteredSystem, TestedSystem } from './systems/target-kind.ts';
import { processesOf, runtimesFor } from './systems/validate-target.ts';
import { type Version, versionOf, versionsOf, withVersion } from './systems/versions.ts';

/** What workloads and nemeses may look at when they are made for a test. */
export interface Setting {
  readonly spec: TestSpec;
  /** n1, n2, … */
  readonly nodeIds: readonly string[];
  /** Where nodes are of several kinds: faults are drawn within one. */
  readonly roles?: readonly RoleNodes[];
  /** Those at which the target's nodes can be hit; none where left out. */
  readonly moments?: readonly Moment[];
  /** By node, the names of its processes: of those nodes that have several. */
  readonly processes?: ReadonlyMap<string, readonly string[]>;
  /** What nodes run at first, and what an upgrade restarts them with; left out where that is not said. */
  readonly versions?: readonly [before: string, after: string];
}

/** Drives one service: what clients do, and how the history of it is judged. */
export interface Workload {
  readonly name: string;
  readonly summary: string;
  readonly service: ServiceName;
  /** The service, where only this workload has it. */
  readonly ownService?: Service;
  /** That its checkers can judge any ops, not only those of a whole run with its final reads. */
  readonly judgesAnyOps?: true;
  /** That what a client does depends on the node that it asks: no load balancer can choose another. */
  readonly keepsToNode?: true;
  create(setting: Setting): WorkloadParts;
}

/** Ops of one kind, without end. */
export interface Probe {
  readonly f: string;
  readonly generator: Generator;
  /** Its cost may grow with the load. In real time, few clients perform it, and it has a longer timeout. */
  readonly isScan?: boolean;
}

export interface WorkloadParts {
  /** What clients do while faults happen, without end and without rate: the harness limits both. */
  readonly generator: Generator;
  /**
   * For recovery: each thread does each probe until it is ok, one after the other. A healthy node answers all of them.
   */
  readonly probes: readonly Probe[];
  /** After recovery: reads that show what has become of everything written. */
  readonly finalReads?: Generator;
  /**
   * Before them, where nodes agree in the end only: reads that end as soon as each node has shown everything written.
   */
  readonly untilShown?: Generator;
  /** Sees each event of the run. `generator` does not: ops may end after the time of the load is over. */
  readonly watch?: (context: Context, event: Op) => void;
  /** What each node is told when it has answered `init`, and acknowledges before clients come; nothing where left out. */
  greeting?(node: string): Body;
  readonly checkers: readonly Checker[];
}

/** Decides which fault, on whom, when. */
export interface Nemesis {
  readonly name: string;
  readonly summary: string;
  /** All faults it may inject, inverses included: a runtime that refuses one refuses the nemesis. */
  readonly faults: readonly FaultName[];
  /** `--nemesis all` includes it, where the runtime can carry its faults out. The others are asked for by name. */
  readonly usual?: true;
  /** It leaves nothing for others to do: it stands alone. */
  readonly alone?: true;
  /**
   * What it does to what was synced. `noticed`: nodes can notice, and of a majority nothing is lost, unless the budget is
   * `none`. `unnoticed`: no node can.
   */
  readonly damage?: 'noticed' | 'unnoticed';
  /** With fewer nodes there is nothing to hit. Default 1. */
  readonly nodesMin?: number;
  create(setting: Setting): NemesisParts;
}

export interface NemesisParts {
  /** Begins faults and ends them, without end, about `nemesisIntervalMs` apart. */
  readonly generator: Generator;
  /** Ends whatever it may have begun. */
  readonly heal: Generator;
  /** Those that it waits for, to hit the node that has come to one. */
  readonly moments?: readonly Moment[];
  /** Its faults are to begin at those moments only. */
  readonly onlyAtMoments?: boolean;
}

/** Everything that can be named in a TestSpec. Entry points pass one in. */
export interface Registry {
  readonly targets: ReadonlyMap<string, RegisteredSystem>;
  readonly services: ReadonlyMap<ServiceName, Service>;
  readonly workloads: ReadonlyMap<string, Workload>;
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  readonly runtimes: ReadonlyMap<RuntimeName, () => Promise<Runtime>>;
}

export interface Test extends Setting, Version {
  /** Those that nemeses wait for. */
  readonly moments?: readonly Moment[];
  readonly system: TestedSystem;
  /** What each version promises that nodes are upgraded to; left out where there is none. */
  readonly laterPromises?: readonly (readonly Guarantee[])[];
  readonly service: Service;
  /** As the workload has it. */
  readonly greeting?: WorkloadParts['greeting'];
  /** The whole run: faults and clients, heal, recovery, final reads. */
  readonly generator: Generator;
  /** What is still done after an interrupt: the heal. */
  readonly interrupted?: Generator;
  /** Every fault that the nemeses may inject. */
  readonly faults?: readonly FaultName[];
  /** Those that were asked for and can begin a fault. */
  readonly nemeses?: readonly Nemesis[];
  /** Why faults that were asked for cannot happen, or may not: a clause each. */
  readonly hindrances?: readonly string[];
  readonly checkers: readonly Checker[];
}

/**
 * Looks the spec's names up and puts the run together: faults and load, heal, recovery, final reads. Throws a
 * SpecError for a name that the registry does not have, with the near matches, and for numbers that make no sense.
 */
export function resolveTest(given: TestSpec, registry: Registry): Test {
  checkNumbers(given);
  const system =
    given.program === undefined
      ? lookUp('target', given.target, registry.targets)
      : programSystem(given, given.program, [...registry.services.keys()]);
  const spec = withNodeNames(given, system);
  const workload = lookUp('workload', spec.workload, registry.workloads);
  lookUp('runtime', spec.runtime, registry.runtimes);
  checkImage(spec);
  checkTls(system, spec);
  const nemeses = spec.nemesis.map((name) => lookUp('nemesis', name, registry.nemeses));
  const alone = nemeses.find((each) => each.alone);
  if (alone !== undefined && nemeses.length + (spec.schedule?.faults.length ?? 0) > 1) {
    throw new SpecError(`the nemesis ${alone.name} stands alone: leave other faults out`);
  }
  checkBudget(system, spec, nemeses);
  checkBalance(spec, workload, alone);
  if (readBalance(spec) === 'haproxy') checkHaproxy(system, spec);
  if (!system.services.includes(workload.service)) {
    throw new SpecError(
      `workload "${workload.name}" needs the service ${workload.service}, but ${system.name} offers ${system.services.join(', ')}: ${workloadsFor(system, registry)}`,
    );
  }
  const { hosts, deterministic } = capabilitiesOf(spec.runtime);
  if (system.kind === 'server' || system.kind === 'existing-cluster') checkPlace(system, spec);
  else if (!hosts.includes(system.kind)) {
    const choices = runtimesHosting(system.kind).join(', ');
    throw new SpecError(`${system.name} cannot run in the runtime ${spec.runtime}: choose the runtime ${choices}`);
  }
  if (spec.schedule?.steps !== undefined && !deterministic) {
    throw new SpecError('the steps of a schedule take the simulator: leave them out, or the runtime');
  }
  const service = registry.services.get(workload.service);
  if (service === undefined) throw new Error(`the registry has no service ${workload.service}`);
  const version = versionOf(system, spec, service.name);
  const versions = versionsOf({ ...version, system, service });
  const moments = system.kind === 'state-machine' ? (system.moments ?? []) : [];
  const roles = rolesOf(system, spec);
  const setting: Setting = {
    spec,
    nodeIds: nodeIdsOf(spec),
    moments,
    ...(roles.length === 0 ? {} : { roles }),
    ...(system.kind === 'server' ? { processes: processesOf(system, spec) } : {}),
    ...(versions === undefined ? {} : { versions }),
  };
  const parts = workload.create(setting);
  const scheduled = scheduledFaults(spec);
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
    throw new SpecError(`the workload ${workload.name} judges whole runs: leave the ops out of the schedule`);
  }
  const hindrances = hindrancesOf(spec, nemeses);
  return {
    ...setting,
    moments: [...new Set(created.flatMap((each) => each.moments ?? []))],
    ...version,
    ...(laterPromises.length === 0 ? {} : { laterPromises }),
    system,
    service,
    ...(parts.greeting === undefined ? {} : { greeting: parts.greeting }),
    generator:
      ops === undefined
        ? watched(parts.watch, wholeRun(spec, system, parts, packages, heal))
        : givenRun(ops, packages, heal),
    interrupted: heal,
    faults,
    nemeses: nemeses.filter((each) => hasNodesFor(each, spec)),
    hindrances,
    checkers: [
      ...parts.checkers,
      ...(ops === undefined ? recoveryOf(spec, system, parts.probes) : []),
      stats({ mustSucceed: system.kind === 'program' }),
      availabilityOf(spec, system),
      ...thresholdsOf(spec),
      ...vacuity([...nemeses.map((each, i) => askedOf(each, created[i]!)), ...(scheduled?.asked ?? [])], hindrances),
    ],
  };
}

/** Of a program no more is asked than that some client is served again, and nothing where there was no fault. */
function recoveryOf(spec: TestSpec, system: TestedSystem, probes: readonly Probe[]): readonly Checker[] {
  const { concurrency } = spec;
  if (system.kind !== 'program') return [recoveryChecker(spec, system, probes)];
  return hasFaults(spec) ? [recovery({ concurrency, recoveryMs: programRecoveryMs, ofOne: true })] : [];
}

const hasFaults = ({ nemesis, schedule }: TestSpec): boolean => nemesis.length > 0 || schedule !== undefined;

/** Real time is not exact: a busy machine may hold up what a target promises, so there it is only reported. */
export function availabilityOf(spec: TestSpec, system: TestedSystem | undefined): Checker {
  const { 'max-outage': outage, availability: share } = spec.options;
  return availability({
    nodeIds: countedNodesOf(spec),
    majority:
      system?.kind === 'state-machine' && capabilitiesOf(spec.runtime).virtualTime ? system.servesMajority : undefined,
    ...(share === undefined ? {} : { atLeast: share === 'total' ? 1 : Number(share) }),
    ...(outage === undefined ? {} : { outageMsMax: Number(outage) * 1000 }),
  });
}

/** What the user asks beyond correctness; none where nothing is asked. */
export function thresholdsOf({ options }: TestSpec): readonly Checker[] {
  const { 'min-ok': ok, 'max-latency': limits } = options;
  if (ok === undefined && limits === undefined) return [];
  const latencies = (limits?.split(',') ?? []).map((limit): LatencyLimit => {
    const [, name = '', ms] = /^(\w+(?:\.\d+)?)=(\d+)ms$/.exec(limit) ?? [];
    return { percentile: name === 'max' ? 100 : Number(name.slice(1)), msMax: Number(ms) };
  });
  const misfit = latencies.find(({ percentile, msMax }) => !(percentile > 0 && percentile <= 100 && msMax > 0));
  if (misfit !== undefined || (ok !== undefined && !(Number(ok) > 0 && Number(ok) <= 100))) {
    throw new SpecError(`min-ok must be a percentage, and max-latency limits such as p99=200ms, not ${ok ?? limits}`);
  }
  return [thresholds({ latencies, ...(ok === undefined ? {} : { okPercentMin: Number(ok) }) })];
}

const askedOf = ({ name, faults }: Nemesis, { moments = [], onlyAtMoments = false }: NemesisParts): AskedNemesis => ({
  name,
  faults,
  moments: onlyAtMoments ? moments.map((moment) => moment.name) : [],
});

/** Faults that were asked for must happen, or nothing was tested under them. */
function vacuity(nemeses: readonly AskedNemesis[], hindrances: readonly string[]): readonly Checker[] {
  if (nemeses.length === 0) return [];
  const check = (history: History): Verdict => {
    const verdict = faultsHappened(history, nemeses);
    return verdict.valid === true || hindrances.length === 0
      ? verdict
      : { ...verdict, reason: [verdict.reason, ...hindrances].join(': ') };
  };
  return [{ name: 'faults', check }];
}

function lookUp<Name extends string, Item>(kind: string, name: Name, items: ReadonlyMap<Name, Item>): Item {
  const item = items.get(name);
  if (item === undefined) throw new SpecError(unknownName(kind, name, items.keys()));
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
    throw new SpecError(`clients of the workload ${name} keep to their own node: leave --balance ${policy} out`);
  }
  if (alone !== undefined)
    throw new SpecError(`${alone.name} decides itself who is asked: leave --balance ${policy} out`);
}

/** Damage that the nodes cannot recover from is drawn only where it is asked for. */
function checkBudget({ name, ...system }: TestedSystem, spec: TestSpec, nemeses: readonly Nemesis[]): void {
  const given = spec.options['nemesis-budget'];
  const known = nemesisBudgets.find((budget) => budget === given);
  if (given !== undefined && known === undefined) {
    throw new SpecError(unknownName('nemesis budget', given, nemesisBudgets));
  }
  if (budgetOf(spec) === 'none') return;
  const add = 'add --nemesis-budget none to see what breaks';
  for (const { name: nemesis, damage } of nemeses) {
    if (damage === 'unnoticed') throw new SpecError(`no node can notice ${nemesis}: ${add}`);
    if (damage === 'noticed' && !('standsDamage' in system)) {
      throw new SpecError(`${name} cannot recover from the damage to disks that ${nemesis} does: ${add}`);
    }
  }
}

/** The node that a runtime of ours hosts; a container system has none. */
export function nodeSystemOf({ system }: Pick<Test, 'system'>): NodeSystem {
  if (system.kind === 'state-machine') return system;
  throw new Error(`${system.name} is no state machine that could be hosted`);
}

/** What containers are made of is said in vain where there are none. */
function checkImage({ runtime, options }: TestSpec): void {
  const [option] = ['image', 'dockerfile'].filter((name) => options[name] !== undefined);
  if (option === undefined || runtime === 'docker') return;
  throw new SpecError(`${option} is about containers, and the runtime is ${runtime}: choose the runtime docker`);
}

function checkTls(system: TestedSystem, { options: { tls } }: TestSpec): void {
  if (tls === undefined) return;
  if (tls !== 'true') throw new SpecError(`the option tls must be "true" or left out, not ${JSON.stringify(tls)}`);
  if (system.kind !== 'server') {
    throw new SpecError(`--tls is for real systems whose nodes ftest starts, and ${system.name} is none: leave it out`);
  }
  if (!system.tls) {
    throw new SpecError(
      `the target ${system.name} does not say how its nodes speak TLS: leave --tls out, or see docs/your-own.md`,
    );
  }
}

const placeWords: Readonly<Record<RuntimeName, string>> = {
  sim: 'in the simulator',
  process: 'as processes',
  docker: 'in containers',
  namespace: 'as processes',
  external: 'where it runs already',
};

/** Whether a third-party system can run where it is to run, with so many nodes. */
function checkPlace(system: OfKind<'server' | 'existing-cluster'>, { runtime, nodes, options }: TestSpec): void {
  const { name } = system;
  const runtimes = runtimesFor(system);
  const sizes = system.kind === 'existing-cluster' ? [system.nodes.length] : system.sizes;
  const hasImage = options.image !== undefined || options.dockerfile !== undefined;
  if (!runtimes.includes(runtime) && !(runtime === 'docker' && hasImage)) {
    const words = [...new Set(runtimes.map((each) => placeWords[each]))];
    if (runtime === 'process' && runtimes.includes('namespace')) {
      throw new SpecError(
        `in the runtime process all nodes share one network, and the plan of ${name} does not take the ports and the folder that it is given for each: docs/your-own.md says how, or add --runtime ${orList(runtimes)}`,
      );
    }
    throw new SpecError(
      `${name} runs ${words.join(' or ')} only, not in the runtime ${runtime}: add --runtime ${orList(runtimes)}`,
    );
  }
  if (sizes !== undefined && !sizes.includes(nodes)) {
    throw new SpecError(`${name} has ${sizes.join(' or ')} nodes, not ${nodes}`);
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
  if (system.kind === 'program') return programRun({ spec, load, faults, heal, workload, hasFaults: hasFaults(spec) });
  const underFaults = timeLimit(spec.timeLimitMs, anyInOrder(load, ...faults));
  return withRecovery([phase('faults'), underFaults, heal], spec, system, workload);
}

function loadOf(spec: TestSpec, { generator }: WorkloadParts): Generator {
  const inTime = spec.rate === 0 ? sleep(spec.timeLimitMs) : stagger(1000 / spec.rate, generator);
  const usual = hasTurns(spec) ? inTurn(generator) : inTime;
  const added = addedOps(spec);
  return added === undefined ? usual : anyInOrder(added, usual);
}

/** Under any order the steps say when clients ask; of a schedule, where it has such steps. */
const hasTurns = ({ nemesis, schedule }: TestSpec): boolean =>
  nemesis.includes('any-order') ||
  (schedule?.steps?.some(givesTurn) === true && schedule.faults.some((text) => text.endsWith(' any-order')));

/** These ops and the faults, and nothing else: no probes, and no final reads. */
const givenRun = (ops: Generator, packages: readonly NemesisParts[], heal: Generator): Generator =>
  phases(phase('faults'), anyInOrder(clients(ops), ...packages.map(({ generator }) => nemesis(generator))), heal);

/** Ends every fault, the packages in order. */
const healing = (packages: readonly NemesisParts[]): Generator =>
  nemesis(sequence(phase('heal'), ...packages.map(({ heal }) => heal)));

function checkNumbers(spec: TestSpec): void {
  whole('nodes', spec.nodes, 1, spec.program === undefined ? 99 : 1000);
  whole('concurrency', spec.concurrency, 1, 10_000);
  whole('seed', spec.seed, 0, 0xffffffff);
  // The lower bound is that of stagger's intervals.
  if (spec.rate !== 0 || spec.program === undefined) {
    within('rate', spec.rate, 0.0005, 1_000_000, 'ops per second');
  }
  within('time limit', spec.timeLimitMs, 1, 86_400_000, 'ms');
  within('op timeout', spec.opTimeoutMs, 1, 3_600_000, 'ms');
  within('nemesis interval', spec.nemesisIntervalMs, 1, 3_600_000, 'ms');
}

function whole(what: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  throw new SpecError(`${what} must be a whole number from ${min} to ${max}, not ${value}`);
}

function within(what: string, value: number, min: number, max: number, unit: string): void {
  if (value >= min && value <= max) return;
  throw new SpecError(`${what} must be from ${min} to ${max} ${unit}, not ${value}`);
}
