/**
 * One proxied connection between two nodes. Data in a blocked direction is held and delivered after the
 * heal, as if TCP had retransmitted it. A connection is established only while both directions are open, because the
 * handshake needs a reply. If the caller gives up before the heal, the peer never sees it.
 */
import { connect, type Socket } from 'node:net';
import type { Relay } from '../third-party/relays.ts';

export interface BlockedDirections {
  /** Whether the direction from the caller to the listener is blocked. */
  readonly there: boolean;
  readonly back: boolean;
}

/** How much data to read from a waiting caller, so that a close before the connection is established is noticed. */
const waitingBytesMax = 1 << 20;

export class ProxiedConnection {
  readonly #near: Socket;
  readonly #port: number;
  /** Data received before the connection was established. */
  readonly #waiting: Buffer[] = [];
  #far: Socket | undefined;
  readonly #open: (far: Socket) => Relay;
  #relay: Relay | undefined;

  /**
   * @param near The caller's socket, which must allow half-open connections.
   * @param open Starts to forward data between `near` and the callee's socket.
   */
  constructor(near: Socket, port: number, cuts: BlockedDirections, open: (far: Socket) => Relay) {
    this.#open = open;
    this.#near = near;
    this.#port = port;
    near.on('error', () => {});
    near.on('data', this.#wait);
    this.set(cuts);
  }

  set(cuts: BlockedDirections): void {
    if (this.#far === undefined && !cuts.there && !cuts.back) this.#connect();
    this.#relay?.there.block(cuts.there);
    this.#relay?.back.block(cuts.back);
  }

  /** Whether both sockets are closed. */
  get isOver(): boolean {
    return this.#near.destroyed && this.#far?.destroyed !== false;
  }

  close(): void {
    this.#near.destroy();
    this.#far?.destroy();
  }

  readonly #wait = (chunk: Buffer): void => {
    this.#waiting.push(chunk);
    if (this.#waiting.reduce((sum, { length }) => sum + length, 0) > waitingBytesMax) this.#near.pause();
  };

  #connect(): void {
    const near = this.#near;
    if (near.readableEnded || near.destroyed) {
      near.destroy();
      return;
    }
    near.off('data', this.#wait);
    const far = connect({ host: '127.0.0.1', port: this.#port, noDelay: true, allowHalfOpen: true });
    this.#far = far;
    this.#relay = this.#open(far);
    for (const chunk of this.#waiting.splice(0)) near.emit('data', chunk);
    near.resume();
  }
}
