import { expect, test } from 'vitest';
import { columnUseOf } from './column-use.ts';

test.each([
  ['UPDATE t SET a = coalesce(b, c = 1), "D" = e = 1 WHERE f = 1 AND (g IS NULL OR g < $1)', ['a', 'd'], ['g']],
  ['UPDATE `t` SET `t`.`a`=?,b=b+1 WHERE ? >= `c`', ['a', 'b'], ['c']],
  ['WITH x AS (UPDATE t SET a = 1 RETURNING b, c = 1) SELECT d, e = 1 FROM x', ['a'], []],
  ['UPDATE t SET a = 1 WHERE id = (SELECT id FROM t WHERE b <= $1 ORDER BY c)', ['a'], ['b']],
])('%s', (sql, assigned, ordered) => {
  expect(columnUseOf(sql)).toEqual({ assigned, ordered });
});

test('other operators, strings, and comments do not count', () => {
  expect(columnUseOf("SELECT a FROM t WHERE b <> 1 AND c->>'d' = '<' AND e @> f /* g < 1 */")).toBeUndefined();
});
