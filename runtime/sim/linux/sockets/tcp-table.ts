/**
 * The TCP sockets of one supervised machine, and the ports that they hold. A closed connection frees its port at once,
 * and a `bind` that TIME_WAIT would prevent is only reported.
 *
 * The supervisor notices a close only while a socket listens or has a connection. The table asks about the other sockets
 * when one is in the way, and whenever their number has doubled.
 */

import { getOrInsert } from '../../../../checkers/group-by.ts';
import { listenersOf } from '../../machine/network/connection.ts';
import { ephemeralPorts, overlap } from '../../machine/network/ports.ts';
import type { Kernel } from '../kernel.ts';
import type { SystemCall } from '../system-call.ts';
import type { SocketAddress } from './socket-addresses.ts';
import type { TcpSocket } from './tcp-socket.ts';

const sweepSizeMin = 256;

const timeWaitNs = 60e9;

const reusesAddress = (socket: TcpSocket): boolean => socket.option('SO_REUSEADDR') !== 0;

/** The rules of socket(7). */
const mayShare = (socket: TcpSocket, holder: TcpSocket): boolean =>
  (socket.reusesPort && holder.reusesPort) || (reusesAddress(socket) && reusesAddress(holder) && !holder.isListening);

class TcpTable {
  /** The sockets whose close the supervisor would not report. */
  readonly unwatched = new Set<TcpSocket>();
  readonly #kernel: Kernel;
  readonly #holders = new Map<number, Set<TcpSocket>>();
  /** The time at which each port would leave TIME_WAIT. */
  readonly #timeWaitEnds = new Map<number, number>();
  #sweepSize = sweepSizeMin;

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
  }

  holdPort(socket: TcpSocket): void {
    const { port } = socket.local;
    this.#holders.set(port, (this.#holders.get(port) ?? new Set<TcpSocket>()).add(socket));
  }

  releasePort(socket: TcpSocket): void {
    const holders = this.#holders.get(socket.local.port);
    holders?.delete(socket);
    if (holders?.size === 0) this.#holders.delete(socket.local.port);
  }

  beginTimeWait(socket: TcpSocket): void {
    this.#timeWaitEnds.set(socket.local.port, this.#kernel.now + timeWaitNs);
  }

  wouldBeInTimeWait(socket: TcpSocket, port: number): boolean {
    return !reusesAddress(socket) && !socket.reusesPort && this.#kernel.now < (this.#timeWaitEnds.get(port) ?? 0);
  }

  holdsPort(socket: TcpSocket): boolean {
    return this.#holders.get(socket.local.port)?.has(socket) ?? false;
  }

  /** Returns the open sockets that hold a port. */
  holdersOf(port: number, call: SystemCall): readonly TcpSocket[] {
    this.#forgetClosed(this.#holders.get(port) ?? [], call);
    return [...(this.#holders.get(port) ?? [])];
  }

  /** Returns whether another socket prevents this one from binding to an address, or from listening on it. */
  isInUse(socket: TcpSocket, { address, port }: SocketAddress, call: SystemCall): boolean {
    const wanted = { address, isIpv6Only: socket.isIpv6Only };
    return this.holdersOf(port, call).some(
      (holder) => holder !== socket && overlap(wanted, holder) && !mayShare(socket, holder),
    );
  }

  /** Returns an ephemeral port, or undefined if all are in use. */
  findFreePort(call: SystemCall): number | undefined {
    const { machine } = this.#kernel;
    for (let attempt = 0; attempt < ephemeralPorts; attempt++) {
      const port = machine.world.stateOf(listenersOf).allocate(machine);
      if (this.holdersOf(port, call).length === 0) return port;
    }
    return undefined;
  }

  sweep(call: SystemCall): void {
    if (this.unwatched.size < this.#sweepSize) return;
    this.#forgetClosed(this.unwatched, call);
    this.#sweepSize = Math.max(sweepSizeMin, 2 * this.unwatched.size);
  }

  #forgetClosed(sockets: Iterable<TcpSocket>, call: SystemCall): void {
    for (const socket of sockets) {
      if (socket.owner.isAlive && (!this.unwatched.has(socket) || call.isStreamOpen(socket.id))) continue;
      this.releasePort(socket);
      this.unwatched.delete(socket);
      this.#kernel.streams.delete(socket.id);
    }
  }
}

const tables = new WeakMap<Kernel, TcpTable>();

export const tcpTableOf = (kernel: Kernel): TcpTable => getOrInsert(tables, kernel, () => new TcpTable(kernel));
