import { expect, test } from 'vitest';
import { usingPostgres } from '../../../application/sql/postgres-client.ts';
import { alwaysReturnsRow } from '../../../runtime/scenarios/sql/query-plan.ts';
import { both, hasServers, probed, useService } from './testing/target.ts';

useService();

const neverEmpty = [
  'SELECT count(*) = 0 FROM t WHERE a < 0',
  'SELECT max(a) FROM t',
  'SELECT coalesce(sum(a), 0) FROM t LIMIT 1',
  'SELECT EXISTS (TABLE t)',
  'WITH c AS (SELECT count(*) FROM t) SELECT * FROM c, (SELECT sum(a) FROM t) s',
  'SELECT a FROM t UNION SELECT count(*) FROM t',
];

const rules = [
  'SELECT count(*) FROM t HAVING count(*) > 0',
  'SELECT max(a) FROM t HAVING max(a) > 0',
  'SELECT count(*) FROM t GROUP BY a',
  'SELECT count(*) OVER () FROM t',
  'SELECT 1 WHERE (SELECT count(*) FROM t) <> 1',
  'SELECT (SELECT count(*) FROM t) FROM t',
  'SELECT unnest(array_agg(a)) FROM t',
  'SELECT count(*) FROM t EXCEPT SELECT 1',
  'SELECT * FROM (SELECT count(*) FROM t) c, (SELECT sum(a) FROM t) s WHERE count <> sum',
];

test.skipIf(!hasServers)('the planner shows which queries of an audit can never be empty', async () => {
  const found = [];
  await probed({ db: both.db }, { runtime: 'process' }, async (probe) =>
    usingPostgres(`postgres://postgres@127.0.0.1:${await probe('sql', 'SHOW port')}/postgres`, async (client) => {
      await client.query('CREATE TABLE t (a int PRIMARY KEY)');
      for (const query of [...neverEmpty, ...rules]) if (await alwaysReturnsRow(client, query)) found.push(query);
    }),
  );
  expect(found).toEqual(neverEmpty);
});
