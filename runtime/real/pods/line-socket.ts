/** The harness's line-based TCP connection to a node, through a port of the node's pod. */

import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { LineWriter, readLines } from '../../host/wire.ts';

const retryMs = 20;

export class LineSocket {
  readonly #socket: Socket;
  readonly #writer: LineWriter;
  readonly closed: Promise<void>;

  constructor(socket: Socket, line: (line: string) => void) {
    this.#socket = socket;
    this.#writer = new LineWriter(socket);
    readLines(socket, line);
    socket.on('error', () => {});
    this.closed = new Promise((resolve) => socket.on('close', () => resolve()));
  }

  write(line: string): void {
    this.#writer.write(line);
  }

  close(): void {
    this.#socket.destroy();
  }
}

/**
 * Connects and sends `greeting` repeatedly until it is answered. A successful connect is not enough, because Docker
 * accepts and then closes connections while the program is not listening. Resolves with the answered connection, or
 * with undefined once `stopped` resolves.
 */
export async function greet(
  host: string,
  port: number,
  greeting: string,
  onLine: (line: string, onAnswer: () => void) => void,
  stopped: Promise<unknown>,
): Promise<LineSocket | undefined> {
  let isStopped = false;
  const ended = stopped.then(() => {
    isStopped = true;
    return false;
  });
  while (!isStopped) {
    let onAnswer = (): void => {};
    const answer = new Promise<boolean>((resolve) => {
      onAnswer = () => resolve(true);
    });
    const socket = new LineSocket(connect({ host, port, noDelay: true }), (line) => onLine(line, onAnswer));
    socket.write(greeting);
    if (await Promise.race([answer, socket.closed.then(() => false), ended])) return socket;
    socket.close();
    await sleep(retryMs);
  }
  return undefined;
}
