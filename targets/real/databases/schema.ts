/** Applies SQL files as psql would: one statement at a time, and each file in its own session. */
import { SpecError } from '../../../harness/spec.ts';
import { loadPg, type PostgresClient } from '../../../harness/systems/postgres-client.ts';
import { readSqlFile, type SqlStatement, statementsOf } from '../../../harness/systems/sql-statements.ts';
import { schemaFilesAt } from './inputs.ts';

export async function applySchema(
  path: string,
  using: (work: (client: PostgresClient) => Promise<unknown>) => Promise<unknown>,
): Promise<void> {
  const files = schemaFilesAt(path);
  if (files.length === 0) throw SpecError.fileAccess(`the schema folder ${path} has no SQL files`);
  for (const file of files) {
    await using(async (client) => {
      for (const statement of statementsOf(readSqlFile(file), file)) {
        await execute(client, statement).catch(({ message, position = 1 }) => {
          const line = statement.line + statement.text.slice(0, position - 1).split('\n').length - 1;
          throw SpecError.invalidValue(`${file}:${line}: ${message}`);
        });
      }
    });
  }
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
