/** Derives from a request's statements how it uses its data. These facts only choose cases. */

import { type Footprint, resourcesOf } from '../../../application/statements/footprint.ts';
import type { Verb } from '../../../harness/recording/decoded-request.ts';
import { conditionsIn, type Lookup, lookupsOf, type SentStatement } from '../lookups.ts';
import { isOfSessions } from './deviation.ts';
import type { DataCopy, HarvestedRequest } from './harvest.ts';

export type SuiteStatement = Footprint & SentStatement;

/** A request that has written, with the data before it. */
export interface Candidate {
  readonly request: HarvestedRequest;
  readonly data: DataCopy;
  readonly sizeBytes: number;
  readonly reads: readonly string[];
  /** The tables in which it has updated rows, and deleted rows. */
  readonly updates: readonly string[];
  readonly deletes: readonly string[];
  /** The tables that it has read before it inserted into them, which is the usual form of a duplicate. */
  readonly checkedInserts: readonly string[];
  /** Its searches of those tables for a value that it was given, such as a name that must be unique. */
  readonly checkedValues: readonly Lookup[];
  /** Whether it has read a table before writing it, and not only by the write's own conditions, as a count does. */
  readonly checksOtherRows: boolean;
  readonly conditions: readonly Lookup[];
  /** Equal for the requests of a route that have the same status, and use the tables that they write in the same ways. */
  readonly variant: string;
}

export const hasSucceeded = ({ request }: Pick<Candidate, 'request'>): boolean => request.status < 400;

export const haveSameSettings = (one: HarvestedRequest, other: HarvestedRequest): boolean =>
  JSON.stringify(one.context.settings) === JSON.stringify(other.context.settings);

export const tablesWritten = (statements: readonly Footprint[], wanted?: Verb): readonly string[] =>
  [...new Set(statements.flatMap(({ verb, writes }) => (verb === (wanted ?? verb) ? writes : [])))].sort();

/** Bounds the work for a request that sends a statement for each of many rows. */
const usesOfTableMax = 50;

interface TableUse {
  readonly verb: Verb;
  readonly isWrite: boolean;
  /** The columns in its conditions. */
  readonly columns: readonly string[];
}

/** Returns the uses of a table up to its last write. */
function usesOf(table: string, statements: readonly SuiteStatement[]): readonly TableUse[] {
  return statements
    .slice(0, statements.findLastIndex(({ writes }) => writes.includes(table)) + 1)
    .filter(({ reads, writes }) => reads.includes(table) || writes.includes(table))
    .slice(-usesOfTableMax)
    .map((statement) => ({
      verb: statement.verb,
      isWrite: statement.writes.includes(table),
      columns: [...new Set(conditionsIn([statement]).flatMap((each) => (each.table === table ? each.column : [])))],
    }));
}

function readsOtherRows(uses: readonly TableUse[]): boolean {
  const written = uses.at(-1)?.columns ?? [];
  const hasSameRows = ({ columns }: TableUse): boolean =>
    written.length > 0 && written.every((column) => columns.includes(column));
  return uses.some((use) => !use.isWrite && !hasSameRows(use));
}

export function candidateOf(
  given: Pick<Candidate, 'request' | 'data' | 'sizeBytes'>,
  statements: readonly SuiteStatement[],
): Candidate {
  const { request } = given;
  const tables = request.writes.filter((table) => !isOfSessions(table));
  const uses = new Map(tables.map((table) => [table, usesOf(table, statements)]));
  const checkedInserts = tablesWritten(statements, 'insert').filter((table) => uses.get(table)?.[0]?.verb === 'select');
  const ways = [...uses].flatMap(([table, own]) => own.map(({ verb, columns }) => `${verb} ${table} ${columns}`));
  return {
    ...given,
    reads: resourcesOf(statements).reads,
    updates: tablesWritten(statements, 'update'),
    deletes: tablesWritten(statements, 'delete'),
    checkedInserts,
    checkedValues: lookupsOf(request, statements).filter(({ table }) => checkedInserts.includes(table)),
    checksOtherRows: [...uses.values()].some(readsOtherRows),
    conditions: conditionsIn(statements),
    variant: JSON.stringify([request.status, [...new Set(ways)].sort()]),
  };
}
