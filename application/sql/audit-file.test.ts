import { expect, test } from 'vitest';
import { auditedDatabaseOf, parseAudit } from './audit-file.ts';

const rule = '-- always: kept\r\nSELECT * FROM t;\r\n';

test.each([
  '/*\n-- always: old\nSELECT 1;\n*/\n',
  '-- always: old\n-- SELECT 1\n-- FROM t;\n\n',
  '-- eventually: old\n/* SELECT 1; */\n',
  '-- -- always: old\n-- SELECT 1;\n',
])('ignores the disabled rule %j', (disabled) => {
  expect(parseAudit(disabled + rule + disabled, 'a.sql').rules).toMatchObject([{ kind: 'always', name: 'kept' }]);
});

test('ignores a rule inside a string', () => {
  expect(parseAudit("-- always: a\nSELECT FROM t WHERE a = '\n-- always: b'", 'a.sql').rules).toHaveLength(1);
});

test.each([
  [`-- always: a\nSELECT 1\n${rule}`, /a.sql:3.*semicolon/],
  [`-- always: a\n${rule}`, /a.sql:1.*no query/],
  [`${rule}-- always: a`, /a.sql:3.*no query/],
  [`/* ${rule} */`, /no query/],
])('refuses %j', (sql, message) => {
  expect(() => parseAudit(sql, 'a.sql')).toThrow(message);
});

test.each([
  ['Database: PostgreSQL 15', undefined],
  ['database: PostgreSQL', undefined],
  ['Database: production', undefined],
  ['Database: PostgreSQL 15\n-- database: orders', 'orders'],
  ['Database: orders (the main one)', 'orders'],
  ['DATABASE: postgres://n1/shop', 'postgres://n1/shop'],
  ['database: ordrs', 'ordrs'],
])('the comment %j selects the database %s', (comment, name) => {
  expect(auditedDatabaseOf(parseAudit(`-- ${comment}\n${rule}`, 'a.sql'), ['orders'])).toBe(name);
});
