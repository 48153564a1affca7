import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { splitControls } from '../../engine/progress.ts';
import { races, replay } from '../../index.ts';
import { findProgram } from '../../runtime/installed.ts';
import { canSimulate, folderWith, untilFindings } from '../../targets/real/databases/testing/target.ts';
import { prepareRaces } from './raced-tests.ts';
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

const hasRails = spawnSync('ruby', ['-e', '%w[railties activerecord pg puma].each { gem _1 }']).status === 0;

const schemaText = readFileSync(fixture('schema.sql'), 'utf8');

describe.skipIf(!canSimulate)('a harvest', () => {
  test('of Node.js finds a race in uncommitted fixtures, pairs different tests, and is replayed', async () => {
    const cache = { kind: 'redis' };
    const target = targetOf(nodeServer, { ...postgres, cache });
    const results = await search(target, nodeSuite, { stages: 1 });
    const { findings, pairs, counts, harvest, store } = results;
    expect(counts).toMatchObject({ routesHarvested: 3, routesReplayed: 2 });
    expect(subjectsOf(results, 'not-replayed')).toEqual(['POST /announce (got 500 instead of 200)']);
    expect(results.failedReplays).toMatchObject([
      {
        test: 'announces',
        error: expect.stringContaining('fetch failed'),
        hints: [expect.stringContaining('hooks.example.com')],
      },
    ]);
    expect(readFileSync(join(findings[0].file, '../../not-replayed.log'), 'utf8')).toContain('fetch failed');
    expect(findings[0]).toMatchObject({ kind: 'state', places: ['counters.total'], tests: ['adds'] });
    expect(pairs).toContainEqual(
      expect.objectContaining({ tests: ['adds', 'deletes'], orders: expect.toSatisfy(Boolean) }),
    );
    expect(results.runsAsProcesses).toBe(false);

    const { file: run } = findings[0];
    expect(readFileSync(run, 'utf8')).not.toContain('Zoë');
    expect((await replay({ run, target })).findings).toMatchObject([{ error: expect.stringContaining('--harvest') }]);
    const messages = [];
    const onProgress = ({ message }) => messages.push(message);
    const replayed = await replay({ run, target, harvest, onProgress });
    expect(replayed.valid).toBe(false);
    expect(messages).toContain('harvesting adds');

    const migrations = folderWith({
      '1.sql': schemaText,
      '2.sql': 'ALTER TABLE counters ADD version int NOT NULL DEFAULT 0',
    });
    const fixed = targetOf(nodeServer, { db: { kind: 'postgres', schema: migrations }, cache }, { IS_FIXED: '1' });
    expect((await replay({ run, target: fixed, harvest })).valid).toBe(true);
    await races({ target: fixed, harvest, store, seed: 20, report: false, onProgress, ...onlyRecording });
    expect(messages).toContain('starting with 1 changed route (POST /counters/:id/add)');
    await expect(replay({ run, target, harvest: 'true' })).resolves.toMatchObject({
      findings: [{ error: expect.stringContaining('no writing request from adds') }],
    });
  });

  test('finds races at a limit that no test reaches, and between two users', async () => {
    const program = fixture('node/limits.mjs');
    const { findings } = await search(targetOf(['node', program, 'serve']), `node ${program}`, {
      stages: 1,
      workers: 1,
    });
    expect(findings.filter(({ kind }) => kind === 'state')).toMatchObject([
      { form: 'pair', requests: ['POST /counters', 'POST /counters'], places: ['counters'] },
      { form: 'pair', requests: ['POST /leave', 'POST /leave'], places: ['counters.total'] },
    ]);
  });

  test('runs a case at the time of its test if its token would have expired, or if the test has moved its clock', async () => {
    const program = fixture('node/expiring.mjs');
    const { counts, findings, pairs } = await search(targetOf(['node', program, 'serve']), `node ${program}`, {
      stages: 1,
      workers: 1,
    });
    expect(counts).toMatchObject({ routesHarvested: 3, routesReplayed: 3 });
    expect(findings.map(({ requests }) => requests).sort()).toEqual([
      ['POST /add', 'POST /add'],
      ['POST /sale', 'POST /sale'],
    ]);
    expect(pairs).toContainEqual(
      expect.objectContaining({ requests: ['POST /stamp', 'POST /stamp'], status: 'passed' }),
    );
  });

  test('is reused until a file of the project changes', async () => {
    const [project, before] = [folderWith({ 'rules.js': 'old' }), process.cwd()];
    process.chdir(project);
    onTestFinished(() => process.chdir(before));
    const firstNotice = async () => {
      const messages = [];
      const [session] = splitControls({ onProgress: ({ message }) => messages.push(message) });
      await prepareRaces({ target: targetOf(nodeServer), harvest: `ln -s a link; ${nodeSuite}` }, session);
      expect(messages).toContainEqual(expect.stringContaining("does not get the harvest's changes to link"));
      return messages[0];
    };
    expect(await firstNotice()).toMatch(/^harvesting/);
    expect(await firstNotice()).toMatch(/^reusing the harvest/);
    writeFileSync('rules.js', 'changed');
    expect(await firstNotice()).toMatch(/^harvesting/);
  });

  test('migrates once, leaves the project alone, and gives generated files to the server', async () => {
    const [project, before] = [folderWith({}), process.cwd()];
    process.chdir(project);
    onTestFinished(() => process.chdir(before));
    const script = `psql "$DATABASE_URL?sslmode=require" -f ${fixture('schema.sql')} && echo 'import(process.argv[2])' > source`;
    const target = targetOf(['node', 'dist/main.mjs', nodeServer[1]], {
      db: { kind: 'postgres', migrate: ['sh', '-c', script] },
    });
    const messages = [];
    const onProgress = ({ message }) => messages.push(message);
    await expect(search(target, 'true', { onProgress })).rejects.toThrow('sent no request');
    const command = `mkdir dist && cp source dist/main.mjs && ${nodeSuite}`;
    const { counts } = await search(target, command, { onProgress, ...onlyRecording });
    expect(counts).toMatchObject({ routesReplayed: 2 });
    expect(messages.filter((text) => /running the migration/.test(text))).toHaveLength(1);
    expect(readdirSync(project)).toEqual([]);
    writeFileSync('2.pgsql', '');
    await expect(search(target, 'true', { onProgress })).rejects.toThrow('sent no request');
    expect(messages.filter((text) => /running the migration/.test(text))).toHaveLength(2);
  });

  test('answers at any host, with any login, and with TLS', async () => {
    const target = targetOf(nodeServer, { ...postgres, cache: { kind: 'redis' } }, { PGSSLMODE: 'no-verify' });
    const variables =
      'DATABASE_URL=postgres://ann:secret@db.test:6543/shop?sslmode=verify-full REDIS_URL=rediss://ann:secret@cache.test';
    const { counts } = await search(target, `${variables} ${nodeSuite}`, onlyRecording);
    expect(counts).toMatchObject({ routesHarvested: 3, routesReplayed: 2 });
  });

  test('goes on after a case has ended the server', async () => {
    const results = await search(
      targetOf(nodeServer, postgres, { EXITS_WITHOUT_MOCK: '1' }),
      nodeSuite,
      untilFindings(1),
    );
    expect(results).toMatchObject({ counts: { routesReplayed: 2 }, findings: [{ places: ['counters.total'] }] });
    expect(subjectsOf(results, 'not-replayed')).toEqual(['POST /announce (got no reply instead of 200)']);
    expect(subjectsOf(results, 'test-failed')).toEqual([expect.stringContaining('code 7')]);
  });

  test("names a case whose rows do not fit the target's schema, without their values", async () => {
    const schema = folderWith({ '1.sql': schemaText, '2.sql': 'ALTER TABLE counters ALTER owner TYPE int USING 0' });
    const command = `psql "$DATABASE_URL" -c 'ALTER TABLE counters ALTER owner TYPE text' && ${nodeSuite}`;
    const results = await search(targetOf(nodeServer, { db: { kind: 'postgres', schema } }), command);
    expect(results).toMatchObject({ valid: 'unknown', problems: [expect.stringContaining('error 22P02')] });
    expect(JSON.stringify(results)).not.toContain('Zoë');
  });

  test.skipIf(!findProgram('mariadbd'))('reads uncommitted fixtures from MySQL', async () => {
    const target = targetOf(nodeServer, { db: { kind: 'mariadb', schema: fixture('schema.sql') } });
    const url = 'mysql://ann:secret@localhost/shop?ssl={}&socketPath=$MYSQL_UNIX_PORT';
    const other = 'mariadb --no-defaults -h db.test -u bob -psecret --default-auth=caching_sha2_password -e "DO 0"';
    expect(
      (await search(target, `${other} && DATABASE_URL="${url}" ${nodeSuite}`, onlyRecording)).counts,
    ).toMatchObject({
      routesHarvested: 3,
      routesReplayed: 2,
    });
  });

  test('of a parallel runner keeps the data of each process, whose user owns its database', async () => {
    const meeting = folderWith({});
    const fileOf = (...args) => `import { testInParallel } from ${JSON.stringify(fixture('node/parallel-suite.mjs'))};
      testInParallel(...${JSON.stringify([meeting, ...args])});`;
    const folder = folderWith({
      'a.mjs': fileOf(1, 'post', '/counters/1/add'),
      'b.mjs': fileOf(2, 'delete', '/counters/2'),
    });
    const command = `node --test --test-concurrency=2 ${folder}/*.mjs`;
    const { counts } = await search(targetOf(nodeServer), command, onlyRecording);
    expect(counts).toMatchObject({ routesHarvested: 2, routesReplayed: 2 });
  });

  test("reaches none of the machine's servers, and says why it has no case", async () => {
    const path = join(folderWith({}), 'database.sock');
    let connections = 0;
    const servers = [[path], [0, '127.0.0.1']].map((address) => createServer(() => connections++).listen(...address));
    onTestFinished(() => servers.forEach((server) => void server.close()));
    await Promise.all(servers.map((server) => once(server, 'listening')));
    const addresses = JSON.stringify([{ path }, { host: '127.0.0.1', port: servers[1].address().port }]);
    const script = `for (const each of ${addresses}) require("net").connect(each).on("error", () => console.log("refused")).unref(); setTimeout(process.exit, 500, 3)`;
    await expect(search(targetOf(nodeServer), `node -e '${script}'`)).rejects.toThrow(
      /sent no request.*exited with code 3:\s+refused\s+refused/s,
    );
    const migrating = targetOf(nodeServer, {
      db: { kind: 'postgres', migrate: ['node', '-e', script], inputs: [fixture('node')] },
    });
    await expect(search(migrating, 'true')).rejects.toThrow(/exited with code 3:\s+refused\s+refused/);
    expect(connections).toBe(0);
  });

  test('loads data between background jobs, and keeps the history of migrations', async () => {
    const history = folderWith({ '1.sql': "CREATE TABLE knex_migrations AS SELECT '1.js' AS name" });
    const target = targetOf(['node', fixture('node/job.mjs')], {
      db: { kind: 'postgres', schema: [fixture('schema.sql'), history] },
    });
    const command = `psql "$DATABASE_URL" -c 'DELETE FROM knex_migrations' && ${nodeSuite}`;
    const { counts } = await search(target, command, onlyRecording);
    expect(counts).toMatchObject({ routesHarvested: 3, routesReplayed: 2 });
  });

  test('needs a database, and says so before it runs the command', () =>
    expect(search(targetOf(nodeServer, {}, { DATABASE_URL: '' }), 'true')).rejects.toThrow(/only SQLite/));

  test('never runs with an open network', () =>
    expect(search(targetOf(nodeServer), 'true', { runtime: 'process' })).rejects.toEqual(errorWith('unsupported')));

  test.skipIf(!python)(
    "of Django restores a test's settings and forced user, names a mock, and gives source lines",
    async () => {
      const manage = [python, '-B', fixture('django/project.py')];
      const target = targetOf([...manage, 'runserver', '--noreload', '0.0.0.0:3000'], {
        db: { kind: 'postgres', migrate: [...manage, 'migrate'], inputs: [fixture('django')] },
      });
      const log = join(folderWith({}), 'log');
      const results = await search(target, `${manage.join(' ')} test -v 2 __main__ > ${log}`, untilFindings(1));
      expect(readFileSync(log, 'utf8')).toContain('No migrations to apply');
      expect(results.counts).toMatchObject({ routesHarvested: 3, routesReplayed: 2 });
      expect(subjectsOf(results, 'not-replayed')).toEqual(['POST /upgrade (got 402 instead of 200)']);
      expect(results.failedReplays).toMatchObject([{ mocks: ['is_licensed'] }]);
      expect(results.findings[0]).toMatchObject({
        places: ['auth_user.last_name'],
        tests: ['__main__.Tests.test_name'],
      });
      expect(results.findings[0].explanation.join(' ')).toMatch(/django\/project\.py:\d+/);
    },
  );

  test.skipIf(!python).each([
    ['flask', ['flask', '--app', 'project', 'run'], []],
    ['fastapi', ['uvicorn', 'project:app'], ['POST /counters (got 403 instead of 200)']],
  ])('of %s replays its route', async (name, start, refused) => {
    const target = targetOf([python, '-B', '-m', ...start, '--host', '0.0.0.0', '--port', '3000'], postgres, {
      PYTHONPATH: fixture(name),
    });
    const command = `COUNTERS=on ${python} -B -m pytest -p no:cacheprovider ${fixture(`${name}/project.py`)}`;
    const { counts, pairs, gaps } = await search(target, command, onlyRecording);
    expect(counts).toMatchObject({ routesHarvested: 1 + refused.length, routesReplayed: 1 });
    expect(subjectsOf({ gaps }, 'not-replayed')).toEqual(refused);
    expect(pairs[0].tests).toEqual([expect.stringContaining('project.py::test_add')]);
  });

  test.skipIf(!hasRails)("of Rails restores a controller test's session, and gives source lines", async () => {
    const server = ['puma', '--port', '3000', fixture('rails/config.ru')];
    const target = targetOf(server, postgres, { RAILS_ENV: 'production' });
    const { counts, findings } = await search(target, `ruby ${fixture('rails/suite.rb')}`, untilFindings(1));
    expect(counts).toMatchObject({ routesHarvested: 2, routesReplayed: 2 });
    expect(findings[0]).toMatchObject({ places: ['counters.total'], tests: ['CountersControllerTest#test_update'] });
    expect(findings[0].explanation.join(' ')).toMatch(/rails\/project\.rb:\d+/);
  });
});
