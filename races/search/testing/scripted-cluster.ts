/** Runs the handlers of a scripted application one statement at a time, within one trial. */

import { createHash } from 'node:crypto';
import type { Position, Reply } from '../../../application/http/http-messages.ts';
import type { HoldPoint } from '../../model/results.ts';
import type { Statement } from '../../model/trial.ts';
import type { RunContext } from '../../serial/outcome.ts';
import {
  type Handler,
  reply,
  type ScriptedApplication,
  type ScriptedRequest,
  type TrialFacts,
} from './scripted-application.ts';
import { Database, type ScriptedStatement, type Work } from './scripted-statements.ts';

type Sender = Omit<Statement, keyof ScriptedStatement> & Pick<Statement, 'isOfJob'>;

/** The requests of every run are in progress for one second. */
export const runContext: RunContext = { startMs: 0, endMs: 1000, delayMs: 1000, issued: [] };

export const asWorker: Partial<Sender> = { from: 'worker1', isFromWorker: true, isAfterReply: true };

/** One run of a handler. */
export class Execution {
  readonly token: string;
  readonly statements: Statement[] = [];
  readonly #cluster: ScriptedCluster;
  readonly #work: Work<unknown>;
  readonly #sender: Sender;
  #next: IteratorResult<ScriptedStatement, unknown>;

  constructor(cluster: ScriptedCluster, work: Work<unknown>, sender: Sender, token: string) {
    this.token = token;
    this.#cluster = cluster;
    this.#work = work;
    this.#sender = sender;
    this.#next = work.next();
  }

  /** Returns whether it has reached the hold. Otherwise it has ended. */
  runUntil(hold: HoldPoint | undefined, { losesResponse = false } = {}): boolean {
    let skipped = 0;
    while (!this.#next.done) {
      const statement = { ...this.#next.value, ...this.#sender };
      const isHeld = statement.site === hold?.site && skipped++ === hold.skip;
      if (isHeld && !hold.isResponse) return true;
      this.statements.push(statement);
      this.#cluster.statements.push(statement);
      this.#next = this.#work.next({ database: this.#cluster.database, isResponseLost: isHeld && losesResponse });
      if (isHeld) return true;
    }
    return false;
  }

  finish(): Reply {
    this.runUntil(undefined);
    if (this.#sender.isOfJob) return { kind: 'ok' };
    return typeof this.#next.value === 'object' ? (this.#next.value as Reply) : reply(200);
  }
}

export class ScriptedCluster {
  readonly application: ScriptedApplication;
  readonly database: Database;
  /** The position of each of the application's requests. */
  readonly positions: Position[] = [];
  /** The statements since the last call of `mark`. */
  statements: Statement[] = [];
  hasCrashed = false;
  readonly #facts: TrialFacts;
  #executions = 0;

  constructor(application: ScriptedApplication, facts: TrialFacts) {
    this.application = application;
    this.database = new Database(application.lifetimesMs);
    this.#facts = facts;
    for (const { method } of application.requests) {
      const [unsafe, safe] = this.positions.at(-1) ?? [0, 0];
      this.positions.push(method === 'GET' ? [unsafe, safe + 1] : [unsafe + 1, 0]);
    }
  }

  mark(): void {
    this.database.mark();
    this.statements = [];
  }

  start(handle: Handler, fields: Partial<Sender> = {}, copy = 0): Execution {
    const token = createHash('sha1')
      .update(`${this.#facts.boot} ${this.#executions++}`)
      .digest('hex');
    const sender = { from: `app${copy + 1}`, isFromWorker: false, during: 0, isAfterReply: false, ...fields };
    return new Execution(this, handle({ ...this.#facts, token, copy, hasCrashed: this.hasCrashed }), sender, token);
  }

  /** Runs a handler to its end, if there is one, and returns its statements. */
  run(handle: Handler | undefined, sender: Partial<Sender> = {}): readonly Statement[] {
    if (handle === undefined) return [];
    const execution = this.start(handle, sender);
    execution.finish();
    return execution.statements;
  }

  serve({ handle, job }: ScriptedRequest): void {
    this.run(handle);
    this.run(job?.handle, asWorker);
  }

  serveBefore(position: Position): void {
    for (const request of this.application.requests.slice(0, this.#indexOf(position))) this.serve(request);
  }

  requestAt(position: Position): ScriptedRequest {
    return this.application.requests[this.#indexOf(position)]!;
  }

  #indexOf(position: Position): number {
    return this.positions.map(String).indexOf(String(position));
  }
}
