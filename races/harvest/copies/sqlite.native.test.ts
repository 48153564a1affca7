import { describe, expect, test } from 'vitest';
import { usingMysql } from '../../../application/sql/mysql-client.ts';
import { usingPostgres } from '../../../application/sql/postgres-client.ts';
import { hasServer, installedMysql } from '../../../targets/real/databases/mysql/testing/target.ts';
import { hasServers } from '../../../targets/real/databases/testing/target.ts';
import { useDatabase } from '../../trial/data/testing/open-store.ts';
import { ForeignCopy } from './copier.ts';
import { copiers } from './copiers.ts';

const uuid = '00112233-4455-6677-8899-aabbccddeeff';
const hex = uuid.replaceAll('-', '');

/** Each value has a type, SQLite's spelling, and the server's. */
const postgres = {
  database: { kind: 'postgres', settings: { fsync: 'off', timezone: 'Etc/GMT-1' } },
  canRun: hasServers,
  execute: (url, sql) => usingPostgres(url, (client) => client.query(sql)),
  values: [
    ['boolean', '1', 'true'],
    ['bigint', '9007199254740993', '9007199254740993'],
    ['timestamptz', '2020-01-02 03:04:05.000006', '2020-01-02 04:04:05.000006+01'],
    ['timestamptz', '1577934245006', '2020-01-02 04:04:05.006+01'],
    ['timestamp', '1577934245', '2020-01-02 03:04:05'],
    ['date', '1577934245006', '2020-01-02'],
    ['date', '13046400000', '1970-06-01'],
    ['date', '20240102', '2024-01-02'],
    ['interval', '86401000002', '1 day 00:00:01.000002'],
    ['interval', '1969-12-31 23:59:58.500000', '-00:00:01.5'],
    ['uuid', hex, uuid],
    ['uuid', `\\x${hex}`, uuid],
    ['bytea', '\\x00ff', '\\x00ff'],
    ['text[]', '["\\u00e9]", null, "a\\"b"]', '{é],NULL,"a\\"b"}'],
    ['jsonb', '{"a":1}', '{"a": 1}'],
    ['char(4)', "'; ë", "'; ë"],
    ['date', null, null],
  ],
};

const mysql = {
  database: installedMysql,
  canRun: hasServer,
  execute: (url, sql) => usingMysql(url, (client) => client.rowsOf(sql)),
  values: [
    ['bit(8)', '10', '0A'],
    ['datetime(6)', '2020-01-02T03:04:05.000006+01:00', '2020-01-02 02:04:05.000006'],
    ['datetime(3)', '1577934245006.0', '2020-01-02 03:04:05.006'],
    ['binary(16)', uuid, hex.toUpperCase()],
    ['blob', '\\x00ff', '00FF'],
    ['blob', "')", '2729'],
    ["enum('a,b', 'blob')", 'blob', 'blob'],
  ],
};

for (const [protocol, { database, canRun, execute, values }] of Object.entries({ postgres, mysql })) {
  describe.skipIf(!canRun)(`rows of SQLite in ${protocol}`, () => {
    const server = useDatabase(database);
    const copier = copiers[protocol];
    const load = (name, columns, row, lastId = '0') =>
      copier.load(
        server.url,
        { origin: 'sqlite', tables: [{ name, columns, rows: [row] }], sequences: { [name]: lastId } },
        server.signal,
      );
    const rowsOf = async (wanted) => (await copier.read(server.url)).tables.find(({ name }) => name === wanted).rows;

    test('are converted by the types of their columns', async () => {
      await execute(server.url, `CREATE TABLE typed (${values.map(([type], at) => `c${at} ${type}`)})`);
      await load(
        'Typed',
        values.map((_, at) => `C${at}`),
        values.map(([, given]) => given),
      );
      expect(await rowsOf('typed')).toEqual([values.map(([, , stored]) => stored)]);
    });

    test("are followed by SQLite's next id, whatever was loaded before", async () => {
      await execute(server.url, 'CREATE TABLE counted (id serial)');
      for (const lastId of [9, 3]) {
        await load('counted', ['id'], ['3'], String(lastId));
        await execute(server.url, 'INSERT INTO counted VALUES (DEFAULT)');
        expect(await rowsOf('counted')).toEqual([['3'], [String(lastId + 1)]]);
      }
    });

    test('are refused if they do not fit', async () => {
      await execute(server.url, 'CREATE TABLE short (name varchar(2))');
      await expect(load('short', ['name'], ['ann'])).rejects.toThrow(/too long/);
      const error = await load('other', ['name'], ['ann']).catch((each) => each);
      expect(error).toBeInstanceOf(ForeignCopy);
      // The tables may be missing for another reason.
      expect(error.message).toMatch(/^(?!.*SQLite).*such as other/);
    });
  });
}
