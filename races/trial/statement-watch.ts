/** Sees every statement that a node sends, and decides when it is delivered. */

import { setTimeout as sleep } from 'node:timers/promises';
import { type Access, AccessReader } from '../../application/statements/access.ts';
import type { SqlRequest } from '../../harness/recording/decoded-request.ts';
import { scenarioSender } from '../../harness/scenarios/hold.ts';
import { isSqlProtocol, protocolOfUrl } from '../../harness/systems/databases.ts';
import { roleOf } from '../../harness/systems/roles.ts';
import type { Decision, GatedRequest } from '../../runtime/holds/gates.ts';
import { columnUseOf } from '../model/column-use.ts';
import { ownStatementTag } from '../model/own-statements.ts';
import type { QueueUse } from '../model/queues.ts';
import type { Statement } from '../model/trial.ts';
import { CallGraph } from './call-graph.ts';
import type { TrialSetting } from './setting.ts';

export interface SeenStatement {
  /** It gets its labels when it is admitted. */
  statement: Statement;
  readonly gated: GatedRequest;
  isDelivered?: true;
}

export interface StatementListener {
  /** Takes each statement before it counts as having arrived, and must call `admit` for that. */
  intercept?: ((seen: SeenStatement) => void) | undefined;
  /** Returns true to keep the statement until `finish`. */
  arrived?(seen: SeenStatement): boolean;
  delivered?(seen: SeenStatement): void;
  /** Called for each statement that the test sends to a database itself. */
  sentByTest?(statement: Statement): void;
}

/** A request may be waiting for a worker, so workers wait no longer than this. */
const workerDelayMsMax = 500;

export class StatementWatch {
  listener: StatementListener = {};
  /** In the order of their arrival. The caller may remove them. */
  readonly statements: Statement[] = [];
  /** The time at which a site was last seen for the first time since the latest request began. */
  progressMs = 0;
  readonly calls: CallGraph;
  readonly #setting: TrialSetting;
  readonly #reader = new AccessReader();
  readonly #sites = new Set<string>();
  readonly #sql = new WeakMap<Statement, SqlRequest>();
  /** The library of each open transaction that has used only a queue, and null for the others. */
  readonly #transactionQueues = new Map<number, string | null>();
  #during: number | undefined;
  #isAfterReply = true;
  /** The workers' statements that wait. Undefined while workers may run. */
  #delayed: SeenStatement[] | undefined;

  constructor(setting: TrialSetting) {
    this.#setting = setting;
    this.calls = new CallGraph(setting);
  }

  start(): Promise<void> {
    return this.#setting.holds.takeOver((gated) => this.#receive(gated));
  }

  /** Empty for the node of a command. */
  roleOf(node: string): string {
    const { nodes, test } = this.#setting;
    return (nodes.find((each) => each.node === node) ?? roleOf(node, test.roles)).role ?? '';
  }

  sqlOf(statement: Statement): SqlRequest | undefined {
    return this.#sql.get(statement);
  }

  /** Labels the statements that arrive during and after a request. */
  async during<Result>(index: number, send: () => Promise<Result>): Promise<Result> {
    this.#during = index;
    this.#isAfterReply = false;
    this.#sites.clear();
    this.progressMs = performance.now();
    const result = await send();
    this.#isAfterReply ||= this.#during === index;
    return result;
  }

  /** Delays the SQL of workers until `work` has ended, so that a job does not race with its own request by chance. */
  async beforeWorkers<Result>(work: () => Promise<Result>, extraMs = 0): Promise<Result> {
    const release = (): void => {
      for (const seen of this.#delayed ?? []) this.finish(seen, 'pass');
      this.#delayed = undefined;
    };
    this.#delayed = [];
    const timer = setTimeout(release, workerDelayMsMax + extraMs);
    const result = await work();
    clearTimeout(timer);
    release();
    return result;
  }

  finish(seen: SeenStatement, decision: Decision): void {
    this.#setting.holds.decide(seen.gated, decision);
    if (decision === 'drop' || seen.isDelivered) return;
    seen.isDelivered = true;
    this.listener.delivered?.(seen);
  }

  #queueOf({ decoded }: GatedRequest, access: Access): QueueUse | undefined {
    const { transaction, verb, reads, writes } = access;
    const use = this.#setting.queues.useOf(decoded, access);
    if (transaction === undefined) return use;
    const library = this.#transactionQueues.get(transaction);
    if (verb === 'commit' || verb === 'rollback') return library ? { library } : undefined;
    if (reads.length + writes.length > 0 && library !== null)
      this.#transactionQueues.set(transaction, use?.library ?? null);
    return use;
  }

  #columnsOf({ decoded, from }: GatedRequest): Statement['columns'] {
    const { watchesIdle, experiment } = this.#setting.trial;
    const isWatched = watchesIdle || experiment?.script.type === 'watch';
    const mayBeOfJob = this.#isAfterReply || this.calls.isWorker(from);
    return isWatched && mayBeOfJob && decoded && 'sql' in decoded ? columnUseOf(decoded.sql) : undefined;
  }

  #receive(gated: GatedRequest): void {
    const { from, to, text, connection, decoded } = gated;
    // Replication is not the application's work.
    if (this.#setting.data.isReplica(from)) {
      this.#setting.holds.decide(gated, 'pass');
      return;
    }
    const role = this.roleOf(to) || to;
    const url = this.#setting.nodes.find(({ node }) => node === to)?.url;
    const protocol = protocolOfUrl(url) ?? 'http';
    const isPassedOn = protocol === 'http' && this.calls.add(gated);
    // A database that the target has not declared counts as any other service.
    const isUndeclared = protocol === 'http' && decoded?.protocol !== 'http';
    const describe = (): Statement => {
      const access = this.#reader.read(role, `${from} ${connection}`, isUndeclared ? { text } : gated);
      this.#setting.data.noteStatement(gated, access);
      return {
        ...access,
        queue: this.#queueOf(gated, access),
        columns: this.#columnsOf(gated),
        from,
        protocol,
        isFromWorker: this.calls.isWorker(from),
        during: this.#during,
        isAfterReply: this.#isAfterReply,
      };
    };
    const { trial, credentials } = this.#setting;
    // Only these runs provide the names and statements that are shown.
    const isShown = trial.experiment === undefined || trial.experiment.isTraced;
    if (isShown && !text.includes(ownStatementTag)) credentials.addRequest(decoded);
    if (from === scenarioSender || isPassedOn) {
      if (protocol !== 'http' && !text.includes(ownStatementTag)) this.listener.sentByTest?.(describe());
      this.#setting.holds.decide(gated, 'pass');
      return;
    }
    const seen = { statement: describe(), gated };
    if (this.listener.intercept === undefined) this.admit(seen);
    else this.listener.intercept(seen);
  }

  /** @param job The index of the job of the script that has sent it. */
  admit(seen: SeenStatement, job?: number): void {
    if (job !== undefined)
      seen.statement = { ...seen.statement, during: job, isOfJob: true, isFromWorker: false, isAfterReply: false };
    const {
      statement,
      gated: { decoded },
    } = seen;
    const { protocol } = statement;
    this.statements.push(statement);
    if (isSqlProtocol(protocol) && decoded !== undefined && 'sql' in decoded) this.#sql.set(statement, decoded);
    if (!this.#sites.has(statement.site)) this.progressMs = performance.now();
    this.#sites.add(statement.site);
    if (this.listener.arrived?.(seen)) return;
    if (statement.isFromWorker && isSqlProtocol(protocol) && this.#delayed !== undefined) this.#delayed.push(seen);
    else this.finish(seen, 'pass');
  }
}

/** The pause after a reply, in which work that the request has started at once shows itself. */
export const followUpMs = { quiet: 30, limit: 500 };

/** The simulator's longest time from one statement to the next, if nothing else delays them. */
export const roundTripMsMax = 70;

/** Background work has ended if it sends nothing for `quietMs` after the polls have had their turn. */
export const settling = { quietMs: 300, limitMs: 30_000 };

/** Waits until `quietMs` have passed since both the call and `lastMs()`, but no longer than `limitMs`. */
export async function untilQuiet(lastMs: () => number, quietMs: number, limitMs: number): Promise<void> {
  const startMs = performance.now();
  for (;;) {
    const leftMs = Math.min(Math.max(startMs, lastMs()) + quietMs, startMs + limitMs) - performance.now();
    if (leftMs < 1) return;
    await sleep(leftMs);
  }
}
