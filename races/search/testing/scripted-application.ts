/** Describes an application in memory together with its test, so that a search for races needs no simulator. */

import type { Reply } from '../../../application/http/http-messages.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import type { Json } from '../../../history/value.ts';
import type { HarvestedRequest } from '../../model/harvest/harvest.ts';
import type { SkippedTimers } from '../../model/jobs.ts';
import type { RequestSource } from '../../model/request-source.ts';
import type { Observation, Recording, Script, Trial, TrialReport } from '../../model/trial.ts';
import type { RacedTest } from '../trials.ts';
import { add, type Database, read, type Work, write } from './scripted-statements.ts';

/** The facts about a trial on which the application may act. */
export interface TrialFacts extends Trial {
  /** Each boot has its own seed. */
  readonly boot: 'main' | 'other' | 'confirming' | `extra ${number}`;
  readonly script: Script['type'] | 'recording';
}

export interface HandlerContext extends TrialFacts {
  /** A random text that differs for each boot and each run of a handler. */
  readonly token: string;
  /** The copy of the application that runs the handler, from 0. */
  readonly copy: number;
  readonly hasCrashed: boolean;
}

/** A handler that does not return a reply gets the status 200. */
export type Handler = (context: HandlerContext) => Work<unknown>;

export interface ScriptedJob {
  readonly handle: Handler;
  /** Default: it runs once, directly after its request. */
  readonly schedule?: 'hourly' | 'constant';
  /** The minute of the day at which time must stop, because the job's scheduler drops a late run. */
  readonly minute?: number;
  /** Whether it is not run again after a crash. */
  readonly isLostInCrash?: boolean;
}

export interface ScriptedRequest {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly handle: Handler;
  /** The job that a worker runs after it. */
  readonly job?: ScriptedJob;
  /** The place in the reply that has the handler's token, such as `reply body.id`. */
  readonly issues?: string;
  /** Returns its body, given the token of the previous request. */
  body?(previousToken: string): string;
  /** Whether its response never ends. */
  readonly staysOpen?: boolean;
  /** Its behaviour in the test from which it was harvested. Each test is one case. */
  readonly harvested?: Pick<HarvestedRequest, 'test' | 'status' | 'writes'>;
}

export interface ScriptedApplication extends Pick<RacedTest, 'webhooks' | 'notifications' | 'cron'> {
  /** The requests of the test, in order. */
  readonly requests: readonly ScriptedRequest[];
  /** Default: the scenario `shop` in the simulator. */
  readonly source?: RequestSource;
  readonly runtime?: TestSpec['runtime'];
  readonly allowsTwoCopies?: boolean;
  /** Default: one if a request has a job, and otherwise none. */
  readonly workers?: number;
  /** The tables whose values expire. */
  readonly lifetimesMs?: Readonly<Record<string, number>>;
  readonly onIdle?: Handler;
  readonly onRestart?: Handler;
  /** The work that only a patient experiment waits for. */
  readonly lateWork?: Handler;
  /** The assertion `consistent`, which is checked at the end of each trial. */
  isConsistent?(database: Database): boolean;
  /** Whether a node exits in this trial. */
  exits?(facts: TrialFacts): boolean;
  readonly failedCommands?: Readonly<Record<string, string>>;
  readonly skippedTimers?: SkippedTimers;
  /** These replace parts of a trial's report, for the facts that only a real runtime can observe. */
  readonly recording?: Partial<Recording>;
  observation?(facts: TrialFacts): Partial<Observation> | false;
  report?(facts: TrialFacts): TrialReport | false;
}

export function post(path: string, handle: Handler, fields: Partial<ScriptedRequest> = {}): ScriptedRequest {
  return { method: 'POST', path, handle, ...fields };
}

export function reply(status: number, body: Json = null): Reply {
  if (status >= 500) return { kind: 'error', status, body };
  return { kind: status >= 400 ? 'refused' : 'ok', status, body };
}

/** Has no race. It gets one order in the first stage, and one in the last. */
export const safeDeposit: ScriptedRequest = post('/deposits', function* () {
  yield* read('accounts');
  yield* add('accounts', 10);
});

/** Loses an update in both of those orders. */
export const racyDeposit: ScriptedRequest = post('/deposits', function* () {
  const balance = yield* read('accounts');
  yield* write('accounts', balance + 10);
});

/** Leaves the right data in a race, but replies with a stale value. */
export const staleReply = (table: string): ScriptedRequest =>
  post(`/${table}`, function* () {
    const former = yield* read(table);
    yield* add(table);
    return reply(200, { former });
  });
