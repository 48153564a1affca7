/**
 * SQL clients, which run each op as one transaction. Any failure before COMMIT is sent is definite, because the server
 * rolls back. After that, an error is indeterminate unless the server reports a rollback.
 */

import { SpecError } from '../../../harness/spec.ts';
import type { ClientSetting, SystemClient } from '../../../harness/systems/container-system.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { isReadOnly } from '../ops.ts';
import type { SqlAccess, SqlConnection } from './connection.ts';

export type Query = SqlConnection['query'];

/** Executes an op inside a transaction, which is committed if the outcome is `ok`. */
export type ExecuteOp = (op: ServiceOp, query: Query, options: ClientSetting['options']) => Promise<Outcome>;

const messageOf = (error: unknown): string => (error as Error | undefined)?.message || String(error);

class TransactionClient implements SystemClient {
  readonly #access: SqlAccess;
  readonly #perform: ExecuteOp;
  readonly #setting: ClientSetting;
  /** The connections for read-only ops (true) and for other ops (false). */
  readonly #connections = new Map<boolean, SqlConnection>();
  #closed = false;

  constructor(access: SqlAccess, perform: ExecuteOp, setting: ClientSetting) {
    this.#access = access;
    this.#perform = perform;
    this.#setting = setting;
  }

  async invoke(op: ServiceOp): Promise<Outcome> {
    const readsOnly = isReadOnly(op);
    let hasSentCommit = false;
    try {
      const connection = this.#connections.get(readsOnly) ?? (await this.#connect(readsOnly));
      await connection.query('BEGIN');
      const outcome = await this.#perform(op, (...statement) => connection.query(...statement), this.#setting.options);
      hasSentCommit = outcome.type === 'ok';
      await connection.query(hasSentCommit ? 'COMMIT' : 'ROLLBACK');
      return outcome;
    } catch (error) {
      if (error instanceof SpecError) throw error;
      const isDefinite = !hasSentCommit || readsOnly || this.#access.isRolledBack(error);
      await this.#connections
        .get(readsOnly)
        ?.query('ROLLBACK')
        .catch(() => this.#disconnect(readsOnly));
      return { type: isDefinite ? 'fail' : 'info', error: messageOf(error) };
    }
  }

  close(): void {
    this.#closed = true;
    for (const readsOnly of this.#connections.keys()) this.#disconnect(readsOnly);
  }

  async #connect(readsOnly: boolean): Promise<SqlConnection> {
    const connection = await this.#access.connect(this.#setting, readsOnly);
    if (this.#closed) {
      connection.close();
      throw new Error('the client is closed');
    }
    this.#connections.set(readsOnly, connection);
    return connection;
  }

  #disconnect(readsOnly: boolean): void {
    this.#connections.get(readsOnly)?.close();
    this.#connections.delete(readsOnly);
  }
}

/** Returns a factory of clients for one service. */
export const clientFactory =
  (access: SqlAccess, perform: ExecuteOp) =>
  (setting: ClientSetting): SystemClient =>
    new TransactionClient(access, perform, setting);
