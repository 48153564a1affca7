import { describe, expect, test } from 'vitest';
import { usingMysql } from '../../../application/sql/mysql-client.ts';
import { hasServer, installedMysql } from '../../../targets/real/databases/mysql/testing/target.ts';
import { useDatabase } from '../../trial/data/testing/open-store.ts';
import { mysqlCopier } from './mysql.ts';

describe.skipIf(!hasServer)('a copy for MySQL', () => {
  const server = useDatabase(installedMysql);
  const rowsOf = (sql) => usingMysql(server.url, (client) => client.rowsOf(sql));
  const load = (id) => {
    const copy = { tables: [{ name: 'seats', columns: ['id'], rows: [[id]] }], sequences: {} };
    return mysqlCopier.load(server.url, copy, server.signal);
  };

  test("goes to the application's own database, unless the target's has its tables", async () => {
    await rowsOf('CREATE DATABASE own; CREATE TABLE own.seats (id int)');
    await load('1');
    await rowsOf('CREATE TABLE seats (id int)');
    await load('2');
    expect(await rowsOf('SELECT a.id AS own, b.id AS target FROM own.seats a, seats b')).toEqual([
      { own: 1, target: 2 },
    ]);
  });
});
