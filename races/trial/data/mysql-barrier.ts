/**
 * Makes statements wait before they write, by locking all rows and gaps of a table in a session of ftest's. That session never
 * waits, so it cannot be part of a deadlock.
 *
 * While it is tempting to stop a statement at its commit, many of InnoDB's reads would then wait for its new rows, and hide the race.
 */

import { isAccepted } from '../../../application/sql/mysql-client.ts';
import type { WrittenTable } from '../../model/statement-interior.ts';
import type { Query, Schema, Table } from './mysql-schema.ts';
import type { Waiters, WriteBarrier } from './store.ts';
import type { StoredCode } from './stored-code.ts';

/** Stands for all tables in the place of a name. A statement comes here after the barriers of its tables. */
const commits = '(commits)';

/** A line of InnoDB's status. The tables with the same facts are cached in MariaDB, and need the performance schema in MySQL. */
const lockWait = /^-+ TRX HAS BEEN WAITING .*\n.*/gm;

const otherWaitsQuery = `SELECT state AS state FROM information_schema.processlist
  WHERE state LIKE 'Waiting for %lock' OR state = 'User lock'`;
const globalWait = /backup lock|global read lock/;

/** A lock of ftest's. */
interface Latch {
  readonly session: Query;
  readonly lock: string;
  readonly unlock: string;
  /** Absent if it stops the writers of all tables. */
  readonly quotedName?: string;
}

/**
 * Shared locks let both statements finish their reads before an insert. An update that waits for one would stop the other
 * statement's locking read. An exclusive lock queues both at their reads instead, and the server grants those first.
 */
function latchOf({ quotedName, hasTransactions }: Table, hasOnlyInserts: boolean): Omit<Latch, 'session'> {
  if (!hasTransactions) return { lock: 'FLUSH TABLES WITH READ LOCK', unlock: 'UNLOCK TABLES' };
  const mode = hasOnlyInserts ? '/*!80000 FOR SHARE */ /*M! LOCK IN SHARE MODE */' : 'FOR UPDATE';
  const lock = `BEGIN; SELECT SUM(1) FROM ${quotedName} USE INDEX () ${mode} SKIP LOCKED`;
  return { lock, unlock: 'ROLLBACK', quotedName };
}

/** A trigger may read after its row has been written. Only MariaDB can stop commits without stopping writes. */
const commitLatch = { lock: 'BACKUP STAGE START; BACKUP STAGE BLOCK_COMMIT', unlock: 'BACKUP STAGE END' };

export class MysqlBarrier implements WriteBarrier {
  readonly stopsAt = 'write';
  /** These skip a locked row or fail, instead of waiting. */
  readonly noticedBy = /\b(?:skip\s+locked|nowait|wait\s+\d)/i;
  readonly #query: Query;
  readonly #connect: () => Promise<Query>;
  readonly #readSchema: () => Promise<Schema>;
  readonly #latches = new Map<string, Latch>();

  constructor(query: Query, connect: () => Promise<Query>, readSchema: () => Promise<Schema>) {
    this.#query = query;
    this.#connect = connect;
    this.#readSchema = readSchema;
  }

  async readCode(): Promise<StoredCode> {
    return (await this.#readSchema()).code;
  }

  async prepare(written: readonly WrittenTable[]): Promise<void> {
    const onlyInserts = new Map(written.map(({ name, hasOnlyInserts }) => [name, hasOnlyInserts]));
    const tables = (await this.#readSchema()).tables.filter(({ name }) => onlyInserts.has(name));
    // A global lock would refuse the later locks on rows.
    for (const table of tables.toSorted((a, b) => Number(b.hasTransactions) - Number(a.hasTransactions)))
      await this.#add(table.name, latchOf(table, onlyInserts.get(table.name)!));
    if (tables.some(({ hasTriggers }) => hasTriggers) && tables.every(({ hasTransactions }) => hasTransactions))
      await this.#add(commits, commitLatch);
  }

  async close(): Promise<readonly string[]> {
    for (const [name, { session, lock, unlock }] of this.#latches) {
      if (await isAccepted(session(lock))) continue;
      await isAccepted(session(unlock));
      this.#latches.delete(name);
    }
    return [...this.#latches.keys()];
  }

  async waiters(): Promise<Waiters> {
    const [status] = await this.#query<{ Status: string }>('SHOW ENGINE INNODB STATUS');
    const rowWaits = status?.Status.match(lockWait) ?? [];
    const otherWaits = await this.#query<{ state: string }>(otherWaitsQuery);
    const isAwaited = ({ quotedName }: Latch): boolean =>
      quotedName === undefined
        ? otherWaits.some(({ state }) => globalWait.test(state))
        : rowWaits.some((wait) => wait.includes(quotedName));
    const tables = [...this.#latches].filter(([, latch]) => isAwaited(latch)).map(([name]) => name);
    return { count: rowWaits.length + otherWaits.length, tables };
  }

  async open(tables: readonly string[]): Promise<void> {
    for (const [name, { session, unlock }] of this.#latches) if (tables.includes(name)) await session(unlock);
  }

  async timeouts(): Promise<number> {
    const sql = "SELECT count AS count FROM information_schema.innodb_metrics WHERE name = 'lock_timeouts'";
    return (await this.#query<{ count: number }>(sql))[0]?.count ?? 0;
  }

  /** Each has its own session, because a transaction releases its locks only all at once. */
  async #add(name: string, latch: Omit<Latch, 'session'>): Promise<void> {
    const add = async (session: Query): Promise<void> => {
      await session('SET lock_wait_timeout = 1');
      this.#latches.set(name, { ...latch, session });
    };
    // The server may be at its limit of connections.
    await isAccepted(this.#connect().then(add));
  }
}
