import type { DataRules } from '../../../checkers/serial/generated-values.ts';
import type { KeyedChange } from '../../../harness/races/trial.ts';

/** The part of `races` that depends on the kind of database. */
export interface Store {
  readonly idColumns: DataRules['idColumns'];
  /** Remembers the committed data. It must not block the application or the test. */
  mark(): Promise<void>;
  /** Remembers the rows that expire, so that `changes` has them even if they are gone by then. */
  sample?(): Promise<void>;
  /** Returns the committed changes since `mark`, which it needs again afterwards. */
  changes(): Promise<readonly KeyedChange[]>;
  /** Absent if the database has no sequences. */
  readonly sequences?: Sequences;
}

export interface Sequences {
  /** Returns the last value of each sequence that has been used. */
  read(): Promise<Readonly<Record<string, string>>>;
  /** Sets those sequences that are behind these values. */
  advanceTo(values: Readonly<Record<string, string>>): Promise<void>;
  /** Moves all sequences into `sequenceRange`, with this offset in each part. */
  moveToRange(offset: number): Promise<void>;
}

/** Appears near the start of each of ftest's own statements, which tells them from those of the test. */
export const ownStatementTag = 'ftest-races';
