/** Runs a server target in the simulation. The harness drives it exactly as it drives a real cluster. */

import { dirname } from 'node:path';
import { readAudit } from '../../../../application/sql/audit-file.ts';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import {
  NodeNotReady,
  ProgramNotStarted,
  RuntimeFailed,
  SetUpFailed,
} from '../../../../harness/diagnostics/failures.ts';
import type { Execution, StartFailure } from '../../../../harness/results/execution.ts';
import { floodLimitOf } from '../../../../harness/results/flood.ts';
import { describeUnmodelled } from '../../../../harness/results/unmodelled.ts';
import type { Completion, Session } from '../../../../harness/run/interfaces.ts';
import { driveRealTime } from '../../../../harness/run/real-time-driver.ts';
import { startFailureOf } from '../../../../harness/run/start-up.ts';
import { FaultPeriod } from '../../../../harness/scenarios/fault-period.ts';
import { databaseOfNode } from '../../../../harness/systems/databases.ts';
import { mainPortOf, type ServerDefinition } from '../../../../harness/systems/server-definition.ts';
import { hostOfNode } from '../../../../harness/systems/stand-ins.ts';
import type { Op } from '../../../../history/op.ts';
import { Observer } from '../../../cluster/observer.ts';
import type { StackSystem } from '../../../compose/stack.ts';
import { PodCluster } from '../../../pods/cluster.ts';
import { withAudit } from '../../../scenarios/audit.ts';
import { SystemNodes } from '../../../servers/system-nodes.ts';
import { imageDigestsOf } from '../../linux/containers/container.ts';
import { diskPathOf } from '../../machine/files/paths.ts';
import { ConnectionEnd } from '../../machine/network/connection.ts';
import { sharedLocalhostOf } from '../../machine/network/shared-localhost.ts';
import { trafficOf } from '../../machine/network/traffic.ts';
import { unknownHostHints } from '../../machine/network/unknown-hosts.ts';
import { projectOf } from '../../machine/recording/file-names.ts';
import { StepRecorder } from '../../machine/recording/step-recorder.ts';
import { runAs } from '../../machine/running.ts';
import { unmodelledFeaturesOf } from '../../machine/unmodelled.ts';
import type { World } from '../../machine/world.ts';
import { driverTimeOf } from '../driver-time.ts';
import { SimulatedStackNodes } from '../stacks/stack-nodes.ts';
import { Boot } from './boot.ts';
import { ClusterWatcher } from './cluster-watcher.ts';
import { FloodMeter } from './flood-meter.ts';
import { frozenNodesOf } from './frozen-nodes.ts';
import { imitationWarnings } from './imitations.ts';
import { intervenerOf } from './interventions.ts';
import { SimulatedMachines } from './machines.ts';
import { beginCensus } from './place-census.ts';
import { listeningHints, missingServerHints } from './port-hints.ts';
import type { DrivenTest } from './simulation-driver.ts';
import { siteTriggersOf } from './site-triggers.ts';
import { SiteWatcher } from './site-watcher.ts';

export async function runServers(session: Session, system: ServerDefinition, world: World): Promise<Execution> {
  const { test, journal, signal } = session;
  const observer = new Observer(journal);
  const { config } = test.spec;
  world.stateOf(projectOf).folder = runAs(undefined, () =>
    diskPathOf(process.cwd(), config === undefined ? '.' : dirname(config)),
  );
  const boot = new Boot(world, test);
  const machines = new SimulatedMachines(world, test, system, boot);
  const hosting =
    system.stack === undefined
      ? new SystemNodes(system, test, machines)
      : new SimulatedStackNodes(system as StackSystem, test, machines, observer, signal!);
  const cluster = new PodCluster(test, machines, hosting, observer);
  const traffic = world.stateOf(trafficOf);
  const siteTriggers = siteTriggersOf(cluster.triggers);
  const sites = new SiteWatcher({
    nodeIds: test.nodeIds,
    watchedIds: test.nodeIds.filter((id) => !databaseOfNode(system, id)),
    standInIds: test.nodeIds.filter((id) => hosting.isStandIn(id)),
    separatesIncarnations: test.scenario === undefined,
    records: journal.visited !== undefined,
    onVisit(program, visit) {
      if (cluster.triggers.watchesSites) siteTriggers.visited(program, visit);
      if (!program.isAlive) traffic.recorder?.halted(program);
    },
  });
  const { driver }: DrivenTest = test;
  const { intervention } = test.spec;
  const intervener =
    intervention &&
    intervenerOf(intervention, {
      world,
      holds: hosting.holds,
      invoke: (op) => cluster.invoke(op),
    });
  const watcher = cluster.leaders.replicas.length > 1 ? new ClusterWatcher(cluster) : undefined;
  traffic.onSent = watcher?.sent;
  const listeners = [sites, intervener, watcher].filter((each) => each !== undefined);
  const isTraced = journal.programSteps !== undefined || driver?.isTraced === true;
  if (isTraced || journal.visited !== undefined || cluster.triggers.watchesSites)
    traffic.recorder = new StepRecorder(world, {
      isTraced,
      isScenario: test.scenario !== undefined,
      isDriven: driver !== undefined,
      listeners,
    });
  world.onTimer = (program, delayMs) => {
    const { recorder } = traffic;
    if (journal.visited && recorder?.hasBegun && program !== world.harness)
      sites.timerFired(program, delayMs, recorder.timeOf(program));
  };
  try {
    const startFailure = await start(cluster, hosting, session, system, world, boot);
    if (startFailure !== undefined) return { duration: 0, ...observer.observed(), ...traffic.observed(), startFailure };
    if (session.startsWithout !== undefined) return { duration: 0, ...observer.observed() };
    boot.ready();
    const endCensus = journal.census && beginCensus(world, test.nodeIds);
    const audit = runAs(undefined, () => readAudit(test.spec));
    const period = new FaultPeriod();
    const record = (op: Op): void => {
      if (test.scenario !== undefined) period.record(op);
      sites.recorded(op);
      journal.record(op);
    };
    const untilThawed = (node: string) => world.stateOf(frozenNodesOf).untilThawed(node);
    const meter = audit === undefined ? floodMeterOf(test, system, world, cluster) : undefined;
    const driven = await withAudit({ test, signal, untilThawed }, audit, hosting.namedNodes, observer, (onOp) => {
      observer.begin();
      world.historyStartNs = world.now;
      if (driver === undefined) traffic.begin(test.nodeIds, journal.messagesFromMs);
      const decider = session.begin(cluster);
      return driveRealTime({
        decider: meter?.watch(decider) ?? decider,
        journal: { ...journal, record },
        signal,
        ...driverTimeOf(world),
        triggers: cluster.triggers,
        invoke(op) {
          onOp();
          const skipped = intervener?.skip(op);
          if (skipped !== undefined) return boot.invoke(op, async () => skipped);
          const perform = (): Promise<Completion> => traffic.during(op, () => cluster.invoke(op, signal));
          return siteTriggers.invoke(op, () => boot.invoke(op, perform));
        },
      });
    });
    const holds = hosting.holds.conclude();
    const flood = meter?.flood;
    const { remarks = [], ...hosted } = flood ? { ...hosting.observedSoFar(), flood } : await hosting.observed();
    cluster.check();
    const images = world.stateOf(imageDigestsOf);
    return {
      ...driven,
      ...holds,
      ...observer.observed(),
      ...hosted,
      ...(images.size > 0 && { images: Object.fromEntries(images) }),
      ...traffic.observed(),
      ...(journal.visited && { sites: sites.sitesBetween(period.startNs, period.endNs ?? Number.POSITIVE_INFINITY) }),
      ...(journal.visited && { fileOperations: sites.fileOperations }),
      ...(endCensus && { census: endCensus() }),
      ...(journal.visited && watcher && { behaviour: watcher.behaviour }),
      cost: { ...boot.cost, ...(hosting.scenarioActivity?.hasFixedPrepare && { hasFixedPrepare: true }) },
      halfOpenConnections: ConnectionEnd.halfOpenIn(world).filter(({ from }) => test.nodeIds.includes(from)),
      remarks: [
        ...remarks,
        ...missingServerHints(world, system),
        ...unknownHostHints(world),
        ...imitationWarnings(world),
      ],
      servers: hosting.servers.filter(({ version }) => version !== null),
      thrownErrors: hosting.thrownErrors,
      exits: hosting.exits,
    };
  } finally {
    traffic.recorder?.stop();
    cluster.stop();
  }
}

/** The work of an application cannot be compared with its ops, because a scenario or a test command may do any amount of it. */
function floodMeterOf(
  { spec, scenario, driver, nodeIds }: DrivenTest,
  { stack, clusterFile }: ServerDefinition,
  world: World,
  cluster: PodCluster,
): FloodMeter | undefined {
  const limit = floodLimitOf(spec);
  const isApplication = (scenario ?? driver) !== undefined || (stack !== undefined && clusterFile === undefined);
  if (limit === 0 || isApplication) return undefined;
  const logOf = (node: string): readonly string[] => cluster.lastLinesOf(node);
  return new FloodMeter(world, { nodeIds, logOf, wake: () => cluster.triggers.react() }, limit);
}

/** Starts the nodes. A failure gets hints from the simulated network, and is thrown unless a copy of the node may have caused it. */
async function start(
  cluster: PodCluster,
  hosting: SystemNodes,
  session: Session,
  system: ServerDefinition,
  world: World,
  boot: Boot,
): Promise<StartFailure | undefined> {
  const { nodeIds, driver }: DrivenTest = session.test;
  const onDatabasesReady = (): void => {
    if (session.tracesStart) world.stateOf(trafficOf).begin(nodeIds, undefined);
  };
  const beforeSetUp = (): Promise<void> => {
    world.stateOf(sharedLocalhostOf).hasStarted = nodeIds.every((id) => cluster.stateOf(id) === 'running');
    return boot.settle();
  };
  try {
    await cluster.start({ without: session.startsWithout, onDatabasesReady, beforeSetUp });
    return undefined;
  } catch (error) {
    const isSetUpError = error instanceof SpecError && error.cause instanceof SetUpFailed;
    if (!(error instanceof RuntimeFailed || isSetUpError)) throw error;
    const [listening = []] = nodeIds
      .filter(
        (id) => hostOfNode(system, id) === undefined && !(system.stack && system.clientPortsOf?.(id).length === 0),
      )
      .map((id) => listeningHints(world, id, mainPortOf(system, id), system.clusterFile))
      .filter((hints) => hints.length > 0);
    const unmodelled = describeUnmodelled(world.stateOf(unmodelledFeaturesOf).all);
    error.message = [
      error.message,
      ...listening,
      ...startLineHints(error, system),
      ...hosting.checkFiles(),
      ...missingServerHints(world, system),
      ...unknownHostHints(world),
      ...unmodelled,
    ].join('\n');
    if (!(error instanceof RuntimeFailed)) throw error;
    const start = error instanceof NodeNotReady ? driver?.explainFailedStart(world, error.node, system) : undefined;
    if (start !== undefined) throw new ProgramNotStarted(error.message, { start });
    return startFailureOf(error, session);
  }
}

function startLineHints(error: Error, { clusterFile, stack }: ServerDefinition): readonly string[] {
  if (clusterFile === undefined || stack !== undefined || !(error instanceof NodeNotReady)) return [];
  return [
    `Check the start line in ${clusterFile}. If a node first needs a folder or another step, add "prepare: COMMAND".`,
  ];
}
