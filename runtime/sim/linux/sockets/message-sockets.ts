/** The sockets of native programs whose messages the simulator holds, so that every read and write is forwarded. */

import { constants } from 'node:os';
import type { Address } from '../../machine/network/connection.ts';
import { DatagramSocket, isBroadcast } from '../../machine/network/datagrams.ts';
import { answerQuery, nameServer } from '../../machine/network/name-server.ts';
import type { NativeProgram } from '../program.ts';
import { type ErrorName, failure, type Outcome, type SystemCall } from '../system-call.ts';
import { transcriptOf } from '../transcript.ts';
import { type Direction, type Listing, protocols, Socket, socketTypes } from './socket.ts';
import type { SocketAddress } from './socket-addresses.ts';
import type { OptionName } from './socket-options.ts';

export interface Message {
  readonly bytes: Buffer;
  /** The sender's `sockaddr`. */
  readonly from: Buffer;
}

export abstract class MessageSocket extends Socket {
  readonly inbox: Message[] = [];
  /** Whether a blocking read returns 0 instead of waiting. */
  isReadShutDown = false;
  #error: ErrorName | undefined;

  /** Returns the number of bytes, or a negated error number. */
  abstract transmit(bytes: Buffer, to: SocketAddress | undefined, call: SystemCall): number;

  takeError(call: SystemCall): number {
    const error = this.#error;
    if (error === undefined) return 0;
    this.#error = undefined;
    call.consume();
    return constants.errno[error];
  }

  /** A pending error makes the socket readable, because the Unix socket cannot report POLLERR and stay open. */
  protected setError(error: ErrorName): void {
    if (this.#error === undefined) this.signalReadable();
    this.#error = error;
  }

  protected deliver(message: Message): void {
    this.inbox.push(message);
    this.signalReadable();
  }
}

/** A program that does not read loses further datagrams. */
const inboxLengthMax = 256;

export class UdpSocket extends MessageSocket {
  readonly type = socketTypes.datagram;
  readonly protocol = protocols.udp;
  readonly #socket: DatagramSocket;
  readonly #unregister: () => void;
  /** The argument of `bind`. */
  #requested: SocketAddress = this.local;
  #isWriteShutDown = false;

  constructor(owner: NativeProgram, family: number) {
    super(owner, family);
    this.#socket = new DatagramSocket(owner, (bytes, from) => this.#receive(bytes, from));
    this.#socket.onRefused = (to) => this.#refused(to);
    this.#unregister = owner.onEnd(() => this.ended());
  }

  get remote(): Address | undefined {
    return this.#socket.remote;
  }

  override get listing(): Listing | undefined {
    const { local, remote } = this;
    return local.port === 0 ? undefined : { state: remote === undefined ? 'closed' : 'established', remote };
  }

  bind(requested: SocketAddress): number {
    if (this.local.port !== 0) return failure('EINVAL');
    const { address, port } = requested;
    this.#socket.isIpv6Only = this.isIpv6Only;
    this.#socket.reusesPort = this.reusesPort;
    const error = this.#socket.bind(address, port, this.reusesPort || this.option('SO_REUSEADDR') !== 0);
    if (error !== undefined) return failure(error as ErrorName);
    this.#requested = requested;
    this.local = { address, port: this.#socket.port };
    return 0;
  }

  connect(remote: SocketAddress): Outcome {
    if (this.local.port === 0) this.bind(this.#requested);
    const { source, destination } = this.routeTo(remote);
    this.local = { ...this.local, address: source };
    this.#socket.remote = destination;
    return 0;
  }

  disconnect(): Outcome {
    if (this.#requested.port === 0) this.#socket.close();
    this.local = this.#requested;
    this.#socket.remote = undefined;
    return 0;
  }

  /** Linux wakes the readers of an unconnected socket too, although the call fails. */
  shutDown(direction: Direction): Outcome {
    this.#isWriteShutDown ||= direction !== 'read';
    this.isReadShutDown ||= direction !== 'write';
    if (this.isReadShutDown) this.owner.kernel.send('shutDown', [this.id]);
    return this.remote === undefined ? failure('ENOTCONN') : 0;
  }

  override setOption(name: OptionName, value: Buffer): void {
    super.setOption(name, value);
    const group = value.subarray(0, 4).join('.');
    if (name === 'IP_ADD_MEMBERSHIP') this.#socket.groups.add(group);
    if (name === 'IP_DROP_MEMBERSHIP') this.#socket.groups.delete(group);
  }

  transmit(bytes: Buffer, address: SocketAddress | undefined, call: SystemCall): number {
    const to = address ?? this.remote;
    if (this.local.port === 0) this.bind(this.#requested);
    if (to === undefined) return failure('EDESTADDRREQ');
    if (address?.port === 0) return failure('EINVAL');
    if (isBroadcast(to.address) && this.option('SO_BROADCAST') === 0) return failure('EACCES');
    const error = this.takeError(call);
    if (error !== 0) return -error;
    if (this.#isWriteShutDown) return failure('EPIPE');
    this.owner.world.stateOf(transcriptOf).addOutput(bytes);
    if (to.address === nameServer.address && to.port === nameServer.port) return this.#answerQuery(bytes);
    const { source, destination } = this.routeTo(to);
    return this.#socket.send(bytes, destination, source) ? bytes.length : failure('EMSGSIZE');
  }

  ended(): void {
    this.#socket.close();
    this.#unregister();
  }

  #answerQuery(query: Buffer): number {
    const response = answerQuery(this.owner, query);
    if (response !== undefined) this.#receive(response, nameServer);
    return query.length;
  }

  #receive(bytes: Buffer, from: Address): boolean {
    if (this.inbox.length === inboxLengthMax) return false;
    this.deliver({ bytes, from: this.encode(from) });
    return true;
  }

  #refused({ address, port }: Address): void {
    const { remote } = this;
    const wantsAllErrors = this.option('IP_RECVERR') !== 0 || this.option('IPV6_RECVERR') !== 0;
    const isNotified = remote === undefined ? wantsAllErrors : remote.address === address && remote.port === port;
    if (isNotified) this.setError('ECONNREFUSED');
  }
}
