/**
 * The network for plain processes whose plans ignore the ports of their placement. Each node has a loopback address of its own,
 * and the nodes connect to each other directly, so no network fault is possible.
 */

import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { hasDistinctPorts } from '../../../harness/systems/localhost.ts';
import { textOfPlan } from '../../../harness/systems/plan-text.ts';
import { mainPortOf, type NodePlan, type ServerDefinition } from '../../../harness/systems/server-definition.ts';
import { isPort } from '../../../harness/systems/validate-target.ts';
import type { PodNetwork } from '../../pods/pod.ts';
import { listenersOf, portsOfOtherProcesses } from './connections.ts';
import { isFree } from './free-ports.ts';

const lockPollMs = 200;

/** Other systems have no loopback address besides 127.0.0.1, and no abstract sockets. */
const isLinux = process.platform === 'linux';

const localPort = /(?<=(?:^|[\s=]|localhost|127(?:\.\d+){3}|0\.0\.0\.0):)\d+/g;

export const fixedPortsRefusal = 'plain processes with fixed ports connect to each other directly: use --runtime sim';

function refuse(): never {
  throw SpecError.unsupported(fixedPortsRefusal);
}

export class FixedPorts implements PodNetwork {
  readonly lose = refuse;
  readonly limit = refuse;
  readonly #system: ServerDefinition;
  readonly #nodeIds: readonly string[];
  readonly #checkedPorts = new Set<number>();
  #lock: Server | undefined;
  #isClosed = false;

  constructor(system: ServerDefinition, nodeIds: readonly string[]) {
    this.#system = system;
    this.#nodeIds = nodeIds;
  }

  /** Waits until no other run on this machine uses the same ports. The kernel frees the lock even if ftest is killed. */
  async open(onWait: (notice: string) => void): Promise<void> {
    if (!isLinux && this.#nodeIds.length > 1 && !hasDistinctPorts(this.#system, this.#nodeIds)) {
      throw SpecError.unsupported(
        `the nodes of ${this.#system.name} have the same fixed port, but only Linux gives each process a loopback address: give each node its own ports`,
      );
    }
    const [port] = this.#system.clientPorts;
    for (let attempt = 0; isLinux && !this.#isClosed; attempt++) {
      this.#lock = createServer().listen(`\0ftest-fixed-port-${port}`).unref();
      try {
        await once(this.#lock, 'listening');
        return;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
      }
      if (attempt === 0) onWait(`waiting for another run that uses the port ${port}`);
      await sleep(lockPollMs);
    }
  }

  addressOf(id: string): string {
    return isLinux ? `127.77.0.${this.#nodeIds.indexOf(id) + 1}` : '127.0.0.1';
  }

  /** Throws a RuntimeFailed if a port of the node, or a local one that its plan mentions, is taken. No node may have started. */
  async checkFree(id: string, plan: NodePlan): Promise<void> {
    const { clientPorts, peerPorts } = this.#system;
    const mentioned = (textOfPlan(plan).match(localPort) ?? []).map(Number).filter(isPort);
    for (const port of [...(this.#system.clientPortsOf?.(id) ?? clientPorts), ...peerPorts, ...mentioned]) {
      if (this.#checkedPorts.has(port)) continue;
      this.#checkedPorts.add(port);
      // macOS lets a wildcard share its port with a specific address.
      if ((await isFree(port)) && (await portsOfOtherProcesses([], [port])).length === 0) continue;
      throw new RuntimeFailed(
        `${id} needs the port ${port}, which is not available on this machine: stop the program that uses it, choose another port, or use --runtime sim`,
      );
    }
  }

  /** Returns the host at which one of a node's own processes listens on a port. */
  async hostOf(id: string, port: number, pids: readonly number[]): Promise<string | undefined> {
    const { host } = (await listenersOf(pids)).find((each) => each.port === port) ?? {};
    const hasPorts = (each: string): boolean => this.#system.clientPortsOf?.(each).length !== 0;
    const rival = this.#nodeIds.find(
      (each) => each !== id && hasPorts(each) && mainPortOf(this.#system, each) === port,
    );
    if (host !== '127.0.0.1' || rival === undefined) return host;
    throw SpecError.unsupported(
      `${id} and ${rival} both need the port ${port}, but ${id} does not listen only on its own address, ${this.addressOf(id)}: pass that address to it, give each node its own ports, or use --runtime sim or namespace`,
    );
  }

  async partition(blocked: readonly unknown[]): Promise<void> {
    if (blocked.length > 0) refuse();
  }

  async restorePackets(): Promise<void> {}

  passes(): boolean {
    return true;
  }

  async apply(): Promise<void> {}

  close(): void {
    this.#isClosed = true;
    this.#lock?.close();
  }
}
