/** Calls between nodes, as lines of JSON over TCP. A call is never repeated, so it is executed at most once. */

import { connect, createServer, type Socket } from 'node:net';
import { onLines } from './lines.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

export const callTimeoutMs = 1000;

export class Peer {
  readonly id: string;
  readonly address: Address;
  readonly #pending = new Map<number, (reply: unknown) => void>();
  #socket: Socket | undefined;
  #calls = 0;
  #replies = 0;

  constructor(id: string, address: Address) {
    this.id = id;
    this.address = address;
  }

  /** Resolves to undefined if no reply arrives. */
  call<Reply>(message: object, timeoutMs = callTimeoutMs): Promise<Reply | undefined> {
    this.#socket ??= this.#connect();
    const [socket, number, repliesBefore] = [this.#socket, this.#calls++, this.#replies];
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        finish(undefined);
        // A new connection recovers from a partition sooner than TCP's retransmissions do.
        if (this.#replies === repliesBefore) socket.destroy();
      }, timeoutMs);
      const finish = (reply: unknown): void => {
        clearTimeout(timer);
        this.#pending.delete(number);
        resolve(reply as Reply | undefined);
      };
      this.#pending.set(number, finish);
      socket.write(`${JSON.stringify([number, message])}\n`);
    });
  }

  #connect(): Socket {
    const socket = connect(this.address);
    onLines(socket, (line) => {
      const [number, reply] = JSON.parse(line);
      this.#replies++;
      this.#pending.get(number)?.(reply);
    });
    return socket.on('close', () => {
      this.#socket = undefined;
      for (const finish of this.#pending.values()) finish(undefined);
    });
  }
}

export function servePeers<Message>(address: Address, answer: (message: Message) => object | Promise<object>): void {
  async function reply(socket: Socket, line: string): Promise<void> {
    const [number, message] = JSON.parse(line);
    socket.write(`${JSON.stringify([number, await answer(message)])}\n`);
  }
  createServer((socket) => onLines(socket, (line) => void reply(socket, line))).listen(address);
}
