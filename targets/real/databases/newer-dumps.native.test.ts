import { expect, test } from 'vitest';
import { adaptedTo } from './newer-dumps.ts';

test.each([
  ['SET transaction_timeout = 0', ''],
  ["SELECT * FROM pg_catalog.pg_restore_relation_stats(\n'version', 1)", ''],
  ['GRANT MAINTAIN ON TABLE t TO app', ''],
  ['GRANT SELECT,MAINTAIN,UPDATE ON TABLE t TO app', 'GRANT SELECT,UPDATE ON TABLE t TO app'],
  ["SELECT 'GRANT SELECT,MAINTAIN'", "SELECT 'GRANT SELECT,MAINTAIN'"],
])('adapts %j only for an older server', (statement, adapted) => {
  expect([adaptedTo(15, statement), adaptedTo(18, statement)]).toEqual([adapted, statement]);
});
