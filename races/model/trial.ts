/**
 * A trial is one run of a search for races. It either records the user's test, or runs the test up to one request and then
 * performs an experiment in its place. Trials and their reports are plain JSON. They hold the test's credentials, so they are
 * never stored or shown.
 */

import type { HttpRequest, HttpResponse, Position, Reply } from '../../application/http/http-messages.ts';
import type { Access, Protocol } from '../../application/statements/access.ts';
import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import type { ColumnUse } from '../serial/allowances/claims.ts';
import type { DataRules } from '../serial/generated-values.ts';
import type { Change, Outcome, RunContext } from '../serial/outcome.ts';
import type { RaceGap } from './gaps.ts';
import type { ReplayEvidence } from './harvest/failed-replay.ts';
import type { Derivation, ReadingRequest } from './harvest/harvest.ts';
import type { Activity, AwaitedJob, JobFault, JobInterruption } from './jobs.ts';
import type { Lookup } from './lookups.ts';
import type { Installation, QueueUse } from './queues.ts';
import type { RequestSource } from './request-source.ts';
import type { HoldPoint } from './results.ts';
import type { StatementInterior, WrittenTable } from './statement-interior.ts';

export interface Trial {
  readonly source: RequestSource;
  /** The seed of the test's own random numbers. It is the same in all trials, so that the test sends the same requests. */
  readonly testSeed: number;
  /** The time by which all simulated clocks start later, so that the values that follow them show up. */
  readonly clockShiftMs?: number;
  /** The indexes of a harvest's cases that run at the time of their tests. If absent, the recording finds out which need that. */
  readonly casesAtOwnTime?: readonly number[];
  /** Whether a recording goes on after the test, to see what the application does by itself. */
  readonly watchesIdle?: boolean;
  /** Whether supervised programs get the code that reports their source lines. It is inactive until an experiment has `hasStackTags`. */
  readonly loadsStackTags?: boolean;
  readonly experiment?: Experiment;
}

/** A generated value in a recorded request, and the places in earlier exchanges that have its counterpart in another run. */
export interface Binding {
  readonly value: string;
  /** The first that exists is used. */
  readonly sources: readonly { readonly position: Position; readonly path: string }[];
}

/** The last values of sequences, by the database's node and the sequence's name. */
export type SequenceValues = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** A later request of the test, which ftest sends itself. */
export interface Replay extends Pick<RecordedRequest, 'position' | 'request' | 'sequences'> {
  readonly bindings: readonly Binding[];
}

/** A request that is sent after an experiment, to see whether it still works. */
export interface Probe {
  /** Default: the experiment's first request. */
  readonly request?: HttpRequest;
  readonly bindings: readonly Binding[];
  /** These get the values of the rows that the experiment has changed. */
  readonly lookups: readonly Lookup[];
}

export interface ProbeResult {
  /** Without its body. */
  readonly reply: Reply;
  /** Describes the rows that the probe has named. Two results can be compared only if this is equal. */
  readonly address: string;
}

/** A later request that the test must make itself, because it is signed. */
export interface AwaitedRequest {
  readonly position: Position;
  readonly name: string;
  /** The recorded response to the first request, with which the test goes on while that request is kept back. */
  readonly firstResponse: HttpResponse;
}

/** Sequences are moved `far`, into `sequenceRange`, unless that changes the application's behaviour. `near` skips a few numbers. */
export type SequenceMove = 'far' | 'near' | 'none';

export interface SerialScript {
  readonly type: 'serial';
  /** The indexes of the requests to send. */
  readonly order: readonly number[];
  /** Whether all background work runs between the requests, or the workers wait for both. Default: only a short pause. */
  readonly jobs?: 'between' | 'last' | undefined;
  /** Whether statements are delayed, so that times and durations in the data show up as generated. */
  readonly isSlow?: boolean;
  /** Whether the first request is followed by a wait that is as long as the idle watch. */
  readonly waits?: boolean | undefined;
}

export type Script =
  | SerialScript
  | {
      readonly type: 'race' | 'job' | 'crash' | 'pause' | 'lost-response';
      readonly first: number;
      readonly holds: readonly HoldPoint[];
    }
  | { readonly type: 'restart' }
  /** Sends the request, and records the background work of the following day. Time is skipped after `watchMs`. */
  | { readonly type: 'watch'; readonly watchMs: number }
  /** Sends the request, and wakes these roles at every full minute of the following day. */
  | { readonly type: 'survey'; readonly roles: readonly string[] };

/** The activity of the application without requests. */
export interface Background {
  readonly sites: readonly string[];
  /** The time within which its frequent polls would notice new work. */
  readonly pollMs: number;
  /** The time for which it was watched. */
  readonly watchedMs: number;
  /** The roles that have any background work. */
  readonly roles: readonly string[];
  /** Whether some work is so rare that only a whole day shows it. */
  readonly hasDistantJobs?: boolean;
  /** The queue libraries that have been identified. */
  readonly queues?: readonly Installation[];
  /** Those of `sites` that are the application's own work, and not that of a queue or a connection. */
  readonly workSites?: readonly string[];
  /** The minutes of the day, in UTC, at which work starts that no pending timer announces. */
  readonly scheduledMinutes?: readonly number[];
  /** The longest pause within any job, and the longest time for which jobs have been at work. */
  readonly gapMs?: number;
  readonly workMs?: number;
}

export interface Experiment {
  /** The position of the request with the index 0, which the test itself provides, and its name. */
  readonly position: Position;
  readonly name: string;
  /** The requests that the second one needs. They are sent first. */
  readonly setUp: readonly Replay[];
  /** The request with the index 1. Default: a copy of the first. */
  readonly second?: Replay | AwaitedRequest | undefined;
  /** An earlier request of this run, which is repeated byte for byte with the index 0. The test's own then has the index 1. */
  readonly repeated?: Position | undefined;
  /** The time in which the jobs that the requests leave behind are due. The run ends only after it. */
  readonly pendingWork?: 'minutes' | 'day' | undefined;
  /** The jobs that take the places of the first request, or of both. Those requests are then only their triggers. */
  readonly jobs?: readonly AwaitedJob[] | undefined;
  /** Set if the first request triggers both jobs. */
  readonly sharesTrigger?: boolean | undefined;
  /** The fault that hits the first job at its hold. In a serial run, it follows the job, so that both runs have its side effects. */
  readonly fault?: JobFault | undefined;
  readonly sequenceMove: SequenceMove;
  readonly script: Script;
  /** With two, each request goes to its own copy. */
  readonly copies: 1 | 2;
  /** The tables that the two requests changed in the recording. */
  readonly writtenTables: readonly WrittenTable[];
  readonly background: Background;
  /** A request that makes no progress for this long is taken to be waiting for the other. */
  readonly stallMs: number;
  /** Whether either request goes on working after its reply. */
  readonly hasFollowUps: boolean;
  /** Whether to wait for slow background work too. */
  readonly isPatient?: boolean;
  /** Whether to record responses and source lines. */
  readonly isTraced?: boolean;
  /** Whether supervised programs report their source lines. */
  readonly hasStackTags?: boolean;
  /** Set if few experiments with this boot have the same position. */
  readonly isRare?: boolean;
  /** Set if no other harvested case may come first, as none does in a replay. */
  readonly isCold?: boolean;
  readonly probes?: readonly Probe[];
}

/** A SQL statement, a Redis command, or an HTTP request that one node has sent to another. */
export interface Statement extends Access {
  readonly from: string;
  readonly protocol: Protocol;
  /** Whether the sender serves no requests. */
  readonly isFromWorker: boolean;
  /** The index of the request that was sent last, and whether its reply had already arrived. */
  readonly during: number | undefined;
  readonly isAfterReply: boolean;
  /** Set if a job of the script has sent it. It is then labelled like a request's. */
  readonly isOfJob?: true;
  /** Present if it only serves the bookkeeping of a well-known queue. */
  readonly queue?: QueueUse | undefined;
  /** Present for SQL statements while background work is watched. */
  readonly columns?: ColumnUse | undefined;
  /** Present for the SQL statements of a serial run that may write. */
  readonly interior?: StatementInterior;
  /** Present for the SQL statements of a simulated serial run, unless several were in flight on the connection. */
  readonly responseDigest?: string | undefined;
  /** Set in a serial run if it takes a lock explicitly, or makes its transaction keep one snapshot. */
  readonly pinsData?: true;
}

/** The place of a harvested request in its suite. */
export interface RequestOrigin {
  readonly test: string;
  readonly route: string;
  /** A clause that says how it has behaved differently than in that test. */
  readonly deviation?: string | undefined;
  /** Present with a deviation. */
  readonly evidence?: ReplayEvidence | undefined;
  readonly derivation?: Derivation | undefined;
  /** Whether the clocks showed the time of its test. */
  readonly isAtOwnTime?: boolean | undefined;
}

export interface RecordedRequest {
  readonly origin?: RequestOrigin | undefined;
  readonly position: Position;
  readonly request: HttpRequest;
  /** The reply's body and the response are kept only if they are short, and the request may write. */
  readonly reply: Reply;
  readonly response?: HttpResponse | undefined;
  readonly context: RunContext;
  /** Set if the request cannot be raced. It then has no statements and no changes. */
  readonly exclusion?: 'reset' | 'stream' | 'not-replayed' | undefined;
  /** The texts in the request and the reply that a later request may repeat, by their paths. */
  readonly values: Readonly<Record<string, string>>;
  readonly lookups: readonly Lookup[];
  readonly durationMs: number;
  readonly statements: readonly Statement[];
  readonly changes: readonly Change[];
  /** The sequences that it advanced, with their values before it. */
  readonly sequences: SequenceValues;
  /** Whether the test has reset a database just before it. */
  readonly followsReset: boolean;
}

/** A file that a role has written during the test. Without a file, the role is a server that the application talks to. */
export interface UncomparedData {
  readonly role: string;
  readonly file?: string;
  /** Set if its name suggests a log or a cache. It may then be a whole folder. */
  readonly isIncidental?: true;
}

export interface Recording extends Pick<DataRules, 'idColumns'> {
  /** Names the WebSockets and event streams that are not among the requests. */
  readonly streams: readonly string[];
  readonly requests: readonly RecordedRequest[];
  /** The gaps that the source of the requests has reported. */
  readonly sourceGaps?: readonly RaceGap[];
  /** The number of statements that the test sent to a database itself. */
  readonly directStatements: number;
  /** Further requests that the source knows, but has not sent. */
  readonly readers: readonly ReadingRequest[];
  /** The parts of the databases that are not compared. */
  readonly omitted: readonly string[];
  /** The roles to which a proxy passes the test's requests. */
  readonly backendRoles: readonly string[];
  /** The links whose traffic ftest cannot read. */
  readonly unreadableLinks: readonly string[];
  /** Empty unless the trial watches the idle application. */
  readonly uncompared: readonly UncomparedData[];
  readonly idle?: {
    readonly changes: readonly Change[];
    readonly background: Background;
    /** The nodes that have sent statements about data. */
    readonly nodes: readonly string[];
    /** The roles that poll every few seconds, and have loaded no scheduler that is known to drop a late run. */
    readonly plainPollers?: readonly string[];
    /** Whether something wrote long after the test and never again, as a job does that is scheduled at the start. */
    readonly hasDelayedStart: boolean;
    /** One statement for each site that has been sent outside a request, during the test or after it. */
    readonly strayWork: readonly Statement[];
  };
}

export interface Observation extends Outcome {
  readonly statements: readonly Statement[];
  /** The number of the script's holds that stopped a statement. */
  readonly holdsReached: number;
  /** Whether two requests were in progress at once, or one waited for the other. */
  readonly hasOverlapped: boolean;
  /** Whether the second request may have waited for the connection of the held statement. */
  readonly wasShutOut: boolean;
  /** Whether the second request has only read, and then waited in PostgreSQL for a lock of the held transaction. */
  readonly wasLockedOut?: boolean;
  /** Whether the second request has sent no statement while the first was held, as in a server with one thread. */
  readonly wasQueued?: boolean;
  /** The time from the start of the script until its last reply, and until the last work that it caused. */
  readonly repliedMs: number;
  readonly workedMs: number;
  /** Whether there was work after the time at which a run that is not patient ends. */
  readonly hasLateWork: boolean;
  /** Empty unless the experiment is traced. */
  readonly steps: readonly ApplicationStep[];
  /** The last line about an error that a node has logged during a traced experiment. */
  readonly loggedError?: string | undefined;
  readonly probeResults?: readonly ProbeResult[];
  /** Set if background work was still going on when the data was read. */
  readonly isUnfinished?: boolean;
  readonly interruption?: JobInterruption | undefined;
}

export interface TrialReport {
  /** The reason why the test failed or did not reach the experiment. */
  readonly failure?: string | undefined;
  /** Sentences that may explain a failure. */
  readonly hints?: readonly string[] | undefined;
  /** The values that the test has sent or received as credentials in this run. */
  readonly credentials?: readonly string[];
  readonly recording?: Recording;
  readonly observation?: Observation;
  /** The result of the script `watch`. The changes are those after the request's reply. */
  readonly watched?: { readonly activity: Activity; readonly changes: readonly Change[] };
  /** The result of the script `survey`: the minutes of the day at which each site or task has appeared. */
  readonly surveyed?: readonly (readonly [work: string, minutes: readonly number[]])[];
  /** The index of a job of the experiment that has not started. */
  readonly missingJob?: number;
}
