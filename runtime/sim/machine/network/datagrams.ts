/**
 * UDP. Each datagram has its own latency, so datagrams may overtake each other. Broadcast and multicast reach every node
 * of the cluster.
 */

import type { Incarnation, Machine } from '../incarnation.ts';
import type { World } from '../world.ts';
import type { Address } from './connection.ts';
import { isLoopback, linksOf } from './links.ts';
import { chooseReceiver, Ports } from './ports.ts';
import { trafficOf } from './traffic.ts';

const datagramBytesMax = 65_507;
/** The default of `net.core.rmem_default`. A paused process loses the datagrams that do not fit. */
export const bufferBytes = 212_992;

/** A rate limit drops a datagram that would wait longer, as it does in the real runtimes. */
const queueNsMax = 1e9;

export const isMulticast = (address: string): boolean => /^2(?:2[4-9]|3\d)\./.test(address);
export const isBroadcast = (address: string): boolean => address.endsWith('.255');

const socketsOf = (world: World): Ports<DatagramSocket> => new Ports(world);

/** Called in an event of the socket's owner. Returns false if it drops the datagram. */
type Deliver = (bytes: Buffer, from: Address) => boolean;

export class DatagramSocket {
  readonly owner: Incarnation;
  readonly groups = new Set<string>();
  address = '0.0.0.0';
  port = 0;
  remote: Address | undefined;
  isIpv6Only: boolean | undefined;
  reusesPort = false;
  /** Called in an event of the owner if a datagram has reached a port on which nothing receives. */
  onRefused: ((to: Address) => void) | undefined;
  readonly #deliver: Deliver;
  #unreadBytes = 0;

  constructor(owner: Incarnation, deliver: Deliver) {
    this.owner = owner;
    this.#deliver = deliver;
  }

  /** Returns the code of the error if the socket cannot be bound. */
  bind(address: string, port: number, isShared: boolean): string | undefined {
    const { world, machine } = this.owner;
    const ports = world.stateOf(socketsOf);
    this.address = isMulticast(address) ? '0.0.0.0' : address;
    this.port = port || ports.allocate(machine);
    return ports.bind(machine, this.port, this, isShared);
  }

  close(): void {
    this.owner.world.stateOf(socketsOf).unbind(this.owner.machine, this.port, this);
  }

  /** Returns false if the datagram is too large. */
  send(bytes: Buffer, { address, port }: Address, sender = this.#sourceFor(address)): boolean {
    const { owner } = this;
    const { world } = owner;
    if (bytes.length > datagramBytesMax) return false;
    const links = world.stateOf(linksOf);
    const toAll = isMulticast(address) || isBroadcast(address);
    for (const to of toAll ? links.machines : [world.stateOf(socketsOf).route(owner, { address, port })]) {
      if (owner.isAlive) this.#transmit(bytes, to, { address, port }, sender);
    }
    return true;
  }

  #sourceFor(destination: string): string {
    if (!isLoopback(destination)) return this.owner.machine.address;
    return this.address.startsWith('127.') ? this.address : destination;
  }

  #transmit(bytes: Buffer, to: Machine, { address, port }: Address, sender: string): void {
    const { world, machine, now } = this.owner;
    const link = world.stateOf(linksOf).between(machine, to);
    world.stateOf(trafficOf).noteCall(machine, to);
    const row = world.stateOf(trafficOf).sent(this, to, bytes, port);
    const from = { address: sender, port: this.port };
    if (link.idleAtNs - now > queueNsMax) return;
    world.at(link.arrivalOf(link.enqueue(now, bytes.length)), undefined, () => {
      if (!link.delivers()) return;
      const receivers = world
        .stateOf(socketsOf)
        .receivers(to, address, port)
        .filter((each) => each.#acceptsFrom(from));
      if (receivers.length > 0) world.stateOf(trafficOf).noteContact(machine, to);
      if (isMulticast(address) || isBroadcast(address)) {
        const members = receivers.filter(({ groups }) => !isMulticast(address) || groups.has(address));
        for (const each of members) each.#receive(Buffer.from(bytes), from, row);
        return;
      }
      // A connected socket takes precedence, and then the one that was bound last.
      const receiver =
        receivers.findLast(({ remote }) => remote !== undefined) ??
        chooseReceiver(receivers.toReversed(), world.seed, from);
      if (receiver === undefined) this.#refuse(to, { address, port });
      else receiver.#receive(Buffer.from(bytes), from, row);
    });
  }

  #acceptsFrom({ address, port }: Address): boolean {
    const { remote } = this;
    if (remote === undefined) return true;
    const { world, machine } = this.owner;
    const links = world.stateOf(linksOf);
    return remote.port === port && links.resolve(machine, remote.address) === links.resolve(machine, address);
  }

  /** Sends ICMP's "port unreachable" back to this socket. */
  #refuse(by: Machine, to: Address): void {
    if (this.onRefused === undefined) return;
    const { world, machine } = this.owner;
    const link = world.stateOf(linksOf).between(by, machine);
    world.at(link.arrivalOf(world.now), undefined, () => {
      if (link.delivers()) this.owner.after(0, () => this.onRefused?.(to));
    });
  }

  #receive(bytes: Buffer, from: Address, row: number): void {
    if (this.#unreadBytes > bufferBytes) return;
    this.#unreadBytes += bytes.length;
    this.owner.after(0, () => {
      this.#unreadBytes -= bytes.length;
      if (this.#deliver(bytes, from)) this.owner.world.stateOf(trafficOf).arrived(row);
    });
  }
}
