/** Builds the steps of an application's run, so that a test of a cause needs no simulator. */

import type { ApplicationStep, ChangedRun } from '../../../harness/explanations/application-trace.ts';
import { loadSqlParser } from '../../sql/sql-parser.ts';
import { AccessReader } from '../../statements/access.ts';
import { accessOf } from '../step-details.ts';

await loadSqlParser();

type UntimedStep = Omit<ApplicationStep, 'atMs'>;
type Fields = Partial<ApplicationStep>;

/** A statement that succeeds. Each request has its own connection, and background work has no request. */
export const sql = (request: number | undefined, text: string, fields: Fields = {}): UntimedStep => ({
  kind: 'statement',
  node: 'app1',
  to: 'db',
  connection: request === undefined ? 9 : request + 1,
  ...(request !== undefined && { request }),
  text,
  decoded: { protocol: 'postgres', sql: text, parameters: [] },
  response: text.split(' ')[0]!,
  result: { affectedRows: 1 },
  ...fields,
});

/** The result of a query. */
export function returning(...rows: readonly Readonly<Record<string, unknown>>[]): Fields {
  const values = rows.map((row) => Object.values(row).map(String));
  return { response: JSON.stringify(rows), rows: { columns: Object.keys(rows[0] ?? {}), values, count: rows.length } };
}

export const readBalance = (request: number | undefined, balance: number, fields: Fields = {}): UntimedStep =>
  sql(request, 'SELECT balance FROM accounts WHERE id = 1', { ...returning({ balance }), ...fields });

export const setBalance = (request: number | undefined, balance: number | string, fields: Fields = {}): UntimedStep =>
  sql(request, `UPDATE accounts SET balance = ${balance} WHERE id = 1`, fields);

export const insert = (request: number | undefined, table: string, fields: Fields = {}): UntimedStep =>
  sql(request, `INSERT INTO ${table} VALUES (1)`, fields);

export const unanswered = ({ response: _, result: __, ...step }: UntimedStep): UntimedStep => step;
export const held = (step: UntimedStep): UntimedStep => ({ ...unanswered(step), kind: 'hold' });
export const released = (step: UntimedStep): UntimedStep => ({ ...unanswered(step), kind: 'release' });

export const crash: UntimedStep = { kind: 'crash', node: 'app1', text: 'app1 is killed' };
export const reset: UntimedStep = { kind: 'fault', node: '', text: 'the connection to db is reset' };

/** Places the steps at 10 ms, 20 ms, and so on, and derives their tables and transactions. A response takes 1 ms. */
export function stepsOf(steps: readonly UntimedStep[]): readonly ApplicationStep[] {
  const reader = new AccessReader();
  return steps.map((step, index) => {
    const { kind, to, connection, response } = step;
    const atMs = 10 * (index + 1);
    return {
      atMs,
      ...(kind === 'statement' && { sentMs: atMs }),
      ...(response !== undefined && { respondedMs: atMs + 1 }),
      ...(to !== undefined && accessOf(reader.read(to, String(connection), step))),
      ...step,
    };
  });
}

/** A run that is unknown, or that fails another check. */
export const unknownRun = (steps: readonly UntimedStep[] = []): ChangedRun => ({
  hasPassed: false,
  hasFailed: false,
  steps: stepsOf(steps),
});

export const passingRun = (steps?: readonly UntimedStep[]): ChangedRun => ({ ...unknownRun(steps), hasPassed: true });
export const failingRun = (steps?: readonly UntimedStep[]): ChangedRun => ({ ...unknownRun(steps), hasFailed: true });
