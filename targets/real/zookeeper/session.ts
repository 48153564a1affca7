/**
 * ZooKeeper's protocol, as far as the clients here need it: a session with one server. Of the libraries on npm,
 * node-zookeeper-client has no `sync` and keeps ops for the next connection, and zookeeper, which wraps the one of C, waits
 * for the network while everything else in this process stands still.
 *
 * @see https://github.com/apache/zookeeper/blob/master/zookeeper-jute/src/main/resources/zookeeper.jute
 */
import type { Reachable } from '../../../harness/systems/reach.ts';
import { int, long, type Reader, sized } from '../framed/big-endian.ts';
import { FramedConnection } from '../framed/connection.ts';

const beginTimeoutMs = 2000;
/** The server ends the session after so long without a request. */
const sessionTimeoutMs = 40_000;

const opCodes = { create: 1, delete: 2, getData: 4, setData: 5, getChildren: 8, sync: 9 } as const;

/** What the server answers where nothing was done, and why. Its -5 may also say that it failed to put an answer into words. */
const refusals = { noNode: -101, badVersion: -103, nodeExists: -110 } as const;
type Refusal = keyof typeof refusals;

/** The op was refused for what the znodes were: it has not happened, and will not. */
export class Refused extends Error {
  override readonly name = 'Refused';
  readonly reason: Refusal;

  constructor(reason: Refusal) {
    super(reason);
    this.reason = reason;
  }
}

export interface Found {
  readonly data: string;
  /** How often the data has been set since the znode was created. */
  readonly version: number;
}

const string = (value: string): Buffer => sized(Buffer.from(value));
const no = Buffer.from([0]);
const anyVersion = -1;
/** Anyone may do anything. */
const openToAll = Buffer.concat([int(1), int(31), string('world'), string('anyone')]);

export class Session {
  readonly #connection: FramedConnection;
  #requests = 0;

  /** Rejects where there is none: then nothing has been asked for. */
  static async open(place: Reachable): Promise<Session> {
    const connection = await FramedConnection.open(place);
    const timer = setTimeout(() => connection.close(), beginTimeoutMs);
    try {
      // No session to go on with.
      await connection.ask(int(0), long(0n), int(sessionTimeoutMs), long(0n), sized(Buffer.alloc(16)), no);
      return new Session(connection);
    } catch (error) {
      connection.close();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  private constructor(connection: FramedConnection) {
    this.#connection = connection;
  }

  get isOpen(): boolean {
    return this.#connection.isOpen;
  }

  close(): void {
    this.#connection.close();
  }

  /** Resolves with the path. Rejects with a Refused, or with another error where nobody knows, as all that follow. */
  async create(path: string, { isSequential = false, data = '' } = {}): Promise<string> {
    const flags = int(isSequential ? 2 : 0);
    return (await this.#ask('create', string(path), string(data), openToAll, flags)).sized().toString();
  }

  async delete(path: string): Promise<void> {
    await this.#ask('delete', string(path), int(anyVersion));
  }

  async get(path: string): Promise<Found> {
    const reply = await this.#ask('getData', string(path), no);
    const data = reply.sized().toString();
    // The transactions that created and changed it, and when.
    reply.take(32);
    return { data, version: reply.int() };
  }

  async set(path: string, data: string, version = anyVersion): Promise<void> {
    await this.#ask('setData', string(path), string(data), int(version));
  }

  async children(path: string): Promise<readonly string[]> {
    const reply = await this.#ask('getChildren', string(path), no);
    return reply.list(() => reply.sized().toString());
  }

  /** Has the server catch up with its leader; no other server is asked whether that one still leads. */
  async sync(path: string): Promise<void> {
    await this.#ask('sync', string(path));
  }

  async #ask(op: keyof typeof opCodes, ...fields: readonly Buffer[]): Promise<Reader> {
    this.#requests += 1;
    const reply = await this.#connection.ask(int(this.#requests), int(opCodes[op]), ...fields);
    const request = reply.int();
    if (request !== this.#requests) throw new Error(`request ${this.#requests} was answered as ${request}`);
    reply.long();
    const code = reply.int();
    if (code === 0) return reply;
    const reason = (Object.keys(refusals) as Refusal[]).find((each) => refusals[each] === code);
    throw reason === undefined ? new Error(`ZooKeeper's error ${code}`) : new Refused(reason);
  }
}

/** For a read of a znode that may not be there. */
export function missing(error: unknown): undefined {
  if (!(error instanceof Refused && error.reason === 'noNode')) throw error;
}

/** Whether an op was refused for this. */
export async function isRefused(reason: Refusal, done: Promise<unknown>): Promise<boolean> {
  try {
    await done;
    return false;
  } catch (error) {
    if (error instanceof Refused && error.reason === reason) return true;
    throw error;
  }
}
