/** Recognizes the columns in which a queue of the application's own design records who has taken a job, and how often. */

import { isTime } from '../../../application/values/times.ts';
import type { Change } from '../outcome.ts';

/** The columns of one SQL statement, in lower case. */
export interface ColumnUse {
  /** The columns that it updates. */
  readonly assigned: readonly string[];
  /** The names in its conditions with `<` or `>`. */
  readonly ordered: readonly string[];
}

interface Statement {
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  readonly commits: boolean;
  readonly columns?: ColumnUse | undefined;
}

interface Job {
  readonly statements: readonly Statement[];
  readonly changes: readonly Change[];
}

const assignedIn = (statements: readonly Statement[], table: string): readonly string[] =>
  statements.flatMap(({ writes, columns }) => (writes.includes(table) ? (columns?.assigned ?? []) : []));

const orderedIn = (statements: readonly Statement[], table: string): readonly string[] =>
  statements.flatMap(({ reads, writes, columns }) =>
    [...reads, ...writes].includes(table) ? (columns?.ordered ?? []) : [],
  );

/**
 * Returns the columns that count a job's leases. A lease is a time that the job commits first, and whose age background work
 * tests. A count that changes only together with it must change again when the job is taken over.
 *
 * @param background The statements of all background work.
 */
export function leaseCountersOf({ statements, changes }: Job, background: readonly Statement[]): readonly string[] {
  const claimEnd = statements.findIndex(({ commits }) => commits) + 1;
  const [claim, work] = [statements.slice(0, claimEnd), statements.slice(claimEnd)];
  return changes.flatMap(({ table, before, after }) => {
    // The job must end its lease, or the time is only that of its next period.
    const releases = work.some(({ writes }) => writes.includes(table));
    if (before === undefined || after === undefined || !releases) return [];
    const claimed = Object.keys(after).filter((column) => assignedIn(claim, table).includes(column.toLowerCase()));
    const isLease = (column: string): boolean =>
      (after[column] === null || isTime(after[column])) && orderedIn(background, table).includes(column.toLowerCase());
    const isCount = (column: string): boolean =>
      typeof after[column] !== 'boolean' &&
      Number(after[column]) === Number(before[column]) + 1 &&
      !assignedIn(work, table).includes(column.toLowerCase());
    return claimed.some(isLease) ? claimed.filter(isCount).map((column) => `${table}.${column}`) : [];
  });
}

/** Whether a value consists only of the node's name, numbers, and labels, as in `celery@worker1` and `host:worker1 pid:42`. */
function identifies(value: string, node: string): boolean {
  const parts = value.split(node);
  const [prefix = '', suffix = ''] = parts;
  // A name without any number may be an ordinary word.
  const isNamed = parts.length === 2 && /\d/.test(node + suffix);
  return isNamed && /^(?:\w+[@:-])?$/.test(prefix) && /^(?:$|[ :/#_.-](?:[a-z]+[:=])?[\da-f:/#_.-]+$)/.test(suffix);
}

/** Returns the columns that identify one of the nodes. */
export function columnsNamingNodes(changes: readonly Change[], nodes: readonly string[]): readonly string[] {
  const namesNode = (value: unknown): boolean =>
    typeof value === 'string' && nodes.some((node) => identifies(value, node));
  return changes.flatMap(({ table, before, after }) =>
    Object.entries({ ...before, ...after }).flatMap(([name, value]) => (namesNode(value) ? `${table}.${name}` : [])),
  );
}
