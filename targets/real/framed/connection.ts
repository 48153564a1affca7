/** A connection that carries length-prefixed records, with responses in request order. It never retries. */
import type { Socket } from 'node:net';
import { Reader, sized } from './big-endian.ts';

interface PendingRequest {
  resolve(answer: Reader): void;
  reject(error: Error): void;
}

export abstract class FramedConnection {
  readonly #socket: Socket;
  readonly #pending: PendingRequest[] = [];
  #received: Buffer = Buffer.alloc(0);
  #error: Error | undefined;

  protected constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('error', (error) => this.#fail(error));
    socket.on('close', () => this.#fail(new Error('connection lost')));
  }

  get isOpen(): boolean {
    return this.#error === undefined;
  }

  /** Sends a request. Rejects if the connection closes before the response arrives. */
  protected send(...record: readonly Buffer[]): Promise<Reader> {
    return new Promise((resolve, reject) => {
      if (this.#error !== undefined) return reject(this.#error);
      this.#pending.push({ resolve, reject });
      this.#socket.write(sized(Buffer.concat(record)));
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(chunk: Buffer): void {
    this.#received = Buffer.concat([this.#received, chunk]);
    while (this.#received.length >= 4) {
      const end = 4 + this.#received.readInt32BE();
      if (this.#received.length < end) return;
      const record = this.#received.subarray(4, end);
      this.#received = this.#received.subarray(end);
      this.#pending.shift()?.resolve(new Reader(record));
    }
  }

  #fail(error: Error): void {
    this.#error ??= error;
    for (const { reject } of this.#pending.splice(0)) reject(this.#error);
  }
}
