import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { isThorough, sampled } from '../../dev/testing/cases.ts';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { canSimulate as canSimulateMysql, installedMysql } from '../../targets/real/databases/mysql/testing/target.ts';
import { canSimulate, folderWith, untilFindings } from '../../targets/real/databases/testing/target.ts';
import { formatFindingFile, readFindingFile } from './finding-file.ts';
import { checkAfterInsert, mysqlCases, noticingCases, postgresCases } from './testing/statements/cases.ts';

const server = fileURLToPath(new URL('testing/statements/server.mjs', import.meta.url));

const tables = `CREATE TABLE @t (id serial PRIMARY KEY, n int); INSERT INTO @t (n) VALUES (0);
  CREATE TABLE @log (id serial PRIMARY KEY, n int);\n`;

function search(database, cases, options = {}) {
  const routes = {};
  let schema = '';
  for (const [name, each] of Object.entries(cases)) {
    const named = (sql) => sql.replace(/@(t|log|f)\b/g, `${name}_$1`);
    schema += named(`${tables}${each.schema ?? ''}\n`);
    routes[`/${name}`] = [each.sql].flat().map(named);
    if (each.rival) routes[`/${name}/rival`] = [named(each.rival)];
  }
  const store = folderWith({ 'schema.sql': schema });
  const target = defineTarget({
    name: 'statements',
    roles: { app: { nodes: 1 } },
    databases: { db: { ...database, schema: `${store}/schema.sql` } },
    clientPorts: [3000],
    plan: ({ ports, urls }) => ({
      command: ['node', server],
      environment: { PORT: String(ports[3000]), DATABASE_URL: urls.db, ROUTES: JSON.stringify(routes) },
    }),
  });
  const workload = defineScenario('all', async ({ url }) => {
    for (const path of Object.keys(routes))
      expect((await fetch(url('app', path), { method: 'POST' })).status, path).toBe(200);
  });
  return races({ target, workload, seed: 1, store, report: false, workers: 1, ...options });
}

const caseOf = ({ requests }) => requests[0].split('/')[1];

describe.each([
  { database: { kind: 'postgres' }, canRun: canSimulate, ...postgresCases, noticing: noticingCases.postgres },
  {
    database: installedMysql,
    canRun: canSimulateMysql,
    correct: mysqlCases.correct,
    racy: { ...mysqlCases.racy, ...(installedMysql.kind === 'mariadb' && { late_check: checkAfterInsert }) },
    noticing: noticingCases.mysql,
  },
])('inside the statements of $database.kind', ({ database, canRun, racy, correct, noticing }) => {
  const variants = Object.entries(racy).filter(([, { isVariant }]) => isVariant);
  const cases = [...Object.entries(racy).filter(([, { isVariant }]) => !isVariant), ...sampled(variants, 1)];
  const correctCases = Object.fromEntries(sampled(Object.entries(correct), 3));

  test.runIf(canRun)('each race is found and explained', { timeout: 900_000 }, async () => {
    const limits = isThorough ? {} : { stages: 1, ...untilFindings(cases.length) };
    const { findings } = await search(database, Object.fromEntries(cases), { forMs: 900_000, ...limits });
    const explained = findings.filter(
      ({ kind, order, cause }) => kind === 'state' && order.holds[0].isInside && cause.isConfirmed,
    );
    expect(explained.map(caseOf).sort()).toEqual(cases.map(([name]) => name).sort());
    expect(explained.flatMap(({ steps }) => steps).filter(({ waitedForLock }) => waitedForLock)).toEqual([]);
  });

  test.runIf(canRun)('correct statements pass, with one order each', async () => {
    const { pairs } = await search(database, correctCases);
    expect(pairs.map((pair) => [caseOf(pair), pair.status, pair.orders])).toEqual(
      Object.keys(correctCases).map((name) => [name, 'passed', 1]),
    );
  });

  test.runIf(canRun)('a statement that could notice the barrier is not tested', async () => {
    expect(await search(database, { noticing })).toMatchObject({ findings: [], pairs: [{ status: 'not-tested' }] });
  });

  const runsProcesses = canRun && (isThorough || database.kind === 'postgres');

  test.runIf(runsProcesses)('real processes race too, and the finding file keeps the order', async () => {
    const { findings } = await search(
      database,
      { function: racy.function },
      { runtime: 'process', ...untilFindings(1) },
    );
    expect(findings).toMatchObject([{ kind: 'state', order: { holds: [{ isInside: true }, {}] } }]);
    const file = `${folderWith({})}/finding.yaml`;
    writeFileSync(file, formatFindingFile('statements', {}, findings[0]));
    expect(readFindingFile(file).race.order).toEqual(findings[0].order);
  });
});

test.runIf(canSimulateMysql && installedMysql.kind === 'mariadb')(
  "a timeout at ftest's barrier is not a finding",
  async () => {
    const impatient = { sql: 'SET innodb_lock_wait_timeout = 0; INSERT INTO @log (n) VALUES (1)' };
    expect(await search(installedMysql, { impatient })).toMatchObject({ findings: [] });
  },
);
