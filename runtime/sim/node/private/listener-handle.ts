/** The handle of a `net.Server`. */
import { type Incarnation, Ref } from '../incarnation.ts';
import { type Address, type End, type Listener, listenersOf } from '../network/connection.ts';
import { errorNumber } from './bindings.ts';
import { describe } from './socket-handle.ts';

export class ListenerHandle implements Listener {
  readonly owner: Incarnation;
  readonly address: string;
  /** Set by `net.Server`. */
  onconnection: ((error: number, handle: unknown) => void) | undefined;
  readonly #port: number | string;
  readonly #ref: Ref;
  readonly #handleOf: (end: End) => unknown;
  #forget: (() => void) | undefined;

  constructor(owner: Incarnation, { address, port }: Address, handleOf: (end: End) => unknown) {
    this.owner = owner;
    this.address = address;
    this.#port = port || owner.world.stateOf(listenersOf).draw(owner.machine);
    this.#ref = new Ref(owner);
    this.#handleOf = handleOf;
  }

  listen(): number {
    const { world, machine, isAlive } = this.owner;
    const error = isAlive ? world.stateOf(listenersOf).bind(machine, this.#port, this) : undefined;
    if (error !== undefined) return errorNumber(error);
    this.#ref.isActive = true;
    this.#forget = this.owner.onEnd(() => this.close());
    return 0;
  }

  accept(end: End): void {
    if (this.#forget === undefined) end.close(true);
    else this.onconnection?.(0, this.#handleOf(end));
  }

  close(done?: () => void): void {
    this.owner.world.stateOf(listenersOf).unbind(this.owner.machine, this.#port, this);
    this.#ref.isActive = false;
    this.#forget?.();
    this.#forget = undefined;
    if (done !== undefined) this.owner.complete(done, 0);
  }

  /** Absent for a Unix socket, whose path `net.Server` then reports. */
  get getsockname(): ((out: object) => number) | undefined {
    const { address } = this;
    return typeof this.#port === 'string' ? undefined : (out) => describe({ address, port: this.#port }, out);
  }

  ref(): void {
    this.#ref.isWanted = true;
  }

  unref(): void {
    this.#ref.isWanted = false;
  }
}
