/**
 * One proxied connection between two nodes. Data in a blocked direction is held and delivered after the
 * heal, as if TCP had retransmitted it. A connection is established only while both directions are open, because the
 * handshake needs a reply. If the caller gives up before the heal, the peer never sees it.
 */
import { connect, type Socket } from 'node:net';
import type { Relay } from '../../servers/relays.ts';

export interface BlockedDirections {
  /** Whether the direction from the caller to the listener is blocked. */
  readonly outbound: boolean;
  readonly inbound: boolean;
}

/** How much data to read from a waiting caller, so that a close before the connection is established is noticed. */
const earlyBytesMax = 1 << 20;

export class ProxiedConnection {
  readonly #caller: Socket;
  readonly #port: number;
  /** Data received before the connection was established. */
  readonly #earlyData: Buffer[] = [];
  #callee: Socket | undefined;
  readonly #openRelay: (callee: Socket) => Relay;
  #relay: Relay | undefined;

  /**
   * @param caller The caller's socket, which must allow half-open connections.
   * @param openRelay Starts to forward data between `caller` and the callee's socket.
   */
  constructor(caller: Socket, port: number, blocked: BlockedDirections, openRelay: (callee: Socket) => Relay) {
    this.#openRelay = openRelay;
    this.#caller = caller;
    this.#port = port;
    caller.on('error', () => {});
    caller.on('data', this.#bufferEarlyData);
    this.setBlocked(blocked);
  }

  setBlocked(blocked: BlockedDirections): void {
    if (this.#callee === undefined && !blocked.outbound && !blocked.inbound) this.#connect();
    this.#relay?.outbound.block(blocked.outbound);
    this.#relay?.inbound.block(blocked.inbound);
  }

  /** Whether both sockets are closed. */
  get isClosed(): boolean {
    return this.#caller.destroyed && this.#callee?.destroyed !== false;
  }

  close(): void {
    this.#caller.destroy();
    this.#callee?.destroy();
  }

  readonly #bufferEarlyData = (chunk: Buffer): void => {
    this.#earlyData.push(chunk);
    if (this.#earlyData.reduce((sum, { length }) => sum + length, 0) > earlyBytesMax) this.#caller.pause();
  };

  #connect(): void {
    const caller = this.#caller;
    if (caller.readableEnded || caller.destroyed) {
      caller.destroy();
      return;
    }
    caller.off('data', this.#bufferEarlyData);
    const callee = connect({ host: '127.0.0.1', port: this.#port, noDelay: true, allowHalfOpen: true });
    this.#callee = callee;
    this.#relay = this.#openRelay(callee);
    for (const chunk of this.#earlyData.splice(0)) caller.emit('data', chunk);
    caller.resume();
  }
}
