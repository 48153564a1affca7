/** The services of the shared SQL clients, and those that need PostgreSQL's sequences and row locks. */
import type { Endpoint, ServerDefinition } from '../../../harness/systems/server-definition.ts';
import type { ServiceName } from '../../../node-contract/service.ts';
import { txnConflict } from '../ops.ts';
import { clientFactory, type ExecuteOp } from '../sql/client.ts';
import { queryOnce, type SqlAccess, type SqlConnection } from '../sql/connection.ts';
import { clientsOf } from '../sql/services.ts';
import { connect, isRolledBack } from './connection.ts';

export async function setUpService(service: ServiceName, [first]: readonly Endpoint[]): Promise<void> {
  if (service === 'work-queue' || service === 'unique-ids')
    await queryOnce(connect(first!), 'CREATE TABLE jobs (id SERIAL, element TEXT, PRIMARY KEY (id, element))');
}

const workQueue: ExecuteOp = async ({ f, value }, query) => {
  if (f === 'enqueue') {
    await query('INSERT INTO jobs (element) VALUES (?)', JSON.stringify(value));
    return { type: 'ok' };
  }
  const oldest = 'SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED';
  const [job] = (await query(`DELETE FROM jobs WHERE id = (${oldest}) RETURNING element`)).rows;
  if (job !== undefined) return { type: 'ok', value: JSON.parse(job.element as string) };
  // The transaction that has locked a remaining row may still roll back.
  return (await query('SELECT id FROM jobs LIMIT 1')).count === 0 ? { type: 'ok', value: null } : txnConflict;
};

/** Inserts a row, because only the commit of a write makes the sequence durable. The primary key allows a repeated id. */
const uniqueIds: ExecuteOp = async (_, query) => {
  const { rows } = await query('INSERT INTO jobs (element) VALUES (txid_current()) RETURNING id');
  return { type: 'ok', value: rows[0]?.id };
};

/** Runs each write in a subtransaction that is rolled back, and then again in one that is kept. */
const withSavepoints = ({ query, close }: SqlConnection): SqlConnection => ({
  async query(statement, ...values) {
    if (/^(INSERT|UPDATE|DELETE)\b/.test(statement)) {
      await query('SAVEPOINT attempt');
      await query(statement, ...values);
      await query('ROLLBACK TO attempt');
    }
    return query(statement, ...values);
  },
  close,
});

const access: SqlAccess = {
  async connect({ endpoint, options }) {
    const connection = await connect(endpoint, options);
    return options.savepoints === 'on' ? withSavepoints(connection) : connection;
  },
  isRolledBack,
};

export const clients: ServerDefinition['clients'] = {
  ...clientsOf(access),
  'work-queue': clientFactory(access, workQueue),
  'unique-ids': clientFactory(access, uniqueIds),
};
