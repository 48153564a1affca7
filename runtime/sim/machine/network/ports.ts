/** The ports that are bound on each machine. */

import { randomStream } from '../../../../harness/support/random.ts';
import type { Incarnation, Machine } from '../incarnation.ts';
import type { World } from '../world.ts';
import type { Address } from './connection.ts';
import { machinesWithEntranceOf } from './entrances.ts';
import { isLoopback, linksOf } from './links.ts';
import { type Binding, isLoopbackAlias, type SharedLocalhost, sharedLocalhostOf } from './shared-localhost.ts';

const firstEphemeralPort = 32_768;
export const ephemeralPorts = 28_232;

export interface BoundSocket {
  /** The local address, which may be a wildcard. */
  readonly address: string;
  /**
   * The value of `IPV6_V6ONLY`. If it is undefined, the socket does not distinguish the loopback addresses or the versions
   * of IP.
   */
  readonly isIpv6Only?: boolean | undefined;
  /** The value of `SO_REUSEPORT`. */
  readonly reusesPort?: boolean;
}

export const isWildcard = (address: string): boolean => address === '0.0.0.0' || address === '::';

export const isIpv6 = (address: string): boolean => !address.includes('.');

/** Returns whether a socket receives what is sent to this address of its machine. */
function covers(socket: BoundSocket, address: string): boolean {
  if (socket.isIpv6Only === undefined)
    return isWildcard(socket.address) || isLoopback(socket.address) === isLoopback(address);
  if (socket.address === '::') return isIpv6(address) || !socket.isIpv6Only;
  if (socket.address === '0.0.0.0') return !isIpv6(address);
  return isLoopback(address) ? socket.address === address : !isLoopback(socket.address);
}

/** Like `covers`, for nodes that share localhost and may differ only in their loopback addresses. */
function coversExactly(socket: BoundSocket, destination: string): boolean {
  const address = { '0.0.0.0': '127.0.0.1', '::': '::1' }[destination] ?? destination.replace(/^::ffff:/, '');
  const hasAlias = isLoopbackAlias(address) || isLoopbackAlias(socket.address);
  return hasAlias && !isWildcard(socket.address) ? socket.address === address : covers(socket, address);
}

/** Returns whether two sockets with the same port have an address in common. */
export const overlap = (a: BoundSocket, b: BoundSocket): boolean =>
  a.address === b.address ||
  (isWildcard(a.address) && covers(a, b.address)) ||
  (isWildcard(b.address) && covers(b, a.address));

/**
 * Chooses among the sockets that could receive a packet. A specific address takes precedence over a wildcard. With
 * `SO_REUSEPORT` Linux hashes the sender's address, so one sender always reaches the same socket.
 */
export function chooseReceiver<Socket extends BoundSocket>(
  sockets: readonly Socket[],
  seed: number,
  from: Address,
): Socket | undefined {
  if (sockets.length <= 1) return sockets[0];
  const specific = sockets.filter(({ address }) => !isWildcard(address));
  const candidates = specific.length > 0 ? specific : sockets;
  if (!candidates.every(({ reusesPort }) => reusesPort)) return candidates[0];
  return randomStream(seed, `receiver ${from.address} ${from.port}`).pick(candidates);
}

/** The sockets of one protocol. A Unix socket has its path in place of a port. */
export class Ports<Socket extends BoundSocket> {
  readonly #bound = new Map<string, Socket[]>();
  /** The sockets that allow others on their port. */
  readonly #shared = new WeakSet<Socket>();
  readonly #allocatedCounts = new Map<Machine | undefined, number>();
  readonly #localhost: SharedLocalhost;
  /** The past and present bindings by port, if the nodes share localhost. */
  readonly #bindings = new Map<number, readonly (Binding & BoundSocket)[]>();
  readonly #allocatedPorts = new Set<number>();

  /** The `address:port` of every socket that each machine has bound. */
  readonly everBound = new Map<Machine, Set<string>>();
  /** The ports that a machine's own programs called in vain, as long as nothing has ever been bound to them. */
  readonly neverBound = new Map<string, { readonly machine: Machine; readonly port: number | string }>();

  constructor(world: World) {
    this.#localhost = world.stateOf(sharedLocalhostOf);
  }

  /** Returns an ephemeral port that is not bound. Nodes that share localhost get different ones. */
  allocate(machine: Machine): number {
    const scope = this.#localhost.isEnabled ? undefined : machine;
    for (;;) {
      const count = this.#allocatedCounts.get(scope) ?? 0;
      this.#allocatedCounts.set(scope, count + 1);
      const port = firstEphemeralPort + (count % ephemeralPorts);
      const isHeld = (each: Binding): boolean =>
        !this.#allocatedPorts.has(port) || this.#at(each.machine, port).length > 0;
      if (this.#at(machine, port).length > 0 || this.#bindings.get(port)?.some(isHeld)) continue;
      this.#bindings.delete(port);
      if (scope === undefined) this.#allocatedPorts.add(port);
      return port;
    }
  }

  /** Returns the machine that gets what a program sends to an address. A host outside the cluster ends the run. */
  route(from: Incarnation, { address, port }: Address): Machine {
    const database = this.#databaseAt(from, { address, port });
    if (database !== undefined) return database;
    const machine = from.world.stateOf(linksOf).resolveOrRefuse(from, address);
    const bindings = this.#bindings.get(Number(port));
    if (bindings === undefined || !isLoopback(address.replace(/^::ffff:/, ''))) return machine;
    return this.#localhost.ownerOf(
      { machine, address, port: Number(port) },
      bindings.filter((each) => coversExactly(each, address)),
      (owner) =>
        [...this.#bindings.values()]
          .flat()
          .filter((each) => each.machine === owner && !this.#allocatedPorts.has(each.port)),
    );
  }

  /** A database with an entrance answers at every address, except where the application has a server of its own. */
  #databaseAt({ world, machine }: Incarnation, { address, port }: Address): Machine | undefined {
    const database = world.stateOf(machinesWithEntranceOf).find(({ entrance }) => entrance!.answersAt(port));
    if (database === undefined) return undefined;
    const called = world.stateOf(linksOf).resolve(machine, address);
    const isVacant = called === undefined || (called === machine && this.#at(machine, port).length === 0);
    return isVacant || called.entrance !== undefined ? database : undefined;
  }

  #remember(machine: Machine, port: number, { address, isIpv6Only }: Socket): void {
    const others = this.#bindings.get(port)?.filter((each) => each.machine !== machine || each.address !== address);
    this.#bindings.set(port, [...(others ?? []), { machine, port, address, isIpv6Only }]);
    for (const [key, call] of this.neverBound)
      if (call.port === port && isLoopback(address)) this.neverBound.delete(key);
  }

  /** Returns the code of the error if the socket cannot be bound. */
  bind(machine: Machine, port: number | string, socket: Socket, isShared = false): string | undefined {
    const { address } = socket;
    if (!isLoopback(address) && !machine.hasAddress(address) && !isShared) return 'EADDRNOTAVAIL';
    const others = this.#at(machine, port);
    const conflicts = (other: Socket): boolean => overlap(socket, other) && !(isShared && this.#shared.has(other));
    if (others.some(conflicts)) return 'EADDRINUSE';
    if (isShared) this.#shared.add(socket);
    this.#bound.set(`${machine.id} ${port}`, [...others, socket]);
    this.everBound.set(machine, (this.everBound.get(machine) ?? new Set<string>()).add(`${address}:${port}`));
    this.neverBound.delete(`${machine.id} ${port}`);
    if (this.#localhost.isEnabled && typeof port === 'number') this.#remember(machine, port, socket);
    return undefined;
  }

  unbind(machine: Machine, port: number | string, socket: Socket): void {
    const others = this.#at(machine, port).filter((other) => other !== socket);
    this.#bound.set(`${machine.id} ${port}`, others);
  }

  /** Returns the sockets that receive what is sent to this address of the machine. */
  receivers(machine: Machine, address: string, port: number | string): readonly Socket[] {
    const key = `${machine.id} ${port}`;
    // Its owner may have bound the port since this call began.
    const hasOwner = this.#bindings.get(Number(port))?.filter((each) => coversExactly(each, address)).length === 1;
    if (isLoopback(address) && !this.#bound.has(key) && !hasOwner) this.neverBound.set(key, { machine, port });
    const sockets = this.#at(machine, port);
    if (!this.#localhost.mainPorts.has(machine)) return sockets.filter((socket) => covers(socket, address));
    const covering = sockets.filter((socket) => coversExactly(socket, address));
    // The node's own address also leads to the ports that it has bound on localhost.
    return covering.length === 0 && machine.hasAddress(address) ? sockets : covering;
  }

  #at(machine: Machine, port: number | string): readonly Socket[] {
    return this.#bound.get(`${machine.id} ${port}`) ?? [];
  }
}
