/**
 * A harvest is the requests that a test suite has sent to the application in its own process, with the data before them. It holds
 * that data unmasked, so it is never shown.
 */

import type { HttpRequest } from '../../../application/http/http-messages.ts';
import type { Lookup } from '../lookups.ts';
import type { SuiteServer } from './suite-server.ts';

/** The rows of a table, or the keys of one database of Redis. Each kind of database has its own spelling of values. */
export interface TableCopy {
  readonly name: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
}

export interface DatabaseCopy {
  /** Includes the empty ones. */
  readonly tables: readonly TableCopy[];
  /** The last value of each sequence that has been used. */
  readonly sequences: Readonly<Record<string, string>>;
  /** If present, the names and values are SQLite's, and `sequences` has the last id of each table. */
  readonly origin?: 'sqlite';
}

/** The content of a target's databases, by their names. */
export type DataCopy = Readonly<Record<string, DatabaseCopy>>;

/** The state of a test that an adapter restores in the server, such as its forced user. Only `settings` has a meaning for ftest. */
export interface RequestContext {
  /** These apply to a whole process, so only requests with equal ones can be raced. */
  readonly settings?: unknown;
  readonly [field: string]: unknown;
}

export interface HarvestedRequest extends Omit<HttpRequest, 'role' | 'port'> {
  readonly test: string;
  /** The method and the framework's pattern of the path, such as `POST /orders/<id>`. */
  readonly route: string;
  readonly context: RequestContext;
  /** The names of the mocks that were active. */
  readonly mocks: readonly string[];
  readonly status: number;
  /** The time at which it began, on its test's clock. */
  readonly timeMs?: number | undefined;
  /** The SQL tables that it wrote. */
  readonly writes: readonly string[];
}

/** A request that has only read. It is never raced, but may be sent after a race. */
export interface ReadingRequest {
  readonly request: Omit<HttpRequest, 'role' | 'port'>;
  readonly reads: readonly string[];
  readonly lookups: readonly Lookup[];
}

/**
 * The way in which a case is derived from the suite's requests. Only its first request must behave as in a test.
 *
 * - `limit`: the last success of a route in a test, and the refusal that followed.
 * - `rival`: a request, and the same route as another user or for another row.
 * - `variant`: two requests of one route that differ in their bodies or rows.
 * - `moved`: requests of two tests, with the data of one.
 * - `repetition`: one request, which is sent until it is refused.
 */
export type Derivation = 'limit' | 'rival' | 'variant' | 'moved' | 'repetition';

/** Requests that are sent in order, after the databases have got the data. */
export interface HarvestedCase<Data = DataCopy> {
  readonly data: Data;
  readonly requests: readonly HarvestedRequest[];
  readonly derivation?: Derivation;
  /** The values that each repetition changes, because the application checks that they are new. */
  readonly uniqueValues?: readonly string[];
}

/** The successful writing requests of a route that have no case. */
export interface LeftOut {
  readonly requests: number;
  /** The number of ways of using the data that only those requests have. */
  readonly variants: number;
}

/** The reasons why a request that writes has no case. */
export const omissions = {
  overlap: 'another request of the same process was in progress, so their writes could not be separated',
  size: 'its body or the data before it is larger than the limit',
  failed: 'they got a server error in their tests',
  unreadable: 'the data before it could not be read',
} as const;

export type Omission = keyof typeof omissions;

/** The variables that a suite has set itself. */
export interface SuiteVariables {
  /** The server gets these. */
  readonly taken: Readonly<Record<string, string>>;
  /** The names that the target sets. */
  readonly ofTarget: readonly string[];
  /** The ones among them that the suite has changed. */
  readonly overruled: readonly string[];
  /** These may apply only to the suite, so the server gets one only if it fails without it. */
  readonly withheld: Readonly<Record<string, string>>;
}

export interface Harvest<Data = DataCopy> {
  /** The wall time at which the suite ended. */
  readonly endedAtMs: number;
  /** The number of requests that the suite sent. */
  readonly requests: number;
  readonly variables: SuiteVariables;
  readonly server: SuiteServer;
  /** Whether the data of a request comes from SQLite. */
  readonly usesSqlite?: boolean;
  /** Whether Python has opened it. Only then can ftest give the server another database. */
  readonly isSqliteOfPython?: boolean;
  readonly cases: readonly HarvestedCase<Data>[];
  /** One successful request for each route that reads. */
  readonly readers: readonly ReadingRequest[];
  /** The routes that write, but have no case. */
  readonly omitted: Readonly<Record<string, Omission>>;
  /** By route. */
  readonly leftOut: Readonly<Record<string, LeftOut>>;
}

/** The tests of a suite that a replay needs. */
export interface TestSelection {
  readonly tests: readonly string[];
  /** Whether the others may be skipped. They may have prepared the data of the wanted ones. */
  readonly skipsOthers: boolean;
}

export const harvestLimits = {
  repetitions: 10,
  readers: 2000,
  readerBodyBytes: 2 ** 14,
  bodyBytes: 2 ** 20,
  rowsOfTable: 20_000,
  caseBytes: 8 * 2 ** 20,
  totalBytes: 2 ** 28,
};

/** Returns all routes that have written. */
export const routesOf = ({ cases, omitted }: Harvest<unknown>): readonly string[] => [
  ...new Set([...cases.flatMap(({ requests }) => requests.map(({ route }) => route)), ...Object.keys(omitted)]),
];
