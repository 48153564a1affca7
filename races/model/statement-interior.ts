/** The facts that choose and perform a race inside a statement. */

import { groupBy } from '../../checkers/group-by.ts';
import type { Change } from '../serial/outcome.ts';

export interface WrittenTable {
  readonly name: string;
  readonly hasOnlyInserts: boolean;
}

/** An estimate of a statement's work in its server, including that of the functions and triggers that it starts. */
export interface StatementInterior {
  /** Whether it has several steps, between which another statement may read or write. */
  readonly isCompound: boolean;
  /** Whether ftest can make it wait before its writes take effect. */
  readonly canWait: boolean;
  /** Those of the experiment's written tables that it may use. */
  readonly tables: readonly string[];
}

export const writtenTablesOf = (changes: readonly Change[]): readonly WrittenTable[] =>
  [...groupBy(changes, ({ table }) => table)].map(([name, ofTable]) => ({
    name,
    hasOnlyInserts: ofTable.every(({ before }) => before === undefined),
  }));
