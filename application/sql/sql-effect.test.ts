import { beforeAll, expect, test } from 'vitest';
import { sqlEffectOf } from './sql-effect.ts';
import { loadSqlParser } from './sql-parser.ts';

beforeAll(loadSqlParser);

test.each([
  ['UPDATE "t" SET "a" = $1, b = b + 1 WHERE "t"."id" IN ($2)', 'update', { id: '7' }, { a: '0', b: undefined }],
  ["SELECT * FROM t WHERE id = 0 AND name = 'a'::text AND age > 3", 'select', { id: '0', name: 'a' }, {}],
  ['DELETE FROM t WHERE id = 1 OR id = 2', 'delete', {}, {}],
  ["SELECT 1 FROM t WHERE id IN (1, 2) AND a NOT IN (1) AND name = 'é' AND token = $3", 'select', { name: 'é' }, {}],
  ['INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING', 'upsert', {}, {}],
])('reads %s', (sql, verb, key, assigned) => {
  expect(sqlEffectOf({ sql, parameters: ['0', '7', { sizeBytes: 9 }] })).toEqual({
    verb,
    isKeyComplete: verb.startsWith('up'),
    key: new Map(Object.entries(key)),
    assigned: new Map(Object.entries(assigned)),
  });
});
