import {
  exactValues,
  type MysqlClient,
  mysqlErrorNumberOf,
  usingMysql,
} from '../../../application/sql/mysql-client.ts';
import { inStandardNotation } from '../../../application/sql/mysql-syntax.ts';
import { SqlOutline } from '../../../application/sql/sql-outline.ts';
import { withCredentialsMasked } from '../../../harness/secrets/secrets.ts';
import { withTimeout } from '../../with-timeout.ts';
import {
  type AuditSession,
  type Evaluation,
  queryTimeoutMs,
  rowsMax,
  type SqlDriver,
  type SqlErrorCause,
} from './driver.ts';

/** The errors whose SQLSTATE does not give their cause. */
const causes: Readonly<Record<number, SqlErrorCause>> = {
  1052: 'rejected', // ER_NON_UNIQ_ERROR
  1064: 'malformed', // ER_PARSE_ERROR
  1111: 'rejected', // ER_INVALID_GROUP_FUNC_USE
  1146: 'missing-table', // ER_NO_SUCH_TABLE
  1927: 'unavailable', // ER_CONNECTION_KILLED
};

/** An object becomes JSON, as it does for PostgreSQL. mysql2 would send `[object Object]`, or turn it into assignments. */
const parameterOf = (value: unknown): unknown =>
  Object.prototype.toString.call(value) === '[object Object]' ? JSON.stringify(value) : value;

export const mysqlDriver: SqlDriver = {
  query: (url, sql, values, signal) => usingMysql(url, (client) => client.rowsOf(sql, values.map(parameterOf)), signal),
  usingAudit: (url, work, signal) =>
    usingMysql(url, async (client) => work(await auditSessionOf(client)), signal, exactValues),
  causeOf(error) {
    const number = mysqlErrorNumberOf(error);
    if (number === undefined) return undefined;
    const { sqlState = '' } = error as { readonly sqlState?: string };
    // This class covers a server's shutdown, and the lost connections of MariaDB's connector.
    if (sqlState.startsWith('08')) return 'unavailable';
    return causes[number] ?? (/^(?:42|0A|2[1258]|3D)/.test(sqlState) ? 'rejected' : 'other');
  },
};

async function auditSessionOf(client: MysqlClient): Promise<AuditSession> {
  // Under SERIALIZABLE a read could take locks, and under READ UNCOMMITTED it would see states that never existed.
  await client.rowsOf('SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY');
  return {
    evaluate: (query) => withTimeout(queryTimeoutMs, () => evaluate(client, query)),
    alwaysReturnsRow: async (query) => alwaysReturnsRow(query),
  };
}

/** The server does not reveal its snapshots, but it counts the statements that change the data or make changes visible. */
const writeCounters =
  "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_commit', 'Com_delete', 'Com_insert', 'Com_replace', 'Com_update')";

async function evaluate(client: MysqlClient, query: string): Promise<Evaluation> {
  const snapshot = (await client.rowsOf(writeCounters)).map(({ Value }) => Value).join(' ');
  const rows = await client.rowsOf(query);
  return { snapshot, count: rows.length, rows: withCredentialsMasked(rows.slice(0, rowsMax)) as unknown[] };
}

const aggregate = /^(?:count|sum|avg|min|max|group_concat|json_arrayagg|json_objectagg)$/;

/** EXPLAIN does not show aggregation, so this reads the outermost SELECT, including the arguments of its functions. */
export function alwaysReturnsRow(query: string): boolean {
  const outline = new SqlOutline(inStandardNotation(query));
  const { words } = outline;
  const outermost: number[] = [];
  const isSubquery = (at: number): boolean => words[at] === '(' && /^(?:select|with)$/.test(words[at + 1] ?? '');
  for (let at = 0; at < words.length; at = isSubquery(at) ? outline.after(at) : at + 1) outermost.push(at);
  const has = (pattern: RegExp): boolean => outermost.some((at) => pattern.test(words[at]!));
  if (!has(/^select$/) || has(/^(?:group|having|union|except|intersect|over)$/)) return false;
  const isAggregated = outermost.some((at) => aggregate.test(words[at]!) && words[at + 1] === '(');
  return isAggregated || !has(/^(?:from|where)$/);
}
