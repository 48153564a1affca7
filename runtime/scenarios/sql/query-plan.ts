/** Asks PostgreSQL's planner whether a query can be empty. Unlike a parser, it also sees through views and custom aggregates. */
import type { PostgresClient } from '../../../application/sql/postgres-client.ts';

/** A node in the output of `EXPLAIN (FORMAT JSON)`. */
interface PlanNode {
  readonly 'Node Type': string;
  readonly 'Parent Relationship'?: string;
  readonly 'Join Type'?: string;
  readonly Strategy?: string;
  readonly Plans?: readonly PlanNode[];
}

const conditions = ['Filter', 'One-Time Filter', 'Join Filter'];

function isNeverEmpty(node: PlanNode): boolean {
  if (conditions.some((condition) => condition in node)) return false;
  const inputs = (node.Plans ?? []).filter((child) => !child['Parent Relationship']?.endsWith('Plan'));
  switch (node['Node Type']) {
    case 'Aggregate':
      return node.Strategy === 'Plain' || inputs.every(isNeverEmpty);
    case 'Append':
      return inputs.some(isNeverEmpty);
    case 'Nested Loop':
      return node['Join Type'] === 'Inner' && inputs.every(isNeverEmpty);
    case 'Limit':
      // The plan does not show an offset, so the input must be exactly the one row that the query has returned.
      return inputs.every((input) => input.Strategy === 'Plain' && isNeverEmpty(input));
    case 'Result':
    case 'Sort':
    case 'Unique':
    case 'Materialize':
    case 'Subquery Scan':
      return inputs.every(isNeverEmpty);
    default:
      return false;
  }
}

/** Whether a query that has returned a row would do so for any data, as `SELECT count(*)` does. False if that is uncertain. */
export async function alwaysReturnsRow(client: PostgresClient, query: string): Promise<boolean> {
  const { rows } = await client.query(`EXPLAIN (FORMAT JSON) ${query}`);
  return isNeverEmpty(rows[0]['QUERY PLAN'][0].Plan);
}
