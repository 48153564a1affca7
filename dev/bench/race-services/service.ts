/** A generated service, as data and as code. */

import type { Connection } from './connections.ts';
import type { PatternName } from './patterns.ts';
import type { Dialect } from './values.ts';

export type DatabaseName = Dialect | 'redis';

/** The fields that all kinds of service have. */
export interface Identity {
  /** The first part of its paths. */
  readonly name: string;
  /** The names of its table or its keys, of its column or field, and of the second part of its paths. */
  readonly table: string;
  readonly column: string;
  readonly path: string;
  /** The generator's intention, which `establishTruth` checks. */
  readonly hasBug: boolean;
}

export interface Design extends Identity {
  readonly database: DatabaseName;
  readonly pattern: PatternName;
  /** The way in which its requests read and write. */
  readonly form: string;
  /** A key of `valueKinds`. */
  readonly value: string;
  /** The keys of `applicationNoise` that it stores and returns. */
  readonly noise: readonly string[];
  /** The keys of `databaseNoise` that its table has. */
  readonly generatedColumns: readonly string[];
  /** Whether a periodic job writes another row of the same column, or a similar key. */
  readonly hasJob: boolean;
  /** The lifetime of its Redis keys, or 0 if they do not expire. */
  readonly ttlSeconds: number;
}

/** Resolves with false if the request is refused. */
export type Handler = (connection: Connection) => Promise<boolean>;

export interface Service {
  readonly schema: readonly string[];
  /** The statements that restore the initial data. */
  readonly reset: readonly string[];
  perform(action: string, connection: Connection): ReturnType<Handler>;
  job(tick: number, connection: Connection): Promise<unknown>;
  /** Reads the values to which the invariant applies. */
  values(connection: Connection): Promise<readonly string[]>;
}

/** A way of reading and writing, and the designs that it fits. */
export interface Form {
  readonly hasRace: boolean;
  /** Default: all patterns. */
  readonly patterns?: readonly PatternName[];
  readonly only?: DatabaseName;
  /** It needs a value that SQL can compute, or one that can be a unique key. */
  readonly needs?: 'sql' | 'key';
}
