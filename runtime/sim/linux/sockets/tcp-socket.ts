/**
 * A TCP socket of a native program, on the simulated network. The kernel buffers its data in a Unix socket, and the
 * supervisor answers its reads and writes (streams.c).
 */

import { constants } from 'node:os';
import { nsPerMs } from '../../../../history/time-units.ts';
import type { Machine } from '../../machine/incarnation.ts';
import {
  type Address,
  ConnectionEnd,
  type ConnectionError,
  listenersOf,
  type Receiver,
} from '../../machine/network/connection.ts';
import { linksOf, loopbackNs } from '../../machine/network/links.ts';
import { isIpv6 } from '../../machine/network/ports.ts';
import { unmodelledFeaturesOf } from '../../machine/unmodelled.ts';
import { descriptorInfoOf } from '../files/descriptor-info.ts';
import { type Ending, type StreamState, streamStates } from '../frames.ts';
import type { Stream } from '../kernel.ts';
import type { NativeProgram } from '../program.ts';
import { failure, type Outcome, type SystemCall } from '../system-call.ts';
import { transcriptOf } from '../transcript.ts';
import { type Direction, descriptorFlags, isBlocking, type Listing, protocols, Socket, socketTypes } from './socket.ts';
import { int32, type SocketAddress, writeSized } from './socket-addresses.ts';
import { type OptionName, optionNameOf, socketOptions } from './socket-options.ts';
import { encodeTcpInfo, type TcpState } from './tcp-info.ts';
import { TcpListener } from './tcp-listener.ts';
import { tcpTableOf } from './tcp-table.ts';

/** The default of `net.core.somaxconn`. */
const backlogMax = 4096;

/** A connection or an attempt at one, as far as the program can know it. */
interface Connection {
  readonly end: ConnectionEnd;
  phase: 'connecting' | 'connected' | 'failed';
  /** Whether the next `connect` returns the outcome of the handshake instead of EISCONN. */
  owesOutcome: boolean;
  isShutDown: boolean;
  hasReceivedFin: boolean;
  /** The name of the process that has shut down only the reading direction. */
  readingEndedBy?: string;
}

export class TcpSocket extends Socket implements Receiver {
  readonly type = socketTypes.stream;
  readonly protocol = protocols.tcp;
  isReading = true;
  readonly #table = tcpTableOf(this.owner.kernel);
  #listener: TcpListener | undefined;
  #connection: Connection | undefined;
  /** The argument of `bind`. An address or a port that the kernel chose lasts only as long as the connection. */
  #requested: SocketAddress = this.local;
  /** Whether the Unix socket has been connected, which is possible only once. */
  #isStreamUsed = false;
  /** After `shutdown`, the supervisor cannot distinguish the end of both directions from a close. */
  #mayOutliveStream = false;

  constructor(owner: NativeProgram, family: number, call: SystemCall) {
    super(owner, family);
    this.#table.sweep(call);
    this.#table.unwatched.add(this);
  }

  get address(): string {
    return this.local.address;
  }

  get remote(): Address | undefined {
    return this.#state === 'synSent' || this.#state === 'closed' ? undefined : this.#connection?.end.remote;
  }

  get isListening(): boolean {
    return this.#listener !== undefined;
  }

  override get listing(): Listing | undefined {
    if (this.#state === 'closed') return undefined;
    return { state: this.#state, remote: this.#connection?.end.remote, queueLength: this.#listener?.length };
  }

  get #state(): TcpState {
    if (this.#connection === undefined) return this.isListening ? 'listen' : 'closed';
    const { end, phase, isShutDown, hasReceivedFin } = this.#connection;
    if (phase !== 'connected') return phase === 'connecting' ? 'synSent' : 'closed';
    if (!isShutDown) return hasReceivedFin ? 'closeWait' : 'established';
    if (hasReceivedFin) return end.isFinAcknowledged ? 'closed' : 'lastAck';
    return end.isFinAcknowledged ? 'finWait2' : 'finWait1';
  }

  // The calls of the program.

  bind(requested: SocketAddress, call: SystemCall): number {
    const { world, machine } = this.owner;
    const { address } = requested;
    if (world.stateOf(linksOf).resolve(machine, address) !== machine) {
      if (this.option('IP_FREEBIND') !== 0) this.owner.reportUnmodelled(call, 'a foreign address with IP_FREEBIND');
      return failure('EADDRNOTAVAIL');
    }
    if (this.#state !== 'closed' || this.#table.holdsPort(this)) return failure('EINVAL');
    const port = requested.port || this.#table.findFreePort(call);
    if (port === undefined || this.#table.isInUse(this, { address, port }, call)) return failure('EADDRINUSE');
    if (requested.port !== 0 && this.#table.wouldBeInTimeWait(this, port)) {
      this.owner.reportUnmodelled(call, 'a port in TIME_WAIT without SO_REUSEADDR');
    }
    this.#requested = requested;
    this.local = { address, port };
    this.#table.holdPort(this);
    return 0;
  }

  listen(call: SystemCall): Outcome {
    if (this.#connection !== undefined) return failure('EINVAL');
    if (this.#listener === undefined) {
      const error = this.#prepareForUse(call);
      if (error !== 0) return error;
      const listener = new TcpListener(this, () => this.signalReadable());
      if (this.#table.isInUse(this, this.local, call) || !listener.open()) return failure('EADDRINUSE');
      this.#listener = listener;
      call.attachStream(this.id, 'listening');
      this.#markStreamUsed();
    }
    this.#listener.backlog = Math.min(call.int(1) >>> 0, backlogMax);
    return 0;
  }

  /** The supervisor has waited for a connection if the socket is blocking. */
  accept(call: SystemCall, flags: number): Outcome {
    if (this.#listener === undefined || (flags & ~descriptorFlags.all) !== 0) return failure('EINVAL');
    if (this.#listener.length === 0) return failure('EAGAIN');
    const socket = new TcpSocket(this.owner, this.family, call);
    const fd = call.openStream(socket.id, flags, 'connected');
    if (fd < 0) return fd;
    const end = this.#listener.take();
    call.consume();
    for (const [name, value] of this.options) socket.options.set(name, value);
    socket.#adopt(end, 'connected');
    end.scheduleRead();
    writeSized(call, call.args[1], call.args[2], this.encode(end.remote));
    return fd;
  }

  connect(address: SocketAddress, call: SystemCall): Outcome {
    if (this.isListening) return failure('EISCONN');
    if (this.#connection !== undefined) return this.#outcomeOf(this.#connection, call);
    // Another thread has aborted the handshake.
    if (call.isRetry) return -this.takeError(call) || failure('ECONNABORTED');
    if (this.isIpv6Only && !isIpv6(address.address)) return failure('ENETUNREACH');
    const { owner } = this;
    const to = owner.world.stateOf(listenersOf).route(owner, address);
    const error = this.#prepareForUse(call);
    if (error !== 0) return error;
    const { source, destination } = this.routeTo(address);
    const isDuplicate = ({ address, remote }: TcpSocket): boolean =>
      address === source && remote?.address === destination.address && remote.port === destination.port;
    if (this.#table.holdersOf(this.local.port, call).some(isDuplicate)) return failure('EADDRNOTAVAIL');
    call.attachStream(this.id, 'connecting');
    this.#adopt(
      ConnectionEnd.connect(owner, to, destination, { address: source, port: this.local.port }),
      'connecting',
    );
    if (isBlocking(call)) return 'retryWhenConnected';
    // On Linux, a handshake within one machine is usually over when the call returns.
    return { result: failure('EINPROGRESS'), delayNs: to === owner.machine ? 3 * loopbackNs : 0 };
  }

  disconnect(): Outcome {
    const isAborted = this.#connection !== undefined && this.#state !== 'closed';
    this.#listener?.close();
    this.#connection?.end.close(isAborted);
    this.#listener = undefined;
    this.#connection = undefined;
    this.#closeStream(isAborted ? 'ECONNRESET' : undefined);
    this.#setStreamState('unconnected');
    this.local = { ...this.local, address: this.#requested.address };
    return 0;
  }

  shutDown(direction: Direction, call: SystemCall): Outcome {
    const state = this.#state;
    if (state === 'closed') return failure('ENOTCONN');
    if (state === 'listen') return direction === 'write' ? 0 : this.disconnect();
    if (state === 'synSent') return this.disconnect();
    const connection = this.#connection as Connection;
    connection.owesOutcome = false;
    if (direction === 'read') connection.readingEndedBy = this.owner.processNameOf(call);
    else this.#noteFin();
    connection.isShutDown ||= direction !== 'read';
    this.#mayOutliveStream = true;
    return 'proceed';
  }

  override getOption(name: OptionName, call: SystemCall): Buffer {
    if (name === 'SO_ACCEPTCONN') return int32(Number(this.isListening));
    return name === 'TCP_INFO' ? encodeTcpInfo(this.#state, this.#listener) : super.getOption(name, call);
  }

  override setOption(name: OptionName, value: Buffer): void {
    super.setOption(name, value);
    if (this.#connection !== undefined) this.#applyOptions(this.#connection.end);
  }

  protected takeError(call: SystemCall): number {
    return call.takeStreamError();
  }

  // The calls of failpoints.

  /** The peer of its connection, or of the one that it would accept next. */
  get remoteMachine(): Machine | undefined {
    return (this.#connection?.end ?? this.#listener?.first)?.remoteMachine;
  }

  /** Resets the connection, and leaves an error for the program. */
  abort(error: ConnectionError): void {
    this.#connection?.end.close(true);
    this.failed(error);
  }

  /** Resets the connection that it would accept next. */
  abortQueued(call: SystemCall): void {
    this.#listener?.take().close(true);
    call.consume();
  }

  // The calls of the supervisor.

  written(bytes: Buffer, served?: Stream): void {
    const { kernel, world } = this.owner;
    const connection = this.#connection;
    world.stateOf(transcriptOf).addOutput(bytes);
    const onWritable = (error?: ConnectionError): void => {
      if (connection !== this.#connection) return;
      // A program that reads gets the error after the data that precedes it.
      if (error !== undefined && !this.isReading) this.failed(error);
      else kernel.send('throttle', [this.id, 0]);
    };
    if (connection === undefined) return;
    connection.end.served = served instanceof TcpSocket ? served.#connection?.end : undefined;
    if (!connection.end.write(bytes, onWritable)) kernel.send('throttle', [this.id, 1]);
  }

  ended(ending: Ending): void {
    const connection = this.#connection;
    if (connection?.isShutDown) connection.end.shutDown();
    if (ending === 'shutDown') return;
    if (ending === 'closed') this.#noteFin();
    this.#listener?.close();
    if (connection?.isShutDown && connection.hasReceivedFin) connection.end.close(false);
    else connection?.end.close(ending === 'reset' || undefined);
    if (this.#mayOutliveStream) {
      this.owner.kernel.streams.set(this.id, this);
      this.#markStreamClosed();
    } else this.#table.releasePort(this);
  }

  killed(ending: Ending): void {
    if (this.#connection === undefined) return;
    if (ending === 'reset') this.#connection.end.resetsOnClose = true;
    else if (this.owner.machine.hasPower) this.#noteFin();
  }

  optionSet(level: number, option: number, value: number): void {
    const name = optionNameOf(level, option)!;
    this.setOption(name, int32(socketOptions[name].store!(value) as number));
  }

  congested(isCongested: boolean): void {
    this.isReading = !isCongested;
    this.#connection?.end.scheduleRead();
  }

  // The calls of the network.

  connected(error?: ConnectionError): void {
    if (error !== undefined) {
      this.failed(error);
      return;
    }
    const connection = this.#connection as Connection;
    connection.phase = 'connected';
    this.#setStreamState('connected');
    connection.end.scheduleRead();
  }

  received(bytes: Buffer | null): void {
    if (bytes !== null) {
      this.#reportIfDiscarded();
      this.owner.kernel.send('send', [this.id], bytes);
      this.#bypassIfLocal();
      return;
    }
    const connection = this.#connection as Connection;
    connection.hasReceivedFin = true;
    this.owner.kernel.send('shutDown', [this.id]);
    // A reset may follow the FIN.
    connection.end.scheduleRead();
  }

  failed(error: ConnectionError): void {
    const connection = this.#connection as Connection;
    const isBrokenPipe = error === 'ECONNRESET' && this.#state === 'closeWait';
    connection.phase = 'failed';
    connection.end.close(false);
    this.#closeStream(isBrokenPipe ? 'EPIPE' : error);
  }

  /** No fault or hold affects a connection within one machine, so the supervisor can carry its data without ending a step. */
  #bypassIfLocal(): void {
    const { kernel } = this.owner;
    const { end } = this.#connection as Connection;
    const sender = end.peer?.receiver;
    const isLocal = sender instanceof TcpSocket && sender.owner.kernel === kernel;
    if (isLocal && end.hasReadAll) kernel.send('bypass', [sender.id, this.id]);
  }

  /** The end that sends the first FIN enters TIME_WAIT. */
  #noteFin(): void {
    if (this.#state === 'established' && !this.#connection?.end.resetsOnClose) this.#table.beginTimeWait(this);
  }

  /** Linux still delivers data after SHUT_RD, but a Unix socket does not. */
  #reportIfDiscarded(): void {
    const process = this.#connection?.readingEndedBy;
    if (process === undefined) return;
    const { world, machine } = this.owner;
    world.stateOf(unmodelledFeaturesOf).add({ node: machine.id, process, feature: 'data that arrives after SHUT_RD' });
  }

  /** Answers a `connect` that is not the first, or that has waited. */
  #outcomeOf(connection: Connection, call: SystemCall): Outcome {
    if (!connection.owesOutcome) return call.isRetry ? 0 : failure('EISCONN');
    if (connection.phase === 'connecting') return isBlocking(call) ? 'retryWhenConnected' : failure('EALREADY');
    connection.owesOutcome = false;
    if (connection.phase === 'connected') return 0;
    this.disconnect();
    return -this.takeError(call) || failure('ECONNABORTED');
  }

  /** Gives the socket an unused stream and a port, if it lacks them. Returns 0 or a negated error number. */
  #prepareForUse(call: SystemCall): number {
    const error = this.#isStreamUsed ? this.#replaceStream(call) : 0;
    return error !== 0 || this.#table.holdsPort(this) ? error : this.bind(this.#requested, call);
  }

  #replaceStream(call: SystemCall): number {
    const { kernel } = this.owner;
    const { flags, isDuplicated, registrations } = descriptorInfoOf(call, kernel);
    if (isDuplicated) {
      const feature = 'a second connection on a duplicated socket';
      return this.owner.reportUnmodelled(call, feature, 'ECONNABORTED');
    }
    const id = kernel.allocateIds();
    const error = call.replaceStream(id, flags & descriptorFlags.all, registrations);
    if (error !== 0) return error;
    kernel.streams.delete(this.id);
    kernel.streams.set(id, this);
    this.id = id;
    this.isReading = true;
    this.#isStreamUsed = false;
    this.#mayOutliveStream = false;
    return 0;
  }

  #adopt(end: ConnectionEnd, phase: Connection['phase']): void {
    this.#connection = { end, phase, owesOutcome: phase === 'connecting', isShutDown: false, hasReceivedFin: false };
    this.local = { address: end.local.address, port: Number(end.local.port) };
    this.#table.holdPort(this);
    this.#markStreamUsed();
    end.receiver = this;
    end.ownsBlockedWrites = true;
    this.#applyOptions(end);
  }

  #applyOptions(end: ConnectionEnd): void {
    const keepAlive = {
      idleNs: this.option('TCP_KEEPIDLE') * 1e9,
      intervalNs: this.option('TCP_KEEPINTVL') * 1e9,
      count: this.option('TCP_KEEPCNT'),
    };
    end.keepAlive(this.option('SO_KEEPALIVE') === 0 ? undefined : keepAlive);
    end.setUserTimeout(this.option('TCP_USER_TIMEOUT') * nsPerMs || undefined);
    end.resetsOnClose = this.option('SO_LINGER') !== 0 && this.option('SO_LINGER', 4) === 0;
  }

  #setStreamState(state: StreamState): void {
    this.owner.kernel.send('setStreamState', [this.id, streamStates.indexOf(state)]);
  }

  #closeStream(error: ConnectionError | undefined): void {
    this.owner.kernel.send('close', [this.id, error === undefined ? 0 : constants.errno[error]]);
    this.#markStreamClosed();
  }

  #markStreamUsed(): void {
    this.#isStreamUsed = true;
    this.#table.unwatched.delete(this);
  }

  #markStreamClosed(): void {
    this.#table.unwatched.add(this);
    if (this.#requested.port === 0) this.#table.releasePort(this);
  }
}
