/** A service with a MySQL or MariaDB database. FTEST_MYSQL_DIR selects an installation of MySQL for all of its tests. */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { defineScenario, defineTarget, run } from '../../../../../index.ts';
import { findProgram } from '../../../../../runtime/installed.ts';
import { hasSupervisor } from '../../../../../runtime/sim/linux/testing/machines.ts';

const beside = (name) => fileURLToPath(new URL(name, import.meta.url));

const programDir = process.env.FTEST_MYSQL_DIR;

export const hasServer =
  programDir !== undefined || findProgram('mariadbd') !== undefined || existsSync('/usr/sbin/mariadbd');
export const canSimulate = hasServer && hasSupervisor;

export const installedMysql = { kind: programDir ? 'mysql' : 'mariadb', programDir };

export const bank = (fields = {}, plan = {}) =>
  defineTarget({
    name: 'bank',
    roles: { app: { nodes: 1 } },
    databases: { db: { ...installedMysql, schema: beside('schema.sql'), ...fields } },
    clientPorts: [3000],
    plan: ({ ports, urls }) => ({
      command: ['node', beside('server.mjs')],
      environment: { PORT: String(ports[3000]), DATABASE_URL: urls.db },
      ...plan,
    }),
  });

/** The scenario also gets `post`, which sends a request to the service. */
export const workloadOf = (scenario) =>
  defineScenario('steps', (context) =>
    scenario({ ...context, post: (path) => fetch(context.url('app', path), { method: 'POST' }) }),
  );

export const runScenario = async (scenario, options = {}) =>
  (await run({ target: bank(), workload: workloadOf(scenario), runtime: 'sim', seed: 1, ...options })).results;
