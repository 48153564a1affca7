/**
 * Simulates the handle under Node's own `dgram.Socket`. Each datagram has its own latency, so datagrams may overtake each
 * other. Broadcast and multicast reach every node of the cluster.
 */
import dgram from 'node:dgram';
import { reservedDomains } from '../apis/dns.ts';
import { refuse } from '../escapes.ts';
import { type Incarnation, type Machine, Ref } from '../incarnation.ts';
import type { Address } from '../network/connection.ts';
import { isLoopback, linksOf } from '../network/links.ts';
import { Ports } from '../network/ports.ts';
import { trafficOf } from '../network/traffic.ts';
import { patch, runAs, type Untyped } from '../running.ts';
import { binding, errorNumber } from './bindings.ts';

const datagramBytesMax = 65_507;
/** The default of `net.core.rmem_default`. A paused process loses the datagrams that do not fit. */
const bufferBytes = 212_992;

/** A rate limit drops a datagram that would wait longer, as it does in the real runtimes. */
const queueNsMax = 1e9;

const isMulticast = (address: string): boolean => /^2(?:2[4-9]|3\d)\./.test(address);
const isBroadcast = (address: string): boolean => address.endsWith('.255');
const familyOf = (address: string): string => (address.includes(':') ? 'IPv6' : 'IPv4');

const socketsOf = (): Ports<UdpSocket> => new Ports();

class UdpSocket {
  readonly owner: Incarnation;
  readonly groups = new Set<string>();
  readonly ref: Ref;
  readonly unregister: () => void;
  address = '0.0.0.0';
  port = 0;
  remote: Address | undefined;
  isReceiving = false;
  readonly #handle: Untyped;
  #unreadBytes = 0;

  constructor(owner: Incarnation, handle: Untyped) {
    this.owner = owner;
    this.ref = new Ref(owner);
    this.#handle = handle;
    this.unregister = owner.onEnd(() => handle.close());
  }

  bind(address: string, port: number, isShared: boolean): number {
    const { world, machine } = this.owner;
    const ports = world.stateOf(socketsOf);
    this.address = isMulticast(address) ? '0.0.0.0' : address;
    this.port = port || ports.allocate(machine);
    const error = ports.bind(machine, this.port, this, isShared);
    return error === undefined ? 0 : errorNumber(error);
  }

  send(bytes: Buffer, { address, port }: Address): number {
    const { owner } = this;
    const { world, machine } = owner;
    if (bytes.length > datagramBytesMax) return errorNumber('EMSGSIZE');
    const links = world.stateOf(linksOf);
    const toAll = isMulticast(address) || isBroadcast(address);
    const sender = isLoopback(address) ? address : machine.address;
    for (const to of toAll ? links.machines : [links.resolveOrRefuse(owner, address)]) {
      if (owner.isAlive) this.#transmit(bytes, to, { address, port }, sender);
    }
    // Node takes a positive result as the size, plus one, of a send that has completed.
    return bytes.length + 1;
  }

  #transmit(bytes: Buffer, to: Machine, { address, port }: Address, sender: string): void {
    const { world, machine, now } = this.owner;
    const link = world.stateOf(linksOf).between(machine, to);
    const row = world.stateOf(trafficOf).sent(this, to, bytes);
    const from = { address: sender, family: familyOf(sender), port: this.port };
    if (link.idleAtNs - now > queueNsMax) return;
    world.at(link.arrivalOf(link.enqueue(now, bytes.length)), undefined, () => {
      if (!link.delivers()) return;
      const receivers = world.stateOf(socketsOf).receivers(to, address, port);
      const isGroup = isMulticast(address);
      for (const each of isGroup || isBroadcast(address) ? receivers : receivers.slice(-1)) {
        if (!isGroup || each.groups.has(address)) each.#receive(Buffer.from(bytes), from, row);
      }
    });
  }

  #receive(bytes: Buffer, from: Address, row: number): void {
    if (this.#unreadBytes > bufferBytes || (this.remote !== undefined && this.remote.port !== from.port)) return;
    this.#unreadBytes += bytes.length;
    this.owner.after(0, () => {
      this.#unreadBytes -= bytes.length;
      if (!this.isReceiving) return;
      this.owner.world.stateOf(trafficOf).arrived(row);
      this.#handle.onmessage(bytes.length, this.#handle, bytes, { ...from });
    });
  }
}

const sockets = new WeakMap<object, UdpSocket>();

/** Takes a new native handle. */
export function adoptUdp(handle: object, owner: Incarnation): void {
  sockets.set(handle, new UdpSocket(owner, handle));
}

export function installUdp(): void {
  const { UDP, constants } = binding('udp_wrap');
  const simulate = (names: string, implementation: (socket: UdpSocket, ...args: Untyped[]) => unknown): void => {
    for (const name of names.split(' ')) {
      patch(UDP.prototype, name, function (incarnation, ...args) {
        if (!sockets.has(this)) adoptUdp(this, incarnation);
        const result = implementation(sockets.get(this) as UdpSocket, ...args);
        return typeof result === 'number' ? result : 0;
      });
    }
  };
  const writeAddress = (endpoint: Address | undefined, out: object): unknown =>
    endpoint === undefined
      ? errorNumber('ENOTCONN')
      : Object.assign(out, { address: endpoint.address, family: familyOf(endpoint.address), port: endpoint.port });
  const setReceiving = (socket: UdpSocket, isReceiving: boolean): void => {
    socket.isReceiving = socket.ref.isActive = isReceiving;
  };
  simulate('bind bind6', (socket, address, port, flags = 0) =>
    socket.bind(address, port, (flags & ~constants.UV_UDP_IPV6ONLY) !== 0),
  );
  simulate('connect connect6', (socket, address, port) => Object.assign(socket, { remote: { address, port } }));
  simulate('disconnect', (socket) => Object.assign(socket, { remote: undefined }));
  simulate('send send6', (socket, _request, buffers, _count, port, address) =>
    socket.send(Buffer.concat(buffers), socket.remote ?? { address, port }),
  );
  simulate('recvStart', (socket) => setReceiving(socket, true));
  simulate('recvStop', (socket) => setReceiving(socket, false));
  simulate('ref', (socket) => Object.assign(socket.ref, { isReferenced: true }));
  simulate('unref', (socket) => Object.assign(socket.ref, { isReferenced: false }));
  simulate('getsockname', writeAddress);
  simulate('getpeername', (socket, out) => writeAddress(socket.remote, out));
  simulate('addMembership', (socket, group) => socket.groups.add(group));
  simulate('dropMembership', (socket, group) => socket.groups.delete(group));
  simulate('bufferSize', () => bufferBytes);
  simulate('setBroadcast setTTL setMulticastTTL setMulticastLoopback setMulticastInterface', () => {});
  for (const name of ['open', 'addSourceSpecificMembership']) {
    patch(UDP.prototype, name, (incarnation) => refuse(incarnation, `called ${name} on a UDP socket`));
  }
  // Node binds and looks up the host first, and the call site is then no longer on the stack.
  for (const name of ['send', 'connect']) {
    const real = patch(dgram.Socket.prototype, name, function (incarnation, ...args) {
      const host = args.slice(1).find((each) => typeof each === 'string' && Number.isNaN(Number(each)));
      if (host !== undefined && !isMulticast(host) && !isBroadcast(host) && !reservedDomains.test(host)) {
        incarnation.world.stateOf(linksOf).resolveOrRefuse(incarnation, host);
      }
      return real.apply(this, args);
    });
  }
  // The real handle never opens a socket, but it must be closed.
  const close = patch(UDP.prototype, 'close', function ({ world, machine }) {
    const socket = sockets.get(this);
    if (socket !== undefined) {
      setReceiving(socket, false);
      socket.unregister();
      world.stateOf(socketsOf).unbind(machine, socket.port, socket);
    }
    runAs(undefined, () => close.call(this));
  });
}
