/** Statements over the protocols of PostgreSQL and MySQL. */
import type { Endpoint } from '../../../../harness/systems/server-definition.ts';
import { connect as connectMysql, database as mysqlDatabase } from '../../galera/connection.ts';
import { connect as connectPostgres } from '../../postgres/connection.ts';
import type { SqlConnection } from '../../sql/connection.ts';
import { type Escape, fill } from '../placeholders.ts';
import type { ClientSettings } from '../settings.ts';
import { mainAddressOf, OnDemand, type Transport } from './transport.ts';

export type SqlKind = 'postgres' | 'mysql';

/** Connects with the server's default isolation level. */
export async function connectSql(kind: SqlKind, settings: ClientSettings, endpoint: Endpoint): Promise<SqlConnection> {
  const { user, password, database } = settings;
  const login = {
    port: mainAddressOf(endpoint).port,
    ...(user && { user }),
    ...(password && { password }),
    ...(database && { database }),
  };
  if (kind === 'postgres') return connectPostgres(endpoint, {}, { ...login, options: '' });
  const connection = await connectMysql(endpoint, login);
  // The database exists only after the set-up.
  if (database === undefined) await connection.query(`USE ${mysqlDatabase}`).catch(() => {});
  return connection;
}

/** A value outside quotes gets some, unless it is a number. */
const forSql =
  (kind: SqlKind): Escape =>
  (value, before) => {
    const escaped = value.replace(kind === 'mysql' ? /['\\]/g : /'/g, '$&$&');
    const isQuoted = /['"]/.test(before.replace(/'[^']*'|"[^"]*"/g, ''));
    return isQuoted || /^\d+$/.test(value) ? escaped : `'${escaped}'`;
  };

export const sqlTransport = (kind: SqlKind, settings: ClientSettings): Transport => ({
  check: (line, scope) => void fill(line, scope),
  open(endpoint) {
    const connection = new OnDemand(
      () => connectSql(kind, settings, endpoint),
      (opened) => opened.close(),
    );
    return {
      async send(line, scope, signal) {
        const opened = await connection.get(signal);
        try {
          const { rows = [], count } = await opened.query(fill(line, scope, forSql(kind)));
          const texts = rows.map((row) => Object.values(row).map(textOf));
          return { status: '', kind: 'success', text: JSON.stringify({ rows: texts, count }) };
        } catch (error) {
          // The connection may be broken, or in a failed transaction.
          connection.close();
          return { status: 'error', kind: 'error', text: (error as Error).message };
        }
      },
      close: connection.close,
    };
  },
});

const textOf = (cell: unknown): unknown => (Buffer.isBuffer(cell) ? cell.toString() : cell);
