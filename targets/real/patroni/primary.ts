/**
 * Primary discovery. Like libpq with `target_session_attrs=read-write`, a client tries each server in turn, starting
 * with its own node, and uses the first one that is not in recovery until the connection closes.
 *
 * @see https://www.postgresql.org/docs/15/libpq-connect.html
 */

import type { ClientSetting } from '../../../harness/systems/server-definition.ts';
import { ownNodeFirst, tryEach } from '../connections.ts';
import { connect, postgresPort } from '../postgres/connection.ts';
import type { SqlConnection } from '../sql/connection.ts';

/** Connects to the primary. Rejects if no server reports itself as the primary. */
export const connectPrimary = (
  setting: Pick<ClientSetting, 'endpoint' | 'endpoints' | 'options'>,
): Promise<SqlConnection> =>
  tryEach(ownNodeFirst(setting), 'no server is the primary', async (endpoint) => {
    const connection = await connect(endpoint, setting.options);
    return (await isPrimary(connection)) ? connection : void connection.close();
  });

/** Uses SHOW, which works at any isolation level. A replica rejects queries at serializable. */
async function isPrimary(connection: SqlConnection): Promise<boolean> {
  try {
    return (await connection.query('SHOW in_hot_standby')).rows[0]?.in_hot_standby === 'off';
  } catch {
    return false;
  }
}

/** The HAProxy port that routes to any replica. */
export const replicasPort = 5433;

/**
 * Connects to the client's own node in any role, or to a replica that HAProxy chooses. Replicas do not support
 * serializable, so it is lowered to repeatable read.
 */
export function connectLocal({ endpoint, options }: ClientSetting): Promise<SqlConnection> {
  const ports = { [postgresPort]: (endpoint.ports[replicasPort] ?? endpoint.ports[postgresPort]) as number };
  return connect(
    { ...endpoint, ports },
    options.isolation === 'serializable' ? { isolation: 'repeatable-read' } : options,
  );
}
