/** The ways of writing an action in SQL. Each commits its writes at once, so a crash cannot break a correct one. */

import { readingPatterns } from './patterns.ts';
import type { Form, Handler } from './service.ts';
import type { SqlAction } from './sql-action.ts';

interface SqlForm extends Form {
  schema?(action: SqlAction): readonly string[];
  handler(action: SqlAction): Handler;
}

/** Serialization failures, deadlocks, and duplicate keys. */
const conflictCodes = ['40001', '40P01', '23505', 'ER_LOCK_DEADLOCK', 'ER_DUP_ENTRY'];

const sending =
  (statement: string): Handler =>
  async (connection) =>
    (await connection.send(statement))[0] !== '0';

const preceded =
  (statement: string, handler: Handler): Handler =>
  (connection) =>
    connection.send(statement).then(() => handler(connection));

/** Retries after a conflict. */
function transaction(handler: Handler, begin = ['BEGIN']): Handler {
  return async (connection) => {
    for (;;) {
      try {
        for (const statement of begin) await connection.send(statement);
        const isAccepted = await handler(connection);
        await connection.send('COMMIT');
        return isAccepted;
      } catch (error) {
        await connection.send('ROLLBACK');
        if (!conflictCodes.includes((error as { code: string }).code)) throw error;
      }
    }
  };
}

function isolated(action: SqlAction, level: string): Handler {
  const set = `SET TRANSACTION ISOLATION LEVEL ${level}`;
  return transaction(action.inApplication(), action.dialect === 'postgres' ? ['BEGIN', set] : [set, 'BEGIN']);
}

function withAdvisoryLock(action: SqlAction): Handler {
  const { table, dialect } = action;
  const handler = action.inApplication();
  if (dialect === 'postgres')
    return transaction(preceded(`SELECT pg_advisory_xact_lock(hashtext('${table}'))`, handler));
  const locked = preceded(`SELECT GET_LOCK('${table}', 600)`, transaction(handler));
  return (connection) => locked(connection).finally(() => connection.send(`SELECT RELEASE_LOCK('${table}')`));
}

const optimistic = (checksCount: boolean): SqlForm => ({
  hasRace: !checksCount,
  patterns: ['update'],
  schema: ({ table }) => [`ALTER TABLE ${table} ADD edition integer DEFAULT 0`],
  handler: (action) => async (connection) => {
    const [version] = await connection.send(`SELECT edition FROM ${action.table} WHERE id = 1`);
    const save = action.inApplication((given) =>
      action.write({ ...given, edition: 'edition + 1' }, `edition = ${version}`),
    );
    return (await save(connection)) || !checksCount;
  },
});

const uniqueIndex = ({ table, column }: SqlAction) => [`CREATE UNIQUE INDEX ${table}_val ON ${table} (${column})`];

const ignoringConflicts = (action: SqlAction): Handler =>
  action.inApplication((given) =>
    action.dialect === 'postgres'
      ? `${action.write(given)} ON CONFLICT DO NOTHING`
      : action.write(given).replace('INSERT', 'INSERT IGNORE'),
  );

const inDatabase = { needs: 'sql', patterns: ['update', 'allocate', 'once', 'limit', 'write-skew'] } as const;

/** A subquery would lock the rows that it reads, but SELECT … INTO does not. */
const mysqlStatements = (action: SqlAction, locks: boolean, seen: string): string =>
  [
    'START TRANSACTION',
    ...(locks ? [`SELECT ${action.lock.replace('FROM', 'INTO @owner FROM')}`] : []),
    `SET ${seen} = NULL`,
    action.read.replace('FROM', `INTO ${seen} FROM`),
    action.writeInSql(seen),
    'SET @written = ROW_COUNT()',
    'COMMIT',
    'SELECT @written',
  ].join('; ');

const routine = (locks: boolean): SqlForm => ({
  ...inDatabase,
  hasRace: !locks,
  schema: (action) => [
    action.dialect === 'postgres'
      ? `CREATE FUNCTION ${action.routine}() RETURNS integer LANGUAGE plpgsql AS $$
         DECLARE seen ${action.readType};
         BEGIN
           ${locks ? `PERFORM ${action.lock};` : ''}
           seen := (${action.read});
           ${action.writeInSql('seen')};
           RETURN FOUND::integer;
         END $$`
      : `CREATE PROCEDURE ${action.routine}()
         BEGIN
           DECLARE seen ${action.readType};
           ${mysqlStatements(action, locks, 'seen')};
         END`,
  ],
  handler: ({ dialect, routine }) => sending(`${dialect === 'postgres' ? 'SELECT' : 'CALL'} ${routine}()`),
});

const oneString = (locks: boolean): SqlForm => ({
  ...inDatabase,
  hasRace: !locks,
  handler(action) {
    if (action.dialect === 'mysql') return sending(mysqlStatements(action, locks, '@seen'));
    const statements = [
      ...(locks ? [`SELECT ${action.lock}`] : []),
      `SELECT set_config('app.seen', (${action.read})::text, true)`,
      action.writeInSql(`nullif(current_setting('app.seen'), '')::${action.readType}`),
    ];
    return sending(statements.join('; '));
  },
});

const trigger = (locks: boolean): SqlForm => ({
  hasRace: !locks,
  needs: 'sql',
  only: 'postgres',
  patterns: ['allocate'],
  schema: (action) => [
    `CREATE FUNCTION ${action.routine}() RETURNS trigger LANGUAGE plpgsql AS $$
     BEGIN
       ${locks ? `PERFORM ${action.lock}; NEW.id := nextval('${action.table}_id_seq');` : ''}
       NEW.${action.column} := ${action.valueInSql(`(${action.read})`)};
       RETURN NEW;
     END $$`,
    `CREATE TRIGGER numbering BEFORE INSERT ON ${action.table} FOR EACH ROW EXECUTE FUNCTION ${action.routine}()`,
  ],
  handler: (action) => sending(action.write({ [action.column]: 'NULL' })),
});

export const sqlForms: Readonly<Record<string, SqlForm>> = {
  separate: { hasRace: true, patterns: readingPatterns, handler: (action) => action.inApplication() },
  transaction: { hasRace: true, patterns: readingPatterns, handler: (action) => transaction(action.inApplication()) },
  'repeatable-read-skew': {
    hasRace: true,
    only: 'postgres',
    patterns: ['allocate', 'once', 'limit', 'write-skew', 'replace'],
    handler: (action) => isolated(action, 'REPEATABLE READ'),
  },
  'read-committed': { hasRace: true, handler: (action) => isolated(action, 'READ COMMITTED') },
  'lock-without-transaction': {
    hasRace: true,
    patterns: readingPatterns,
    handler: (action) => preceded(`SELECT ${action.lock}`, action.inApplication()),
  },
  'unchecked-version': optimistic(false),
  'upsert-of-read-value': {
    hasRace: true,
    patterns: ['update', 'write-back'],
    handler: (action) => action.inApplication((given) => action.upsert(given)),
  },
  'on-conflict-without-index': { hasRace: true, patterns: ['once'], handler: ignoringConflicts },
  subquery: {
    ...inDatabase,
    hasRace: true,
    only: 'postgres',
    handler: (action) => sending(action.writeInSql(`(${action.read})`)),
  },
  'where-not-exists': {
    hasRace: true,
    needs: 'sql',
    only: 'postgres',
    patterns: ['once'],
    handler: (action) =>
      sending(
        action.write({ [action.column]: action.valueInSql('NULL') }, `NOT EXISTS (SELECT 1 FROM ${action.table})`),
      ),
  },
  routine: routine(false),
  'one-string': oneString(false),
  trigger: trigger(false),

  'parent-lock': {
    hasRace: false,
    handler: (action) => transaction(preceded(`SELECT ${action.lock}`, action.inApplication())),
  },
  'row-lock': {
    hasRace: false,
    patterns: ['update', 'write-back'],
    handler: (action) => transaction(action.inApplication(undefined, `${action.read} FOR UPDATE`)),
  },
  'advisory-lock': { hasRace: false, handler: withAdvisoryLock },
  serializable: { hasRace: false, handler: (action) => isolated(action, 'SERIALIZABLE') },
  'repeatable-read': {
    hasRace: false,
    only: 'postgres',
    patterns: ['update', 'write-back'],
    handler: (action) => isolated(action, 'REPEATABLE READ'),
  },
  'checked-version': optimistic(true),
  'atomic-update': {
    hasRace: false,
    needs: 'sql',
    patterns: ['update'],
    handler: (action) => sending(action.writeInSql(action.column)),
  },
  'atomic-upsert': {
    hasRace: false,
    needs: 'sql',
    patterns: ['update'],
    handler: (action) =>
      sending(
        action.upsert(
          { [action.column]: action.valueInSql('NULL') },
          action.valueInSql(`${action.table}.${action.column}`),
        ),
      ),
  },
  'on-conflict': { hasRace: false, needs: 'key', patterns: ['once'], schema: uniqueIndex, handler: ignoringConflicts },
  'unique-with-retry': {
    hasRace: false,
    needs: 'key',
    patterns: ['allocate', 'once'],
    schema: uniqueIndex,
    handler: (action) => transaction(action.inApplication()),
  },
  'locking-routine': routine(true),
  'locking-string': oneString(true),
  'locking-trigger': trigger(true),
};
