/** A node of a third-party system, which ftest observes only through the target's callbacks. */

import { setTimeout as sleep } from 'node:timers/promises';
import { registerTable } from '../../application/credentials/inserted-values.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import type { TermPoll } from '../../harness/results/execution.ts';
import type { Announce } from '../../harness/run/interfaces.ts';
import { registerCommand } from '../../harness/secrets/secrets.ts';
import type { CallFault, CallHit } from '../../harness/spec/fault.ts';
import type { CallKind } from '../../harness/spec/system-calls.ts';
import type { PreparedData } from '../../harness/systems/databases.ts';
import {
  type Endpoint,
  mainPortOf,
  type NodePlan,
  type ServerDefinition,
} from '../../harness/systems/server-definition.ts';
import type { StandInState } from '../../harness/systems/stand-ins.ts';
import { machineNs } from '../cluster/observer.ts';
import type { DiskFault } from '../disk/faulty-disk.ts';
import type { NodeDisk } from '../disk/node-disk.ts';
import type { ClockChange } from '../host/clock.ts';
import { type ClusterCallbacks, type Incarnation, type NodeOptions, PodNode } from '../pods/node.ts';
import type { Sandbox } from '../pods/sandbox.ts';
import { describeError, withTimeout } from '../with-timeout.ts';
import { acceptsConnections } from './accepts-connections.ts';
import { HaltDetector } from './halt-detector.ts';
import { LogReadiness } from './log-readiness.ts';
import { withoutInitialFiles } from './planned-files.ts';
import { ServerVersion } from './server-versions.ts';
import { StatusIntervals, statusEveryMs } from './status-intervals.ts';
import { type ListeningPort, WrongPorts } from './wrong-ports.ts';

/** The time limit for becoming ready after the first start. */
const readyTimeoutMs = 120_000;
/** The interval between readiness checks. */
const readyEveryMs = 100;
/** A restarted node counts as up after this long in any case, because it may be waiting for unreachable peers. */
const restartTimeoutMs = 10_000;

/** The delay before restarting a crashed node, if its plan asks for restarts. */
const restartAfterMs = 1000;

/** The timeout for the target's callbacks. */
const answerTimeoutMs = 2000;

/** The fake clock of a node's programs. */
export interface SystemClock {
  change(change: ClockChange): Promise<void>;
  /** Called before the program starts. */
  starting(): Promise<void>;
  /** Called after the program has started. */
  started(): Promise<void>;
  /** Rejects with a RuntimeFailed if the clock differs from its setting, unless the program has exited. */
  verify(): Promise<void>;
}

/** The failpoints at the system calls of a node's programs. */
export interface NodeFailpoints {
  /** @param onError Called if the failpoint fails a call, before the program can notice that. */
  arm(fault: CallFault, onError: (kind: CallKind) => void): void;
  /** Disarms all failpoints. Resolves with their hits once no thread is stalled. */
  restore(): Promise<readonly CallHit[]>;
}

/** The resources that a runtime creates for a node's plan. */
export interface SystemSandbox {
  readonly sandbox: Sandbox;
  /** Creates a replacement sandbox for a new plan, with the same volumes and files. */
  upgraded(plan: NodePlan): Promise<Sandbox>;
  /** Fills the volumes with the result of the plan's `initialize`. Called once, after the sandbox is created. */
  initialize?(endpoint: Endpoint, announce?: Announce): Promise<PreparedData | undefined>;
  /** Removes the data that the node has written. Called only between the removal of a sandbox and the creation of the next. */
  readonly discardData?: (() => Promise<void>) | undefined;
  /** Returns warnings about the node's files, once the run has ended. Throws a RuntimeFailed if they make the run unsound. */
  readonly checkFiles?: (() => readonly string[]) | undefined;
  /** Lists the node's ports, so that a wrong one is noticed early. */
  readonly listeningPorts?: (() => Promise<readonly ListeningPort[]>) | undefined;
  /** Returns the host at which the node listens on a port, if it does. Present if the node chooses that host itself. */
  readonly hostOf?: ((port: number) => Promise<string | undefined>) | undefined;
  /** Names the image or installed program of the latest plan, for the summary. */
  source?(): string | undefined;
  /** Set if no client connects to the node. It then counts as ready as soon as it runs. */
  readonly hasNoClients?: boolean;
  readonly standIn?: StandInState;
  /** Returns how often the node has tried to reach another machine, if the runtime can see that. */
  readonly callCount?: (() => number) | undefined;
  readonly arrivalsFrom?: Endpoint['arrivalsFrom'] | undefined;
  /**
   * Returns the ports on which the node listens for outside connections. Present if a forwarder accepts connections on
   * its behalf, so that a successful connection does not prove that the node listens.
   */
  openPorts?(): Promise<readonly number[]>;
  /** The faulty disk that backs the volumes, if the test injects disk faults. */
  readonly disk?: NodeDisk | undefined;
  /** Present in the simulator. */
  readonly failpoints?: NodeFailpoints;
  /** The fake clock, if the test injects clock faults. */
  readonly clock?: SystemClock | undefined;
  /** Passes each line of the node's log files to `line`. Called once, after the sandbox is created. */
  followLogs(line: (line: string) => void): Promise<void>;
}

/** The parts of a target that report a node's state. */
type StatusCallbacks = Pick<
  ServerDefinition,
  'clientPorts' | 'clientPortsOf' | 'ready' | 'status' | 'version' | 'versionInLog' | 'haltedInLog'
>;

type SystemNodeOptions = NodeOptions &
  SystemSandbox &
  Pick<Endpoint, 'tls'> & {
    readonly plan?: NodePlan;
    readonly restarts: boolean;
    readonly role: string | undefined;
    /** Whether a fault waits for a change of the node's status. */
    readonly hasStatusTrigger?: boolean;
    readonly readyInLog?: RegExp | undefined;
    /** Whether the target declares neither clients, nor ports, nor a `ready` check for the node. */
    readonly isWorker?: boolean;
  };

/** How far an incarnation has come. It has served once an op on it has succeeded. */
export type StartProgress = 'running' | 'ready' | 'served';

export class SystemNode extends PodNode {
  /** The progress of the latest incarnation. */
  progress: StartProgress = 'running';
  /** Whether any incarnation with the present data has been ready. */
  hasBeenReady = false;
  readonly endpoint: Endpoint;
  readonly #system: StatusCallbacks;
  /** Set once a database's volumes are filled. */
  prepared: PreparedData | undefined;
  readonly #options: SystemNodeOptions;
  /** Whether the node has been removed from the cluster, in which case it cannot be started. */
  isRemoved = false;
  /** The versions that the node has run, ending with the current one. */
  readonly versions: ServerVersion[];
  /** The answers to `status`, with times on the machine's clock. */
  readonly termPolls: TermPoll[] = [];
  onLog: ((line: string) => void) | undefined;
  readonly #statusIntervals = new StatusIntervals();
  /** The number of times that the node has started or that one of its processes was killed. */
  #incarnations = 0;
  /** Whether the run waits for the node to become ready. Only the first start is awaited, unless it is a cold start. */
  #isAwaited = true;
  /** The plan of the current sandbox. */
  #plan: NodePlan;
  #startedMs = 0;
  /** Whether the next start replaces a failed first one. */
  #repeatsFirstStart = false;
  #retryTimer: NodeJS.Timeout | undefined;
  #logReadiness: LogReadiness;
  #retired = false;
  #hasPower = true;
  /** The version that the node will run from its next start. */
  #upgrade: ServerVersion | undefined;
  /** Whether to restart the node if it crashes, because its disk or its calls have been restored. */
  #restartsOnCrash = false;
  readonly #halts: HaltDetector;
  #callsAtStart: number | undefined;
  /** Present from the kill of a halted incarnation until the next one runs. */
  #haltRestart: Promise<unknown> | undefined;

  constructor(system: StatusCallbacks, options: SystemNodeOptions, callbacks: ClusterCallbacks) {
    super(options, callbacks);
    const { id, role, pod, tls } = options;
    const { host, ports, address: inside } = pod;
    const address = `${host}:${ports[mainPortOf(system, id)]}`;
    this.endpoint = {
      node: id,
      ...(role !== undefined && { role }),
      host,
      ports,
      address,
      inside,
      ...(tls && { tls }),
      ...(options.standIn && { standIn: options.standIn }),
      ...(options.arrivalsFrom && { arrivalsFrom: options.arrivalsFrom }),
    };
    this.versions = [new ServerVersion(id, options.source?.())];
    this.#system = system;
    this.#options = options;
    this.#plan = options.plan ?? {};
    this.#halts = new HaltDetector(system.haltedInLog);
    this.#logReadiness = new LogReadiness(options.readyInLog);
    options.disk?.watchEffects(this.diskHealth.record);
    options.disk?.ended
      .then(() => callbacks.fail(new RuntimeFailed(`the disk server for ${options.id} exited`)))
      .catch(() => {});
  }

  override async create(): Promise<void> {
    await super.create();
    this.prepared = await this.#options.initialize?.(this.endpoint, this.callbacks.announce);
    registerCommand(this.prepared?.origin.migrate ?? []);
    for (const { name, columns } of this.prepared?.tables ?? []) registerTable(name, columns);
    await this.#options.followLogs((line) => this.log(line));
  }

  get startDelayMs(): number | undefined {
    return this.#plan.startDelayMs;
  }

  get startsAfter(): readonly string[] {
    return this.#plan.startsAfter ?? [];
  }

  /** The time since the latest start began. */
  get ageMs(): number {
    return performance.now() - this.#startedMs;
  }

  get isInFirstStart(): boolean {
    return this.#incarnations === 1;
  }

  get awaitsRetry(): boolean {
    return this.#retryTimer !== undefined;
  }

  /** Prepared data cannot be separated from what the node has added. */
  get canDiscardData(): boolean {
    return this.#options.discardData !== undefined && this.#plan.initialize === undefined;
  }

  checkFiles(): readonly string[] {
    return this.#options.checkFiles?.() ?? [];
  }

  /** Starts the node without the data of its failed first start, with which it might believe that it has joined. */
  repeatFirstStart(): Promise<boolean> {
    this.#repeatsFirstStart = this.#isAwaited = true;
    this.callbacks.log(this, `ftest retries the first start of ${this.id}`);
    return this.start();
  }

  /** Starts the node again after a delay, unless a fault kills or starts it first. */
  retryStart(delayMs: number): void {
    this.#repeatsFirstStart = this.isInFirstStart;
    this.#retryTimer = setTimeout(() => {
      this.callbacks.log(this, `ftest retries the start of ${this.id}`);
      this.start().catch((error) => this.callbacks.fail(error));
    }, delayMs);
  }

  /** Returns whether a retry was planned. */
  #cancelRetry(): boolean {
    const { awaitsRetry } = this;
    clearTimeout(this.#retryTimer);
    this.#retryTimer = undefined;
    return awaitsRetry;
  }

  /** Whether it is known that the latest incarnation has not tried to reach any other machine. */
  get hasCalledNobody(): boolean {
    return this.#callsAtStart !== undefined && this.#callsAtStart === this.#options.callCount?.();
  }

  protected override prepareSandbox(): Promise<void> | undefined {
    this.progress = 'running';
    this.#callsAtStart = this.#options.callCount?.();
    this.#startedMs = performance.now();
    if (this.#repeatsFirstStart) return this.#forgetFirstStart();
    const { restartCommand: command, ...plan } = this.#plan;
    if (command === undefined || !this.hasBeenReady) return undefined;
    this.#plan = withoutInitialFiles({ ...plan, command });
    return this.#options.upgraded(this.#plan).then((sandbox) => this.replaceSandbox(sandbox));
  }

  async #forgetFirstStart(): Promise<void> {
    this.#repeatsFirstStart = this.hasBeenReady = false;
    this.#incarnations = 0;
    this.termPolls.length = 0;
    if (!this.canDiscardData) return;
    await this.replaceSandbox(await this.#options.upgraded(this.#plan), this.#options.discardData);
  }

  override start(waitMs?: number): Promise<boolean> {
    this.#cancelRetry();
    this.#isAwaited &&= waitMs === undefined;
    return this.#afterHaltRestart(() => (this.isRemoved ? Promise.resolve(false) : super.start(waitMs)));
  }

  override stop(waitMs: number): Promise<boolean> {
    return this.#afterHaltRestart(() => super.stop(waitMs));
  }

  override pause(): Promise<boolean> {
    return this.#afterHaltRestart(() => super.pause());
  }

  override async resume(): Promise<boolean> {
    const isResumed = await super.resume();
    if (this.#halts.needsRestart) await this.#restartIfHalted();
    return isResumed;
  }

  override async killProcess(name: string): Promise<boolean> {
    const isKilled = await super.killProcess(name);
    if (isKilled) this.#incarnations++;
    return isKilled;
  }

  async failDisk(fault: DiskFault): Promise<boolean> {
    // The node may still be about to crash from an error that it got just before the restore.
    this.#restartsOnCrash = fault.f === 'restore-disks';
    const { up } = this;
    // Otherwise the torn write would unexpectedly hit the next incarnation.
    if (fault.f === 'torn-write' && !up) return false;
    this.#halts.injected(fault);
    await this.#options.disk?.inject(fault);
    if (this.#halts.needsRestart) await this.#restartIfHalted();
    return up;
  }

  armFailpoint(fault: CallFault): boolean {
    const { failpoints } = this.#options;
    failpoints?.arm(fault, (kind) => {
      this.diskHealth.record('failed-call');
      // The program may have written the first part of a record.
      if (kind === 'write') this.diskHealth.record('error');
      this.#halts.callFailed();
    });
    return failpoints !== undefined;
  }

  async restoreCalls(): Promise<readonly CallHit[]> {
    const hits = (await this.#options.failpoints?.restore()) ?? [];
    if (hits.every(({ f }) => f !== 'fail-call')) return hits;
    // The node may still be about to exit.
    this.#restartsOnCrash = true;
    this.#halts.callsRestored();
    if (this.hasCrashed && this.isExcused) await this.start();
    else await this.#restartIfHalted();
    return hits;
  }

  /** Does not wait until the node is ready. A paused node is restarted only when it resumes. */
  async #restartIfHalted(): Promise<void> {
    if (!this.#halts.needsRestart || !this.isRunning || this.#retired || this.isRemoved) return;
    super.log(`ftest restarts ${this.id}, because it has halted after a disk error`);
    this.#haltRestart = super
      .kill()
      .then(() => !this.#retired && super.start(0))
      .finally(() => {
        this.#haltRestart = undefined;
      });
    await this.#haltRestart;
  }

  /** Delays a fault that would otherwise find the node down, and then be undone by the restart. */
  #afterHaltRestart<Result>(inject: () => Promise<Result>): Promise<Result> {
    return this.#haltRestart === undefined ? inject() : this.#haltRestart.then(inject);
  }

  holdSync(nth: number, held: () => void): void {
    this.#options.disk?.holdSync?.(nth, held).catch((error) => this.callbacks.fail(error));
  }

  /** Makes the current contents of the node's disk durable. */
  async syncFiles(): Promise<void> {
    await this.#options.disk?.syncAll();
  }

  /** Kills the node. If its disk has silently lost data, also fails the power to expose the loss. */
  override kill(): Promise<boolean> {
    if (this.#cancelRetry()) return Promise.resolve(true);
    return this.#afterHaltRestart(() =>
      this.#options.disk?.hasLostWrites === true ? this.#killByPowerFailure() : super.kill(),
    );
  }

  /** Fails the power, even if the node is down, because its disk may still hold unsynced data. */
  async failPower(): Promise<boolean> {
    this.#cancelRetry();
    await this.#afterHaltRestart(() => this.#killByPowerFailure());
    return true;
  }

  /**
   * Cuts the disk's power first. A process cannot exit during an fsync, which would otherwise complete after the kill.
   */
  async #killByPowerFailure(): Promise<boolean> {
    const { disk } = this.#options;
    if (disk === undefined) return super.kill();
    let isKilled = false;
    this.#hasPower = false;
    await disk.failPower(async () => {
      isKilled = await super.kill();
    });
    this.#hasPower = true;
    return isKilled;
  }

  protected override wasKilled(code: number): boolean {
    // If the kill is late, the program may exit first because its disk returns errors.
    return !this.#hasPower || super.wasKilled(code);
  }

  /** Changes the clock and verifies it. Rejects if the change did not take effect. */
  async changeClock(change: ClockChange): Promise<void> {
    const { clock } = this.#options;
    if (clock === undefined && change.f === 'reset-clock') return;
    if (clock === undefined) throw new Error(`${this.id} does not have a fake clock`);
    await clock.change(change);
    if (this.isRunning) await clock.verify();
  }

  /** Switches the node to a new plan; see `upgrade`. */
  async switchToPlan(plan: NodePlan): Promise<void> {
    const sandbox = await this.#options.upgraded(plan);
    this.#plan = plan;
    this.#upgrade = new ServerVersion(this.id, this.#options.source?.());
    this.#logReadiness = new LogReadiness(plan.readyInLog);
    await this.upgrade(sandbox);
  }

  /** Asks for the node's version, unless it is known. Resolves with false if the node did not answer. */
  queryVersion(): Promise<boolean> {
    if (this.#options.hasNoClients) return Promise.resolve(true);
    return (this.versions.at(-1) as ServerVersion).query(this.#system, this.endpoint);
  }

  get variableNames(): readonly string[] {
    return Object.keys(this.#plan.environment ?? {});
  }

  override log(line: string): void {
    this.onLog?.(line);
    this.versions.at(-1)?.read(line, this.#system.versionInLog);
    if (this.#options.hasStatusTrigger) this.#statusIntervals.logged(line);
    this.#logReadiness.logged(line);
    super.log(line);
    this.#halts.logged(line);
    if (!this.#halts.needsRestart) return;
    // The line has followed the restore of the disk. A simulated program is still in the system call that writes it.
    sleep(0)
      .then(() => this.#restartIfHalted())
      .catch((error) => this.callbacks.fail(error));
  }

  /** Restarts a crashed node if its plan asks for that. */
  restartIfConfigured(): void {
    if (!this.#options.restarts) return;
    sleep(restartAfterMs, undefined, { ref: false })
      .then(() => !this.#retired && this.start())
      .catch((error) => this.callbacks.fail(error));
  }

  /** Stops polling and restarting the node. */
  retire(): void {
    this.#retired = true;
    this.#cancelRetry();
  }

  protected override async starting(): Promise<void> {
    this.#incarnations++;
    this.#logReadiness = new LogReadiness(this.#logReadiness.pattern);
    this.#restartsOnCrash = false;
    this.#halts.starting();
    if (this.#upgrade !== undefined) this.versions.push(this.#upgrade);
    this.#upgrade = undefined;
    await this.#options.disk?.reread();
    await this.#options.clock?.starting();
  }

  protected override died(): void {
    const shouldRestart = this.hasCrashed && this.#restartsOnCrash && this.isExcused;
    if (!shouldRestart || this.#retired) return;
    this.start().catch((error) => this.callbacks.fail(error));
  }

  protected override async started(): Promise<void> {
    // Persist the plan's files, but only at the first start. Later the disk may also hold unsynced writes.
    if (this.#incarnations === 1) await this.syncFiles();
    await this.#options.clock?.started();
  }

  protected async awaitReady(incarnation: Incarnation): Promise<boolean> {
    if (this.#options.hasNoClients) return this.isCurrent(incarnation);
    const serves = this.#isAwaited ? await this.#awaitReady(incarnation) : await this.awaitRecovery(incarnation);
    if (!serves) return false;
    this.hasBeenReady = true;
    void this.#awaitVersion(incarnation);
    this.#isAwaited = false;
    this.#pollStatus(incarnation).catch((error) => this.callbacks.fail(error));
    return true;
  }

  /** The default readiness check. A worker may listen on the target's first port, although it declares none. */
  #hasStarted(): Promise<boolean> {
    if (this.#logReadiness.pattern !== undefined) return Promise.resolve(this.#logReadiness.poll());
    return this.#options.isWorker && this.#logReadiness.poll() ? Promise.resolve(true) : this.#acceptsConnections();
  }

  /** Returns false if the incarnation has ended meanwhile. */
  #noteReady(incarnation: Incarnation): boolean {
    if (!this.isCurrent(incarnation)) return false;
    if (this.progress === 'running') this.progress = 'ready';
    return true;
  }

  /** Points the endpoint at the host that the node has chosen. Returns false if it does not listen yet. */
  async #locate(): Promise<boolean> {
    const port = mainPortOf(this.#system, this.id);
    const host = await this.#options.hostOf?.(port);
    if (host === undefined) return this.#options.isWorker === true;
    Object.assign(this.endpoint, { host, address: host.includes(':') ? `[${host}]:${port}` : `${host}:${port}` });
    return true;
  }

  async #acceptsConnections(): Promise<boolean> {
    const listens = (await this.#options.openPorts?.())?.includes(mainPortOf(this.#system, this.id)) ?? true;
    return listens && acceptsConnections(this.endpoint.address);
  }

  /** Waits for the first readiness, using the plan's `readyInLog`, the target's `ready` callback, or the default check. */
  async #awaitReady(incarnation: Incarnation): Promise<boolean> {
    const { pattern } = this.#logReadiness;
    const ready = pattern === undefined ? this.#system.ready?.bind(this.#system) : undefined;
    const deadlineMs = performance.now() + readyTimeoutMs;
    let reason = pattern
      ? `no line of its log matches ${pattern}`
      : `it does not accept connections on port ${mainPortOf(this.#system, this.id)}`;
    const { listeningPorts, hostOf } = this.#options;
    const wrongPorts =
      listeningPorts && !ready && !pattern
        ? new WrongPorts(mainPortOf(this.#system, this.id), listeningPorts)
        : undefined;
    const check = (): Promise<boolean> =>
      ready === undefined ? this.#hasStarted() : withTimeout(answerTimeoutMs, (signal) => ready(this.endpoint, signal));
    while (this.isCurrent(incarnation) && !this.#retired) {
      try {
        const isReady = (hostOf === undefined || (await this.#locate())) && (await check());
        if (isReady) return this.#noteReady(incarnation);
        if (ready !== undefined) reason = "the target's ready check returned false";
      } catch (error) {
        // Waiting does not install a missing client library.
        if (error instanceof SpecError) throw new RuntimeFailed(error.message);
        reason = describeError(error);
      }
      const problem = wrongPorts && (await wrongPorts.poll());
      if (problem !== undefined) {
        this.callbacks.fail(this.notReady('was not ready', `: ${problem}`));
        return false;
      }
      if (performance.now() >= deadlineMs) {
        const open = ready === undefined ? ((await this.#options.openPorts?.()) ?? []) : [];
        const portsHint = open.length === 0 ? '' : `, but it listens on ${open.join(', ')}`;
        this.callbacks.fail(
          this.notReady(`was not ready within ${readyTimeoutMs / 1000} s`, `: ${reason}${portsHint}`),
        );
        return false;
      }
      await sleep(readyEveryMs);
    }
    return false;
  }

  /**
   * Waits only until the node accepts connections. Without a majority it may not become ready, which must not block the
   * heal.
   */
  protected override async awaitRecovery(incarnation: Incarnation): Promise<boolean> {
    const deadlineMs = performance.now() + restartTimeoutMs;
    while (this.isCurrent(incarnation) && !this.#retired) {
      const isLocated = this.#options.hostOf === undefined || (await this.#locate());
      if (isLocated && (await this.#hasStarted())) return this.#noteReady(incarnation);
      if (performance.now() >= deadlineMs) {
        const symptom = this.#logReadiness.pattern ? 'has not logged its readyInLog' : 'does not accept connections';
        this.log(`${this.id} ${symptom} ${restartTimeoutMs / 1000} s after starting, but is treated as up`);
        return this.isCurrent(incarnation);
      }
      await sleep(readyEveryMs);
    }
    return false;
  }

  async #awaitVersion(incarnation: Incarnation): Promise<void> {
    while (this.isCurrent(incarnation) && !this.#retired && !(await this.queryVersion())) {
      await sleep(statusEveryMs, undefined, { ref: false });
    }
  }

  /** Polls the node's status until this incarnation ends. */
  async #pollStatus(incarnation: Incarnation): Promise<void> {
    const status = this.#system.status?.bind(this.#system);
    if (status === undefined) return;
    const polling = new AbortController();
    const ask = (signal: AbortSignal) => status(this.endpoint, signal, polling.signal);
    while (this.isCurrent(incarnation) && !this.#retired) {
      if (!this.paused) {
        const polledIncarnation = this.#incarnations;
        const answer = await withTimeout(answerTimeoutMs, ask).catch(() => undefined);
        if (this.isCurrent(incarnation) && !this.paused && !this.#retired) {
          this.description = answer;
          if (answer !== undefined && polledIncarnation === this.#incarnations) {
            const { term, primary } = answer;
            this.termPolls.push({ time: machineNs(), node: this.id, term, primary, incarnation: polledIncarnation });
          }
          this.changed();
        }
      }
      await this.#statusIntervals.wait();
    }
    polling.abort();
  }
}
