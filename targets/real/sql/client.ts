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

/** Returns a factory of clients for one service. */
export const clientFactory =
  (access: SqlAccess, perform: ExecuteOp) =>
  (setting: ClientSetting): SystemClient => {
    /** The connections for read-only ops (true) and for other ops (false). */
    const connections = new Map<boolean, SqlConnection>();
    let closed = false;

    async function invoke(op: ServiceOp): Promise<Outcome> {
      const readsOnly = isReadOnly(op);
      let hasSentCommit = false;
      try {
        const connection = connections.get(readsOnly) ?? (await connect(readsOnly));
        await connection.query('BEGIN');
        const outcome = await perform(op, (...statement) => connection.query(...statement), setting.options);
        hasSentCommit = outcome.type === 'ok';
        await connection.query(hasSentCommit ? 'COMMIT' : 'ROLLBACK');
        return outcome;
      } catch (error) {
        if (error instanceof SpecError) throw error;
        const isDefinite = !hasSentCommit || readsOnly || access.isRolledBack(error);
        await connections
          .get(readsOnly)
          ?.query('ROLLBACK')
          .catch(() => disconnect(readsOnly));
        return { type: isDefinite ? 'fail' : 'info', error: messageOf(error) };
      }
    }

    function close(): void {
      closed = true;
      for (const readsOnly of connections.keys()) disconnect(readsOnly);
    }

    async function connect(readsOnly: boolean): Promise<SqlConnection> {
      const connection = await access.connect(setting, readsOnly);
      if (closed) {
        connection.close();
        throw new Error('the client is closed');
      }
      connections.set(readsOnly, connection);
      return connection;
    }

    function disconnect(readsOnly: boolean): void {
      connections.get(readsOnly)?.close();
      connections.delete(readsOnly);
    }

    return { invoke, close };
  };
