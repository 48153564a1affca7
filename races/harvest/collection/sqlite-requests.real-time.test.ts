import { expect, test } from 'vitest';
import { sqliteRequestOf } from './sqlite-requests.ts';

const useOf = (name) => ({
  statements: [`INSERT OR IGNORE INTO "${name}" VALUES (1)`, 'SELECT last_insert_rowid()'],
  data: { tables: [{ name, columns: ['id'], rows: [] }], sequences: {} },
});

test.each([
  [['cache', 'user'], ['"user"'], false, ['user']],
  [['cache'], ['"user"'], false, undefined],
  [['user'], [], false, ['user']],
  [['cache'], [], true, undefined],
])('chooses among the databases with %j for a server with %j', (names, tables, usesServer, written) => {
  const request = sqliteRequestOf(names.map(useOf), [{ database: 'db', protocol: 'postgres', tables }], usesServer);
  expect(request?.accesses.flatMap(({ writes }) => writes)).toEqual(written);
});
