/**
 * A one-way TCP connection from a node to one peer, which reconnects whenever it breaks. Messages may be lost but are
 * never duplicated. A message is lost if it waits more than a second for a connection, if its connection breaks before
 * delivery, or if the peer is down.
 */
import { connect, type Socket } from 'node:net';
import { LineWriter } from '../host/wire.ts';

/** A message delay of `timeMs`, plus or minus up to `jitterMs`. */
export interface Delay {
  readonly timeMs: number;
  readonly jitterMs: number;
}

/** A short timeout avoids the kernel's exponential backoff, which would notice a healed link late. */
const connectTimeoutMs = 250;
const retryMs = 50;
/** Messages that wait longer than this for a connection are dropped. */
const waitMsMax = 1000;
/** Messages beyond this backlog are dropped, which happens if the peer is paused. */
const backlogBytesMax = 64 << 20;

interface Waiting {
  readonly line: string;
  readonly sinceMs: number;
}

export class PeerLink {
  readonly #host: string;
  readonly #port: number;
  #socket: Socket | undefined;
  #writer: LineWriter | undefined;
  #waiting: Waiting[] = [];
  /** When the last delayed message is due. Later messages never overtake it. */
  #lastDueMs = 0;
  readonly #delayed: string[] = [];
  #closed = false;
  #connecting: Socket | undefined;

  delay: Delay | undefined;

  /** @param address The peer's address, such as `172.18.0.2:7000`. */
  constructor(address: string) {
    const colon = address.lastIndexOf(':');
    this.#host = address.slice(0, colon);
    this.#port = Number(address.slice(colon + 1));
    this.#connect();
  }

  send(line: string): void {
    const now = performance.now();
    const { timeMs, jitterMs } = this.delay ?? { timeMs: 0, jitterMs: 0 };
    const delayMs = Math.max(0, timeMs + (Math.random() * 2 - 1) * jitterMs);
    const dueMs = Math.max(this.#lastDueMs, now + delayMs);
    if (dueMs <= now && this.#delayed.length === 0) {
      this.#transmit(line);
      return;
    }
    this.#lastDueMs = dueMs;
    // Timers with different durations may fire out of order, so each one sends the oldest message.
    this.#delayed.push(line);
    setTimeout(() => this.#transmit(this.#delayed.shift()!), dueMs - now);
  }

  /** The number of messages that are waiting for a connection. */
  get waiting(): number {
    return this.#waiting.length;
  }

  close(): void {
    this.#closed = true;
    this.#connecting?.destroy();
  }

  #transmit(line: string): void {
    const socket = this.#socket;
    const writer = this.#writer;
    if (socket === undefined || writer === undefined) this.#waiting.push({ line, sinceMs: performance.now() });
    else if (socket.writableLength + writer.waitingLength < backlogBytesMax) writer.write(line);
  }

  #connect(): void {
    this.#dropExpired();
    const socket = connect({ host: this.#host, port: this.#port, noDelay: true });
    this.#connecting = socket;
    const timeout = setTimeout(() => socket.destroy(), connectTimeoutMs);
    socket.on('connect', () => {
      clearTimeout(timeout);
      this.#socket = socket;
      this.#writer = new LineWriter(socket);
      this.#dropExpired();
      for (const { line } of this.#waiting.splice(0)) this.#transmit(line);
    });
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ECONNREFUSED') this.#waiting = [];
    });
    // The peer sends nothing on this socket, but it must be read to detect a close.
    socket.resume();
    socket.on('close', () => {
      clearTimeout(timeout);
      this.#socket = undefined;
      this.#writer = undefined;
      if (!this.#closed) setTimeout(() => this.#connect(), retryMs);
    });
  }

  #dropExpired(): void {
    const oldest = performance.now() - waitMsMax;
    this.#waiting = this.#waiting.filter(({ sinceMs }) => sinceMs > oldest);
  }
}
