import { join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { errorWith } from '../../../../dev/testing/error-with.ts';
import { folderWith } from '../testing/target.ts';
import { schemaFilesOf } from './layouts.ts';
import { statementsToApply } from './statements.ts';

const withExtensions = (names) =>
  names
    .split(' ')
    .filter(Boolean)
    .map((name) => (/\.(?:js|java|toml|plan|go)$/.test(name) ? name : `${name}.sql`));

function orderOf(names, others = {}) {
  const folder = folderWith({ ...Object.fromEntries(withExtensions(names).map((name) => [name, ''])), ...others });
  return schemaFilesOf(folder).map(({ path }) => relative(folder, path));
}

test.each([
  ['Flyway', 'V1__a z/V1.1__b V1_2__c V1.10 a/V2__cool_down V10__e R__B R__a R__a_z R__aB', 'U2__x .old/V3__x ._V1__a'],
  ["Flyway's baselines", 'B2.0__b V2.1__c', 'B1__a V1__a V2__b'],
  [
    "Flyway's callbacks",
    'beforeMigrate V1__a afterEachMigrate afterVersioned R__b afterEachMigrate afterMigrate afterMigrate__a',
    'afterClean afterMigrateError',
  ],
  ['Postgrator', '001.do z/2.do.shut.down 10.do.c', '001.undo 2.undo.b 10.undo.js'],
  [
    'db-migrate',
    'sqls/20240101000000-a-up',
    '20240101000000-a.js sqls/20240101000000-a-down sqls/20240202000000-orphan-up',
  ],
  ['Prisma', '10_b/migration 2_a/migration', 'migration_lock.toml 2_a/notes'],
  ['golang-migrate', '2_a.up 10_undo_log.up', '2_a.down 10_undo_log.down embed.go'],
  ['Diesel', '20170101000000_a/up 2018-01-01-000000_b/up', '20170101000000_a/down'],
  ['node-pg-migrate', '20200101000000000_a 1700000000000_b', ''],
  ['pairs', '1-a-up 2_b 3_cool_down 4_up_d 5.e', '1-a-down 2_b_down 3_cool_down_down 4_down_d 5.e.rollback down/6_f'],
  ['versions with underscores', '1__a 1_1__b 2__c', ''],
  ['plain files', '1_a 1.1_b 2_cool_down 3_revert_b seed', ''],
])('follows the order of %s', (_, applied, skipped) => {
  expect(orderOf(`${applied} ${skipped}`)).toEqual(withExtensions(applied));
});

test.each([
  ['migrate:up', ['10_b.sql', '2_a.sql']],
  ['+goose Up', ['2_a.sql', '10_b.sql']],
])('recognizes a tool by the comment %s', (marker, order) => {
  expect(orderOf('', { '2_a.sql': `-- ${marker}`, '10_b.sql': `-- ${marker}` })).toEqual(order);
});

test('refuses a Flyway folder whose module has a migration in Java', () => {
  const folder = folderWith({ 'src/main/resources/db/V1__a.sql': '', 'src/main/java/shop/V2__B.java': '' });
  expect(() => schemaFilesOf(join(folder, 'src/main/resources/db'))).toThrow('V2__B.java');
});

test("follows Drizzle's journal", () => {
  const journal = { 'meta/_journal.json': '\ufeff{"entries": [{"tag": "1_b"}, {"tag": "1_a"}]}' };
  expect(orderOf('1_a 1_b 2_unlisted', journal)).toEqual(['1_b.sql', '1_a.sql']);
  expect(() => orderOf('1_a', journal)).toThrow('1_b.sql');
});

test.each([
  ['V1__a', 'V1.0__b'],
  ['V1__a', 'V2_typo'],
  ['V1__a', 'V2__code.java'],
  ['V1__a', 'afterConnect'],
  ['1.do.a', '01.do.b'],
  ['1.do.a', '2.do.b.js'],
  ['sqls/20240101000000-a-up', '20240202000000-b.js'],
  ['sqls/20240101000000-a-up', 'test/sqls/20240202000000-b-up'],
  ['1_a', '2_b.go'],
  ['1_create', '1_drop_down'],
  ['schema', 'tear_down'],
  ['001_a', 'rollback_001_a'],
  ['001_up_create', '001_down_drop'],
  ['V1_a V2_b', 'U2_b'],
  ['1_a.up', 'seed'],
  ['1_a.up', 'v2/2_b.up'],
  ['deploy/a', 'sqitch.plan'],
])('beside %s, refuses %s by name', (others, name) => {
  expect(() => orderOf(`${others} ${name}`)).toThrow(errorWith('unsupported', name));
});

test('applies an array of files as it is', () => {
  const folder = folderWith({ 'U1__a.sql': '', 'V1__a.sql': '' });
  const files = ['V1__a.sql', 'U1__a.sql'].map((name) => join(folder, name));
  expect(schemaFilesOf(files).map(({ path }) => path)).toEqual(files);
});

const statementsIn = (files) =>
  schemaFilesOf(folderWith(files))
    .flatMap(statementsToApply)
    .map(({ text }) => text.trim());

test.each([
  ['\ufeff-- migrate:up\r\nA\r\n-- migrate:down\r\nX;', ['A']],
  ['---- Down Migration\nX;\n-- Up Migration\nA;', ['A']],
  ['-- Down migration is not possible\nA;', ['A']],
  ['A;\n---- create above / drop below ----\nX;', ['A']],
  ['A--> statement-breakpoint\nB', ['A', 'B']],
  ['LOCK t; A;', ['BEGIN', 'LOCK t', 'A', 'COMMIT']],
  ['BEGIN; LOCK t; COMMIT;', ['BEGIN', 'LOCK t', 'COMMIT']],
])('selects the statements of %j', (sql, statements) => {
  expect(statementsIn({ '1_a.sql': sql })).toEqual(statements);
});

test("refuses Flyway's placeholders unless they are disabled", () => {
  const files = { 'V1__a.sql': `SELECT '\${owner}'` };
  expect(() => statementsIn(files)).toThrow(errorWith('unsupported', 'V1__a.sql', 'owner'));
  expect(statementsIn({ ...files, 'V1__a.sql.conf': 'placeholderReplacement = false\r\n' })).toHaveLength(1);
});
