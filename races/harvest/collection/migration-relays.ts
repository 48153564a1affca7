/** Connects an isolated migration to its temporary servers, at whichever address and with whichever login it uses. */

import type { Server, Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { descriptorOf, protocolOfUrl } from '../../../harness/systems/databases.ts';
import type { Namespaces } from '../../../runtime/real/isolation/namespaces.ts';
import { chooseLogin, loginOfUrl } from '../../harvest/logins/login-choice.ts';
import { type Admit, connectTo } from '../logins/login.ts';
import { logins } from '../logins/logins.ts';
import { portsNamedIn } from './database-ports.ts';

async function relay(socket: Socket, url: string, hasOwnAddress: boolean): Promise<void> {
  const { logIn, accountsAt } = logins[protocolOfUrl(url)!];
  const admit: Admit = async (named) => chooseLogin(named, loginOfUrl(url), await accountsAt(url), hasOwnAddress);
  const server = connectTo(url);
  socket.setNoDelay().on('error', () => {});
  try {
    const { client, unsent = '' } = await logIn(socket, server, url, admit);
    server.write(unsent);
    pipeline(client, server, client, () => {});
  } catch {
    for (const each of [socket, server]) each.destroy();
  }
}

/** @param settings A text that may name further ports. */
export async function withRelays(
  namespaces: Namespaces,
  urls: readonly string[],
  settings: string,
  work: () => Promise<void>,
): Promise<void> {
  const listeners = new Map<number, Server>();
  const listen = async (port: number, url: string, hasOwnAddress: boolean): Promise<void> => {
    if (listeners.has(port)) return;
    const listener = await namespaces.listen({ port });
    listeners.set(
      port,
      listener.on('connection', (socket) => relay(socket, url, hasOwnAddress)),
    );
  };
  try {
    for (const url of urls) await listen(Number(new URL(url).port), url, false);
    for (const url of urls) {
      const protocol = protocolOfUrl(url)!;
      for (const port of [descriptorOf(protocol)!.port, ...portsNamedIn(settings, protocol)])
        await listen(port, url, true);
    }
    await work();
  } finally {
    for (const listener of listeners.values()) listener.close();
  }
}
