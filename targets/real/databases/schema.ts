/** Applies SQL files as psql would: one statement at a time, and each file in its own session. */
import type { DatabaseError } from 'pg';
import { SpecError } from '../../../harness/spec.ts';
import { loadPg, type PostgresClient } from '../../../harness/systems/postgres-client.ts';
import { readSqlFile, type SqlStatement, statementsOf } from '../../../harness/systems/sql-statements.ts';
import { schemaFilesAt } from './inputs.ts';

/** The comment after which a migration of dbmate, goose, sql-migrate, or node-pg-migrate undoes itself. */
const downSection = /^(?:migrate:down|\+(?:goose|migrate) down|down migration)\b/i;

export async function applySchema(
  path: string,
  using: (work: (client: PostgresClient) => Promise<unknown>) => Promise<unknown>,
): Promise<void> {
  const files = schemaFilesAt(path);
  if (files.length === 0) throw SpecError.fileAccess(`the schema folder ${path} has no SQL files`);
  for (const file of files) {
    await using(async (client) => {
      for (const statement of statementsOf(readSqlFile(file), file)) {
        if (statement.comments.some((comment) => downSection.test(comment))) break;
        await execute(client, statement).catch((error) => {
          throw statementError(file, statement, error);
        });
      }
      // Closing the session would silently undo an open transaction.
      const [{ id }] = (await client.query('SELECT pg_current_xact_id_if_assigned() AS id')).rows;
      if (id !== null) throw SpecError.invalidValue(`${file} ends inside a transaction: add COMMIT`);
    });
  }
}

function statementError(file: string, { text, line }: SqlStatement, error: DatabaseError): SpecError {
  const { message, position = 1, where, code } = error;
  const linesBefore = [...text].slice(0, Number(position) - 1).filter((character) => character === '\n').length;
  const lacksRole = code === '42704' && message.startsWith('role ');
  const advice = lacksRole ? ': create the role first, or run pg_dump with --no-owner --no-privileges' : '';
  return SpecError.invalidValue(`${file}:${line + linesBefore}: ${message}${where ? ` (${where})` : ''}${advice}`);
}

async function execute(client: PostgresClient, { text, rows }: SqlStatement): Promise<unknown> {
  if (rows === undefined) return client.query(text);
  const { Query } = await loadPg();
  return new Promise((resolve, reject) => {
    const query = new Query(text).on('end', resolve).on('error', reject);
    const handleCopyInResponse = (connection: {
      sendCopyFromChunk(bytes: Buffer): void;
      endCopyFrom(): void;
    }): void => {
      connection.sendCopyFromChunk(Buffer.from(rows));
      connection.endCopyFrom();
    };
    void client.query(Object.assign(query, { handleCopyInResponse }));
  });
}
