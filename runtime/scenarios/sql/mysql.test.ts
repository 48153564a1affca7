import { expect, test } from 'vitest';
import { alwaysReturnsRow } from './mysql.ts';

test.each([
  ['SELECT count(*) FROM t', true],
  ['SELECT COALESCE(SUM(balance), 0) FROM t WHERE balance < 0', true],
  ['SELECT (count(*) > 1) FROM t', true],
  ['SELECT EXISTS (SELECT 1 FROM t)', true],
  ['SELECT COALESCE(SUM(balance), 0) AS total FROM t HAVING total < 0', false],
  ['SELECT ROUND(SUM(balance) OVER ()) FROM t', false],
  ['SELECT id FROM t WHERE balance > ABS((SELECT SUM(amount) FROM u))', false],
  ['WITH c AS (SELECT count(*) AS n FROM t) SELECT n FROM c WHERE n > 1', false],
])('%s always returns a row: %s', (query, expected) => expect(alwaysReturnsRow(query)).toBe(expected));
