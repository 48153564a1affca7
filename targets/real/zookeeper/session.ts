/**
 * The subset of ZooKeeper's protocol that the clients need: a session with one server. The npm libraries are
 * unsuitable. node-zookeeper-client lacks `sync` and queues ops for the next connection, and zookeeper, which wraps the
 * C client, blocks the event loop on network I/O.
 *
 * @see https://github.com/apache/zookeeper/blob/master/zookeeper-jute/src/main/resources/zookeeper.jute
 */

import type { Reachable } from '../../../harness/systems/reach.ts';
import { int, long, type Reader, sized } from '../framed/big-endian.ts';
import { FramedConnection } from '../framed/connection.ts';
import { openSocket } from '../framed/socket.ts';

const beginTimeoutMs = 2000;
/** The idle time after which the server expires the session. */
const sessionTimeoutMs = 40_000;

const opCodes = { create: 1, delete: 2, getData: 4, setData: 5, getChildren: 8, sync: 9 } as const;

/**
 * Error codes that prove an op had no effect. -5 (marshalling error) is excluded, because it can also occur while
 * encoding the response.
 */
const refusals = { noNode: -101, badVersion: -103, nodeExists: -110 } as const;
type Refusal = keyof typeof refusals;

/** A definite failure caused by the state of the znodes. */
export class Refused extends Error {
  override readonly name = 'Refused';
  readonly reason: Refusal;

  constructor(reason: Refusal) {
    super(reason);
    this.reason = reason;
  }
}

export interface Znode {
  readonly data: string;
  /** The number of times that the data has been set since the znode was created. */
  readonly version: number;
}

const string = (value: string): Buffer => sized(Buffer.from(value));
const falseByte = Buffer.from([0]);
const anyVersion = -1;
/** An ACL that grants every permission to everyone. */
const openToAll = Buffer.concat([int(1), int(31), string('world'), string('anyone')]);

export class Session extends FramedConnection {
  #requests = 0;

  /** Opens a session, or rejects without having sent an op. */
  static async open(address: Reachable): Promise<Session> {
    const connection = new Session(await openSocket(address));
    const timer = setTimeout(() => connection.close(), beginTimeoutMs);
    try {
      // Session id 0 requests a new session.
      await connection.send(int(0), long(0n), int(sessionTimeoutMs), long(0n), sized(Buffer.alloc(16)), falseByte);
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Creates a znode and resolves with its path. Like the methods below, rejects with a `Refused` for a definite
   * failure, and with another error otherwise.
   */
  async create(path: string, { isSequential = false, data = '' } = {}): Promise<string> {
    const flags = int(isSequential ? 2 : 0);
    return (await this.#request('create', string(path), string(data), openToAll, flags)).sized().toString();
  }

  async delete(path: string): Promise<void> {
    await this.#request('delete', string(path), int(anyVersion));
  }

  async get(path: string): Promise<Znode> {
    const reply = await this.#request('getData', string(path), falseByte);
    const data = reply.sized().toString();
    // Skip the zxids and times of creation and modification.
    reply.take(32);
    return { data, version: reply.int() };
  }

  async set(path: string, data: string, version = anyVersion): Promise<void> {
    await this.#request('setData', string(path), string(data), int(version));
  }

  async children(path: string): Promise<readonly string[]> {
    const reply = await this.#request('getChildren', string(path), falseByte);
    return reply.list(() => reply.sized().toString());
  }

  /** Makes the server catch up with its leader. No quorum confirms that the leader is still current. */
  async sync(path: string): Promise<void> {
    await this.#request('sync', string(path));
  }

  async #request(op: keyof typeof opCodes, ...fields: readonly Buffer[]): Promise<Reader> {
    this.#requests += 1;
    const reply = await this.send(int(this.#requests), int(opCodes[op]), ...fields);
    const request = reply.int();
    if (request !== this.#requests)
      throw new Error(`expected a response to request ${this.#requests}, got one to ${request}`);
    reply.long();
    const code = reply.int();
    if (code === 0) return reply;
    const reason = (Object.keys(refusals) as Refusal[]).find((each) => refusals[each] === code);
    throw reason === undefined ? new Error(`ZooKeeper's error ${code}`) : new Refused(reason);
  }
}

/** A rejection handler that maps a missing znode to undefined and rethrows other errors. */
export function ignoreMissing(error: unknown): undefined {
  if (!(error instanceof Refused && error.reason === 'noNode')) throw error;
}

/** Whether `request` was refused for `reason`. Rethrows other errors. */
export async function isRefused(reason: Refusal, request: Promise<unknown>): Promise<boolean> {
  try {
    await request;
    return false;
  } catch (error) {
    if (error instanceof Refused && error.reason === reason) return true;
    throw error;
  }
}
