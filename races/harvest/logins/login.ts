/** The start of a connection from a suite or a migration. ftest ends its TLS and accepts any credentials, so the rest is plain. */

import { connect, type Socket } from 'node:net';
import type { Login } from './login-choice.ts';

export interface LoggedIn {
  /** The decrypted stream. It is paused, like the server's. */
  readonly client: Socket;
  /** The database that the client has named. */
  readonly database?: string | undefined;
  /** Bytes that the server must get before the rest of the client's stream. */
  readonly unsent?: Buffer;
  /** The messages that ftest has exchanged with the server in place of the client. */
  readonly handshake?: Readonly<Record<'greeting' | 'login' | 'result', Buffer>>;
}

/** Resolves with the login that a client gets, once its user and its database exist. */
export type Admit = (named: Login) => Promise<Login>;

/**
 * Rejects if either side closes the connection, or does not speak the protocol.
 *
 * @param url The superuser's URL.
 */
export type LogIn = (client: Socket, server: Socket, url: string, admit?: Admit) => Promise<LoggedIn>;

const messageBytesMax = 2 ** 20;

export function connectTo(url: string): Socket {
  const { hostname, port } = new URL(url);
  return connect({ host: hostname, port: Number(port), noDelay: true }).on('error', () => {});
}

export const inDatabase = (url: string, database: string): string =>
  Object.assign(new URL(url), { pathname: `/${encodeURIComponent(database)}` }).href;

/** Takes exactly this many bytes from a paused socket. */
export async function take(socket: Socket, count: number): Promise<Buffer> {
  if (!(count > 0 && count <= messageBytesMax)) throw new RangeError(`a login has a message of ${count} bytes`);
  return new Promise((resolve, reject) => {
    function attempt(): void {
      const bytes: Buffer | null = socket.read(count);
      if (bytes === null && !socket.destroyed) return;
      socket.off('readable', attempt).off('close', attempt);
      if (bytes?.length === count) resolve(bytes);
      else reject(new Error('the connection closed during its login'));
    }
    socket.on('readable', attempt).on('close', attempt);
    attempt();
  });
}

export async function peek(socket: Socket, count: number): Promise<Buffer> {
  const bytes = await take(socket, count);
  socket.unshift(bytes);
  return bytes;
}
