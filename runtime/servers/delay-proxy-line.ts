/**
 * One direction of a proxied connection, which forwards data after a delay. Data, the end of the stream, and resets are
 * all delayed and keep their order. The buffer is bounded: when it is full, reading stops and the sender's window
 * fills.
 */
import type { Socket } from 'node:net';
import type { Gate, Outlet } from '../holds/gates.ts';
import type { Delay } from '../pods/peer-link.ts';

/** The buffer limit, which one read may exceed. */
const queuedBytesMax = 16 << 20;

interface QueueEntry {
  dueMs: number;
  /** A chunk of data, or the way the stream ended. */
  readonly content: Buffer | 'end' | 'reset';
}

/** Resets a socket. One that is still connecting or shutting down cannot be reset, and is closed instead. */
export function resetSocket(socket: Socket): void {
  if (socket.destroyed || socket.connecting || (socket.writableEnded && !socket.writableFinished)) socket.destroy();
  else socket.resetAndDestroy();
}

export class DelayLine {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #delay: () => Delay | undefined;
  /** A FIFO queue: an entry never overtakes earlier ones, even if it is due before them. */
  readonly #queue: QueueEntry[] = [];
  #queuedBytes = 0;
  /** Whether `to` is applying backpressure. */
  #isBackpressured = false;
  #isBlocked = false;
  #isHeld = false;
  #isAbandoned = false;
  #timer: NodeJS.Timeout | undefined;
  #gate: Gate | undefined;

  /** @param delay Called for each read. Both sockets must allow half-open connections. */
  constructor(from: Socket, to: Socket, delay: () => Delay | undefined) {
    this.#from = from;
    this.#to = to;
    this.#delay = delay;
    from.on('data', (chunk: Buffer) => this.#enqueue(chunk));
    from.on('end', () => this.#enqueue('end'));
    from.on('error', () => this.#enqueue('reset'));
    to.on('drain', () => {
      this.#isBackpressured = false;
      this.#flushDue();
    });
    to.on('close', () => this.abandon());
  }

  /** Passes the data through a gate after its delay. Must be called before any data arrives. */
  addGate(gateFor: (outlet: Outlet) => Gate, reset: () => void, responses: DelayLine): void {
    const gate = gateFor({
      isOpen: () => !this.#isAbandoned,
      forward: (bytes) => this.#write(bytes),
      resume: () => this.#flushDue(),
      reset,
      holdResponses(isHeld) {
        responses.#isHeld = isHeld;
        responses.#flushDue();
      },
      after: (delayMs, work) => setTimeout(work, delayMs).unref(),
    });
    this.#gate = gate;
    this.#to.on('data', (chunk: Buffer) => {
      gate.fromServer(chunk);
      gate.readAnswers(chunk);
    });
  }

  /** Stops or resumes forwarding. Nothing is lost. */
  block(isBlocked: boolean): void {
    this.#isBlocked = isBlocked;
    this.#flushDue();
  }

  /** Cancels the delays of everything that has been read so far. */
  cancelDelays(): void {
    for (const entry of this.#queue) entry.dueMs = 0;
    this.#flushDue();
  }

  /** Discards the buffer and everything that the sender still sends. */
  abandon(): void {
    clearTimeout(this.#timer);
    this.#isAbandoned = true;
    this.#queue.length = 0;
    this.#from.resume();
  }

  #enqueue(content: QueueEntry['content']): void {
    if (this.#isAbandoned) return;
    const { timeMs, jitterMs } = this.#delay() ?? { timeMs: 0, jitterMs: 0 };
    const delayMs = Math.max(0, timeMs + (Math.random() * 2 - 1) * jitterMs);
    this.#queue.push({ dueMs: performance.now() + delayMs, content });
    if (typeof content !== 'string') this.#queuedBytes += content.length;
    if (this.#queuedBytes > queuedBytesMax) this.#from.pause();
    this.#flushDue();
  }

  /** Forwards the entries that are due, as long as `to` accepts them. */
  #flushDue(): void {
    clearTimeout(this.#timer);
    while (!this.#isBackpressured && !this.#isBlocked && !this.#isHeld && !this.#gate?.isWaiting) {
      const first = this.#queue[0];
      if (first === undefined) return;
      const remainingMs = first.dueMs - performance.now();
      if (remainingMs > 0) {
        this.#timer = setTimeout(() => this.#flushDue(), Math.ceil(remainingMs));
        return;
      }
      this.#queue.shift();
      this.#deliver(first.content);
    }
  }

  #write(bytes: Buffer): void {
    this.#isBackpressured = !this.#to.write(bytes);
  }

  #deliver(content: QueueEntry['content']): void {
    if (typeof content === 'string') this.#gate?.flush();
    if (content === 'end') this.#to.end();
    else if (content === 'reset') resetSocket(this.#to);
    else {
      if (this.#gate === undefined) this.#write(content);
      else this.#gate.fromClient(content);
      this.#queuedBytes -= content.length;
      if (this.#queuedBytes <= queuedBytesMax) this.#from.resume();
    }
  }
}
