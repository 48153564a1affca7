/** Applies SQL files as psql would: one statement at a time, and each file in its own session. */
import type { DatabaseError } from 'pg';
import { loadPg, type PostgresClient } from '../../../application/sql/postgres-client.ts';
import type { SqlStatement } from '../../../application/sql/sql-statements.ts';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { adaptedTo, versionNoteOf } from './newer-dumps.ts';

/** Does the work in a new session. */
export type UsingSession = <Result>(work: (client: PostgresClient) => Promise<Result>) => Promise<Result>;

export function applyFile(file: string, statements: readonly SqlStatement[], using: UsingSession): Promise<void> {
  return using(async (client) => {
    const majorVersion = Number.parseInt((await client.query('SHOW server_version')).rows[0].server_version, 10);
    for (const statement of statements) {
      await execute(client, { ...statement, text: adaptedTo(majorVersion, statement.text) }).catch((error) => {
        const note = versionNoteOf(statements[0]?.comments ?? [], majorVersion);
        throw statementError(file, statement, error, note);
      });
    }
    // Closing the session would silently undo an open transaction.
    const [{ id }] = (await client.query('SELECT pg_current_xact_id_if_assigned() AS id')).rows;
    if (id !== null) throw SpecError.invalidValue(`${file} ends inside a transaction: add COMMIT`);
  });
}

function statementError(file: string, { text, line }: SqlStatement, error: DatabaseError, note: string): SpecError {
  const { message, position = 1, where, code } = error;
  const linesBefore = [...text].slice(0, Number(position) - 1).filter((character) => character === '\n').length;
  const lacksRole = code === '42704' && message.startsWith('role ');
  const advice = lacksRole ? ': create the role first, or run pg_dump with --no-owner --no-privileges' : note;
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
