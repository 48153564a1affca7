/** Relays one connection from a suite to a temporary database. It can stop each statement, and can send statements of its own. */

import { readdirSync, readlinkSync } from 'node:fs';
import type { Socket } from 'node:net';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { Gate, type GatedRequest, Gates } from '../../../runtime/holds/gates.ts';
import type { TextQuery } from '../../harvest/copies/copier.ts';
import { type Admit, connectTo, inDatabase } from '../logins/login.ts';
import { logins } from '../logins/logins.ts';
import type { TemporaryDatabase } from './temporary-databases.ts';

/** Returns the inode of the client's socket, which may take milliseconds. */
export type FindInode = () => string | undefined;

export interface ConnectionSetting {
  readonly database: TemporaryDatabase;
  readonly admit: Admit | undefined;
  readonly clientInode: FindInode | Promise<FindInode>;
  /** The statement waits until the result resolves. */
  onStatement(connection: SuiteConnection, statement: GatedRequest): Promise<void>;
}

export class SuiteConnection {
  readonly database: TemporaryDatabase;
  /** The URL with which ftest reaches the database that the client has chosen. */
  url: string;
  readonly #setting: ConnectionSetting;
  #client: Socket;
  readonly #server: Socket;
  readonly #gate: Gate;
  readonly #owners = new Map<number, boolean>();
  /** The client's bytes that have passed the gate while the connection is lent. */
  readonly #withheld: Buffer[] = [];
  #clientInode: FindInode | undefined;
  /** The work for which the client's next bytes wait. */
  #queue: Promise<unknown> = Promise.resolve();
  /** Takes the server's bytes in place of the client, or undefined if the connection has closed. */
  #diversion: ((bytes: Buffer | undefined) => void) | undefined;
  /** The statement that waits, and the function that lets the client's next bytes follow it. */
  #waiting: { readonly statement: GatedRequest; passed?: () => void } | undefined;

  constructor(client: Socket, setting: ConnectionSetting) {
    this.database = setting.database;
    this.url = setting.database.url;
    this.#setting = setting;
    this.#client = client.setNoDelay().on('error', () => {});
    this.#server = connectTo(this.url);
    this.#gate = this.#createGate();
    this.#inTurn(() => this.#logIn());
    client.on('close', () => this.#inTurn(async () => void this.#server.end()));
    this.#server.on('close', () => {
      this.#diversion?.(undefined);
      this.#client.end();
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
      const name = `socket:[${this.#clientInode?.()}]`;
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

  async #logIn(): Promise<void> {
    const { admit, clientInode } = this.#setting;
    this.#clientInode = await clientInode;
    const { logIn } = logins[this.database.protocol];
    const { client, database, unsent, handshake } = await logIn(this.#client, this.#server, this.url, admit);
    this.#client = client;
    if (database !== undefined) this.url = inDatabase(this.url, database);
    if (handshake !== undefined) {
      this.#gate.fromServer(handshake.greeting);
      this.#gate.framer?.next(handshake.login);
      this.#gate.fromServer(handshake.result);
    }
    this.#server.on('data', (bytes: Buffer) => this.#fromServer(bytes)).resume();
    client.on('data', (bytes: Buffer) => this.#inTurn(() => this.#fromClient(bytes))).resume();
    if (unsent !== undefined) await this.#fromClient(unsent);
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
}
