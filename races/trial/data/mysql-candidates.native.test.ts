/** Checks the changes of large tables against the difference between two copies of all their rows. */

import fc from 'fast-check';
import { beforeAll, describe, expect, test } from 'vitest';
import { connectMysql, exactValues, isAccepted } from '../../../application/sql/mysql-client.ts';
import { sized } from '../../../dev/testing/cases.ts';
import { hasServer, installedMysql } from '../../../targets/real/databases/mysql/testing/target.ts';
import { DataWatch } from './data-watch.ts';
import { largeTableRows } from './mysql-candidates.ts';
import { mysqlTypes } from './testing/column-types.ts';
import { changesDuring, useDatabase } from './testing/open-store.ts';

const valuesOf = (count, rowOf) => Array.from({ length: count }, (_, i) => `(${rowOf(i)})`).join(', ');
const fill = (table, rowOf) => `INSERT INTO ${table} VALUES ${valuesOf(largeTableRows, (i) => rowOf(i + 100))}`;
const large = `CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, v int); ${fill('t', (id) => `${id}, 0`)}`;

const cascade = 'ON DELETE CASCADE ON UPDATE CASCADE';
const family = {
  root: 'PRIMARY KEY (id)',
  child: `PRIMARY KEY (id), FOREIGN KEY (p) REFERENCES root (id) ${cascade}`,
  grandchild: `PRIMARY KEY (id, p), FOREIGN KEY (p) REFERENCES child (ID) ${cascade}`,
  optional: 'PRIMARY KEY (id), FOREIGN KEY (p) REFERENCES child (id) ON DELETE SET NULL ON UPDATE SET NULL',
  indirect: `PRIMARY KEY (id), FOREIGN KEY (p) REFERENCES grandchild (id) ${cascade}`,
  tree: 'PRIMARY KEY (id), UNIQUE (v), FOREIGN KEY (p) REFERENCES tree (id) ON DELETE CASCADE',
  keyless: `FOREIGN KEY (p) REFERENCES child (id) ${cascade}`,
  nulled: 'FOREIGN KEY (p) REFERENCES root (id) ON DELETE SET NULL',
};
const members = Object.keys(family);

const small = fc.integer({ min: 1, max: 5 });
const statement = fc
  .tuple(fc.constantFrom('root', 'child', ...members), small, small, small)
  .chain(([table, a, b, c]) =>
    fc.constantFrom(
      `INSERT INTO ${table} VALUES (${a}, ${b}, ${c}) ON DUPLICATE KEY UPDATE v = v + 1`,
      `INSERT IGNORE INTO ${table} VALUES (${a}, ${b}, ${c}), (${c}, NULL, ${b})`,
      `REPLACE INTO ${table} VALUES (${a}, ${b}, ${c})`,
      `REPLACE INTO ${table} SELECT * FROM ${table} WHERE id = ${a}`,
      `UPDATE ${table} SET id = ${b + 3} WHERE id = ${a}`,
      `UPDATE IGNORE ${table} SET p = ${b} WHERE id <= ${a}`,
      `UPDATE ${table} x, tree y SET x.v = ${c}, y.p = NULL WHERE x.id = ${a} AND y.id = ${b}`,
      `UPDATE child SET p = ${b} WHERE id = ${a}; DELETE FROM root WHERE id = ${b}`,
      `DELETE FROM ${table} WHERE id = ${a}`,
      `DELETE x FROM ${table} x JOIN tree y ON x.p = y.id WHERE y.id = ${a}`,
      ['BEGIN; SAVEPOINT s', 'BEGIN', 'COMMIT', 'ROLLBACK', 'ROLLBACK TO s'][a - 1],
    ),
  );

/** Counts how often each row was added, or removed if negative. */
function balanceOf(before, after) {
  const counts = new Map();
  for (const row of before) counts.set(row, (counts.get(row) ?? 0) - 1);
  for (const row of after) counts.set(row, (counts.get(row) ?? 0) + 1);
  return Object.fromEntries([...counts].filter(([, count]) => count !== 0));
}

describe.runIf(hasServer)(`large tables in ${installedMysql.kind}`, () => {
  const server = useDatabase({
    ...installedMysql,
    settings: { 'innodb-flush-log-at-trx-commit': 0, 'loose-restrict-fk-on-non-standard-key': 'OFF' },
  });
  let sql: (statements: string) => Promise<Record<string, unknown>[]>;
  let other: typeof sql;
  beforeAll(async () => {
    const connect = async () => (await connectMysql(server.url, server.signal, exactValues)).rowsOf;
    [sql, other] = [await connect(), await connect()];
    await other('SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1');
  });

  async function define(statements) {
    await sql(`ROLLBACK; DROP DATABASE IF EXISTS d; CREATE DATABASE d; USE d; ${statements}`);
    await other('USE d');
    await server.data.mark();
  }

  const lineOf = (table, row) => `${table} ${JSON.stringify(row)}`;
  async function copyOf(tables) {
    const lines = [];
    for (const table of tables) for (const row of await other(`SELECT * FROM ${table}`)) lines.push(lineOf(table, row));
    return lines;
  }

  async function expectExact(tables, work, watch = server) {
    const before = await copyOf(tables);
    const changes = await changesDuring(watch, typeof work === 'string' ? () => sql(work) : work);
    const linesOf = (side) => changes.flatMap((change) => (change[side] ? lineOf(change.table, change[side]) : []));
    expect(balanceOf(linesOf('before'), linesOf('after'))).toEqual(balanceOf(before, await copyOf(tables)));
  }

  async function expectNoScan(statements, changeCount) {
    const rowsRead = async () =>
      (await other("SHOW GLOBAL STATUS LIKE 'Handler_read%next'")).reduce((sum, { Value }) => sum + Number(Value), 0);
    await server.data.mark();
    await sql(statements);
    const start = await rowsRead();
    expect(await server.data.changes()).toHaveLength(changeCount);
    // A scan would read each row in both snapshots. The server's status counts as rows too.
    expect((await rowsRead()) - start).toBeLessThan(2 * largeTableRows);
  }

  test('random writes, cascades, and transactions leave exactly the reported changes', async () => {
    const tables = members.map((name) => `CREATE TABLE ${name} (id int, p int, v int, ${family[name]})`);
    await define(`${[...tables, ...members.map((name) => fill(name, (id) => [id, id, id]))].join('; ')};
      CREATE TRIGGER tally AFTER DELETE ON optional FOR EACH ROW UPDATE keyless SET v = v + 1 WHERE p = OLD.id`);
    // The tables keep their logs, and copies become cheap.
    await sql('DELETE FROM root WHERE id > 110');
    for (const name of members) await sql(`DELETE FROM ${name} WHERE id > 110`);
    const reset = members.map(
      (name) =>
        `DELETE FROM ${name} WHERE id < 100; INSERT INTO ${name} VALUES ${valuesOf(5, (i) => [i + 1, i || 1, i])}`,
    );
    const property = fc.asyncProperty(
      fc.array(fc.array(statement, { minLength: 1, maxLength: 4 }), { minLength: 3, maxLength: 3 }),
      async (periods) => {
        await sql(`ROLLBACK; ${reset.join('; ')}`);
        for (const statements of [...periods, ['COMMIT']])
          await expectExact(members, async () => {
            for (const each of statements) await isAccepted(sql(each));
          });
      },
    );
    await fc.assert(property, { seed: 1, numRuns: sized(20, 50), unbiased: true, endOnFailure: true });
  });

  test('a write or a cascade from a small table does not cause a scan', async () => {
    await define(`CREATE TABLE root (id int PRIMARY KEY); INSERT INTO root VALUES (1), (2);
      CREATE TABLE child (id int, p int, ${family.child}); ${fill('child', (id) => [id, id === 100 ? 1 : 2])};
      CREATE TABLE keyless (p int, ${family.keyless}); ${fill('keyless', (id) => id)}`);
    // With the statistics of an empty table, MySQL scans an index that has all columns.
    await sql('ANALYZE TABLE child, keyless');
    await expectNoScan('UPDATE child SET p = 1 WHERE id = 101', 1);
    await expectNoScan('REPLACE INTO root VALUES (1)', 4);
  });

  const keys = {
    ...mysqlTypes.keys,
    'varchar(9) CHARACTER SET latin1 COLLATE latin1_bin': ["''", "'é,'''"],
    'int(5) ZEROFILL': ['0', '10'],
    ...(installedMysql.kind === 'mariadb' && { uuid: ['UUID()', "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'"] }),
  };
  test.each(Object.entries(keys))('a key with %s finds its row', async (type, [a, b]) => {
    await define(`CREATE TABLE t (n int, id ${type}, v int, PRIMARY KEY (n, id)); ${fill('t', (n) => [n, a, 0])}`);
    await expectNoScan(`SET time_zone = '+03:00'; INSERT INTO t VALUES (100, ${b}, 0)`, 1);
    await expectNoScan('UPDATE t SET v = 1 WHERE n = 100', 2);
  });

  test('keys that differ only in case are followed and told apart', async () => {
    await define(`CREATE TABLE root (id varchar(9) PRIMARY KEY); INSERT INTO root VALUES ('a'), ('b');
      CREATE TABLE child (id varchar(9), p varchar(9), ${family.child}); ${fill('child', (id) => [id, "'b'"])}`);
    for (const write of [
      "INSERT INTO child VALUES ('x', 'a'), ('y', 'a')",
      "UPDATE root SET id = 'A' WHERE id = 'a'",
      "UPDATE child SET id = 'X', p = 'a' WHERE id = 'x'",
      "DELETE FROM root WHERE id = 'a'",
    ])
      await expectExact(['root', 'child'], write);
  });

  test.each([
    'ALTER TABLE t RENAME COLUMN id TO n',
    'ALTER TABLE t MODIFY id varchar(9)',
    'RENAME TABLE t TO old; CREATE TABLE t LIKE old; INSERT INTO t SELECT * FROM old',
    `TRUNCATE t; ${fill('t', (id) => [id, 0])}`,
  ])('writes succeed and are found after change %# of the schema', async (change) => {
    await define(large);
    const changes = await changesDuring(server, () => sql(`${change}; INSERT INTO t VALUES (1, 7)`));
    expect(changes.filter(({ after }) => after?.v === 7)).toHaveLength(1);
    await expectNoScan('UPDATE t SET v = 8 WHERE v = 7', 1);
  });

  test('a write is found if the application drops the triggers', async () => {
    await define(large);
    const drops = (await sql('SHOW TRIGGERS')).map(({ Trigger }) => `DROP TRIGGER ${Trigger}`);
    await expectExact(['t'], `${drops.join('; ')}; DELETE FROM t WHERE id = 100`);
  });

  test("a write is found if a function ignores an error in the application's trigger", async () => {
    await define(`${large}; CREATE TRIGGER refuse AFTER UPDATE ON t FOR EACH ROW SIGNAL SQLSTATE '45000';
      CREATE FUNCTION f() RETURNS int BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END;
        UPDATE t SET v = 1 WHERE id = 100; RETURN 1; END`);
    await expectExact(['t'], 'SELECT f()');
    await expectNoScan('DELETE FROM t WHERE id = 100', 1);
  });

  test('a write is found after more entries than are read', async () => {
    await define(large);
    await expectExact(['t'], `${'UPDATE t SET v = v + 1; '.repeat(6)} INSERT INTO t VALUES (1, 1)`);
  });

  test('the triggers keep ids, counts, and warnings, and make no writer wait', async () => {
    await define(`${large}; CREATE TABLE u LIKE t; INSERT INTO u SELECT * FROM t`);
    const insert = 'INSERT INTO t (v) VALUES (1), (1); SELECT LAST_INSERT_ID() AS id, ROW_COUNT() AS n';
    expect(await sql(`SET foreign_key_checks = 0, unique_checks = 0; BEGIN; ${insert}`)).toEqual([{ id: 1100, n: 2 }]);
    await server.data.mark();
    expect(await other(insert)).toEqual([{ id: 1102, n: 2 }]);
    expect(await sql('SET foreign_key_checks = 1, unique_checks = 1; ROLLBACK; SHOW WARNINGS')).toEqual([]);
    await sql('LOCK TABLES u WRITE');
    await other(insert);
    await sql('UNLOCK TABLES');
  });

  test('a table is scanned without the privilege to create triggers', async () => {
    await define("CREATE USER reader IDENTIFIED BY 'reader'; GRANT SELECT ON d.* TO reader");
    await sql(large);
    const superuserUrl = `mysql://reader:reader@${new URL(server.url).host}/d`;
    const data = await DataWatch.open([{ node: 'db', superuserUrl }], server.signal);
    await expectExact(['t'], 'DELETE FROM t WHERE id = 100', { data });
  });

  test('a table is scanned if an open transaction prevents its triggers', async () => {
    await define(`${large}; BEGIN; DELETE FROM t WHERE id = 100`);
    await expectExact(['t'], 'COMMIT');
  });
});
