/** A TCP socket of a native program, on the simulated network. The kernel buffers its data in a Unix socket. */

import { constants } from 'node:os';
import type { Ending } from '../../native/frames.ts';
import { failure, type Outcome, type SystemCall } from '../../native/system-call.ts';
import * as tcp from '../network/connection.ts';
import { linksOf } from '../network/links.ts';
import { descriptorFlags, Socket } from './socket.ts';
import { type SocketAddress, writeSized } from './socket-addresses.ts';
import { transcriptOf } from './transcript.ts';

/** The default of `net.ipv4.tcp_keepalive_time`. */
const keepAliveIdleS = 7200;

export class TcpSocket extends Socket implements tcp.Receiver, tcp.Listener {
  isReading = true;
  /** The connections that wait for `accept`. Undefined unless the socket listens. */
  backlog: tcp.ConnectionEnd[] | undefined;
  #end: tcp.ConnectionEnd | undefined;
  #connectError: tcp.ConnectionError | undefined;
  #stopListening = (): void => {};

  get address(): string {
    return this.local.address;
  }

  // The calls of the program.

  bind({ address, port }: SocketAddress): Outcome {
    const { world, machine } = this.owner;
    if (world.stateOf(linksOf).resolve(machine, address) !== machine) return failure('EADDRNOTAVAIL');
    this.local = { address, port: port || world.stateOf(tcp.listenersOf).allocate(machine) };
    return 0;
  }

  listen(): Outcome {
    if (this.backlog !== undefined) return 0;
    const { world, machine } = this.owner;
    const listeners = world.stateOf(tcp.listenersOf);
    if (this.local.port === 0) this.bind({ address: this.address, port: 0 });
    // No node connects over IPv6, and such a socket does not take the port from IPv4.
    if (this.option('ipv6Only') === 0 || !this.address.includes(':')) {
      if (listeners.bind(machine, this.local.port, this, this.option('reusePort') !== 0)) return failure('EADDRINUSE');
    }
    this.backlog = [];
    this.#stopListening = this.owner.onEnd(() => this.#unbind());
    return 0;
  }

  /** The supervisor has waited for a connection if the socket is blocking. */
  takeConnection(call: SystemCall, flags: number): Outcome {
    const end = this.backlog?.[0];
    if (end === undefined) return failure(this.backlog === undefined ? 'EINVAL' : 'EAGAIN');
    const socket = new TcpSocket(this.owner, this.family);
    const fd = call.openStream(socket.id, flags, false);
    if (fd < 0) return fd;
    this.backlog?.shift();
    call.consume();
    for (const [key, value] of this.options) socket.options.set(key, value);
    socket.#attach(end);
    socket.connected();
    writeSized(call, call.args[1], call.args[2], this.encode(end.remote));
    return fd;
  }

  connect(address: SocketAddress, call: SystemCall): Outcome {
    const { owner } = this;
    const blocks = (call.descriptor.flags & descriptorFlags.nonblocking) === 0;
    if (this.#connectError !== undefined) return failure(this.#connectError);
    if (this.remote !== undefined) return call.isRetry ? 0 : failure('EISCONN');
    if (this.#end !== undefined) return blocks ? 'retryWhenConnected' : failure('EALREADY');
    this.#attach(
      tcp.ConnectionEnd.connect(owner, owner.world.stateOf(linksOf).resolveOrRefuse(owner, address.address), address),
    );
    owner.kernel.send('beginConnecting', [this.id]);
    return blocks ? 'retryWhenConnected' : failure('EINPROGRESS');
  }

  override setOption(key: string, value: Buffer): void {
    super.setOption(key, value);
    this.#applyKeepAlive();
  }

  // The calls of the supervisor.

  written(bytes: Buffer): void {
    const { kernel, world } = this.owner;
    world.stateOf(transcriptOf).addOutput(bytes);
    const throttle = (isThrottled: boolean): void => kernel.send('throttle', [this.id, Number(isThrottled)]);
    if (this.#end?.write(bytes, () => throttle(false)) === false) throttle(true);
  }

  ended(ending: Ending): void {
    const isAborted = this.option('linger') !== 0 && this.option('linger', 4) === 0;
    if (ending === 'shutDown') this.#end?.shutDown();
    else if (this.backlog !== undefined) this.#unbind();
    else this.#end?.close(ending === 'reset' || isAborted || undefined);
  }

  congested(isCongested: boolean): void {
    this.isReading = !isCongested;
    this.#end?.scheduleRead();
  }

  // The calls of the network.

  accept(end: tcp.ConnectionEnd): void {
    if (this.backlog === undefined) {
      end.close(true);
      return;
    }
    this.backlog.push(end);
    this.signalReadable();
  }

  connected(error?: tcp.ConnectionError): void {
    this.#connectError = error;
    if (error !== undefined) {
      this.failed(error);
      return;
    }
    this.remote = this.#end?.remote;
    this.owner.kernel.send('throttle', [this.id, 0]);
    this.#applyKeepAlive();
    this.#end?.scheduleRead();
  }

  received(bytes: Buffer | null): void {
    if (bytes === null) this.owner.kernel.send('shutDown', [this.id]);
    else this.owner.kernel.send('send', [this.id], bytes);
  }

  failed(error: tcp.ConnectionError): void {
    this.error = error;
    this.#end?.close(false);
    this.owner.kernel.send('close', [this.id, constants.errno[error]]);
  }

  #attach(end: tcp.ConnectionEnd): void {
    this.#end = end;
    this.local = end.local;
    end.receiver = this;
    end.ownsBlockedWrites = true;
  }

  #applyKeepAlive(): void {
    const idleS = this.option('keepAliveIdle') || keepAliveIdleS;
    this.#end?.keepAlive(this.option('keepAlive') === 0 ? 0 : idleS * 1e9);
  }

  #unbind(): void {
    this.owner.world.stateOf(tcp.listenersOf).unbind(this.owner.machine, this.local.port, this);
    for (const end of this.owner.isAlive ? (this.backlog ?? []) : []) end.close(true);
    this.backlog = undefined;
    this.#stopListening();
  }
}
