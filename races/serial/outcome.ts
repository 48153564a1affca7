/** The outcome of one execution of some requests, and the differences between two outcomes. */

import type { Reply } from '../../application/http/http-messages.ts';
import type { Json } from '../../history/value.ts';

export type Row = Readonly<Record<string, Json>>;

/** A row that was inserted, updated, or deleted. */
export interface Change {
  /** A table, or a pattern of Redis keys. */
  readonly table: string;
  /** The row's primary key, if it has one. */
  readonly key?: string;
  readonly before?: Row;
  readonly after?: Row;
  /** Set if the row expires. If it is an entry of a cache, it may then be missing at any time. */
  readonly expires?: true;
  /** Set if such a row is one item of a key that still exists. It cannot have expired by itself. */
  readonly isItem?: true;
  /** The time from the start of the requests until the row first expires. */
  readonly lifetimeMs?: number;
  /** Present if the row stands for a mail, or for a call of an outside service. */
  readonly sent?: { readonly protocol: 'smtp' } | SentCall;
}

interface SentCall {
  readonly protocol: 'http';
  readonly host: string;
  /** The start of the response's headers and body. */
  readonly response: string;
}

/** The facts about a run that its times and its ids depend on. */
export interface RunContext {
  /** The wall times at which the test began, and at which the work of the requests had ended. */
  readonly startMs: number;
  readonly endMs: number;
  /** The wall time at which the requests were sent. Default: `startMs`. */
  readonly sentMs?: number;
  /** The time for which the requests were in progress. */
  readonly delayMs: number;
  /** The closed ranges from which moved sequences have issued numbers. */
  readonly issued: readonly (readonly [min: number, max: number])[];
}

export interface Effects {
  readonly changes: readonly Change[];
  readonly context: RunContext;
}

export interface Outcome extends Effects {
  /** The reply to each request, or null if it was not sent. */
  readonly replies: readonly (Reply | null)[];
}

/** The kinds of finding of `races`, the most serious first. */
export const raceKinds = ['state', 'crash', 'reply', 'error'] as const;

/** `state` and `crash` concern the data, and `reply` and `error` only the replies. */
export type RaceKind = (typeof raceKinds)[number];

export const isAboutData = ({ kind }: { readonly kind: RaceKind }): boolean => kind === 'state' || kind === 'crash';

/** A row in a run, and the corresponding row in the most similar serial run. Null means that the run has no such row. */
export interface RowDifference {
  /** The columns whose values differ. Empty if only one of the runs has the row. */
  readonly columns: readonly string[];
  /** The paths into those columns at which more than a generated id differs. @internal */
  readonly fields?: readonly (readonly string[])[];
  /** The row before the requests. */
  readonly before: Row | null;
  /** The row after the concurrent or interrupted requests. */
  readonly actual: Row | null;
  /** The row after the serial requests. */
  readonly serial: Row | null;
}

/** The differences in one table. */
export interface TableDifference {
  /** A table, a pattern of Redis keys such as `cache price:*`, or `(reply)` for the bodies of the replies. */
  readonly table: string;
  /** The number of rows that each of the two runs inserted. */
  readonly inserted: { readonly actual: number; readonly serial: number };
  /** The rows that differ. */
  readonly rows: readonly RowDifference[];
}

export const replyTable = '(reply)';

/** Returns `TABLE` for each table with an extra or a missing row, and `TABLE.COLUMN` for each column that differs. */
export function placesOf(differences: readonly TableDifference[]): readonly string[] {
  const places = differences.flatMap(({ table, rows }) =>
    rows.flatMap(({ columns }) => (columns.length === 0 ? table : columns.map((column) => `${table}.${column}`))),
  );
  return [...new Set(places)].sort();
}

/** Whether a place or a path is the other one, or a part of it. */
export const isWithin = (place: string, outer: string): boolean =>
  place.startsWith(outer) && /^(?:$|[.[{])/.test(place.slice(outer.length));
