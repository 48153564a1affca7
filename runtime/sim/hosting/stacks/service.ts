/** One container of a simulated stack, with the state that the start of the others depends on. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LogTail, quoteLog } from '../../../../harness/results/log-tail.ts';
import type { Observer } from '../../../cluster/observer.ts';
import { healthCheckOf } from '../../../compose/health-check.ts';
import { restartLimitOf, restartsAfter } from '../../../compose/project.ts';
import type { Stack, StackContainer } from '../../../compose/stack.ts';
import { standsAlone } from '../../../compose/unpacked-stack.ts';
import { openPortsOf } from '../servers/port-hints.ts';
import type { SimulatedSandbox } from '../servers/sandbox.ts';
import { HealthMonitor } from './health-monitor.ts';

/** A container that opens no port has settled once a period adds at most this share to its work. */
const settling = { pollMs: 50, periodMs: 1000, workShareMax: 1 / 20, timeMsMax: 30_000, databaseTimeMsMax: 120_000 };

/** A server refuses queries for a moment after it has opened its port. */
const databaseDelayMs = 200;

const restartAfterMs = 1000;

/** A container that has been restarted this often is not waited for any longer. */
const restartsMax = 30;

export class SimulatedService {
  readonly id: string;
  readonly container: StackContainer;
  readonly sandbox: SimulatedSandbox;
  readonly health: HealthMonitor | undefined;
  starts = 0;
  /** Whether its first start seems to be over. */
  hasSettled = false;
  lastCode: number | undefined;
  readonly #stack: Stack;
  readonly #observer: Observer;
  readonly #tail = new LogTail();

  constructor(container: StackContainer, stack: Stack, sandbox: SimulatedSandbox, observer: Observer) {
    const { id, service } = container;
    this.id = id;
    this.container = container;
    this.sandbox = sandbox;
    this.#stack = stack;
    this.#observer = observer;
    const check = healthCheckOf(service, stack.plans?.get(id)?.container?.image.config.healthCheck);
    this.health = check && new HealthMonitor(check, sandbox, (line) => observer.log(id, line));
    sandbox.watcher = { started: () => this.#started(), logged: (line) => this.#tail.push(line) };
  }

  get keepsExiting(): boolean {
    return this.starts > (restartLimitOf(this.container.service) ?? restartsMax);
  }

  /** The exit code, if the container has ended for good. */
  get finalCode(): number | undefined {
    const { lastCode, container } = this;
    if (lastCode === undefined || (!container.isNode && (lastCode === 0 || this.keepsExiting))) return lastCode;
    return restartsAfter(container.service, lastCode) ? undefined : lastCode;
  }

  get quotedLog(): string {
    return quoteLog(this.#tail.lines);
  }

  /** Runs a container that is not a node. */
  async runToEnd(): Promise<void> {
    while (this.finalCode === undefined) {
      if (this.starts > 0) await sleep(restartAfterMs);
      await this.sandbox.attach((line) => this.#observer.log(this.id, line));
      await this.sandbox.start();
      this.lastCode = await this.sandbox.wait();
    }
    this.health?.stop();
  }

  #started(): void {
    const exited = this.sandbox.wait().then((code) => {
      this.lastCode = code;
    });
    const tasks = [exited, this.health?.watch(), ++this.starts === 1 && this.#settle()];
    Promise.all(tasks).catch((error) => this.sandbox.machine.world.fail(error));
  }

  async #settle(): Promise<void> {
    const database = this.#stack.databases?.get(this.id);
    if (database !== undefined && standsAlone(this.#stack, this.container)) {
      await this.#untilListening(settling.databaseTimeMsMax, database.port);
      await sleep(databaseDelayMs);
      // The first regular check may be half a minute away.
      if (this.health?.status === 'starting') await this.health.probe();
    } else {
      await this.#untilListeningOrQuiet();
      if (database !== undefined) await sleep(databaseDelayMs);
    }
    this.hasSettled = true;
  }

  async #untilListeningOrQuiet(): Promise<void> {
    for (let waitedMs = 0; waitedMs < settling.timeMsMax; waitedMs += settling.periodMs) {
      const workBefore = this.sandbox.work;
      if (await this.#untilListening(settling.periodMs)) return;
      if (this.sandbox.work - workBefore <= settling.workShareMax * this.sandbox.work) return;
    }
  }

  /** Returns whether the container has opened the port, or any port, or has exited. */
  async #untilListening(timeoutMs: number, port?: number): Promise<boolean> {
    for (let waitedMs = 0; waitedMs < timeoutMs; waitedMs += settling.pollMs) {
      await sleep(settling.pollMs);
      const listens = openPortsOf(this.sandbox.machine).some((each) => port === undefined || each === port);
      if (listens || this.lastCode !== undefined) return true;
    }
    return false;
  }
}
