/** The results of a search for races. Credentials are masked in all of their text, but nothing is escaped. */

import type { Reply } from '../../application/http/http-messages.ts';
import type { ApplicationStep, Cause } from '../../harness/explanations/application-trace.ts';
import type { RaceKind, TableDifference } from '../serial/outcome.ts';
import type { GapCode, RaceGap } from './gaps.ts';
import type { FailedReplay } from './harvest/failed-replay.ts';
import type { TestSelection } from './harvest/harvest.ts';
import type { RaceSymptom } from './symptoms.ts';

/** The parts of a finding that depend neither on a seed, nor on source lines, nor on positions in the test. */
export interface RaceIdentity {
  /** The kind of difference from the serial orders. */
  readonly kind: RaceKind;
  /** The names of the requests and jobs, such as `POST /orders/:id/pay`, `mutation refundOrder`, or `job send_receipt`. A fault has one. */
  readonly requests: readonly string[];
  /** The tables with an extra or a missing row, and the columns that differ, such as `payment` and `order.total`. */
  readonly places: readonly string[];
  /** The calls of stand-ins that differ, such as `POST api.example.com/v1/charges`. Absent if none does. */
  readonly calls?: readonly string[];
}

/**
 * How the requests ran: one request sent `twice` at once, a `pair` of two requests of the test, a request beside its own
 * background `job`, a request with a `crash` and a retry, or a request whose call of a stand-in has a `lost-response`.
 * A job can take the place of a request in `twice`, `pair`, and `crash`, and can have a long `pause`. A `webhook` is delivered
 * twice, and a `late-webhook` again after another request.
 */
export type RaceForm = 'twice' | 'pair' | 'job' | 'crash' | 'lost-response' | 'pause' | 'webhook' | 'late-webhook';

/** A statement before which a request waits. */
export interface HoldPoint {
  /** The statement's text without its values. */
  readonly site: string;
  /** The number of earlier statements of the request that have the same site. */
  readonly skip: number;
  /** Set if the statement runs, and its response waits instead. */
  readonly isResponse?: true;
  /** Set if the statement starts, and waits inside the database before its writes take effect. */
  readonly isInside?: true;
  /** Set if the other request starts while the response waits, and the two then take turns, one statement at a time. */
  readonly startsLockstep?: true;
}

/** One way of interleaving the requests. */
export interface RaceOrder {
  /** The index of the request that starts. */
  readonly first: number;
  /** The point at which that request waits or crashes, and then any point at which the other waits. */
  readonly holds: readonly HoldPoint[];
  /** The number of copies of the application that get the requests. */
  readonly copies: 1 | 2;
}

/** A recorded request that fails after a race, but not after any serial order. */
export interface LaterFailure {
  /** Its name. */
  readonly request: string;
  /** Its reply after the race, without the body. */
  readonly reply: Reply;
  /** Its reply after the requests have run one after the other. */
  readonly serialReply: Reply;
}

/** A unit of background work that takes part in a pair. */
export interface RaceJob {
  /** Its name in `requests`. */
  readonly name: string;
  /** A `task` has been handed to a worker, a `tick` looks for work itself, and a `follow-up` continues a request after its reply. */
  readonly kind: 'task' | 'tick' | 'follow-up';
  /** The name of the request after which it runs. */
  readonly trigger: string;
  /** Set if it runs on its own schedule, and has met that request instead of following it. */
  readonly precedesTrigger?: true;
}

/** A difference from all serial orders that has appeared again after another boot with another seed. */
export interface RaceFinding extends RaceIdentity {
  /** How the requests ran. */
  readonly form: RaceForm;
  /** The jobs among `requests`, which come first there. Absent if there are none. */
  readonly jobs?: readonly RaceJob[];
  /** The scenario that has the requests. Absent for other sources of requests. */
  readonly scenario?: string;
  /** The harvested tests that have sent the requests. Absent for other sources. */
  readonly tests?: readonly string[];
  /** The HAR file that has the requests. */
  readonly recording?: string;
  /** The number of each request in the test, from 1. A job has that of its trigger. */
  readonly requestNumbers: readonly number[];
  /** Those of its requests whose routes are new, or send other statements than in the previous search. Absent if there are none. */
  readonly changedRequests?: readonly string[];
  /** The interleaving that shows the difference. */
  readonly order: RaceOrder;
  /** The evidence by which it is ranked. Searches that were stored by version 0.4 lack it. */
  readonly symptom?: RaceSymptom;
  /** Present if the data that it leaves breaks another request. */
  readonly laterFailure?: LaterFailure;
  /** The finding in one sentence. */
  readonly headline: string;
  /** One line for each table that differs, and for the replies. */
  readonly details: readonly { readonly subject: string; readonly text: string }[];
  /** The cause as lines of text. */
  readonly explanation: readonly string[];
  /** The statements that cause the difference. Searches that were stored without it have only `explanation`. */
  readonly cause?: Cause;
  /** The rows that differ from the most similar serial run; at most 20 for each table. */
  readonly differences: readonly TableDifference[];
  /** The replies to the requests. After a crash, the only one is that to the retry. */
  readonly replies: readonly (Reply | null)[];
  /** The replies in that serial run. Null stands for a request that it leaves out. */
  readonly serialReplies: readonly (Reply | null)[];
  /** Other requests that gave the same difference. They have not been repeated after another boot. */
  readonly alsoWith: readonly (readonly string[])[];
  /** The events of the confirming run. */
  readonly steps: readonly ApplicationStep[];
}

/** The result of testing two requests against each other, or one against its job or a fault. */
export interface RacePair
  extends Pick<
    RaceFinding,
    'requests' | 'form' | 'jobs' | 'scenario' | 'tests' | 'recording' | 'requestNumbers' | 'changedRequests'
  > {
  /** `left-out` means that the search ended before any of its orders was compared, and `not-tested` has a `reason`. */
  readonly status: 'passed' | 'finding' | 'accepted' | 'not-tested' | 'left-out';
  /** A clause that says why it was not tested. */
  readonly reason?: string;
  /** The code of that reason, as in `gaps`. */
  readonly code?: GapCode;
  /** The number of interleavings or crashes that were compared with the serial orders. */
  readonly orders: number;
  /** The number of its known orders that the time limit or `stages` has left out. */
  readonly ordersLeftOut: number;
  /** The number of its orders that were not compared, because the request did not send the statement to hold. Absent if 0. */
  readonly ordersMissed?: number;
  /** Set in a replay if the request still sends the statement at which the finding holds it. @internal */
  readonly hasStoredHold?: true;
}

/** The progress of a search for races. Pairs include requests that are tested against a job or a fault. */
export interface RaceCounts {
  /** The requests that the tests sent. */
  readonly requests: number;
  /** Those of them that write. */
  readonly writingRequests: number;
  /** The writing requests that do different things. */
  readonly distinctRequests: number;
  /** Those of them that have raced with a copy or another request. */
  readonly requestsRaced: number;
  /** With `harvest`, the routes that have written in the suite. */
  readonly routesHarvested?: number;
  /** Those of them that behave in the simulator as in their tests. */
  readonly routesReplayed?: number;
  /** The jobs with different names, including those that changed nothing. Absent if there are none. */
  readonly jobs?: number;
  /** Those of them that have been raced or interrupted. */
  readonly jobsTested?: number;
  /** All pairs that touch the same data. */
  readonly pairs: number;
  /** The pairs with at least one order in which the requests overlapped. */
  readonly pairsTested: number;
  /** The pairs that cannot be tested. */
  readonly pairsNotTested: number;
  /** The pairs that have not been started. */
  readonly pairsLeftOut: number;
  /** The orders that have been compared. */
  readonly orders: number;
  /** The remaining orders of the pairs that have been started. */
  readonly ordersLeftOut: number;
  /** All runs, including the recordings, the serial orders, and the confirmations. */
  readonly runs: number;
}

/** The results of a search, before it has a verdict. */
export interface RaceSearchResults {
  /** The findings that are not accepted: those with `changedRequests` first, and then by seriousness. */
  readonly findings: readonly RaceFinding[];
  /** The differences that appeared, but are accepted. */
  readonly accepted: readonly RaceIdentity[];
  /** Every pair with its result. */
  readonly pairs: readonly RacePair[];
  /** The final counts. */
  readonly counts: RaceCounts;
  /** For each test that could not be recorded or has nothing to test, a message that may have several lines. */
  readonly problems: readonly string[];
  /** Up to 50 harvested requests that did not behave as in their tests. Absent if there are none. */
  readonly failedReplays?: readonly FailedReplay[];
  /** Everything that was not raced or not compared. */
  readonly gaps: readonly RaceGap[];
  /** The gaps that need attention, one sentence each. */
  readonly warnings: readonly string[];
  /** The tables and columns that were not compared, because they also change without a request. */
  readonly backgroundPlaces: readonly string[];
}

/** The facts with which entries from ftest 0.4.0 are matched. */
export interface AcceptanceHints {
  /** The places in which the application counts attempts. */
  readonly attemptCounters: readonly string[];
  /** Whether the places are those that 0.4.0 named, instead of those that really differ. */
  readonly hasFormerPlaces: boolean;
}

/** The decisions of a team, and the limits of one search. */
export interface RaceSettings {
  /** The tables and columns that are not compared: `TABLE` or `TABLE.COLUMN`, in which `*` stands for any text. */
  readonly ignore: readonly string[];
  isAccepted(identity: RaceIdentity, hints: AcceptanceHints): boolean;
  /** Whether the findings of this search will be accepted. */
  readonly isAccepting?: boolean | undefined;
  /** If present, only the pairs of these findings are tested. Each starts with the finding's order, and ends at a finding. */
  readonly only?: readonly Pick<RaceFinding, 'kind' | 'requests' | 'form' | 'order'>[] | undefined;
  /** If present, a harvest has only these tests. */
  readonly selection?: TestSelection | undefined;
}
