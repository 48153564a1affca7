/** The state that all sockets of native programs share. */

import type { Address } from '../../machine/network/connection.ts';
import { isLoopback } from '../../machine/network/links.ts';
import { isIpv6, isWildcard } from '../../machine/network/ports.ts';
import type { Stream } from '../kernel.ts';
import type { NativeProgram } from '../program.ts';
import type { Outcome, SystemCall } from '../system-call.ts';
import { encodeAddress, families, int32, type SocketAddress } from './socket-addresses.ts';
import { type OptionName, socketOptions } from './socket-options.ts';
import type { TcpState } from './tcp-info.ts';

/** SOCK_NONBLOCK and SOCK_CLOEXEC, which equal the flags of timerfd_create. */
export const descriptorFlags = { nonblocking: 0o4000, all: 0o2004000 } as const;

export const socketTypes = { stream: 1, datagram: 2, raw: 3 } as const;
export const protocols = { default: 0, tcp: 6, udp: 17, multipathTcp: 262 } as const;

/** In the order of SHUT_RD, SHUT_WR, and SHUT_RDWR. */
export const directions = ['read', 'write', 'both'] as const;

export type Direction = (typeof directions)[number];

export const isBlocking = (call: SystemCall): boolean => (call.descriptor.flags & descriptorFlags.nonblocking) === 0;

export function initialValueOf(name: OptionName): Buffer {
  const { initial = 0 } = socketOptions[name];
  return typeof initial === 'number' ? int32(initial) : initial;
}

/** A socket's entry in /proc/net. Linux uses the states of TCP for UDP too. */
export interface Listing {
  readonly state: TcpState;
  readonly remote: Address | undefined;
  /** The number of connections that wait for `accept`. */
  readonly queueLength?: number | undefined;
}

export abstract class Socket implements Stream {
  readonly owner: NativeProgram;
  readonly family: number;
  abstract readonly type: number;
  abstract readonly protocol: number;
  /** The id of its stream. */
  id: number;
  local: SocketAddress;
  protected readonly options = new Map<OptionName, Buffer>();

  constructor(owner: NativeProgram, family: number) {
    this.owner = owner;
    this.family = family;
    this.local = { address: this.wildcard, port: 0 };
    this.id = owner.kernel.allocateIds();
    owner.kernel.streams.set(this.id, this);
  }

  /** Undefined unless the socket is connected. */
  abstract get remote(): Address | undefined;
  abstract bind(address: SocketAddress, call: SystemCall): Outcome;
  abstract connect(address: SocketAddress, call: SystemCall): Outcome;
  /** Performs `connect` with AF_UNSPEC. */
  abstract disconnect(): Outcome;
  abstract shutDown(direction: Direction, call: SystemCall): Outcome;
  /** Returns and clears the number of the pending error, or 0. */
  protected abstract takeError(call: SystemCall): number;

  /** Undefined if /proc/net does not list the socket. */
  get listing(): Listing | undefined {
    return undefined;
  }

  get isIpv6Only(): boolean {
    return this.option('IPV6_V6ONLY') !== 0;
  }

  get reusesPort(): boolean {
    return this.option('SO_REUSEPORT') !== 0;
  }

  /** Returns an address as a `sockaddr` of this socket's family. */
  encode(address: Address): Buffer {
    return encodeAddress(address, this.family);
  }

  /** Returns the value of an integer option, or of the field of a structure at this offset. */
  option(name: OptionName, offset = 0): number {
    const { initial } = socketOptions[name];
    return this.options.get(name)?.readInt32LE(offset) ?? (typeof initial === 'number' ? initial : 0);
  }

  getOption(name: OptionName, call: SystemCall): Buffer {
    if (name === 'SO_TYPE') return int32(this.type);
    if (name === 'SO_PROTOCOL') return int32(this.protocol);
    if (name === 'SO_DOMAIN') return int32(this.family);
    if (name === 'SO_ERROR') return int32(this.takeError(call));
    return this.options.get(name) ?? initialValueOf(name);
  }

  setOption(name: OptionName, value: Buffer): void {
    this.options.set(name, value);
  }

  protected get wildcard(): string {
    return this.family === families.ipv6 ? '::' : '0.0.0.0';
  }

  /** Returns the addresses of a packet that this socket sends. A wildcard as the destination means loopback. */
  protected routeTo({ address, port }: Address): { readonly source: string; readonly destination: Address } {
    const loopback = isIpv6(address) ? '::1' : '127.0.0.1';
    const defaultSource = isLoopback(address) ? loopback : this.owner.machine.sourceFor(address);
    const isBoundToLoopback = isLoopback(this.local.address) && !isWildcard(this.local.address);
    const keepsSource = this.owner.machine.hasAddress(this.local.address) || (isBoundToLoopback && isLoopback(address));
    return {
      source: keepsSource ? this.local.address : defaultSource,
      destination: { address: isWildcard(address) ? loopback : address, port },
    };
  }

  /** Makes the socket readable once more, without giving it data. */
  protected signalReadable(): void {
    this.owner.kernel.send('send', [this.id], Buffer.of(0));
  }
}
