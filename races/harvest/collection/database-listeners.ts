/** Accepts a suite's connections to its databases, at every address and at their Unix sockets. */

import { fstatSync, readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { hostAt, ipv4AddressOf } from '../../../runtime/real/isolation/host-addresses.ts';
import type { Namespaces } from '../../../runtime/real/isolation/namespaces.ts';
import { logins } from '../logins/logins.ts';
import { portsNamedIn } from './database-ports.ts';
import type { ServerObserver } from './server-observer.ts';
import { type ConnectionSetting, type FindInode, SuiteConnection } from './suite-connection.ts';
import type { DatabasesSetting, TemporaryDatabase } from './temporary-databases.ts';

/** Linux allows 107 bytes, and the socket has a longer name at first. */
const socketPathBytesMax = 106;

export class DatabaseListeners {
  /** The variables that lead clients here if they name no host. */
  readonly defaults: Record<string, string> = {};
  readonly #namespaces: Namespaces;
  readonly #observer: ServerObserver;
  readonly #onStatement: ConnectionSetting['onStatement'];
  readonly #connections = new Set<SuiteConnection>();
  readonly #sockets: { readonly replaced: RegExp; readonly path: string }[] = [];

  constructor(namespaces: Namespaces, observer: ServerObserver, onStatement: ConnectionSetting['onStatement']) {
    this.#namespaces = namespaces;
    this.#observer = observer;
    this.#onStatement = onStatement;
  }

  /** @param settings A text that may name further ports. */
  async open(
    databases: readonly TemporaryDatabase[],
    { folder, announce }: Pick<DatabasesSetting, 'folder' | 'announce'>,
    settings: string,
  ): Promise<void> {
    const taken = new Set(databases.map(({ usualPort }) => usualPort));
    for (const database of databases) {
      const { protocol, url, usualPort } = database;
      const { admitter, socketPath, defaults } = logins[protocol];
      const admit = await admitter?.(url, announce);
      const accept = (socket: Socket): void => this.#accept(socket, { database, admit });
      for (const port of [usualPort, ...portsNamedIn(settings, protocol).filter((each) => !taken.has(each))]) {
        taken.add(port);
        (await this.#namespaces.listen({ port })).on('connection', accept);
      }
      const path = join(folder, `${usualPort}.sock`);
      if (Buffer.byteLength(path) > socketPathBytesMax) continue;
      (await this.#namespaces.listen({ path })).on('connection', accept);
      this.#sockets.push({ replaced: socketPath, path });
      Object.assign(this.defaults, defaults?.(path));
    }
  }

  replacementOf(socketPath: string): string | undefined {
    return this.#sockets.find(({ replaced }) => replaced.test(socketPath))?.path;
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }

  #accept(socket: Socket, setting: Pick<ConnectionSetting, 'database' | 'admit'>): void {
    this.#observer.noteConnection(setting.database.name, hostAt(ipv4AddressOf(socket)), socket.localPort);
    const clientInode = socket.remotePort === undefined ? this.#unixPeerOf(socket) : this.#tcpPeerOf(socket);
    const connection = new SuiteConnection(socket, { ...setting, clientInode, onStatement: this.#onStatement });
    this.#connections.add(connection);
    socket.on('close', () => this.#connections.delete(connection));
  }

  /** Java connects to IPv4 addresses through sockets for IPv6. */
  #tcpPeerOf({ remotePort, localPort }: Socket): FindInode {
    const [local, remote] = [remotePort, localPort].map(
      (port) => `:${port?.toString(16).toUpperCase().padStart(4, '0')}`,
    );
    const inodeIn = (table: string): string | undefined =>
      rowsOf(orUndefined(() => readFileSync(`/proc/${this.#namespaces.processId}/net/${table}`, 'utf8')) ?? '').find(
        (row) => row[1]?.endsWith(local!) && row[2]?.endsWith(remote!) && row[9] !== '0',
      )?.[9];
    return () => inodeIn('tcp') ?? inodeIn('tcp6');
  }

  /** /proc does not have the peers of Unix sockets. A row of `ss` ends with the inode, the peer's name, and the peer's inode. */
  async #unixPeerOf(socket: Socket): Promise<FindInode> {
    const { ino } = fstatSync((socket as Socket & { readonly _handle: { readonly fd: number } })._handle.fd);
    const table = await this.#namespaces.script('ss -xn');
    return () =>
      rowsOf(table)
        .find((row) => row.at(-3) === String(ino))
        ?.at(-1);
  }
}

const rowsOf = (table: string): readonly (readonly string[])[] =>
  table.split('\n').map((line) => line.trim().split(/\s+/));
