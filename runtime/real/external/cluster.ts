/** A run's view of an existing cluster: its nodes, their active faults, and the status that they report. */

import { setTimeout as sleep } from 'node:timers/promises';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { ClusterView, NodeState } from '../../../harness/generators/generator.ts';
import type { Test } from '../../../harness/parts/test.ts';
import type { Completion } from '../../../harness/run/interfaces.ts';
import { type Fault, isFaultOp } from '../../../harness/spec/fault.ts';
import { type ExternalCluster, prefixOf } from '../../../harness/systems/external-cluster.ts';
import { type Reach, reachAmong } from '../../../harness/systems/reach.ts';
import { clientsFindNodes, type Endpoint, type MemberStatus } from '../../../harness/systems/server-definition.ts';
import type { Op } from '../../../history/op.ts';
import type { Observer } from '../../cluster/observer.ts';
import { nodeIn, primariesIn, stateIn } from '../../cluster/real-nodes.ts';
import { settle, settledOf } from '../../cluster/settle.ts';
import { settleAll } from '../../interruption.ts';
import { startHere } from '../../os/start-client.ts';
import { acceptsConnections } from '../../servers/accepts-connections.ts';
import { ClientCommand, clientLog } from '../../servers/client-command.ts';
import { type PerClientSetting, SystemClients } from '../../servers/system-clients.ts';
import { describeError, withTimeout } from '../../with-timeout.ts';
import { type ControlledFaults, FaultHadNoEffect } from './faults.ts';
import { isDown, isPaused } from './injected.ts';

const readyWithinMs = 30_000;
const readyEveryMs = 100;
const answerTimeoutMs = 2000;
const statusEveryMs = 500;

class Node {
  readonly id: string;
  readonly endpoint: Endpoint;
  readonly #faults: ControlledFaults;
  /** The status that the node last reported. */
  description: MemberStatus | undefined;

  constructor(endpoint: Endpoint, faults: ControlledFaults) {
    this.id = endpoint.node;
    this.endpoint = endpoint;
    this.#faults = faults;
  }

  get up(): boolean {
    return !isDown(this.id, this.#faults.active);
  }

  get paused(): boolean {
    return isPaused(this.id, this.#faults.active);
  }

  get role(): string {
    if (!this.up) return 'down';
    return this.paused ? 'paused' : (this.description?.role ?? 'up');
  }
}

export class ExistingCluster implements ClusterView {
  readonly nodeIds: readonly string[];
  readonly #cluster: ExternalCluster;
  readonly #test: Test;
  readonly #faults: ControlledFaults;
  readonly #observer: Observer;
  readonly #nodes: ReadonlyMap<string, Node>;
  readonly #clients: SystemClients;
  readonly #command: ClientCommand | undefined;
  readonly #settled: (() => Promise<boolean>) | undefined;
  readonly #reach: Reach;
  #isClosed = false;
  #faultInFlight: Promise<unknown> = Promise.resolve();

  /** @param run The run's id, from which the clients' key prefix is derived. */
  constructor(cluster: ExternalCluster, test: Test, run: string, faults: ControlledFaults, observer: Observer) {
    const { service, spec, targetOptions } = test;
    this.nodeIds = test.nodeIds;
    this.#cluster = cluster;
    this.#test = test;
    this.#faults = faults;
    this.#observer = observer;
    this.#nodes = new Map(cluster.nodes.map((endpoint) => [endpoint.node, new Node(endpoint, faults)]));
    this.#reach = reachAmong(cluster.nodes);
    this.#settled = settledOf(cluster, cluster.nodes, targetOptions);
    this.#command = ClientCommand.of(test, (line) => observer.log(clientLog, line), startHere);
    this.#clients = new SystemClients({
      name: cluster.name,
      service: service.name,
      isCustom: service.isCustom,
      open: (setting) => this.#open(setting, prefixOf(run)),
      targetOptions,
      opTimeoutMs: spec.opTimeoutMs,
      isRead: (f) => service.isRead(f),
    });
  }

  stateOf(id: string): NodeState {
    return stateIn(this.#nodes, id);
  }

  primaries(): readonly string[] {
    return primariesIn(this.#nodes).filter((id) => this.stateOf(id) === 'running');
  }

  /** Always false, because the `settle` op polls the target's `settled` callback once the faults are healed. */
  get hasConverged(): (() => boolean) | undefined {
    return this.#settled === undefined ? undefined : () => false;
  }

  /** Waits for all nodes to be ready. Rejects with a RuntimeFailed on timeout, since ftest cannot start them. */
  async ready(signal: AbortSignal | undefined): Promise<void> {
    const ready = this.#cluster.ready?.bind(this.#cluster);
    const deadlineMs = performance.now() + readyWithinMs;
    await settleAll(
      this.#cluster.nodes.map(async (endpoint) => {
        let reason = 'it does not accept connections';
        const isReady = async (): Promise<boolean> => {
          if (ready === undefined) return acceptsConnections(endpoint.address);
          reason = "the target's ready check returned false";
          return withTimeout(answerTimeoutMs, (each) => ready(endpoint, each));
        };
        const noteFailure = (error: unknown): false => {
          reason = describeError(error);
          return false;
        };
        while (!(await isReady().catch(noteFailure))) {
          signal?.throwIfAborted();
          if (performance.now() >= deadlineMs) {
            throw new RuntimeFailed(
              `${endpoint.node} of ${this.#cluster.name} (${endpoint.address}) was not ready within ${readyWithinMs / 1000} s: ${reason}; start the cluster before running ftest`,
            );
          }
          await sleep(readyEveryMs);
        }
      }),
    );
  }

  /** Polls the status of each node until the run ends. */
  watch(): void {
    const status = this.#cluster.status?.bind(this.#cluster);
    for (const node of this.#nodes.values()) {
      this.#observer.changed(node);
      if (status !== undefined) void this.#pollStatus(node, (signal) => status(node.endpoint, signal));
    }
  }

  /** Executes an op and resolves with its completion. Rejects if the run cannot continue. */
  async invoke(op: Op, signal?: AbortSignal): Promise<Completion> {
    const { process, value } = op;
    if (process === 'nemesis' && op.f === 'settle') {
      return settle(op, this.#settled, () => signal?.aborted === true || this.#isClosed);
    }
    if (isFaultOp(op)) {
      this.#command?.faultBegins();
      const injection = this.#inject(op.value);
      this.#faultInFlight = injection.catch(() => {});
      return injection;
    }
    const node = nodeIn(this.#nodes, op.node as string);
    if (!node.up && !clientsFindNodes(this.#cluster))
      return { process, type: 'fail', value, error: 'connection-refused' };
    return this.#clients.invoke(op, node.endpoint);
  }

  get thrownErrors(): readonly string[] {
    return [...this.#clients.thrownErrors];
  }

  /** Stops all requests to the nodes, and waits for the fault in flight to finish. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#clients.close();
    this.#command?.close();
    await this.#faultInFlight;
  }

  async #inject(fault: Fault): Promise<Completion> {
    const done = (value: Fault) => ({ process: 'nemesis', type: 'info', value }) as const;
    try {
      return done(await this.#faults.apply(fault));
    } catch (error) {
      if (!(error instanceof FaultHadNoEffect)) throw error;
      return { ...done(fault), error: error.message };
    } finally {
      for (const node of this.#nodes.values()) this.#observer.changed(node);
    }
  }

  /** Opens a client. Throws unless it reads `prefix`, because runs would otherwise see each other's values. */
  #open(setting: PerClientSetting, prefix: string) {
    const service = this.#test.service.name;
    const shared = { ...setting, endpoints: this.#cluster.nodes, reach: this.#reach };
    if (this.#command !== undefined) return this.#command.open({ ...shared, prefix }, this.#cluster.nodes);
    let hasReadPrefix = false;
    const client = this.#cluster.clients[service]!({
      ...shared,
      get prefix() {
        hasReadPrefix = true;
        return prefix;
      },
    });
    if (hasReadPrefix) return client;
    throw SpecError.invalidDefinition(
      `clients.${service} of ${this.#cluster.name} must read prefix from its argument, as in ({ endpoint, prefix }) => …, and start every key that it writes with it`,
    );
  }

  async #pollStatus(node: Node, getStatus: (signal: AbortSignal) => Promise<MemberStatus>): Promise<void> {
    while (!this.#isClosed) {
      if (node.up && !node.paused) {
        const status = await withTimeout(answerTimeoutMs, getStatus).catch(() => undefined);
        if (this.#isClosed) return;
        node.description = status;
        this.#observer.changed(node);
      }
      await sleep(statusEveryMs, undefined, { ref: false });
    }
  }
}
