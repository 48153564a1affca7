/** The sockets of native programs whose messages the simulator holds, so that every read and write is forwarded. */
import { failure, type Outcome } from '../../native/system-call.ts';
import type { Address } from '../network/connection.ts';
import { DatagramSocket } from '../network/datagrams.ts';
import { isLoopback } from '../network/links.ts';
import type { NativeProgram } from './program.ts';
import { Socket, socketOptions } from './socket.ts';
import type { SocketAddress } from './socket-addresses.ts';
import { transcriptOf } from './transcript.ts';

export interface Message {
  readonly bytes: Buffer;
  /** The sender's `sockaddr`. */
  readonly from: Buffer;
}

export abstract class MessageSocket extends Socket {
  readonly inbox: Message[] = [];

  /** Returns the number of bytes, or a negated error number. */
  abstract transmit(bytes: Buffer, to: SocketAddress | undefined): number;

  protected deliver(message: Message): void {
    this.inbox.push(message);
    this.signalReadable();
  }
}

/** Every node is in /etc/hosts, so the name server at this address knows no names. */
export const nameServer = { address: '127.0.0.53', port: 53 };

/** The flags of a DNS response that says that the name does not exist. */
const noSuchName = 0x8183;

/** A program that does not read loses further datagrams. */
const inboxLengthMax = 256;

export class UdpSocket extends MessageSocket {
  readonly #socket: DatagramSocket;
  readonly #unregister: () => void;

  constructor(owner: NativeProgram, family: number) {
    super(owner, family);
    this.#socket = new DatagramSocket(owner, (bytes, from) => this.#receive(bytes, from));
    this.#unregister = owner.onEnd(() => this.ended());
  }

  bind({ address, port }: SocketAddress): number {
    const error = this.#socket.bind(address, port, this.option('reusePort') + this.option('reuseAddress') !== 0);
    this.local = { address, port: this.#socket.port };
    return error === undefined ? 0 : failure(error as 'EADDRINUSE');
  }

  connect(remote: SocketAddress): Outcome {
    if (this.local.port === 0) this.bind({ address: '0.0.0.0', port: 0 });
    this.local = { ...this.local, address: isLoopback(remote.address) ? '127.0.0.1' : this.owner.machine.address };
    this.remote = this.#socket.remote = remote;
    return 0;
  }

  override setOption(key: string, value: Buffer): void {
    super.setOption(key, value);
    if (key === socketOptions.addMembership) this.#socket.groups.add(value.subarray(0, 4).join('.'));
  }

  transmit(bytes: Buffer, to: Address | undefined = this.remote): number {
    if (to === undefined) return failure('EDESTADDRREQ');
    if (this.local.port === 0) this.bind({ address: '0.0.0.0', port: 0 });
    this.owner.world.stateOf(transcriptOf).addOutput(bytes);
    if (to.address !== nameServer.address) return this.#socket.send(bytes, to) ? bytes.length : failure('EMSGSIZE');
    const response = Buffer.concat([bytes], Math.max(4, bytes.length));
    response.writeUInt16BE(noSuchName, 2);
    this.#receive(response, nameServer);
    return bytes.length;
  }

  ended(): void {
    this.#socket.close();
    this.#unregister();
  }

  #receive(bytes: Buffer, from: Address): boolean {
    if (this.inbox.length === inboxLengthMax) return false;
    this.deliver({ bytes, from: this.encode(from) });
    return true;
  }
}
