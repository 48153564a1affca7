/** A connection that carries length-prefixed records, with responses in request order. It never retries. */
import type { Socket } from 'node:net';
import { Reader, sized } from './big-endian.ts';

interface PendingRequest {
  resolve(answer: Reader): void;
  reject(error: Error): void;
}

export abstract class FramedConnection {
  readonly #socket: Socket;
  readonly #asked: PendingRequest[] = [];
  #received: Buffer = Buffer.alloc(0);
  #lost: Error | undefined;

  protected constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => this.#take(chunk));
    socket.on('error', (error) => this.#lose(error));
    socket.on('close', () => this.#lose(new Error('connection lost')));
  }

  get isOpen(): boolean {
    return this.#lost === undefined;
  }

  /** Sends a request. Rejects if the connection closes before the response arrives. */
  protected send(...record: readonly Buffer[]): Promise<Reader> {
    return new Promise((resolve, reject) => {
      if (this.#lost !== undefined) return reject(this.#lost);
      this.#asked.push({ resolve, reject });
      this.#socket.write(sized(Buffer.concat(record)));
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #take(chunk: Buffer): void {
    this.#received = Buffer.concat([this.#received, chunk]);
    while (this.#received.length >= 4) {
      const end = 4 + this.#received.readInt32BE();
      if (this.#received.length < end) return;
      const record = this.#received.subarray(4, end);
      this.#received = this.#received.subarray(end);
      this.#asked.shift()?.resolve(new Reader(record));
    }
  }

  #lose(error: Error): void {
    this.#lost ??= error;
    for (const { reject } of this.#asked.splice(0)) reject(this.#lost);
  }
}
