/** Describes the statements of MySQL and MariaDB, and their results, in the same terms as those of PostgreSQL. */

import { maskMysqlError } from '../../../application/credentials/sql-secrets.ts';
import { firstWordOf } from '../../../application/sql/sql-tokens.ts';
import type { ResultRows, StatementResult } from '../../../harness/recording/decoded-request.ts';
import { isCredentialName } from '../../../harness/secrets/credential-names.ts';
import { secretMask } from '../../../harness/secrets/secrets.ts';
import type { Consume, Decoder, Exchanges } from '../decoder.ts';
import { rowsKeptMax, rowsShownMax, rowsText, unnamed } from '../result-text.ts';
import type { PayloadReader } from './packets.ts';
import { type Response, type Result, type RowsResult, statusFlags } from './response.ts';
import { MysqlSession, type Statement } from './session.ts';
import { columnOf, rowOf } from './values.ts';

/** A column without an alias is named by its expression, which may contain a secret. */
const nameOf = (name: string): string => (/['"]/.test(name) ? unnamed : name);

function decodeRows({ definitions, rows, count }: RowsResult, isBinary: boolean, rowsMax: number): ResultRows {
  const columns = definitions.map(columnOf);
  // A column that loses its name here cannot be masked later.
  const masked = (text: string, i: number): string =>
    nameOf(columns[i]!.name) === unnamed && isCredentialName(columns[i]!.name) ? secretMask : text;
  const values = rows.slice(0, rowsMax).map((row) => rowOf(row, columns, isBinary).map(masked));
  return { columns: columns.map(({ name }) => nameOf(name)), values, count };
}

const writingVerbs = ['INSERT', 'REPLACE', 'UPDATE', 'DELETE'];
/** PostgreSQL answers these with their own name. */
const echoedVerbs = ['BEGIN', 'COMMIT', 'ROLLBACK'];

/**
 * Depending on its flags, the client does not count a row that already had the new values. The server's remark on an UPDATE
 * has the matched rows, the changed rows, and the warnings, in whichever language it speaks.
 */
function matchedRowsOf({ affectedRows, info }: Extract<Result, { type: 'ok' }>, verb: string): number {
  const [, matched = affectedRows] = (verb === 'UPDATE' && / (\d+) \D+ \d+ \D+ \d+/.exec(info)) || [];
  return Number(matched);
}

/** @param verb The first word of the statement. Empty if the query has several. */
function resultText(result: Result, verb: string, isBinary: boolean): string {
  if (result.type === 'error') return `error: ${maskMysqlError(result.message)}`;
  if (result.type === 'rows')
    return result.hasCursor ? 'a cursor' : rowsText(decodeRows(result, isBinary, rowsShownMax)) || 'no rows';
  if (!writingVerbs.includes(verb)) return echoedVerbs.includes(verb) ? verb : 'ok';
  const matched = matchedRowsOf(result, verb);
  return `${verb} ${matched}${result.affectedRows === matched ? '' : `, ${result.affectedRows} changed`}`;
}

function outcomeOf(last: Result | undefined, verb: string): StatementResult {
  if (last?.type === 'error')
    return { error: last.error, ...(last.error.kind === 'conflict' && { isRolledBack: true }) };
  if (verb === 'ROLLBACK') return { isRolledBack: true };
  return last?.type === 'ok' && writingVerbs.includes(verb) ? { affectedRows: matchedRowsOf(last, verb) } : {};
}

export function mysqlDecoder(exchanges: Exchanges): Decoder {
  const answered = ({ sql, isPrepared }: Statement, { results }: Response): void => {
    const verb = results.length === 1 ? firstWordOf(sql()).toUpperCase() : '';
    const text = results.map((result) => resultText(result, verb, isPrepared)).join('; ');
    const outcome = outcomeOf(results.at(-1), verb);
    const rows = outcome.error ? undefined : results.findLast((result) => result.type === 'rows');
    exchanges.respond(text, outcome, rows?.count ? () => decodeRows(rows, isPrepared, rowsKeptMax) : undefined);
    reportTransaction();
  };
  let wasInTransaction = false;
  // Without autocommit, the next transaction begins as soon as one has ended.
  const reportTransaction = (): void => {
    const isInTransaction = (session.status & statusFlags.inTransaction) !== 0;
    if (wasInTransaction && !isInTransaction) exchanges.ready(false);
    exchanges.ready(isInTransaction || (session.status & statusFlags.autocommit) === 0);
    wasInTransaction = isInTransaction;
  };
  const session = new MysqlSession({
    requested(statement) {
      const { text, decoded } = statement.describe();
      exchanges.request(text, decoded);
    },
    answered,
    failed: (message) => exchanges.send(`error: ${maskMysqlError(message)}`),
  });
  const consumer =
    (reader: PayloadReader): Consume =>
    (bytes) => {
      reader.push(bytes);
      return bytes.length;
    };
  return { fromClient: consumer(session.fromClient), fromServer: consumer(session.fromServer) };
}
