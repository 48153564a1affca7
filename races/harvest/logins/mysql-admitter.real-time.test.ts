import { describe, expect, test } from 'vitest';
import { usingMysql } from '../../../application/sql/mysql-client.ts';
import { hasServer, installedMysql } from '../../../targets/real/databases/mysql/testing/target.ts';
import { useDatabase } from '../../trial/data/testing/open-store.ts';
import { mysqlAdmitter } from './mysql-admitter.ts';

describe.skipIf(!hasServer)("a suite's copy of a database of MySQL", () => {
  const server = useDatabase(installedMysql);

  test('has views that depend on later ones, and a notice names what it lacks', async () => {
    const execute = (sql) => usingMysql(server.url, (client) => client.rowsOf(sql));
    await execute(`CREATE TABLE kept AS SELECT 1 AS id; CREATE VIEW b AS SELECT id FROM kept; CREATE VIEW a AS SELECT id FROM b;
      CREATE TABLE gone (id int); CREATE VIEW broken AS SELECT id FROM gone; DROP TABLE gone`);
    const notices = [];
    const admit = await mysqlAdmitter(server.url, (message) => notices.push(message));
    await admit({ user: 'root', database: 'copied' });
    expect(await execute('SELECT id FROM copied.a')).toHaveLength(1);
    expect(notices).toEqual([expect.stringContaining('copied lacks the view `broken`, which')]);
  });
});
