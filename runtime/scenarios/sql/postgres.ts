import { type PostgresClient, sqlStateOf, usingPostgres } from '../../../application/sql/postgres-client.ts';
import { withCredentialsMasked } from '../../../harness/secrets/secrets.ts';
import { parseExact } from '../../../harness/support/parse-exact.ts';
import { displayList, truncate } from '../../../history/display.ts';
import { type AuditSession, type Evaluation, queryTimeoutMs, rowsMax, type SqlDriver } from './driver.ts';
import { alwaysReturnsRow } from './query-plan.ts';

const commitsMax = 3;
const writesLengthMax = 300;

export const postgresDriver: SqlDriver = {
  async query(url, sql, values, signal) {
    const results = await usingPostgres(url, (client) => client.query(sql, [...values]), signal);
    // Several statements have a result each.
    return [results].flat().at(-1)?.rows ?? [];
  },
  usingAudit: (url, work, signal) => usingPostgres(url, (client) => work(auditSessionOf(client)), signal),
  causeOf(error) {
    const state = sqlStateOf(error);
    if (state === undefined) return undefined;
    if (state === '42P01') return 'missing-table';
    // 08P01 means a wrong number of parameters.
    if (state === '42601' || state === '08P01') return 'malformed';
    if (/^(?:0800\d|57P0[123])$/.test(state)) return 'unavailable';
    return /^(?:42|0A|2[1258]|3D)/.test(state) ? 'rejected' : 'other';
  },
};

const auditSessionOf = (client: PostgresClient): AuditSession => ({
  evaluate: (query) => evaluate(client, query),
  alwaysReturnsRow: (query) => alwaysReturnsRow(client, query),
  describeCommits: (before, after) => describeCommits(client, before, after),
});

/** Runs a rule's query in a read-only transaction. */
async function evaluate(client: PostgresClient, query: string): Promise<Evaluation> {
  const text = `SET TRANSACTION READ ONLY;
    SELECT txid_current_snapshot()::text AS snapshot, count(*)::int AS count,
      to_json((array_agg(to_json(ftest_row)))[1:${rowsMax}])::text AS rows
    FROM (${query}\n) AS ftest_row`;
  const results = await client.query({ text, ...{ query_timeout: queryTimeoutMs } });
  const { snapshot, count, rows } = [results].flat().at(-1)!.rows[0];
  return { snapshot, count, rows: parseMasked(rows ?? '[]') as unknown[] };
}

const parseMasked = (json: string): unknown =>
  withCredentialsMasked(parseExact(json, (rounded, text) => (String(rounded) === text ? rounded : text)));

/** Describes the transactions that committed between two snapshots, and their rows. Returns undefined if there are none. */
async function describeCommits(client: PostgresClient, before: string, after: string): Promise<string | undefined> {
  const { rows: commits } = await client.query(
    `SELECT id::text FROM generate_series(txid_snapshot_xmin($1), txid_snapshot_xmax($2) - 1) AS id
    WHERE txid_visible_in_snapshot(id, $2) AND NOT txid_visible_in_snapshot(id, $1) AND txid_status(id) = 'committed'`,
    [before, after],
  );
  const ids: readonly string[] = commits.map(({ id }) => id);
  if (ids.length === 0) return undefined;
  if (ids.length > commitsMax)
    return `The query first returned a row after one of the commits of transactions ${ids[0]} to ${ids.at(-1)}.`;
  const { rows: tables } = await client.query(
    'SELECT relid::regclass::text AS name FROM pg_stat_user_tables ORDER BY 1',
  );
  const selects = tables.map(
    ({ name }) =>
      `SELECT ${client.escapeLiteral(name)} AS name, to_json(ftest_row)::text AS json FROM ONLY ${name} AS ftest_row WHERE xmin::text = ANY($1)`,
  );
  const { rows } =
    selects.length === 0
      ? { rows: [] }
      : await client.query(`${selects.join(' UNION ALL ')} LIMIT ${rowsMax + 1}`, [ids]);
  const subject = ids.length === 1 ? 'the commit of transaction' : 'the commits of transactions';
  const written = rows.map(({ name, json }, index) =>
    index < rowsMax ? `${name} ${JSON.stringify(parseMasked(json))}` : 'more rows',
  );
  const writes = rows.length === 0 ? '' : `, which wrote ${truncate(displayList(written), writesLengthMax)}`;
  return `The query first returned a row after ${subject} ${displayList(ids)}${writes}.`;
}
