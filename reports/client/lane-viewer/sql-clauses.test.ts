import { expect, test } from 'vitest';
import { clausesOf } from './sql-clauses.ts';

test.for([
  `SELECT "a from b" |FROM t |LEFT OUTER JOIN u USING (id) |where c = 'it''s from me' |FOR UPDATE`,
  'DELETE FROM t /* set by from */ |WHERE from_id IS DISTINCT FROM 1',
  'POST /mail hello from me',
])('%s', (marked) => {
  expect(clausesOf(marked.replaceAll('|', ''))).toEqual(marked.split('|'));
});
