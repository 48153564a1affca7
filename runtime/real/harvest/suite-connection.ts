/** Relays one connection from a suite to a temporary database. It can stop each statement, and can send statements of its own. */

import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import type { Admit, TextQuery } from '../../harvest/copies/copier.ts';
import { Gate, type GatedRequest, Gates } from '../../holds/gates.ts';
import type { TemporaryDatabase } from './temporary-databases.ts';

export interface ConnectionSetting {
  readonly database: TemporaryDatabase;
  readonly admit: Admit | undefined;
  /** A process in the suite's network. */
  readonly networkOwner: number;
  /** The statement waits until the result resolves. */
  onStatement(connection: SuiteConnection, statement: GatedRequest): Promise<void>;
}

/** A client may first ask for encryption, in two ways. */
const openingMessagesMax = 3;

export class SuiteConnection {
  readonly database: TemporaryDatabase;
  /** The URL with which ftest reaches the database that the client has chosen. */
  url: string;
  readonly #setting: ConnectionSetting;
  readonly #client: Socket;
  readonly #server: Socket;
  readonly #gate: Gate;
  readonly #owners = new Map<number, boolean>();
  /** The client's bytes that have passed the gate while the connection is lent. */
  readonly #withheld: Buffer[] = [];
  #openingMessagesLeft = openingMessagesMax;
  /** The work for which the client's next bytes wait. */
  #queue: Promise<unknown> = Promise.resolve();
  /** Takes the server's bytes in place of the client, or undefined if the connection has closed. */
  #diversion: ((bytes: Buffer | undefined) => void) | undefined;
  /** The statement that waits, and the function that lets the client's next bytes follow it. */
  #waiting: { readonly statement: GatedRequest; passed?: () => void } | undefined;

  constructor(client: Socket, setting: ConnectionSetting) {
    const { hostname, port } = new URL(setting.database.url);
    this.database = setting.database;
    this.url = setting.database.url;
    this.#setting = setting;
    this.#client = client.setNoDelay();
    this.#server = connect({ host: hostname, port: Number(port), noDelay: true });
    this.#gate = this.#createGate();
    client.on('error', () => {}).on('data', (bytes: Buffer) => this.#inTurn(() => this.#fromClient(bytes)));
    client.on('close', () => this.#inTurn(async () => void this.#server.end()));
    this.#server.on('error', () => {}).on('data', (bytes: Buffer) => this.#fromServer(bytes));
    this.#server.on('close', () => {
      this.#diversion?.(undefined);
      client.end();
    });
  }

  close(): void {
    this.#client.destroy();
    this.#server.destroy();
  }

  /** Whether a process has the client's end open. */
  belongsTo(processId: number): boolean {
    return getOrInsert(this.#owners, processId, () => {
      const folder = `/proc/${processId}/fd`;
      const name = `socket:[${this.#clientInode()}]`;
      const descriptors = orUndefined(() => readdirSync(folder)) ?? [];
      return descriptors.some((each) => orUndefined(() => readlinkSync(`${folder}/${each}`)) === name);
    });
  }

  /** Runs statements inside the client's transaction. `work` gets no query if the connection is busy, closed, or not one for SQL. */
  async lend<Result>(work: (query: TextQuery | undefined) => Promise<Result>): Promise<Result> {
    const decoded = this.#waiting?.statement.decoded;
    const state = decoded && 'sql' in decoded ? decoded.state : this.#gate.framer?.transactionState;
    const isUsable =
      state !== undefined && state !== 'failed' && this.#server.writable && this.#diversion === undefined;
    if (!isUsable) return work(undefined);
    // Nothing is forwarded while a diversion is set.
    this.#diversion = () => {};
    try {
      return await work((sql) => this.#query(sql));
    } finally {
      this.#diversion = undefined;
      this.#server.write(Buffer.concat(this.#withheld.splice(0)));
    }
  }

  #query(sql: string): Promise<readonly string[]> {
    const { request, read } = this.#gate.framer!.sideQuery!(sql);
    return new Promise((resolve, reject) => {
      this.#diversion = (bytes) => {
        try {
          if (bytes === undefined) throw new Error('the connection has closed');
          const values = read(bytes);
          if (values !== undefined) resolve(values);
        } catch (error) {
          reject(error);
        }
      };
      if (this.#server.writable) this.#server.write(request);
      else this.#diversion(undefined);
    });
  }

  #createGate(): Gate {
    const gates: Gates = new Gates({
      reportsAnswers: false,
      report: (event) => {
        if (event.type !== 'request') return;
        this.#waiting = { ...this.#waiting, statement: event };
        void this.#setting.onStatement(this, event).then(() => gates.decide(event, 'pass'));
      },
    });
    gates.isWatching = true;
    return new Gate(
      gates,
      { from: 'suite', to: this.database.name },
      {
        isOpen: () => true,
        forward: (bytes) =>
          this.#diversion === undefined ? this.#server.write(bytes) : this.#withheld.push(Buffer.from(bytes)),
        resume: () => {
          if (this.#gate.isWaiting) return;
          this.#waiting?.passed?.();
          this.#waiting = undefined;
        },
        reset: () => this.close(),
        holdResponses() {},
        after: (delayMs, work) => void setTimeout(work, delayMs).unref(),
      },
    );
  }

  #inTurn(work: () => Promise<void>): void {
    this.#queue = this.#queue.then(work).catch(() => this.close());
  }

  async #fromClient(bytes: Buffer): Promise<void> {
    if (this.#openingMessagesLeft-- > 0) this.url = (await this.#setting.admit?.(bytes)) ?? this.url;
    this.#gate.fromClient(bytes);
    if (this.#gate.isWaiting) await new Promise<void>((resolve) => (this.#waiting!.passed = resolve));
  }

  #fromServer(bytes: Buffer): void {
    if (this.#diversion !== undefined) {
      this.#diversion(bytes);
      return;
    }
    this.#gate.fromServer(bytes);
    this.#client.write(bytes);
  }

  /** Java connects to IPv4 addresses through sockets for IPv6. */
  #clientInode(): string | undefined {
    const [local, remote] = [this.#client.remotePort, this.database.usualPort].map(
      (port) => `:${port?.toString(16).toUpperCase().padStart(4, '0')}`,
    );
    const tables = ['tcp', 'tcp6'].map(
      (name) => orUndefined(() => readFileSync(`/proc/${this.#setting.networkOwner}/net/${name}`, 'utf8')) ?? '',
    );
    const sockets = tables.flatMap((table) => table.split('\n')).map((line) => line.trim().split(/\s+/));
    return sockets.find(([, from, to]) => from?.endsWith(local!) && to?.endsWith(remote!))?.[9];
  }
}
