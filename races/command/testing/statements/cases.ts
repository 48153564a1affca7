/**
 * Requests that may race inside a statement. Each case has its own tables: `@t` with the row (1, 0), and the empty `@log`.
 * `@f` is a free name for a function or a trigger.
 */

export interface StatementCase {
  readonly schema?: string;
  /** The statements of a request. */
  readonly sql: string | readonly string[];
  /** The statement of a second request. The race is then between the two. */
  readonly rival?: string;
  /** Set if another case has the same mechanism, so that CI needs only a sample of these. */
  readonly isVariant?: true;
}

type Cases = Readonly<Record<'racy' | 'correct', Readonly<Record<string, StatementCase>>>>;

const variant = (each: StatementCase): StatementCase => ({ ...each, isVariant: true });

const readAndWrite = (lock = '') =>
  `SELECT n INTO seen FROM @t WHERE id = 1 ${lock}; UPDATE @t SET n = seen + 1 WHERE id = 1;`;
const increment = 'UPDATE @t SET n = n + 1 WHERE id = 1';
const nextNumber = 'INSERT INTO @t (n) SELECT max(n) + 1 FROM @t';
const ifAbsent = 'INSERT INTO @t (n) SELECT 7 WHERE NOT EXISTS (SELECT 1 FROM @t WHERE n = 7)';
const log = 'INSERT INTO @log (n) VALUES (1)';

const block = (body: string) => `$$ DECLARE seen int; BEGIN ${body} END $$`;
const plpgsql = (body: string, type = 'void') =>
  `CREATE FUNCTION @f() RETURNS ${type} LANGUAGE plpgsql AS ${block(body)};`;
const inFunction = (body: string) => ({ schema: plpgsql(body), sql: 'SELECT @f()' });

export const postgresCases: Cases = {
  racy: {
    function: variant(inFunction(readAndWrite())),
    function_of_row: { schema: plpgsql(readAndWrite()), sql: 'SELECT id, @f() FROM @t' },
    block: variant({ sql: `DO ${block(readAndWrite())}` }),
    second_commit: {
      schema: `CREATE PROCEDURE @f() LANGUAGE plpgsql AS ${block(`${log}; COMMIT; ${readAndWrite()}`)};`,
      sql: 'CALL @f()',
    },
    trigger: {
      schema: `${plpgsql('NEW.n := (SELECT count(*) FROM @t); RETURN NEW;', 'trigger')}
        CREATE TRIGGER numbering BEFORE INSERT ON @t FOR EACH ROW EXECUTE FUNCTION @f();`,
      sql: 'INSERT INTO @t DEFAULT VALUES',
    },
    deferred_check: {
      schema: `${plpgsql('IF (SELECT count(*) FROM @log) > 1 THEN RAISE serialization_failure; END IF; RETURN NULL;', 'trigger')}
        CREATE CONSTRAINT TRIGGER quota AFTER INSERT ON @log INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION @f();`,
      sql: ['BEGIN', log, 'COMMIT'],
    },
    cte: {
      sql: 'WITH seen AS (SELECT n FROM @t WHERE id = 1) UPDATE @t SET n = (SELECT n + 1 FROM seen) WHERE id = 1',
    },
    not_exists: variant({ sql: ifAbsent }),
    one_of_several: { sql: ['UPDATE @t SET n = n WHERE id = 1', nextNumber, 'SELECT n FROM @t'] },
    one_string: variant({ sql: `BEGIN; DELETE FROM @log WHERE n = 1; ${log}; COMMIT` }),
    plain_rival: {
      ...inFunction(`PERFORM pg_advisory_xact_lock(2); ${readAndWrite()}`),
      rival: 'UPDATE @t SET n = n + 10 WHERE id = 1',
    },
  },
  correct: {
    increment: { sql: increment },
    upsert: { sql: 'INSERT INTO @t SELECT 2, 1 ON CONFLICT (id) DO UPDATE SET n = @t.n + 1' },
    for_update: inFunction(readAndWrite('FOR UPDATE')),
    advisory_lock: inFunction(`PERFORM pg_advisory_xact_lock(1); ${nextNumber};`),
    serializable: { sql: `BEGIN ISOLATION LEVEL SERIALIZABLE; ${nextNumber}; COMMIT` },
    lock_timeout: { sql: `BEGIN; SET LOCAL lock_timeout = 1; ${log}; COMMIT` },
    skip_locked: {
      sql: 'UPDATE @t SET n = 1 WHERE id = (SELECT id FROM @t WHERE n = 0 LIMIT 1 FOR UPDATE SKIP LOCKED)',
    },
  },
};

const compound = (head: string, body: string) =>
  `DELIMITER //\nCREATE ${head} BEGIN DECLARE seen int; ${body} END//\nDELIMITER ;\n`;
const inProcedure = (body: string) => ({ schema: compound('PROCEDURE @f()', body), sql: 'CALL @f()' });
const readCommitted = (sql: string) => ['SET TRANSACTION ISOLATION LEVEL READ COMMITTED', sql];
const inOneString = readAndWrite().replaceAll('seen', '@seen');

export const mysqlCases: Cases = {
  racy: {
    procedure: variant(inProcedure(readAndWrite())),
    second_commit: inProcedure(`${log}; ${readAndWrite()}`),
    lock_without_transaction: variant(inProcedure(readAndWrite('FOR UPDATE'))),
    if_not_exists: variant(
      inProcedure(`IF NOT EXISTS (SELECT 1 FROM @t WHERE n = 7) THEN INSERT INTO @t (n) VALUES (7); END IF;`),
    ),
    function: variant({
      schema: compound('FUNCTION @f() RETURNS int', `${readAndWrite()} RETURN 1;`),
      sql: 'SELECT @f()',
    }),
    trigger: {
      schema: compound('TRIGGER @f BEFORE INSERT ON @log FOR EACH ROW', 'SET NEW.n = (SELECT count(*) FROM @log);'),
      sql: readCommitted(log),
    },
    not_exists: variant({ sql: readCommitted(ifAbsent) }),
    one_of_several: variant({
      sql: ['UPDATE @t SET n = n WHERE id = 1', ...readCommitted(nextNumber), 'SELECT n FROM @t'],
    }),
    one_string: variant({ sql: inOneString }),
    myisam: { schema: 'ALTER TABLE @t ENGINE = MyISAM;', sql: inOneString },
    plain_rival: {
      isVariant: true,
      ...inProcedure(`DO GET_LOCK('@f', 10); ${readAndWrite()} DO RELEASE_LOCK('@f');`),
      rival: 'UPDATE @t SET n = n + 10 WHERE id = 1',
    },
  },
  correct: {
    increment: { sql: increment },
    upsert: { sql: 'INSERT INTO @t SELECT 2, 1 ON DUPLICATE KEY UPDATE n = n + 1' },
    for_update: inProcedure(`START TRANSACTION; ${readAndWrite('FOR UPDATE')} COMMIT;`),
    named_lock: inProcedure(`DO GET_LOCK('@f', 10); ${readAndWrite()} DO RELEASE_LOCK('@f');`),
    counting_trigger: { schema: compound('TRIGGER @f AFTER INSERT ON @log FOR EACH ROW', `${increment};`), sql: log },
    // At REPEATABLE READ, this locks what it reads.
    not_exists: { sql: ifAbsent },
  },
};

/** Only MariaDB can stop a statement after its last write. */
export const checkAfterInsert: StatementCase = {
  schema: compound(
    'TRIGGER @f AFTER INSERT ON @log FOR EACH ROW',
    "SELECT count(*) INTO seen FROM @log; IF seen > 1 THEN SIGNAL SQLSTATE '40001'; END IF;",
  ),
  sql: readCommitted(log),
};

/** Correct requests, for which the barrier would be more than a delay. */
export const noticingCases = {
  postgres: inFunction(`${increment}; ALTER TABLE @t ALTER n SET DEFAULT 1;`),
  mysql: inProcedure(`START TRANSACTION; SELECT id INTO seen FROM @t WHERE n = 0 LIMIT 1 FOR UPDATE SKIP LOCKED;
    UPDATE @t SET n = 1 WHERE id = seen; COMMIT;`),
};
