/** The ports that are bound on each machine. */
import type { Machine } from '../incarnation.ts';
import { isLoopback } from './links.ts';

const firstEphemeralPort = 32_768;
const ephemeralPorts = 28_232;

export interface BoundSocket {
  /** The local address, which may be a wildcard. */
  readonly address: string;
}

const isWildcard = (address: string): boolean => address === '0.0.0.0' || address === '::';

/** The sockets of one protocol. A Unix socket has its path in place of a port. */
export class Ports<Socket extends BoundSocket> {
  readonly #bound = new Map<string, Socket[]>();
  readonly #allocatedCounts = new Map<Machine, number>();

  /** The `address:port` of every socket that each machine has bound. */
  readonly everBound = new Map<Machine, Set<string>>();
  /** The ports that a machine's own programs called in vain, as long as nothing has ever been bound to them. */
  readonly neverBound = new Map<string, { readonly machine: Machine; readonly port: number | string }>();

  /** Returns an ephemeral port that is not bound. */
  allocate(machine: Machine): number {
    for (;;) {
      const count = this.#allocatedCounts.get(machine) ?? 0;
      this.#allocatedCounts.set(machine, count + 1);
      const port = firstEphemeralPort + (count % ephemeralPorts);
      if (this.#at(machine, port).length === 0) return port;
    }
  }

  /** Returns the code of the error if the socket cannot be bound. */
  bind(machine: Machine, port: number | string, socket: Socket, isShared = false): string | undefined {
    const { address } = socket;
    if (!isLoopback(address) && address !== machine.address && !isShared) return 'EADDRNOTAVAIL';
    const others = this.#at(machine, port);
    const overlaps = (other: Socket): boolean => other.address === address || [other.address, address].some(isWildcard);
    if (!isShared && others.some(overlaps)) return 'EADDRINUSE';
    this.#bound.set(`${machine.id} ${port}`, [...others, socket]);
    this.everBound.set(machine, (this.everBound.get(machine) ?? new Set<string>()).add(`${address}:${port}`));
    this.neverBound.delete(`${machine.id} ${port}`);
    return undefined;
  }

  unbind(machine: Machine, port: number | string, socket: Socket): void {
    const others = this.#at(machine, port).filter((other) => other !== socket);
    this.#bound.set(`${machine.id} ${port}`, others);
  }

  /** Returns the sockets that receive what is sent to this address of the machine. */
  receivers(machine: Machine, address: string, port: number | string): readonly Socket[] {
    const key = `${machine.id} ${port}`;
    if (isLoopback(address) && !this.#bound.has(key)) this.neverBound.set(key, { machine, port });
    return this.#at(machine, port).filter(
      (socket) => isWildcard(socket.address) || isLoopback(socket.address) === isLoopback(address),
    );
  }

  #at(machine: Machine, port: number | string): readonly Socket[] {
    return this.#bound.get(`${machine.id} ${port}`) ?? [];
  }
}
