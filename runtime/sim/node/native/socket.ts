/** The state that all sockets of native programs share. */
import type { ErrorName, Outcome, SystemCall } from '../../native/system-call.ts';
import type { Address } from '../network/connection.ts';
import type { Stream } from './kernel.ts';
import type { NativeProgram } from './program.ts';
import { encodeAddress, type SocketAddress } from './socket-addresses.ts';

/** The socket options that matter, each as its level and number. */
export const socketOptions = {
  reuseAddress: '1 2',
  type: '1 3',
  error: '1 4',
  sendBuffer: '1 7',
  receiveBuffer: '1 8',
  keepAlive: '1 9',
  linger: '1 13',
  reusePort: '1 15',
  receiveTimeout: '1 20',
  sendTimeout: '1 21',
  isListening: '1 30',
  family: '1 39',
  keepAliveIdle: '6 4',
  ipv6Only: '41 26',
  addMembership: '0 35',
} as const;

/** SOCK_NONBLOCK and SOCK_CLOEXEC, which equal the flags of timerfd_create. */
export const descriptorFlags = { nonblocking: 0o4000, all: 0o2004000 } as const;

export abstract class Socket implements Stream {
  readonly owner: NativeProgram;
  readonly family: number;
  readonly id: number;
  readonly options = new Map<string, Buffer>();
  local: Address = { address: '0.0.0.0', port: 0 };
  remote: Address | undefined;
  /** The error that `SO_ERROR` reports once. */
  error: ErrorName | undefined;

  constructor(owner: NativeProgram, family: number) {
    this.owner = owner;
    this.family = family;
    this.id = owner.kernel.allocateIds();
    owner.kernel.streams.set(this.id, this);
  }

  abstract bind(address: SocketAddress): Outcome;
  abstract connect(address: SocketAddress, call: SystemCall): Outcome;

  /** Returns an address as a `sockaddr` of this socket's family. */
  encode(address: Address): Buffer {
    return encodeAddress(address, this.family);
  }

  /** Returns the value of an integer option, or 0 if it was not set. */
  option(name: keyof typeof socketOptions, offset = 0): number {
    return this.options.get(socketOptions[name])?.readInt32LE(offset) ?? 0;
  }

  setOption(key: string, value: Buffer): void {
    this.options.set(key, value);
  }

  /** Makes the socket readable once more, without giving it data. */
  protected signalReadable(): void {
    this.owner.kernel.send('send', [this.id], Buffer.of(0));
  }
}
