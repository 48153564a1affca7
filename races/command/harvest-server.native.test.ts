import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { defineTarget } from '../../index.ts';
import { findProgram } from '../../runtime/installed.ts';
import { canSimulate, untilFindings } from '../../targets/real/databases/testing/target.ts';
import {
  fixture,
  nodeServer,
  nodeSuite,
  onlyRecording,
  postgres,
  python,
  search,
  subjectsOf,
  targetOf,
} from './testing/harvest-search.ts';

const schema = fixture('schema.sql');
const adjustmentsOf = (results) => subjectsOf(results, 'server-adjusted').map((subject) => subject.split(' (')[0]);

describe.skipIf(!canSimulate)("a harvest's server", () => {
  test('and its migration reach the databases with settings of their own', async () => {
    const migrate = ['psql', 'postgres://bob:other@localhost/shop_development', '-f', schema];
    const own = {
      DATABASE_URL: 'postgres://ann:secret@db.test:6543/shop',
      REDIS_URL: 'redis://:secret@localhost',
    };
    const target = targetOf(nodeServer, { db: { kind: 'postgres', migrate }, cache: { kind: 'redis' } }, own);
    const results = await search(target, nodeSuite, untilFindings(1));
    expect(results).toMatchObject({ counts: { routesReplayed: 2 }, findings: [{ places: ['counters.total'] }] });
    expect(adjustmentsOf(results)).toEqual([]);
  });

  test.skipIf(!findProgram('mariadbd'))(
    "logs in to MySQL with its own password, and gets the suite's schema",
    async () => {
      const target = targetOf(
        nodeServer,
        { db: { kind: 'mariadb' } },
        { DATABASE_URL: 'mysql://ann:secret@localhost/shop' },
      );
      const trigger = 'CREATE TRIGGER kept BEFORE DELETE ON counters FOR EACH ROW BEGIN DO 1; DO 2; END';
      const client = 'mariadb --no-defaults -h 127.0.0.1 shop';
      const command = `${client} < ${schema} && ${client} --delimiter=// -e '${trigger}' && ${nodeSuite}`;
      const results = await search(target, command, onlyRecording);
      expect(results.counts).toMatchObject({ routesReplayed: 2 });
      expect(adjustmentsOf(results)).toEqual(['schema or migrate']);
    },
  );

  const particular = targetOf(['node', fixture('node/particular-server.mjs')], { db: { kind: 'postgres' } });
  const withOwnSchema = `psql "$DATABASE_URL" -f ${schema} && ${nodeSuite}`;

  test("gets the shell's variables, the suite's schema, and requests at its own port", async () => {
    vi.stubEnv('SHOP_REGION', 'north');
    vi.stubEnv('SHOP_WORKERS', '2');
    onTestFinished(() => void vi.unstubAllEnvs());
    const results = await search(particular, withOwnSchema, untilFindings(1));
    expect(results.findings).toMatchObject([{ places: ['counters.total'] }]);
    expect(adjustmentsOf(results)).toEqual(['environment', 'environment', 'clientPorts', 'schema or migrate']);
    expect(results.warnings.join()).toMatch(/SHOP_WORKERS.*SHOP_REGION.*port 8084 of localhost/);
  });

  test('reports its own error if not even the supervisor helps', async () => {
    const events = [];
    const onProgress = (event) => events.push(event);
    await expect(search(particular, withOwnSchema, { onProgress })).rejects.toThrow('SHOP_REGION is required');
    expect(events).toContainEqual({ type: 'restart', options: { supervised: true } });
  });

  const withDefaults = (command, defaultEnvironment) =>
    defineTarget({
      name: 'harvested',
      roles: { app: { nodes: 1 }, worker: { nodes: 1, clients: false } },
      databases: postgres,
      defaultEnvironment,
      clientPorts: [3000],
      plan: ({ role, urls }) => ({
        command: role === 'app' ? command : ['node', fixture('node/broken-worker.mjs')],
        environment: { PORT: '3000', DATABASE_URL: urls.db },
        ...(role === 'worker' && { readyInLog: /ready/ }),
      }),
    });

  test('and its suite do without defaults that would break them, and without a worker that fails', async () => {
    const results = await search(
      withDefaults(nodeServer, { REDIS_URL: 'redis://example.invalid:1' }),
      nodeSuite,
      onlyRecording,
    );
    expect(results.counts).toMatchObject({ routesReplayed: 2 });
    expect(adjustmentsOf(results)).toEqual(['roles']);
  });

  test('and its suite get the defaults if the suite fails without them', async () => {
    const target = withDefaults(['node', fixture('node/particular-server.mjs')], {
      SHOP_REGION: 'north',
      SHOP_WORKERS: '2',
    });
    const { counts } = await search(target, `test "$SHOP_REGION" && ${nodeSuite}`, onlyRecording);
    expect(counts).toMatchObject({ routesReplayed: 2 });
  });

  test("gets the suite's addresses if the plan's break the suite", async () => {
    const target = targetOf(nodeServer, postgres, { DATABASE_URL: 'wrong' });
    const command = `test -z "$DATABASE_URL" && DATABASE_URL=postgres://ann@db.test/shop ${nodeSuite}`;
    const results = await search(target, command, onlyRecording);
    expect(results.counts).toMatchObject({ routesReplayed: 2 });
    expect(adjustmentsOf(results)).toEqual(['environment']);
  });

  test("gets the suite's schema if the migration fails", async () => {
    const target = targetOf(nodeServer, { db: { kind: 'postgres', migrate: ['sh', '-c', 'echo no seeds; exit 3'] } });
    const messages = [];
    const onProgress = ({ message }) => messages.push(message);
    const results = await search(target, withOwnSchema, { ...onlyRecording, onProgress });
    expect(results.counts).toMatchObject({ routesReplayed: 2 });
    expect(adjustmentsOf(results)).toEqual(['schema or migrate']);
    expect(messages).toContainEqual(expect.stringMatching(/code 3: no seeds$/));
  });

  const missingServer = [python, '-m', 'no_such_server'];

  test.skipIf(!python)("is made by the suite's factory, with the tables of its models in place of SQLite", async () => {
    const target = targetOf(missingServer, { db: { kind: 'postgres' } });
    const command = `cd ${fixture('factory')} && ${python} -B -m pytest -p no:cacheprovider`;
    const results = await search(target, command, untilFindings(1));
    expect(results.findings).toMatchObject([{ places: ['stock.count'] }]);
    expect(subjectsOf(results, 'server-adjusted')).toEqual([
      expect.stringContaining('replaced SQLite'),
      expect.stringMatching(/^schema/),
      expect.stringContaining('served shop:create_app(),'),
    ]);
  });

  test.skipIf(!python)("is the suite's FastAPI object if the command fails", async () => {
    const command = `COUNTERS=on PYTHONPATH=$PYTHONPATH:${fixture('fastapi')} ${python} -B -c 'import project; project.test_add()'`;
    const results = await search(targetOf(missingServer, postgres), command, onlyRecording);
    expect(results.counts).toMatchObject({ routesReplayed: 1 });
    expect(subjectsOf(results, 'server-adjusted')).toEqual([expect.stringContaining('served project:app,')]);
  });

  test.skipIf(!python)("of Django and its migration get the target's database in place of SQLite", async () => {
    const manage = [python, '-B', fixture('django-sqlite/manage.py')];
    const target = targetOf(missingServer, {
      db: { kind: 'postgres', migrate: [...manage, 'migrate'], inputs: [fixture('django-sqlite')] },
    });
    // The search then gets the migration from the cache.
    await expect(search(target, 'true')).rejects.toThrow('sent no request');
    const results = await search(target, `${manage.join(' ')} test teams`, onlyRecording);
    expect(results.counts).toMatchObject({ routesHarvested: 1, routesReplayed: 1 });
    expect(adjustmentsOf(results)).toEqual(['environment', 'migrate', 'command']);
  });
});
