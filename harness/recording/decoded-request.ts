/** The facts that decoders read from the wire. They are exact and not masked, so they are never shown or stored. */

import type { SqlProtocol } from './database-protocol.ts';

/** A value that is binary, or too long to keep. */
export interface RawValue {
  readonly sizeBytes: number;
  /** Present if the value is binary and complete. */
  readonly hex?: string;
  /** The start of a long text or array. */
  readonly start?: string;
}

export type ExactValue = string | null | RawValue;

/** A session is `implicit` if it is idle without autocommit, so that its next use of a table begins a transaction. */
export type TransactionState = 'idle' | 'implicit' | 'open' | 'failed';

export interface SqlRequest {
  readonly protocol: SqlProtocol;
  /** One or more statements. Those of MySQL are in standard notation. */
  readonly sql: string;
  readonly parameters: readonly ExactValue[];
  /** The state that the server has reported before it. Undefined if an earlier request of a pipeline is unanswered. */
  readonly state?: TransactionState | undefined;
}

export interface RedisRequest {
  readonly protocol: 'redis';
  /** In the client's spelling. */
  readonly command: string;
  /** The start of the digest of the script that EVAL sends. */
  readonly script?: string | undefined;
  readonly parameters: readonly ExactValue[];
}

export interface HttpCall {
  readonly protocol: 'http';
  readonly method: string;
  readonly path: string;
  /** The lines of the headers, and the start of the body, with one character for each byte. */
  readonly head: string;
  readonly body: string;
}

export type DecodedRequest = SqlRequest | RedisRequest | HttpCall;

/** The error with which a database has answered a statement. */
export interface StatementError {
  /** PostgreSQL's SQLSTATE, MySQL's error number, or the first word of Redis's error. Empty if the statement was skipped. */
  readonly code: string;
  /** A `conflict` is a deadlock or a failure to serialize. A statement is `skipped` because of an earlier error. */
  readonly kind: 'duplicate' | 'conflict' | 'lock-timeout' | 'skipped' | 'other';
}

/** The outcome of a statement, as its database has reported it. */
export interface StatementResult {
  /** Present if the statement has failed. */
  readonly error?: StatementError;
  /** The number of rows that it has written or matched, if the server says so. Redis's OK counts as 1, and nil as 0. */
  readonly affectedRows?: number;
  /** Set if the server has undone the writes of the transaction, or those since a savepoint. */
  readonly isRolledBack?: true;
}

/** The kind of a statement. A `call` runs code that ftest cannot see: a function, a procedure, a script, or another service. */
export type Verb =
  | 'select'
  | 'insert'
  | 'update'
  | 'delete'
  | 'merge'
  | 'truncate'
  | 'drop'
  | 'call'
  | 'begin'
  | 'commit'
  | 'rollback'
  | 'other';

/** A line of a program that was running or waiting when a step was issued. */
export interface CallingFrame {
  /** A line such as `src/orders.ts:41`, relative to the project. A sqlcommenter tag may give only a name. */
  readonly location?: string;
  /** The name of the function. */
  readonly name?: string;
  /** Set if the line belongs to a framework or another dependency. */
  readonly isLibrary?: true;
  /** Set if a cause leaves out frames between the previous one and this one. */
  readonly followsGap?: true;
}

/** The start of a statement's result. */
export interface ResultRows {
  /** The names of the columns. */
  readonly columns: readonly string[];
  /** The values of at most 20 rows, as text. */
  readonly values: readonly (readonly string[])[];
  /** The number of all rows. */
  readonly count: number;
}
