/**
 * Clients of servers of SQL: each op is one transaction. Until COMMIT has been sent nothing has happened, whatever fails:
 * the server rolls back what it is not told to commit. After that only the server can say that nothing has.
 */

import { SpecError } from '../../../harness/spec.ts';
import type { ClientSetting, SystemClient } from '../../../harness/systems/container-system.ts';
import type { Outcome, ServiceOp } from '../../../protocol/service.ts';
import type { MicroOp } from '../../../protocol/services/txn.ts';
import type { SqlAccess, SqlConnection } from './connection.ts';

export type Query = SqlConnection['query'];

/** Carries an op out within a transaction, which is committed if the outcome is `ok`. */
export type CarryOut = (op: ServiceOp, query: Query) => Promise<Outcome>;

const wordsOf = (error: unknown): string => (error as Error | undefined)?.message || String(error);

const onlyReads = ({ f, value }: ServiceOp): boolean =>
  f === 'read' || (f === 'txn' && (value as readonly MicroOp[]).every(([kind]) => kind === 'r'));

class TransactionClient implements SystemClient {
  readonly #access: SqlAccess;
  readonly #carryOut: CarryOut;
  readonly #setting: ClientSetting;
  /** For ops that only read, and for others. */
  readonly #connections = new Map<boolean, SqlConnection>();
  #closed = false;

  constructor(access: SqlAccess, carryOut: CarryOut, setting: ClientSetting) {
    this.#access = access;
    this.#carryOut = carryOut;
    this.#setting = setting;
  }

  async invoke(op: ServiceOp): Promise<Outcome> {
    const readsOnly = onlyReads(op);
    let hasAskedToCommit = false;
    try {
      const connection = this.#connections.get(readsOnly) ?? (await this.#connect(readsOnly));
      await connection.query('BEGIN');
      const outcome = await this.#carryOut(op, (...statement) => connection.query(...statement));
      hasAskedToCommit = outcome.type === 'ok';
      await connection.query(hasAskedToCommit ? 'COMMIT' : 'ROLLBACK');
      return outcome;
    } catch (error) {
      if (error instanceof SpecError) throw error;
      const isCertain = !hasAskedToCommit || readsOnly || this.#access.isRolledBack(error);
      await this.#connections
        .get(readsOnly)
        ?.query('ROLLBACK')
        .catch(() => this.#leave(readsOnly));
      return { type: isCertain ? 'fail' : 'info', error: wordsOf(error) };
    }
  }

  close(): void {
    this.#closed = true;
    for (const readsOnly of this.#connections.keys()) this.#leave(readsOnly);
  }

  async #connect(readsOnly: boolean): Promise<SqlConnection> {
    const connection = await this.#access.connect(this.#setting, readsOnly);
    if (this.#closed) {
      connection.close();
      throw new Error('nobody waits any more');
    }
    this.#connections.set(readsOnly, connection);
    return connection;
  }

  #leave(readsOnly: boolean): void {
    this.#connections.get(readsOnly)?.close();
    this.#connections.delete(readsOnly);
  }
}

/** Opens clients that carry out the ops of one service. */
export const clientThat =
  (access: SqlAccess, carryOut: CarryOut) =>
  (setting: ClientSetting): SystemClient =>
    new TransactionClient(access, carryOut, setting);
