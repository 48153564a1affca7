/**
 * SQL clients, which run each op as one transaction. Any failure before COMMIT is sent is definite, because the server
 * rolls back. After that, an error is indeterminate unless the server reports a rollback.
 */

import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { ClientSetting, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { connectionPair } from '../connections.ts';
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
    const { connections, connect, disconnect, close } = connectionPair(
      (readsOnly) => access.connect(setting, readsOnly),
      (connection) => connection.close(),
    );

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

    return { invoke, close };
  };
