/** The transactional workloads of the SQL clients, which use ftest's own tables. */
import type { Endpoint, ServerDefinition } from '../../../harness/systems/server-definition.ts';
import { isRolledBack as isRolledBackInMysql } from '../galera/connection.ts';
import { isRolledBack as isRolledBackInPostgres } from '../postgres/connection.ts';
import type { SqlConnection } from '../sql/connection.ts';
import { clientsOf } from '../sql/services.ts';
import { makeTables } from '../sql/tables.ts';
import type { Requests } from './requests.ts';
import { Exchanges, patiently, succeeded } from './set-up/exchanges.ts';
import { sendToAny } from './set-up/form-cluster.ts';
import type { ClientSettings } from './settings.ts';
import { connectSql, type SqlKind } from './transports/sql.ts';

export const transactionalWorkloads = ['list-append', 'bank', 'rw-register', 'write-skew', 'long-fork'];

/** The statements that prepare a connection. ftest's own statements use the standard operator `||`. */
function sessionStatementsOf(kind: SqlKind, { isolation = 'serializable' }: ClientSettings): readonly string[] {
  const level = `TRANSACTION ISOLATION LEVEL ${isolation.replace('-', ' ').toUpperCase()}`;
  if (kind === 'postgres') return [`SET SESSION CHARACTERISTICS AS ${level}`];
  return [`SET SESSION ${level}`, "SET SESSION sql_mode = 'STRICT_ALL_TABLES,PIPES_AS_CONCAT'"];
}

/** A server that lacks one of these would otherwise seem not to recover from faults. */
const probeStatements = [
  'BEGIN',
  "INSERT INTO registers VALUES ('trial', 'first')",
  "UPDATE registers SET value = value || 'second' WHERE id = 'trial'",
  "SELECT value FROM registers WHERE id = 'trial' => firstsecond",
  'ROLLBACK',
];

export function transactionalClients(kind: SqlKind, settings: ClientSettings): ServerDefinition['clients'] {
  async function connect(endpoint: Endpoint): Promise<SqlConnection> {
    const connection = await connectSql(kind, settings, endpoint);
    try {
      for (const statement of sessionStatementsOf(kind, settings)) await connection.query(statement);
    } catch (error) {
      connection.close();
      throw error;
    }
    return connection;
  }
  const isRolledBack = kind === 'postgres' ? isRolledBackInPostgres : isRolledBackInMysql;
  return clientsOf({ connect: ({ endpoint }) => connect(endpoint), isRolledBack });
}

/** Creates the tables, and waits until each node that answers queries has them. Rejects with a SetUpFailed. */
export async function setUpTables(kind: SqlKind, requests: Requests, withinMs?: number): Promise<void> {
  const exchanges = new Exchanges(requests);
  const advice = `Check ${exchanges.name('client')}, user, password, database, and isolation. If the server lacks this SQL, add write and read lines, and use the key-value workload.`;
  let nodes = requests.endpoints;
  const execute = async (line: string): Promise<void> => {
    const { endpoint } = await patiently(() => sendToAny(exchanges, nodes, { name: 'client', line }, advice), withinMs);
    nodes = [...new Set([endpoint, ...nodes])];
  };
  try {
    await makeTables({
      async query(statement, ...values) {
        const remaining = [...values];
        await execute(statement.replaceAll('?', () => String(remaining.shift())));
        return { rows: [], count: 0 };
      },
      close() {},
    });
    const [leader, ...others] = nodes as [Endpoint, ...Endpoint[]];
    for (const node of others)
      await patiently(() => checkHasTables(exchanges, node, leader), withinMs === 0 ? 2000 : undefined);
    await patiently(async () => {
      // This ends the transaction of an earlier attempt.
      exchanges.close();
      for (const line of [...sessionStatementsOf(kind, requests.settings), ...probeStatements])
        await sendToAny(exchanges, [leader], { name: 'client', line }, advice);
    }, withinMs);
  } finally {
    exchanges.close();
  }
}

async function checkHasTables(exchanges: Exchanges, node: Endpoint, leader: Endpoint): Promise<void> {
  const ask = (asked: Endpoint, line = 'SELECT COUNT(*) FROM accounts') =>
    exchanges.send(asked, { name: 'client', line }, 2000);
  const [expected, exchange] = [await ask(leader), await ask(node)];
  if (exchange.fields.reply.text === expected.fields.reply.text || !succeeded(await ask(node, 'SELECT 1'))) return;
  const advice = `Correct the peers in ${exchanges.name('start')}, or add joinFlags, join, or add.`;
  throw exchanges.failure(`${node.node} did not receive the tables of ${leader.node}`, [exchange], advice);
}
