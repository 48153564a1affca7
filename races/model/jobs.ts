/**
 * The parts of a trial that concern jobs. A job is a unit of background work that follows a request of the test, its trigger.
 * An experiment sends the trigger, and keeps the job's first statement back. It can then start the job as it sends a request.
 */

import type { Installation } from './queues.ts';
import type { HoldPoint } from './results.ts';
import type { Statement } from './trial.ts';

/** A `reset` closes the job's connection, so that it fails with an error. */
export type JobFault = 'crash' | 'pause' | 'reset';

/** Tells an experiment how to recognize a job, and when to expect it. */
export interface AwaitedJob {
  readonly name: string;
  /** The role of its node. Empty for a command. */
  readonly role: string;
  /** The entry of the target's `cron` that runs it. */
  readonly command?: string | undefined;
  /** Its first statement. `skip` counts from the trigger on. */
  readonly entry: HoldPoint;
  /** The number of times that one run of the job sends that statement. */
  readonly entryCount: number;
  /** If the job is the rest of a tick after its claim, the site with which that tick begins. */
  readonly pollSite?: string;
  /** Whether requests send that statement too. */
  readonly isEntryShared: boolean;
  readonly sites: readonly string[];
  /** The site of its last statement that uses data. */
  readonly lastSite: string;
  /** Whether it starts again and again, even if it has nothing to do. */
  readonly isPeriodic: boolean;
  /** Whether it changes data every few seconds. Only the runs that the script starts are then let through. */
  readonly isPerpetual: boolean;
  /** Set if it is awaited before its trigger, which is then sent only as the other participant. */
  readonly precedesTrigger?: true;
  /** Whether two at once need two nodes. */
  readonly isOnePerNode: boolean;
  /** The longest pause between two of its statements. */
  readonly gapMs: number;
  /** The time from the trigger's reply until it starts, and whether time is skipped to get there. */
  readonly dueMs: number;
  readonly isDistant: boolean;
  /** The latest time before that at which it has started without doing this work. */
  readonly idleMs?: number | undefined;
}

/** Statements that one node has sent in quick succession, outside any request. Times count from the trigger's reply. */
export interface Burst {
  readonly node: string;
  readonly role: string;
  readonly command?: string | undefined;
  /** The number of times that time has been skipped before it. */
  readonly stop: number;
  /** The arrival of its first statement, which may then have waited for other bursts. */
  readonly arrivedMs: number;
  readonly startMs: number;
  readonly endMs: number;
  readonly connections: readonly number[];
  /** The number of earlier statements of the role that have the site of its first. */
  readonly skip: number;
  /** A write that has changed nothing appears as a read. */
  readonly statements: readonly Statement[];
  /** Whether any statement has returned something. */
  readonly hasResults: boolean;
  /** The names of the tasks in the responses to its node's polls of a queue, since that node's previous burst. */
  readonly fetched: readonly string[];
  /** The inboxes that have received mail from its start until the next burst. */
  readonly inboxes: readonly string[];
}

export interface EnqueuedTask {
  readonly name: string;
  readonly library: string;
  readonly atMs: number;
  readonly stop: number;
}

/** The roles whose timers did not fire at their own times while a day was skipped. */
export interface SkippedTimers {
  /** These have a timer that was late again and again. */
  readonly late: readonly string[];
  /** Those among them whose timer may stand for others, because it belongs to an event loop, or only checks the clock. */
  readonly opaque: readonly string[];
  /** These have a timer that is longer than a day. */
  readonly unreached: readonly string[];
}

/** The background work after one request. */
export interface Activity {
  readonly bursts: readonly Burst[];
  readonly tasks: readonly EnqueuedTask[];
  /** The queue libraries that any node has used. */
  readonly libraries: readonly string[];
  readonly queues: readonly Installation[];
  /** The roles that have sent any statement. */
  readonly roles: readonly string[];
  readonly skippedTimers?: SkippedTimers;
  /** A clause for each command of `cron` that has failed, by its name. */
  readonly failedCommands: Readonly<Record<string, string>>;
}

/** The state of a job at its fault, and what followed. */
export interface JobInterruption {
  /** The number of calls and mails that it had sent since its last commit. */
  readonly unrecordedCalls: number;
  readonly hasCommitted: boolean;
  /** The time that the application had to recover. */
  readonly waitedMs: number;
}

/** The longest time for which a job is followed. */
export const jobMsMax = 600_000;

const lock =
  /\bfor\s+(?:no\s+)?(?:key\s+)?(?:update|share)\b|(?:^|;)\s*lock\s|\block\s+in\s+share\b|\b(?:pg_\w*advisory\w*|get_lock)\W?\(/i;
const catalog = /\b(?:pg_(?:catalog|type|attribute|class|index|namespace)|information_schema)\b|^show /i;

export const takesLock = (sql: string): boolean => lock.test(sql);

export const readsCatalog = (sql: string): boolean => catalog.test(sql);

/** Whether a job can begin with the statement. The set-up of a connection and a queue's bookkeeping are not a part of it. */
export const mayBeginJob = ({ queue, reads, writes, site }: Statement): boolean =>
  queue === undefined && (reads.length + writes.length > 0 || takesLock(site)) && !readsCatalog(site);

/** Returns the site of a statement that can begin a job, or the task that a statement enqueues. */
export const workOf = (statement: Statement): string | undefined =>
  mayBeginJob(statement) ? statement.site : statement.queue?.task;
