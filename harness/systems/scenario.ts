/**
 * A scenario is an async function that tests a system in its own terms. It runs as a series of ops. Each op lasts until
 * the scenario ends or needs the nemesis, and the next one resumes it. The last op is `fail` for a violation, and `info`
 * for any other error.
 */
import type { Fault } from '../fault.ts';
import type { Random } from '../random.ts';
import { readTimedFault } from '../schedule/fault-syntax.ts';
import { nodeIdsOf, type TestSpec } from '../spec.ts';

/** The argument of a scenario. */
export interface ScenarioContext {
  /**
   * Returns the HTTP URL of a path on a node, role, or Compose service. If the name has several nodes, each call chooses
   * one at random. Without roles, the name `app` has all nodes. For a database, returns its connection URL.
   */
  url(name: string, path?: string): string;
  /**
   * Runs SQL on a new connection, and resolves with the rows. `database` is the name of a PostgreSQL database or service,
   * or a URL whose host is the name of a node.
   */
  // biome-ignore lint/suspicious/noExplicitAny: the columns depend on the query, as in pg's own types.
  sql<Row = Record<string, any>>(database: string, query: string, values?: readonly unknown[]): Promise<Row[]>;
  /**
   * Waits for the nemeses to finish, heals all faults, and then retries `check` until it does not throw. The run is invalid
   * if it still throws after `withinMs`, by default twice the target's `recoveryMs` plus the time limit.
   */
  eventually<Result>(check: () => Result | Promise<Result>, options?: { readonly withinMs?: number }): Promise<Result>;
  /** Injects or undoes a fault, written as in a schedule but without a time, such as `kill db` or `start db`. */
  inject(fault: string): Promise<void>;
  /** A generator that the run's seed determines. */
  readonly random: Random;
  /** Aborts when the run ends. */
  readonly signal: AbortSignal;
}

/** A test that throws if the system breaks a rule. It runs once in each run, against a fresh system. */
export type Scenario = (context: ScenarioContext) => unknown;

/** The service of all scenarios, and the name of their ops and their checker. */
export const scenarioService = 'scenario';

/** The value of an `ok` op: the fault to inject, a request to heal all faults, or the end of the scenario. */
export type ScenarioStep = { readonly inject: string } | 'heal' | 'passed';

/** Parses the argument of `inject`. Throws a `ScheduleSyntaxError`. */
export const readInjected = (text: string, spec: TestSpec): Fault =>
  readTimedFault(`at 0 s ${text}`, nodeIdsOf(spec), spec.roles).fault;

/** Whether a scenario injected the fault. Schedules omit such faults, because the scenario injects them again. */
export const isScenarioFault = (fault: Fault): boolean => 'byScenario' in fault;
