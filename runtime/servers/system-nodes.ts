/** Hosts the nodes of a third-party system, using the target's plans, callbacks, and clients. */

import { setTimeout as sleep } from 'node:timers/promises';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { balanceOf, specOptions } from '../../harness/options/spec-options.ts';
import type { Test } from '../../harness/parts/test.ts';
import { requestLog } from '../../harness/recording/program-steps.ts';
import { assertionsToStderr } from '../../harness/results/assertions.ts';
import type { Execution, NodeExit, Server } from '../../harness/results/execution.ts';
import { dependenciesOf } from '../../harness/results/node-exits.ts';
import type { Completion } from '../../harness/run/interfaces.ts';
import { isClusterMember } from '../../harness/run/start-up.ts';
import { commandWorkload, type Scenario } from '../../harness/scenarios/scenario.ts';
import { registerCommand, registerEnvironment, withSecretsMasked } from '../../harness/secrets/secrets.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { type Fault, isClockFault } from '../../harness/spec/fault.ts';
import { withNamedImage, withUnpackedImage } from '../../harness/systems/container-settings.ts';
import { databaseOf, superuserUrlOf, urlOf, urlsOf } from '../../harness/systems/databases.ts';
import { haproxyId } from '../../harness/systems/haproxy.ts';
import { sharesLocalhost } from '../../harness/systems/localhost.ts';
import { absoluteProgramDirOf, withProgramDir } from '../../harness/systems/program-dir.ts';
import { type Reach, reachAmong } from '../../harness/systems/reach.ts';
import { roleOf } from '../../harness/systems/roles.ts';
import {
  clientsFindNodes,
  defaultDataFolder,
  type Endpoint,
  identityPorts,
  type Member,
  type NodePlan,
  type Placement,
  type PlanInput,
  recoveryMsOf,
  type ServerDefinition,
} from '../../harness/systems/server-definition.ts';
import { hasTriggerOn } from '../../harness/systems/server-triggers.ts';
import { testCommands } from '../../harness/systems/stack.ts';
import { hostOfNode } from '../../harness/systems/stand-ins.ts';
import { tlsFilesBeside, usesTls } from '../../harness/systems/tls.ts';
import { checkPlan } from '../../harness/systems/validate-target.ts';
import type { Op } from '../../history/op.ts';
import type { NamedNode } from '../cluster/addresses.ts';
import { machineNs } from '../cluster/observer.ts';
import { settledOf } from '../cluster/settle.ts';
import { Holds } from '../holds/holds.ts';
import { settleAll, unlessAborted } from '../interruption.ts';
import type { MembershipFault } from '../operator.ts';
import type { Attach } from '../os/shell.ts';
import type { StartClient } from '../os/start-client.ts';
import type { ClusterParts, Hosting, Proxies } from '../pods/hosting.ts';
import type { ClusterCallbacks, PodNode } from '../pods/node.ts';
import type { Pod } from '../pods/pod.ts';
import { needsProxy } from '../refusals.ts';
import { ClockJumps } from '../scenarios/clock-jumps.ts';
import { ScenarioRunner } from '../scenarios/runner.ts';
import { RealScope, type ScenarioScope } from '../scenarios/scope.ts';
import { CommandScenario } from '../user-tests/command-scenario.ts';
import { withSharedSecrets } from '../user-tests/shared-secrets.ts';
import { type Certificates, credentialFilesOf, makeCertificates } from './certificates.ts';
import { ClientCommand, clientLog } from './client-command.ts';
import { CronNodes, cronPlanOf } from './cron-nodes.ts';
import { bypassClosedPorts, DelayProxies } from './delay-proxies.ts';
import { observeDigests } from './digests.ts';
import { checkEpisode, describeFailedChecks, type EpisodeCheck } from './episode-check.ts';
import { FirstStarts } from './first-starts.ts';
import { haproxyPorts, makeHaproxy } from './haproxy.ts';
import { withoutInitialFiles } from './planned-files.ts';
import type { DriverReport, RunDriver } from './run-driver.ts';
import { serversOf } from './server-versions.ts';
import { StartRetries } from './start-retries.ts';
import { setUp } from './system-answers.ts';
import { SystemClients } from './system-clients.ts';
import { manageMembers, type SystemMembers } from './system-members.ts';
import { SystemNode, type SystemSandbox } from './system-node.ts';
import { SystemOperations } from './system-operations.ts';

/** The operations that depend on the runtime. */
export interface SystemMaker {
  /**
   * Prepares a node's sandbox in its pod's network. Aborting `signal` cancels the wait for slow steps.
   *
   * @param needsClock Whether to fake the node's clock, if the plan supports that.
   */
  sandboxOf(id: string, plan: NodePlan, needsClock: boolean, signal: AbortSignal): Promise<SystemSandbox>;
  /** Overrides a node's placement if the nodes share one network and file system. */
  placeOf?(id: string, members: readonly Member[]): Pick<Placement, 'ports' | 'folder' | 'members'>;
  /** Starts `runDelayProxy` in a pod's network, as the group `proxyGroupId`, and attaches to it. */
  proxyIn(id: string): Attach;
  /** Replaces the proxies in the pods, if the runtime's network already forwards every connection. */
  readonly proxies?: Proxies | undefined;
  /** Starts the process of `--client` or `--test`. */
  readonly startClient: StartClient;
  /** Replaces the scope of a scenario in real time. */
  readonly scenarioScope?: ScenarioScope;
  /** Replaces the direct call to openssl. */
  readonly makeCertificates?: typeof makeCertificates;
}

type NodePlacement = Omit<Placement, 'options' | 'urls'>;

export class SystemNodes implements Hosting {
  readonly network: Hosting['network'];
  readonly exits: NodeExit[] = [];
  readonly holds: Holds;
  balancer: SystemNode | undefined;
  operations: SystemOperations | undefined;
  proxies: Proxies | undefined;
  readonly #system: ServerDefinition;
  readonly #test: Test;
  readonly #driver: RunDriver | undefined;
  readonly #maker: SystemMaker;
  readonly #clients: SystemClients;
  readonly #command: ClientCommand | undefined;
  readonly #placements = new Map<string, NodePlacement>();
  /** The test that each upgraded node now follows. */
  readonly #tests = new Map<string, Test>();
  /** For each node that has rejoined, the number of times and the members at its last join. */
  readonly #joined = new Map<string, { readonly times: number; readonly ids: readonly string[] }>();
  readonly #clockJumps = new ClockJumps();
  readonly #cron = new CronNodes((id, line) => this.#callbacks?.log({ id }, line));
  /** The variables in each node's first plan. */
  readonly #environments = new Map<string, NodePlan['environment']>();
  readonly #startRetries: StartRetries;
  #firstStarts: FirstStarts | undefined;
  #scenario: ScenarioRunner | undefined;
  #driverReport: DriverReport | undefined;
  #certificates: Certificates | undefined;
  #members: SystemMembers | undefined;
  #callbacks: ClusterCallbacks | undefined;
  #nodes: readonly SystemNode[] = [];
  #endpoints: readonly Endpoint[] = [];
  #reach: Reach = reachAmong([]);
  #endBypass: (() => Promise<void>) | undefined;
  readonly #closing = new AbortController();
  #begunNs = 0;
  /** The digests with which the check of an episode has failed. */
  readonly #episodeChecks: EpisodeCheck[] = [];

  constructor(system: ServerDefinition, test: Test & { readonly driver?: RunDriver }, maker: SystemMaker) {
    const { service, spec, targetOptions } = test;
    this.#command = ClientCommand.of(test, (line) => this.#callbacks?.log({ id: clientLog }, line), maker.startClient);
    const needsClient = this.#command === undefined && test.scenario === undefined && service.name !== testCommands;
    if (needsClient && system.clients[service.name] === undefined) {
      throw SpecError.invalidDefinition(`${system.name} lists the service ${service.name} but has no client for it`);
    }
    this.network = { ports: system.clientPorts };
    this.holds = new Holds(test, (line) => this.#callbacks?.log({ id: requestLog }, line));
    this.#system = system;
    this.#test = test;
    this.#driver = test.driver;
    this.#maker = maker;
    this.#startRetries = new StartRetries(system.retriesStarts === true);
    this.#clients = new SystemClients({
      name: system.name,
      service: service.name,
      isCustom: service.isCustom,
      open: (setting) => {
        const endpoints = setting.endpoint === this.balancer?.endpoint ? [setting.endpoint] : this.#endpoints;
        const fullSetting = { ...setting, endpoints, reach: this.#reach, prefix: '' };
        return this.#command?.open(fullSetting, this.namedNodes) ?? system.clients[service.name]!(fullSetting);
      },
      targetOptions,
      opTimeoutMs: spec.opTimeoutMs,
      isRead: (f) => service.isRead(f),
    });
  }

  /** Aborts when the run ends. */
  protected get closed(): AbortSignal {
    return this.#closing.signal;
  }

  get sendsToDownNodes(): boolean {
    return clientsFindNodes(this.#system) || this.#test.scenario !== undefined;
  }

  get namedNodes(): readonly NamedNode[] {
    return this.#nodes.map(({ endpoint }) => {
      const database = databaseOf(this.#system, endpoint.role);
      if (database === undefined) return endpoint;
      const { host, ports } = endpoint;
      return {
        ...endpoint,
        url: urlOf(database, host, ports),
        superuserUrl: superuserUrlOf(database, host, ports),
      };
    });
  }

  startsFirst(id: string): boolean {
    return this.isStandIn(id) || databaseOf(this.#system, roleOf(id, this.#test.roles).role) !== undefined;
  }

  untilStartable(id: string, omitted: readonly string[]): Promise<void> | undefined {
    return this.#firstStarts?.untilStartable(id, omitted);
  }

  retriesFirstStart(node: PodNode, code: number): boolean {
    return this.#firstStarts?.handleExit(node as SystemNode, code) ?? false;
  }

  untilRetried(): Promise<void> | undefined {
    return this.#firstStarts?.untilRetried();
  }

  isStandIn(id: string): boolean {
    return hostOfNode(this.#system, id) !== undefined;
  }

  get startsCold(): boolean {
    return specOptions(this.#test.spec).coldStart === true;
  }

  hostNames(id: string): readonly string[] {
    const host = hostOfNode(this.#system, id);
    return host === undefined ? (this.#system.hostNames?.(id) ?? []) : [host];
  }

  async create(parts: ClusterParts): Promise<readonly PodNode[]> {
    const ports = identityPorts(this.#system);
    const { roles } = this.#test;
    const members = [...parts.pods].map(([id, { address }]) => ({ id, address, ports, ...roleOf(id, roles) }));
    await this.#createTlsAndBalancer(parts, members);
    // Start the proxies before the nodes, because only new connections are redirected.
    const needsProxies = this.holds.needsGates || (this.#test.faults?.some(needsProxy) ?? false);
    this.proxies = this.#maker.proxies ?? (needsProxies ? await this.#startProxies(parts) : undefined);
    if (this.holds.needsGates)
      await this.holds.install((options) => this.proxies!.installGates!(options), this.#driver?.gates);
    if (needsProxies && this.#system.stack && this.#maker.proxies === undefined) {
      this.#endBypass = await bypassClosedPorts([...parts.pods.values()], this.#system.peerPorts, this.#closing.signal);
    }
    this.#nodes = await settleAll(
      members.map((member) =>
        this.#createNode(parts, {
          ...member,
          members,
          folder: defaultDataFolder,
          ...this.#maker.placeOf?.(member.id, members),
        }).catch((error) => {
          // Stop the other nodes from waiting for their images.
          this.#closing.abort();
          throw error;
        }),
      ),
    );
    this.#firstStarts = new FirstStarts({
      nodes: this.#nodes,
      members: this.#nodes.filter(({ id }) => isClusterMember(this.#test, id)),
      signal: this.#closing.signal,
      fail: (error) => parts.callbacks.fail(error),
    });
    if (this.#system.cron !== undefined) await this.#createCronNodes(parts);
    // The peers of a cluster mostly speak protocols of their own.
    if (this.#system.stack || this.#system.databases || this.holds.needsGates)
      await this.proxies?.logRequests?.((line) => parts.callbacks.log({ id: requestLog }, line));
    // Only the services that clients call have published ports.
    const isListed = ({ id }: SystemNode): boolean =>
      this.#system.stack ? this.#system.clientPortsOf?.(id).length !== 0 : !this.startsFirst(id);
    this.#endpoints = this.#nodes.filter(isListed).map(({ endpoint }) => endpoint);
    const reachable = this.balancer === undefined ? this.#endpoints : [...this.#endpoints, this.balancer.endpoint];
    this.#reach = reachAmong(reachable, (id) => (id === haproxyId ? [] : this.hostNames(id)));
    const { membership, operations = [] } = this.#system;
    this.operations = new SystemOperations(operations, this.#nodes);
    this.#callbacks = parts.callbacks;
    if (membership !== undefined) {
      this.#members = manageMembers(membership, this.#nodes, (node, ids) => this.#startJoined(node, ids));
    }
    return this.#nodes;
  }

  /** Creates the certificates and HAProxy, if the test uses them. */
  async #createTlsAndBalancer({ auxiliaryPod, callbacks }: ClusterParts, members: readonly Member[]): Promise<void> {
    const [system, test] = [this.#system, this.#test];
    const pod = balanceOf(test.spec) === 'haproxy' ? await auxiliaryPod(haproxyId, haproxyPorts(system)) : undefined;
    // A client verifies the address that it dialed, so the nodes' certificates must include HAProxy's.
    const shared = pod === undefined ? [] : [haproxyId, pod.address];
    const hosts = members.map(({ id, address }) => [id, [address, ...this.hostNames(id), ...shared]] as const);
    const certificates = usesTls(test.spec)
      ? await (this.#maker.makeCertificates ?? makeCertificates)(new Map(hosts))
      : undefined;
    this.#certificates = certificates;
    if (pod === undefined) return;
    const sandboxOf = (plan: NodePlan) => this.#maker.sandboxOf(haproxyId, plan, false, this.#closing.signal);
    this.balancer = await makeHaproxy({ system, test, members, pod, certificates, callbacks, sandboxOf });
  }

  async #createCronNodes({ auxiliaryPod }: ClusterParts): Promise<void> {
    if (this.#driver === undefined || !capabilitiesOf(this.#test.spec.runtime).virtualTime) return;
    for (const [name, { command, role }] of Object.entries(this.#system.cron ?? {})) {
      const placement = [...this.#placements.values()].find((each) => role === undefined || each.role === role);
      if (placement === undefined)
        throw SpecError.invalidDefinition(`the cron command ${name} needs the role ${role}, which this run lacks`);
      const plan = cronPlanOf(this.#planOf(placement, this.#test), command);
      registerCommand(command);
      await this.#cron.add(name, async (id) => {
        await auxiliaryPod(id, []);
        const { sandbox } = await this.#maker.sandboxOf(id, plan, false, this.#closing.signal);
        return sandbox;
      });
    }
  }

  async setUp(): Promise<void> {
    await this.#endBypass?.();
    await this.untilRetried();
    if (this.#firstStarts) this.#firstStarts.hasBegunSetUp = true;
    const logOf = (id: string): readonly string[] => this.#nodes.find((node) => node.id === id)?.lastLines ?? [];
    await unlessAborted(setUp(this.#system, this.#endpoints, this.#test, logOf), this.#closing.signal);
    const { formationMs } = specOptions(this.#test.spec);
    if (formationMs !== undefined) await sleep(formationMs, undefined, { signal: this.#closing.signal });
    await this.untilRetried();
    await Promise.all(this.#nodes.map((node) => node.queryVersion()));
    // Persist the initial state, because power failures should test only later writes.
    await Promise.all(this.#nodes.map((node) => node.syncFiles()));
    await this.balancer?.start();
    this.#begunNs = machineNs();
    const { scenario, spec } = this.#test;
    // Scenarios and explicit ops have no time limit.
    this.holds.beginSchedule(scenario || spec.schedule?.ops ? undefined : spec.timeLimitMs);
  }

  get settled(): (() => Promise<boolean>) | undefined {
    return settledOf(this.#system, this.#endpoints, this.#test.targetOptions);
  }

  get thrownErrors(): readonly string[] {
    return [...this.#clients.thrownErrors];
  }

  get scenarioActivity(): Execution['scenario'] {
    return this.#scenario && { ...this.#scenario.activity, trial: this.#driverReport };
  }

  get servers(): readonly Server[] {
    return serversOf(this.#nodes.flatMap(({ versions }) => versions));
  }

  get preparedDatabases(): Pick<Execution, 'databases' | 'databaseWarnings'> {
    const databases = this.#nodes.flatMap(({ id, prepared }) => (prepared ? { node: id, ...prepared.origin } : []));
    const databaseWarnings = this.#nodes.flatMap(({ prepared }) => prepared?.warnings ?? []);
    return databases.length === 0 ? {} : { databases: withSecretsMasked(databases), databaseWarnings };
  }

  /** Warnings about the data that the nodes did not get from ftest, or have left behind. */
  checkFiles(): readonly string[] {
    return [...new Set(this.#nodes.flatMap((node) => node.checkFiles()))];
  }

  async observed(): Promise<Partial<Execution>> {
    const recoveryMs = recoveryMsOf(this.#test.system);
    for (const exit of await this.#startRetries.permanentExits(this.#nodes, recoveryMs, this.#closing.signal))
      this.exits[this.exits.indexOf(exit)] = { ...exit, retry: { ...exit.retry!, isPermanent: true } };
    return this.observedSoFar(this.#divergence ?? (await this.#compareReplicas()));
  }

  get #divergence(): Partial<Execution> | undefined {
    return this.#episodeChecks.find(({ outcome }) => outcome === 'diverged')?.comparison;
  }

  /** Like `observed`, but sends no request, and does not wait. */
  observedSoFar(comparison = this.#divergence ?? {}): Partial<Execution> {
    const nodeWarnings = [...(this.#firstStarts?.warnings ?? []), ...this.checkFiles()];
    const remarks = [...(comparison.remarks ?? []), ...describeFailedChecks(this.#episodeChecks)];
    const termPolls = this.#nodes
      .flatMap((node) => node.termPolls)
      .sort((a, b) => a.time - b.time)
      .map((poll) => ({ ...poll, time: Math.max(0, poll.time - this.#begunNs) }));
    return {
      scenario: this.scenarioActivity,
      ...this.preparedDatabases,
      ...(nodeWarnings.length > 0 && { nodeWarnings }),
      ...(this.#system.raftTerms && { termPolls }),
      ...comparison,
      ...(remarks.length > 0 && { remarks }),
    };
  }

  async checkEpisode(withinMs: number, isOver: () => boolean): Promise<EpisodeCheck['outcome']> {
    const system = { hasSettled: this.settled, compare: () => this.#compareReplicas(), isOver };
    const check = await checkEpisode(system, withinMs);
    this.#episodeChecks.push(check);
    return check.outcome;
  }

  #compareReplicas(): Promise<Partial<Execution>> {
    const replicas = this.#nodes.filter(({ id }) => !this.startsFirst(id));
    return observeDigests(this.#system, this.#nodes, replicas, this.settled);
  }

  request(op: Op, node: PodNode): Promise<Completion> {
    const { scenario } = this.#test;
    if (scenario === undefined) return this.#clients.invoke(op, (node as SystemNode).endpoint);
    this.#scenario ??= this.#runnerOf(scenario);
    return this.#scenario.invoke(op);
  }

  #runnerOf(scenario: Scenario): ScenarioRunner {
    const { scenarioScope: scope = new RealScope() } = this.#maker;
    const parts = { test: this.#test, scenario, nodes: this.namedNodes, holds: this.holds, scope };
    const options = { ...parts, clockJumps: this.#clockJumps, signal: this.#closing.signal };
    const running = { ...parts, system: this.#system, startClient: this.#testStarter() };
    const driver = this.#driver;
    if (driver !== undefined) {
      const serverOf = (id: string): SystemNode => this.#nodes.find((node) => node.id === id)!;
      const drive: Scenario = async (context) => {
        this.#driverReport = await driver.drive({ ...running, context, serverOf, cron: this.#cron });
      };
      return new ScenarioRunner({ ...options, scenario: drive });
    }
    const { test: command } = specOptions(this.#test.spec);
    const log = (line: string): void => this.#callbacks?.log({ id: commandWorkload }, line);
    const runner: ScenarioRunner = new ScenarioRunner({
      ...options,
      ...(command !== undefined && {
        scenario: (context) =>
          new CommandScenario({ ...running, context, log, nowNs: () => runner.nowNs }).run(command),
      }),
      onCounts: this.#callbacks?.counted,
    });
    return runner;
  }

  /** A test command shares the secrets of the first node that has clients. In the simulator, it inherits no variables. */
  #testStarter(): StartClient {
    const { roles, spec } = this.#test;
    const id = roles?.find(({ hasClients }) => hasClients)?.nodes[0] ?? this.#nodes[0]?.id ?? '';
    const inherited = capabilitiesOf(spec.runtime).virtualTime ? {} : process.env;
    return withSharedSecrets(this.#maker.startClient, this.#environments.get(id) ?? {}, inherited);
  }

  faultBegins(fault: Fault): void {
    this.#clockJumps.record(fault);
    this.#startRetries.faultBegins();
    this.#command?.faultBegins();
    for (const { standIn } of fault.f === 'end-operations' ? this.namedNodes : [])
      if (standIn) standIn.refusal = undefined;
  }

  /** Records the crash and lets the run continue. A checker decides whether it is a violation. */
  crashed(node: PodNode, code: number): void {
    const { id, lastLines: log } = node;
    const exit = { time: machineNs() - this.#begunNs, node: id, code, log };
    const retried = isClusterMember(this.#test, id) ? this.#startRetries.retry(node as SystemNode, exit) : undefined;
    this.exits.push(retried ?? exit);
    if (retried === undefined) (node as SystemNode).restartIfConfigured();
  }

  served(node: PodNode): void {
    // Otherwise the client may have used another node.
    if (node.up && !this.sendsToDownNodes) (node as SystemNode).progress = 'served';
  }

  close(): void {
    this.holds.close();
    this.#members?.close();
    void this.operations?.end();
    this.#closing.abort();
    for (const node of this.#nodes) node.retire();
    this.balancer?.retire();
    this.#clients.close();
    this.#command?.close();
  }

  #startProxies({ pods, callbacks, passes }: ClusterParts): Promise<Proxies> {
    return DelayProxies.start({
      pods,
      peerPorts: this.#system.peerPorts,
      proxyIn: (id) => this.#maker.proxyIn(id),
      passes,
      onExit: (id) => callbacks.fail(new RuntimeFailed(`the delay proxy of ${id} exited`)),
    });
  }

  changeMembers(fault: MembershipFault): void {
    this.#members?.apply(fault).catch((error) => this.#callbacks?.fail(error));
  }

  async #startJoined(node: SystemNode, ids: readonly string[]): Promise<void> {
    this.#joined.set(node.id, { times: (this.#joined.get(node.id)?.times ?? 0) + 1, ids });
    node.hasBeenReady = false;
    await node.switchToPlan(this.#planOf(this.#placementOf(node), this.#tests.get(node.id) ?? this.#test));
    await node.start();
  }

  #placementOf({ id }: PodNode): NodePlacement {
    const placement = this.#placements.get(id) as NodePlacement;
    const joined = this.#joined.get(id);
    if (joined === undefined) return placement;
    const members = placement.members.filter((member) => joined.ids.includes(member.id));
    return { ...placement, members, joined: joined.times };
  }

  /** Upgrades a node, without rewriting the files that are marked `once`. */
  async upgrade(node: PodNode, test: Test): Promise<void> {
    this.#tests.set(node.id, test);
    await (node as SystemNode).switchToPlan(withoutInitialFiles(this.#planOf(this.#placementOf(node), test)));
  }

  #planOf(placement: NodePlacement, { spec, targetOptions }: Test): NodePlan {
    const credentials = this.#certificates?.nodes.get(placement.id);
    const tls = tlsFilesBeside(placement.folder);
    const fullSetting = {
      ...placement,
      ...(credentials && { tls }),
      ...absoluteProgramDirOf(spec),
      ...(spec.runtime === 'sim' && { isSimulated: true as const }),
      ...(spec.runtime === 'docker' && { isInDocker: true as const }),
      ...this.#driver?.placementOf(placement.role),
      options: targetOptions,
      urls: urlsOf(this.#system, placement.members),
    };
    const planned = this.#system.plan(fullSetting);
    // Compose has validated a stack.
    if (this.#system.stack === undefined) checkPlan(this.#system.name, planned);
    registerSecretsOf(planned);
    // The options that select a release apply to the target's own nodes, not to its databases.
    const isOwn = databaseOf(this.#system, placement.role) === undefined;
    const imaged = withUnpackedImage(isOwn ? withNamedImage(planned, spec) : planned, this.#system.images);
    const plan = isOwn ? withProgramDir(this.#withVariables(imaged, fullSetting), fullSetting.programDir) : imaged;
    const files = credentials && { ...plan.files, ...credentialFilesOf(tls, credentials) };
    const environment = { ...plan.environment, ...assertionsToStderr };
    return { ...plan, environment, ...(files && { files }) };
  }

  async #createNode({ pods, callbacks }: ClusterParts, placement: NodePlacement): Promise<SystemNode> {
    const { id, role } = placement;
    this.#placements.set(id, placement);
    const plan = this.#planOf(placement, this.#test);
    this.#environments.set(id, plan.environment);
    const needsClock = this.#test.faults?.some(isClockFault) ?? false;
    const sandbox = await this.#maker.sandboxOf(id, plan, needsClock, this.#closing.signal);
    const restarts = plan.restart === 'always' || dependenciesOf(this.#test, id).length > 0;
    const tls = this.#certificates?.client;
    const hasStatusTrigger = hasTriggerOn('status', this.#test.triggers);
    const options = { id, role, pod: pods.get(id) as Pod, restarts, hasStatusTrigger, ...(tls && { tls }), ...sandbox };
    // The servers of other targets, and the entry scripts of images, may use other ports for a long time.
    const hasPlainPorts = (this.#system.fixedPorts || sharesLocalhost(this.#system, this.#test.nodeIds)) && !plan.image;
    const listeningPorts = hasPlainPorts ? sandbox.listeningPorts : undefined;
    const readiness = { plan, readyInLog: plan.readyInLog, isWorker: this.#isWorker(placement), listeningPorts };
    return new SystemNode(this.#system.watcherOf?.(role) ?? this.#system, { ...options, ...readiness }, callbacks);
  }

  /** Adds the target's defaults to the plan of one of its own nodes, unless a driver chooses the variables. */
  #withVariables(plan: NodePlan, input: PlanInput): NodePlan {
    const { defaultEnvironment } = this.#system;
    registerEnvironment(defaultEnvironment);
    const adjusted = this.#driver?.adjustPlan(plan, input, this.#system);
    return adjusted ?? { ...plan, environment: { ...defaultEnvironment, ...plan.environment } };
  }

  #isWorker({ id, role }: NodePlacement): boolean {
    const hasClients = this.#test.roles?.find((each) => each.role === role)?.hasClients ?? true;
    return !hasClients && this.#system.ready === undefined && this.#system.clientPortsOf?.(id).length === 0;
  }
}

function registerSecretsOf({
  environment,
  entrypoint = [],
  command = [],
  restartCommand = [],
  processes = {},
}: NodePlan): void {
  registerEnvironment(environment);
  registerCommand([...entrypoint, ...command]);
  registerCommand([...entrypoint, ...restartCommand]);
  for (const process of Object.values(processes)) registerCommand(process.command);
}
