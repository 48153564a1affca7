/**
 * Evaluates an audit beside a run, and reports its rules as assertions of the database's node. `always` queries are polled,
 * so they can miss a brief violation. Each query sees one snapshot, so they never report a state that did not exist.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { type AuditFile, type AuditRule, auditedDatabaseOf } from '../../application/sql/audit-file.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { backlogLimitsOf } from '../../harness/parts/recovery-phases.ts';
import { detailsLengthMax } from '../../harness/results/assertions.ts';
import type { Execution } from '../../harness/results/execution.ts';
import type { Session } from '../../harness/run/interfaces.ts';
import { maskCredentials, maskSecrets } from '../../harness/secrets/secrets.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { type NamedNode, type SqlAddress, sqlServerNamesOf, sqlServerOf } from '../cluster/addresses.ts';
import type { Observer } from '../cluster/observer.ts';
import { describeError, withTimeout } from '../with-timeout.ts';
import { type AuditSession, type Evaluation, queryTimeoutMs, type SqlDriver } from './sql/driver.ts';
import { sqlDrivers } from './sql/drivers.ts';

/**
 * Calls `drive`, which resolves with the duration of the run, and evaluates the audit during and after it. `drive` must call
 * `onOp` before each op. Throws a SpecError if the database rejects a query or the login.
 */
export async function withAudit(
  { test, signal, untilThawed }: Pick<Session, 'test' | 'signal'> & Pick<Audit, 'untilThawed'>,
  file: AuditFile | undefined,
  nodes: readonly NamedNode[],
  observer: Observer,
  drive: (onOp: () => void) => Promise<number>,
): Promise<Pick<Execution, 'duration' | 'audit'>> {
  if (file === undefined) return { duration: await drive(() => {}) };
  const { stallMs, withinMs } = backlogLimitsOf(test.spec, test.system);
  const audit = new Audit(file, nodes, observer, capabilitiesOf(test.spec.runtime).virtualTime, stallMs);
  audit.untilThawed = untilThawed;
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

const [realPollMs, pollMsMax] = [100, 250];
/** After this many simulated polls they gradually slow down, because each costs real time. */
const fastPolls = 200;

class Audit {
  /** When the run ended. */
  endedMs = Number.POSITIVE_INFINITY;
  /** Waits while a driver skips time, in which polls would only cost real time. */
  untilThawed?: ((node: string) => Promise<void> | undefined) | undefined;
  readonly #file: AuditFile;
  readonly #database: SqlAddress;
  readonly #driver: SqlDriver;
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
    this.#database = sqlServerOf(asSuperuser, auditedDatabaseOf(file, sqlServerNamesOf(nodes)));
    this.#driver = sqlDrivers[this.#database.protocol];
    this.#observer = observer;
    this.#isSimulated = isSimulated;
    this.#stallMs = stallMs;
  }

  /** Fails early for a wrong query. Other errors are ignored, because the database may still be starting. */
  async validate(): Promise<void> {
    const evaluateAll = async (session: AuditSession): Promise<void> => {
      for (const rule of this.#file.rules) await this.#evaluate(session, rule);
    };
    await withTimeout(queryTimeoutMs, (signal) =>
      this.#driver.usingAudit(this.#database.url, evaluateAll, signal),
    ).catch((error) => {
      if (this.#isPermanent(error)) throw SpecError.invalidValue(`${this.#place}: ${describeError(error)}`);
    });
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
        await this.#driver.usingAudit(this.#database.url, (session) => this.#poll(session, signal), signal);
        return undefined;
      } catch (error) {
        const hasStalled = performance.now() - Math.max(this.endedMs, this.#answeredMs) >= this.#stallMs;
        const isFinal = this.#isPermanent(error) || this.#driver.causeOf(error) === 'missing-table' || hasStalled;
        if (isFinal) return `${this.#place} failed: ${describeError(error)}`;
      }
      await sleep(pollMsMax);
      await this.untilThawed?.(this.#database.node);
    }
    return 'interrupted';
  }

  /** Whether the error means a wrong query or login. A missing table may still be created. */
  #isPermanent(error: unknown): boolean {
    return error instanceof SpecError || ['malformed', 'rejected'].includes(this.#driver.causeOf(error) ?? '');
  }

  /** Resolves at the first violation, or once all rules hold after the run. */
  async #poll(session: AuditSession, signal: AbortSignal): Promise<void> {
    const rulesOf = (kind: AuditRule['kind']) => this.#file.rules.filter((rule) => rule.kind === kind);
    for (;;) {
      signal.throwIfAborted();
      const hasEnded = performance.now() >= this.endedMs;
      let isDone = hasEnded;
      // The `always` rules come last, so that they see the state in which the others hold.
      for (const rule of [...(hasEnded ? rulesOf('eventually') : []), ...rulesOf('always')]) {
        const result = await this.#evaluate(session, rule, hasEnded);
        if (result === undefined) continue;
        if (result.count === 0) await this.#report(session, rule, result);
        else if (this.#mayShrink(rule, result.count)) isDone = false;
        else return this.#report(session, rule, result);
      }
      if (isDone) return;
      this.#answeredMs = performance.now();
      await this.#wait();
      await this.untilThawed?.(this.#database.node);
    }
  }

  /** Resolves with undefined if a table is missing and may still be created. */
  async #evaluate(session: AuditSession, rule: AuditRule, hasEnded = false): Promise<Evaluation | undefined> {
    this.#place = `${this.#file.path}:${rule.line}`;
    const result = await session
      .evaluate(rule.query)
      .catch((error) =>
        this.#driver.causeOf(error) === 'missing-table' && !hasEnded ? undefined : Promise.reject(error),
      );
    if (result === undefined || this.#satisfiable.has(rule)) return result;
    if (result.count > 0 && (await withTimeout(queryTimeoutMs, () => session.alwaysReturnsRow(rule.query)))) {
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

  async #report(session: AuditSession, rule: AuditRule, { snapshot, count, rows }: Evaluation): Promise<void> {
    const [before, timeNs] = [this.#heldIn.get(rule), this.#observer.now()];
    if (before !== snapshot) this.#changedMs = performance.now();
    this.#heldIn.set(rule, snapshot);
    this.#lowest.delete(rule);
    const namesCommit = count > 0 && this.#isSimulated && rule.kind === 'always' && before !== undefined;
    const explanation = namesCommit && (await session.describeCommits?.(before, snapshot).catch(() => undefined));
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

/** Leaves out whole rows if they are too long, because a report cannot show cut-off JSON as a table. */
function detailsOf(count: number, rows: readonly unknown[]): object {
  const details = count > rows.length ? { count, firstRows: rows } : { rows };
  return rows.length > 1 && JSON.stringify(details).length > detailsLengthMax
    ? detailsOf(count, rows.slice(0, -1))
    : details;
}
