/**
 * Evaluates an audit beside a run, and reports its rules as assertions of the database's node. `always` queries are polled,
 * so they can miss a brief violation. Each query sees one snapshot, so they never report a state that did not exist.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { detailsLengthMax } from '../../harness/results/assertions.ts';
import type { Execution, Session } from '../../harness/run/interfaces.ts';
import { backlogLimitsOf } from '../../harness/run/recovery-phases.ts';
import { type AuditFile, type AuditRule, auditedDatabaseOf } from '../../harness/scenarios/audit-file.ts';
import { maskCredentials, maskSecrets, withCredentialsMasked } from '../../harness/secrets/secrets.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { SpecError } from '../../harness/spec/spec.ts';
import { type PostgresClient, sqlStateOf, usingPostgres } from '../../harness/sql/postgres-client.ts';
import { parseExact } from '../../harness/support/parse-exact.ts';
import { displayList, truncate } from '../../history/display.ts';
import { type NamedNode, postgresNamesOf, postgresOf } from '../cluster/addresses.ts';
import type { Observer } from '../cluster/observer.ts';
import { describeError, withTimeout } from '../with-timeout.ts';
import { alwaysReturnsRow } from './query-plan.ts';

/**
 * Calls `drive`, which resolves with the duration of the run, and evaluates the audit during and after it. `drive` must call
 * `onOp` before each op. Throws a SpecError if the database rejects a query or the login.
 */
export async function withAudit(
  { test, signal }: Pick<Session, 'test' | 'signal'>,
  file: AuditFile | undefined,
  nodes: readonly NamedNode[],
  observer: Observer,
  drive: (onOp: () => void) => Promise<number>,
): Promise<Pick<Execution, 'duration' | 'audit'>> {
  if (file === undefined) return { duration: await drive(() => {}) };
  const { stallMs, withinMs } = backlogLimitsOf(test.spec, test.system);
  const audit = new Audit(file, nodes, observer, capabilitiesOf(test.spec.runtime).virtualTime, stallMs);
  await audit.validate();
  const stop = new AbortController();
  const problem = audit.run(signal ? AbortSignal.any([signal, stop.signal]) : stop.signal);
  try {
    await drive(() => audit.wake());
    audit.endedMs = performance.now();
    const tooLong = 'the wait for the audit reached its limit: extend it with --settle-timeout';
    const reason = await withTimeout(withinMs, () => problem).catch(() => tooLong);
    return { duration: observer.now(), ...(reason && { audit: { valid: 'unknown', reason: maskSecrets(reason) } }) };
  } finally {
    stop.abort();
  }
}

const missingTable = '42P01';

/** Whether the error means a wrong query or login. A missing table may still be created. */
const isPermanent = (error: unknown): boolean =>
  error instanceof SpecError ||
  (sqlStateOf(error) !== missingTable && /^(?:42|0A|2[1258]|3D)/.test(sqlStateOf(error) ?? ''));

const [realPollMs, pollMsMax] = [100, 250];
/** After this many simulated polls they gradually slow down, because each costs real time. */
const fastPolls = 200;

class Audit {
  /** When the run ended. */
  endedMs = Number.POSITIVE_INFINITY;
  readonly #file: AuditFile;
  readonly #database: { readonly node: string; readonly url: string };
  readonly #observer: Observer;
  readonly #isSimulated: boolean;
  readonly #stallMs: number;
  /** The snapshot in which each rule last held. */
  readonly #heldIn = new Map<AuditRule, string>();
  /** The lowest number of rows of each `eventually` rule, and when it was first seen. */
  readonly #lowest = new Map<AuditRule, { readonly count: number; readonly sinceMs: number }>();
  /** The rules whose queries are known not to return a row for all data. */
  readonly #satisfiable = new Set<AuditRule>();
  /** The rule that is being evaluated, as a file and a line. */
  #place: string;
  #polls = 0;
  #answeredMs = 0;
  #changedMs = performance.now();
  #pause = new AbortController();

  constructor(file: AuditFile, nodes: readonly NamedNode[], observer: Observer, isSimulated: boolean, stallMs: number) {
    this.#file = file;
    this.#place = file.path;
    // Row-level security could hide a violation from the application's role.
    const asSuperuser = nodes.map((node) => ({ ...node, url: node.superuserUrl ?? node.url }));
    this.#database = postgresOf(asSuperuser, auditedDatabaseOf(file, postgresNamesOf(nodes)));
    this.#observer = observer;
    this.#isSimulated = isSimulated;
    this.#stallMs = stallMs;
  }

  /** Fails early for a wrong query. Other errors are ignored, because the database may still be starting. */
  async validate(): Promise<void> {
    const evaluateAll = async (client: PostgresClient): Promise<void> => {
      for (const rule of this.#file.rules) await this.#evaluate(client, rule);
    };
    await withTimeout(queryTimeoutMs, (signal) => usingPostgres(this.#database.url, evaluateAll, signal)).catch(
      (error) => {
        if (isPermanent(error)) throw SpecError.invalidValue(`${this.#place}: ${describeError(error)}`);
      },
    );
  }

  /** Notes that the data is about to change. */
  wake(): void {
    this.#changedMs = performance.now();
    this.#pause.abort();
  }

  /** Connects again after each error. Resolves with the reason why the audit is incomplete, if it is. */
  async run(signal: AbortSignal): Promise<string | undefined> {
    while (!signal.aborted) {
      try {
        await usingPostgres(this.#database.url, (client) => this.#poll(client, signal), signal);
        return undefined;
      } catch (error) {
        const hasStalled = performance.now() - Math.max(this.endedMs, this.#answeredMs) >= this.#stallMs;
        const isFinal = isPermanent(error) || sqlStateOf(error) === missingTable || hasStalled;
        if (isFinal) return `${this.#place} failed: ${describeError(error)}`;
      }
      await sleep(pollMsMax);
    }
    return 'interrupted';
  }

  /** Resolves at the first violation, or once all rules hold after the run. */
  async #poll(client: PostgresClient, signal: AbortSignal): Promise<void> {
    const rulesOf = (kind: AuditRule['kind']) => this.#file.rules.filter((rule) => rule.kind === kind);
    for (;;) {
      signal.throwIfAborted();
      const hasEnded = performance.now() >= this.endedMs;
      let isDone = hasEnded;
      // The `always` rules come last, so that they see the state in which the others hold.
      for (const rule of [...(hasEnded ? rulesOf('eventually') : []), ...rulesOf('always')]) {
        const result = await this.#evaluate(client, rule, hasEnded);
        if (result === undefined) continue;
        if (result.count === 0) await this.#report(client, rule, result);
        else if (this.#mayShrink(rule, result.count)) isDone = false;
        else return this.#report(client, rule, result);
      }
      if (isDone) return;
      this.#answeredMs = performance.now();
      await this.#wait();
    }
  }

  /** Resolves with undefined if a table is missing and may still be created. */
  async #evaluate(client: PostgresClient, rule: AuditRule, hasEnded = false): Promise<Evaluation | undefined> {
    this.#place = `${this.#file.path}:${rule.line}`;
    const result = await evaluate(client, rule).catch((error) =>
      sqlStateOf(error) === missingTable && !hasEnded ? undefined : Promise.reject(error),
    );
    if (result === undefined || this.#satisfiable.has(rule)) return result;
    if (result.count > 0 && (await withTimeout(queryTimeoutMs, () => alwaysReturnsRow(client, rule.query)))) {
      throw SpecError.invalidValue(
        'this query always returns a row, as count(*) and EXISTS do, but a rule holds only if its query returns none: select the rows that violate it, or add a condition such as HAVING count(*) > 0',
      );
    }
    this.#satisfiable.add(rule);
    return result;
  }

  /** The simulator polls densely after an op or a commit, so that it can tell consecutive commits apart. */
  async #wait(): Promise<void> {
    await sleep(this.#isSimulated ? Math.min(Math.max(0, ++this.#polls - fastPolls) / 10, pollMsMax) : realPollMs);
    const idleMs = Math.min((performance.now() - this.#changedMs) / 8, pollMsMax);
    this.#pause = new AbortController();
    if (idleMs > 1) await sleep(idleMs, undefined, { signal: this.#pause.signal }).catch(() => {});
  }

  /** Whether the rule is an `eventually` rule whose rows have become fewer within the last `stallMs`. */
  #mayShrink(rule: AuditRule, count: number): boolean {
    const nowMs = performance.now();
    const before = this.#lowest.get(rule);
    const lowest = before !== undefined && before.count <= count ? before : { count, sinceMs: nowMs };
    this.#lowest.set(rule, lowest);
    return rule.kind === 'eventually' && nowMs - lowest.sinceMs < this.#stallMs;
  }

  async #report(client: PostgresClient, rule: AuditRule, { snapshot, count, rows }: Evaluation): Promise<void> {
    const [before, timeNs] = [this.#heldIn.get(rule), this.#observer.now()];
    if (before !== snapshot) this.#changedMs = performance.now();
    this.#heldIn.set(rule, snapshot);
    this.#lowest.delete(rule);
    const namesCommit = count > 0 && this.#isSimulated && rule.kind === 'always' && before !== undefined;
    const explanation = namesCommit && (await describeCommits(client, before, snapshot).catch(() => undefined));
    const record = {
      id: this.#place,
      message: rule.name,
      assert_type: 'always',
      hit: true,
      condition: count === 0,
      location: { file: this.#file.path, begin_line: rule.line },
      details: detailsOf(count, rows),
    };
    const origin = { node: this.#database.node, ...(explanation && { explanation: maskCredentials(explanation) }) };
    this.#observer.assertions.add(JSON.stringify({ antithesis_assert: record }), origin, timeNs);
  }
}

const queryTimeoutMs = 30_000;

const rowsMax = 5;
const commitsMax = 3;
const writesLengthMax = 300;

interface Evaluation {
  /** The transactions that the query could see, in the format of `txid_snapshot`. */
  readonly snapshot: string;
  readonly count: number;
  /** The first few rows, without credentials. A number that JavaScript would round is text. */
  readonly rows: readonly unknown[];
}

/** Leaves out whole rows if they are too long, because a report cannot show cut-off JSON as a table. */
function detailsOf(count: number, rows: readonly unknown[]): object {
  const details = count > rows.length ? { count, firstRows: rows } : { rows };
  return rows.length > 1 && JSON.stringify(details).length > detailsLengthMax
    ? detailsOf(count, rows.slice(0, -1))
    : details;
}

/** Runs a rule's query in a read-only transaction. */
async function evaluate(client: PostgresClient, { query }: AuditRule): Promise<Evaluation> {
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
