/**
 * How clients find the primary: they try one server after the other, their own first, and stay with the one that is not in
 * recovery until their connection ends. So does libpq with `target_session_attrs=read-write`.
 *
 * @see https://www.postgresql.org/docs/15/libpq-connect.html
 */

import { SpecError } from '../../../harness/spec.ts';
import type { ClientSetting } from '../../../harness/systems/container-system.ts';
import { connect, postgresPort } from '../postgres/connection.ts';
import type { SqlConnection } from '../sql/connection.ts';

/** Rejects where none says that it is the primary. */
export async function connectPrimary({
  endpoint,
  endpoints,
  options,
}: Pick<ClientSetting, 'endpoint' | 'endpoints' | 'options'>): Promise<SqlConnection> {
  let reason: unknown = new Error('no server is the primary');
  for (const each of [endpoint, ...endpoints.filter((other) => other !== endpoint)]) {
    try {
      const connection = await connect(each, options);
      if (await isPrimary(connection)) return connection;
      connection.close();
    } catch (error) {
      if (error instanceof SpecError) throw error;
      reason = error;
    }
  }
  throw reason;
}

/** At any isolation level: a replica refuses to read at serializable. */
async function isPrimary(connection: SqlConnection): Promise<boolean> {
  try {
    return (await connection.query('SHOW in_hot_standby')).rows[0]?.in_hot_standby === 'off';
  } catch {
    return false;
  }
}

/** By which HAProxy leads to any replica. */
export const replicasPort = 5433;

/** To the server of the client's own node, whatever it is, or to one that HAProxy chooses. Replicas have no serializable. */
export function connectOwn({ endpoint, options }: ClientSetting): Promise<SqlConnection> {
  const ports = { [postgresPort]: (endpoint.ports[replicasPort] ?? endpoint.ports[postgresPort]) as number };
  return connect(
    { ...endpoint, ports },
    options.isolation === 'serializable' ? { isolation: 'repeatable-read' } : options,
  );
}
