/**
 * A scenario is an async function that tests a system in its own terms. It runs as a series of ops. Each op lasts until
 * the scenario ends or needs the nemesis, and the next one resumes it. The last op is `fail` for a violation, and `info`
 * for any other error.
 */

import type { TrialReport } from '../../races/model/trial.ts';
import { specOptions } from '../options/spec-options.ts';
import { capabilitiesOf } from '../spec/capabilities.ts';
import type { Fault } from '../spec/fault.ts';
import type { TestSpec } from '../spec/spec.ts';
import type { Random } from '../support/random.ts';
import type { Mail, StandInCall } from '../systems/stand-ins.ts';
import type { Hold, HoldOptions } from './hold.ts';

/** The argument of a scenario. */
export interface ScenarioContext {
  /**
   * Returns the HTTP URL of a path on a node, role, or Compose service. If the name has several nodes, each call chooses
   * one at random. Without roles, the name `app` has all nodes. For a database, returns its connection URL.
   */
  url(name: string, path?: string): string;
  /**
   * Runs SQL on a new connection, and resolves with the rows. `database` is the name of a SQL database or service,
   * or a URL whose host is the name of a node. The placeholders of `values` are `$1` in PostgreSQL, and `?` in MySQL.
   */
  // biome-ignore lint/suspicious/noExplicitAny: the columns depend on the query, as in pg's own types.
  sql<Row = Record<string, any>>(database: string, query: string, values?: readonly unknown[]): Promise<Row[]>;
  /**
   * Runs `work` without faults, and resolves with its result. Call it first, to log in and to create data. A failure in it is
   * an error of the test. Faults begin when it ends, and last until the scenario calls `eventually` or returns.
   */
  prepare<Result>(work: () => Result | Promise<Result>): Promise<Result>;
  /** Resolves with the result of `work`, or with undefined if it throws a network error. Any other error passes through. */
  attempt<Result>(work: () => Result | Promise<Result>): Promise<Result | undefined>;
  /**
   * Waits for the nemeses to finish, heals all faults, and then retries `check` until it does not throw. The run is invalid
   * if it still throws or hangs after `withinMs`, by default twice the target's `recoveryMs` plus the duration of the faults.
   * Inside `prepare`, it only retries.
   */
  eventually<Result>(check: () => Result | Promise<Result>, options?: { readonly withinMs?: number }): Promise<Result>;
  /** Injects or undoes a fault, written as in a schedule but without a time, such as `kill db` or `start db`. */
  inject(fault: string): Promise<void>;
  /**
   * Stops the next matching SQL statement, Redis command, or HTTP request before its server receives it, until
   * `release`, `eventually`, or the end of the scenario. Awaiting the result waits only until the hold is set.
   *
   * @example
   *   const insert = await hold('INSERT INTO tickets');
   *   const first = buy();
   *   await insert.reached;
   *   await buy();
   *   insert.release();
   *   await first;
   */
  hold(match: string | RegExp | HoldOptions): Hold & Promise<Hold>;
  /** Returns the requests that the stand-in for a host has executed. Repeats of an idempotency key are not among them. */
  calls(host: string): readonly StandInCall[];
  /** Returns the messages in the target's inboxes. */
  mail(): readonly Mail[];
  /** A generator that the run's seed determines. */
  readonly random: Random;
  /** Aborts when the run ends. */
  readonly signal: AbortSignal;
}

/** A test that throws if the system breaks a rule. It runs once in each run, against a fresh system. */
export type Scenario = (context: ScenarioContext) => unknown;

/** The workload of a test with `--test`, and the name of the command's log. */
export const commandWorkload = 'test-command';

/** Returns a phrase such as `scenario checkout` or `test command`. */
export const nameScenario = (workload: string): string =>
  workload === commandWorkload ? 'test command' : `scenario ${workload}`;

/** The value of an `ok` op: the fault to inject, a request to heal all faults, either end of `prepare`, or the end of the scenario. */
export type ScenarioStep = { readonly inject: string } | 'heal' | 'prepare' | 'prepared' | 'passed';

/** A request that a scenario sent. Times are nanoseconds since the run began. */
export interface ScenarioRequest {
  readonly kind: 'http' | 'sql-read' | 'sql-write';
  /** A name such as `POST /orders`. */
  readonly text: string;
  readonly startNs: number;
  /** The time at which its reply began, or at which it failed. */
  readonly endNs?: number;
  readonly status?: number;
  /** A status from 400 to 499 is `refused`. A higher one is an `error`, and so is a GraphQL reply with errors. */
  readonly outcome: 'ok' | 'refused' | 'error' | 'no-reply';
}

/** Returns a clause such as `POST /orders got 503`. */
export function describeReply({ text, status, outcome }: ScenarioRequest): string {
  if (outcome === 'no-reply') return `${text} got no reply`;
  return `${text} got ${status === 200 && outcome === 'error' ? 'a reply with errors' : (status ?? 'an error')}`;
}

/** The runtime's observations of a scenario after `prepare`. */
export interface ScenarioActivity {
  /** See `RunCost.hasFixedPrepare`. */
  readonly hasFixedPrepare: boolean;
  readonly requests: readonly ScenarioRequest[];
  /** See `Activity.statements`. */
  readonly statements: number;
  /** The message of the error that ended it, with its line breaks. */
  readonly message: string | undefined;
  /** The credentials in its requests and their replies. They must not be shown or stored. */
  readonly credentials?: readonly string[];
  /** Whether it also used a protocol whose requests are not recorded. */
  readonly hasOtherTraffic: boolean;
  /** Whether a hold stopped the application in the middle of its work, which the scenario may then interrupt on purpose. */
  readonly hasStoppedNode: boolean;
  /** The time of its first call of `eventually`. */
  readonly eventuallyNs: number | undefined;
  /** Its doubtful uses of the context, one sentence each. */
  readonly warnings: readonly string[];
  /** The report of the run's driver, if that came to its end. @internal */
  readonly trial?: TrialReport | undefined;
}

/** Returns the default time limit, which is the least duration of the faults. Real faults take longer to inject. */
export const scenarioTimeLimitMs = ({ runtime }: TestSpec): number =>
  capabilitiesOf(runtime).virtualTime ? 2000 : 10_000;

/** Whether the nemeses go on after the time limit, until the scenario calls `eventually` or returns. */
export function outlastsTimeLimit(spec: TestSpec, hasPrepare = true): boolean {
  const { faultsUntil } = specOptions(spec);
  return faultsUntil === 'eventually' || (faultsUntil === 'auto' && hasPrepare);
}

/** Whether a scenario injected the fault. Schedules omit such faults, because the scenario injects them again. */
export const isScenarioFault = (fault: Fault): boolean => 'byScenario' in fault;
