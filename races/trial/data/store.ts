import type { TableColumns } from '../../model/queues.ts';
import type { WrittenTable } from '../../model/statement-interior.ts';
import type { DataRules } from '../../serial/generated-values.ts';
import type { Change } from '../../serial/outcome.ts';
import type { StoredCode } from './stored-code.ts';

/** The part of `races` that depends on the kind of database. */
export interface Store {
  readonly idColumns: DataRules['idColumns'];
  /** Each is the same object for as long as it is unchanged. Absent if the database has no tables. */
  readonly schemas?: readonly TableColumns[];
  /** Remembers the committed data. It must not block the application or the test. */
  mark(): Promise<void>;
  /** Remembers the rows that expire, so that `changes` has them even if they are gone by then. */
  sample?(): Promise<void>;
  /** Returns the committed changes since `mark`, which it needs again afterwards. */
  changes(): Promise<readonly Change[]>;
  /** Absent if the database has no sequences. */
  readonly sequences?: Sequences;
  /** Absent if the database runs each statement atomically. */
  readonly barrier?: WriteBarrier;
  /** Returns the data that exists now, and that `changes` leaves out. */
  omitted?(): Promise<readonly OmittedData[]>;
  /** Ends those of the store's sessions that would make a statement of the application or the test fail. */
  makeWayFor?(statement: string): void;
}

export interface OmittedData {
  readonly name: string;
  readonly reason: 'materialized-view' | 'foreign-table' | 'large-objects' | 'other-database' | 'written-replica';
}

/** Makes running statements wait before their writes take effect. It is used at most once in a run. */
export interface WriteBarrier {
  readonly stopsAt: 'write' | 'commit';
  /** Matches the SQL for which the barrier of its table would be more than a delay. */
  readonly noticedBy: RegExp;
  readCode(): Promise<StoredCode>;
  /** Must be called before the transactions begin. It ignores the tables of other stores, and makes nothing wait. */
  prepare(tables: readonly WrittenTable[]): Promise<void>;
  /** Resolves with the tables whose writers will now wait. The server may refuse some. */
  close(): Promise<readonly string[]>;
  waiters(): Promise<Waiters>;
  open(tables: readonly string[]): Promise<void>;
  /** Counts the waits for locks that have timed out so far. Absent if a wait for the barrier cannot. */
  timeouts?(): Promise<number>;
}

export interface Waiters {
  /** The number of statements that wait for the barrier, or for any other lock. */
  readonly count: number;
  /** The tables at whose barriers they wait. */
  readonly tables: readonly string[];
}

export interface Sequences {
  /** Returns the last value of every sequence. For an unused one, that is the number before its first. */
  read(): Promise<Readonly<Record<string, string>>>;
  /** Moves the sequences that are behind these values by whole steps, unless they would have no number left. */
  advanceTo(values: Readonly<Record<string, string>>): Promise<void>;
  /** Moves all sequences into `sequenceRange`, with this offset in each part. */
  moveToRange(offset: number): Promise<void>;
}
