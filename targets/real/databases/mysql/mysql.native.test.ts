import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { sampled, sized } from '../../../../dev/testing/cases.ts';
import { errorWith, mentioning } from '../../../../dev/testing/error-with.ts';
import { expectValid } from '../../../../dev/testing/verdicts.ts';
import { races, run } from '../../../../index.ts';
import { folderWith } from '../testing/target.ts';
import { hermitage } from './testing/hermitage.js';
import { bank, canSimulate, runScenario, workloadOf } from './testing/target.ts';

const search = (path, target = bank()) =>
  races({
    target,
    workload: workloadOf(({ post }) => post(path)),
    seed: 1,
    stages: sized(1, 4),
    store: folderWith({}),
    report: false,
  });

const lostUpdate = { kind: 'state', places: ['Accounts.balance'], cause: { pattern: 'lost-update' } };

describe.skipIf(!canSimulate)('MySQL', () => {
  test('has its schema, and a hold on a prepared statement forces a lost update', async () => {
    const results = await runScenario(async ({ post, hold, sql }) => {
      expect(await sql('db', 'SELECT password FROM Accounts WHERE id = ?', [1])).toEqual([
        { password: "it's; a secret" },
      ]);
      expect(await sql('db', 'SELECT ? AS text', [{ a: "'" }])).toEqual([{ text: `{"a":"'"}` }]);
      const update = hold('UPDATE Accounts SET Accounts.balance = ?');
      const first = post('/withdraw/execute');
      await update.reached;
      await post('/withdraw/execute');
      update.release();
      await first;
      expect(await sql('db', 'DO 1; SELECT balance FROM Accounts WHERE id = 1')).toEqual([{ balance: 9 }]);
    });
    expectValid(results);
  });

  test('an audit shows its rows, and the trace has lock waits but no secrets', async () => {
    const store = folderWith({
      'audit.sql': '-- always: none is spent twice\nSELECT * FROM `Accounts` WHERE balance < 9;',
    });
    const scenario = async ({ post, hold }) => {
      const commit = hold('COMMIT');
      const first = post('/withdraw-with-lock');
      await commit.reached;
      const second = post('/withdraw-with-lock');
      await sleep(100);
      commit.release();
      await Promise.all([first, second]);
    };
    const results = await runScenario(scenario, { audit: `${store}/audit.sql`, store, report: false });
    expect(results.headline.evidence).toEqual(mentioning('none is spent twice', '"balance":8'));
    const trace = readFileSync(`${results.store}/trace.txt`, 'utf8');
    expect(trace.match(/waits for a lock/g)).toHaveLength(1);
    expect(trace + JSON.stringify(results)).not.toContain('a secret');
  });

  test('races finds and explains a lost update', async () => {
    expect((await search('/withdraw-without-autocommit/execute')).findings).toMatchObject([lostUpdate]);
  });

  const racy = [
    ['/withdraw', [lostUpdate]],
    ['/vote', [{ kind: 'state', places: ['votes'], cause: { pattern: 'check-before-insert' } }]],
  ];
  const correct = [
    ['/withdraw-with-lock', []],
    ['/withdraw-with-receipt', []],
    ['/withdraw-with-receipt/execute', []],
  ];

  test.each([...sampled(racy, 1), ...sampled(correct, 1)])(
    'races has the right findings for %s',
    async (path, expected) => {
      expect(await search(path)).toMatchObject({ findings: expected, warnings: [], counts: { pairsNotTested: 0 } });
    },
  );

  test.each([{}, { simulator: 'native' }])('races names the files that it does not compare, with %o', async (plan) => {
    const { warnings } = await search('/note', bank({}, plan));
    expect(warnings).toEqual([mentioning('/tmp/notes.txt')]);
    expect(warnings[0]).not.toContain('access.log');
  });

  test.each([
    ['SELECT count(*) FROM votes', 'always returns a row'],
    ['SELECT price FROM votes', 'price'],
    ['DELETE FROM votes', 'READ ONLY'],
  ])('an audit refuses %s', async (query, reason) => {
    const audit = `${folderWith({ 'audit.sql': `-- always: a rule\n${query};` })}/audit.sql`;
    await expect(runScenario(() => {}, { audit })).rejects.toEqual(errorWith('invalid-value', 'audit.sql:2', reason));
  });

  test("a test command's attempt gets a status for a SQL error", async () => {
    const body = '{"database": "db", "query": "INSERT INTO Accounts (id, balance) VALUES (1, 0)"}';
    const call = `curl -s -w '%{http_code}' -H 'Ftest-Attempt: 1' -d '${body}' $FTEST_CONTROL_URL/sql`;
    const command = `curl -s -X POST $FTEST_URL/withdraw && ${call} | grep 422`;
    expectValid((await run({ target: bank(), test: command, runtime: 'sim', seed: 1 })).results);
  });

  test('an error in the schema names its line', async () => {
    const schema = `${folderWith({ 'a.sql': 'DO 1;\nCREATE TABLE t (\n  a int,,\n);' })}/a.sql`;
    await expect(runScenario(() => {}, { target: bank({ schema }) })).rejects.toEqual(
      errorWith('invalid-value', 'a.sql:3', 'syntax'),
    );
  });

  test('a schema may create its database, in which the migration then runs', async () => {
    const folder = folderWith({
      'a.sql': 'CREATE DATABASE shop; USE shop; CREATE TABLE t (a int);',
      'migrate.cjs': `const db = require('${process.cwd()}/node_modules/mysql2').createConnection(process.env.DATABASE_URL);
          db.query('INSERT INTO t VALUES (7)', () => db.end());`,
    });
    const target = bank({ database: 'shop', schema: `${folder}/a.sql`, migrate: ['node', `${folder}/migrate.cjs`] });
    const scenario = async ({ sql }) => expect(await sql('db', 'SELECT a FROM t')).toEqual([{ a: 7 }]);
    for (const runtime of sampled(['sim', 'process'], 1)) expectValid(await runScenario(scenario, { target, runtime }));
  });

  test.each(['kill', 'lose-unfsynced'])('commits survive a %s', async (fault) => {
    const scenario = async ({ post, prepare, inject, eventually, sql }) => {
      await prepare(() => post('/withdraw'));
      await inject(`${fault} db1`);
      await eventually(async () =>
        expect(await sql('db', 'SELECT balance FROM Accounts')).toEqual([{ balance: 9 }, { balance: 10 }]),
      );
    };
    expectValid(await runScenario(scenario, { nemesis: fault }));
  });

  test('the schedules of Hermitage have the same outcomes in the simulator and in real time', async () => {
    const outcomes = {};
    for (const runtime of ['sim', 'process']) {
      const scenario = async ({ url, signal }) => {
        outcomes[runtime] = await hermitage(url('db'), signal);
      };
      await runScenario(scenario, { runtime, opTimeoutMs: 120_000 });
    }
    expect(Object.values(outcomes.sim).flat()).toHaveLength(56);
    expect(outcomes.sim).toEqual(outcomes.process);
    // Only READ UNCOMMITTED shows an aborted write, and only SERIALIZABLE prevents write skew.
    expect(outcomes.sim.G1a.map((outcome) => outcome.includes('99'))).toEqual([true, false, false, false]);
    expect(outcomes.sim['G2-item'].map((outcome) => outcome.endsWith('[11 21]'))).toEqual([true, true, true, false]);
  });
});
