/** The SQL that evaluates the rules of an audit. */
import type { AuditRule } from '../../../harness/systems/audit-file.ts';
import type { PostgresClient } from '../../../harness/systems/postgres-client.ts';
import { displayList, truncate } from '../../../history/display.ts';
import { parseExact } from '../../host/parse-exact.ts';

export const queryTimeoutMs = 30_000;

const rowsMax = 5;
const commitsMax = 3;
const writesLengthMax = 300;

export interface Evaluation {
  /** The transactions that the query could see, in the format of `txid_snapshot`. */
  readonly snapshot: string;
  readonly count: number;
  /** The first few rows. A number that JavaScript would round is text. */
  readonly rows: readonly unknown[];
}

/** Runs a rule's query in a read-only transaction. */
export async function evaluate(client: PostgresClient, { query }: AuditRule): Promise<Evaluation> {
  const text = `SET TRANSACTION READ ONLY;
    SELECT txid_current_snapshot()::text AS snapshot, count(*)::int AS count,
      to_json((array_agg(to_json(ftest_row)))[1:${rowsMax}])::text AS rows
    FROM (${query}\n) AS ftest_row`;
  const results = await client.query({ text, ...{ query_timeout: queryTimeoutMs } });
  const { snapshot, count, rows } = [results].flat().at(-1)!.rows[0];
  return {
    snapshot,
    count,
    rows: parseExact(rows ?? '[]', (rounded, text) => (String(rounded) === text ? rounded : text)) as unknown[],
  };
}

/** Describes the transactions that committed between two snapshots, and their rows. Returns undefined if there are none. */
export async function describeCommits(
  client: PostgresClient,
  before: string,
  after: string,
): Promise<string | undefined> {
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
      `SELECT ${client.escapeLiteral(name)} || ' ' || to_json(ftest_row) AS text FROM ONLY ${name} AS ftest_row WHERE xmin::text = ANY($1)`,
  );
  const { rows } =
    selects.length === 0
      ? { rows: [] }
      : await client.query(`${selects.join(' UNION ALL ')} LIMIT ${rowsMax + 1}`, [ids]);
  const subject = ids.length === 1 ? 'the commit of transaction' : 'the commits of transactions';
  const written = rows.map(({ text }, index) => (index < rowsMax ? text : 'more rows'));
  const writes = rows.length === 0 ? '' : `, which wrote ${truncate(displayList(written), writesLengthMax)}`;
  return `The query first returned a row after ${subject} ${displayList(ids)}${writes}.`;
}
