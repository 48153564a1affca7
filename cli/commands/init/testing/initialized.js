/** Runs init on a small project, and evaluates the generated config without starting anything. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { transformSync } from 'esbuild';
import { expect } from 'vitest';
import { parse } from 'yaml';
import { defineTarget } from '../../../../engine/config/define-server.ts';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { ftestHere } from '../../../testing/here.ts';

export const urls = { db: 'postgres://user:secret@db:5432/shop', redis: 'redis://cache:6379' };
const mysqlUrls = { db: 'mysql://user:secret@db:3306/shop' };

export const initialized = (files, ...flags) => initializedIn(folderWith(files), ...flags);

/** Runs init, and returns its output and the plans for the port 99. */
export async function initializedIn(cwd, ...flags) {
  const { code, stdout, stderr } = await ftestHere(['init', ...flags], { cwd, environment: { VIRTUAL_ENV: '' } });
  expect(code, stderr).toBe(0);
  const read = (name) => readFileSync(join(cwd, name), 'utf8');
  const module = { exports: {} };
  const compiled = transformSync(read('ftest.config.ts'), { loader: 'ts', format: 'cjs' }).code;
  new Function('module', 'require', compiled)(module, () => ({ defineTarget, defineConfig() {}, defineScenario() {} }));
  const { plan, clientPorts, databases, roles, defaultEnvironment } = module.exports.myApp;
  const planOf = (role) =>
    plan({ role, urls: databases.db?.kind.startsWith('m') ? mysqlUrls : urls, ports: { [clientPorts[0]]: 99 } });
  const ownRoles = Object.keys(roles).filter((role) => !(role in databases));
  const { steps } = parse(read('.github/workflows/ftest.yml')).jobs.ftest;
  return {
    ...Object.fromEntries(ownRoles.map((role) => [role, planOf(role).command.join(' ')])),
    environment: { ...defaultEnvironment, ...planOf('app').environment },
    defaultEnvironment,
    migrate: databases.db?.migrate?.join(' '),
    kind: databases.db?.kind,
    schema: databases.db?.schema,
    workflow: steps.map((step) => step.run ?? Object.entries(step.with ?? {}).join(' ')).join('\n'),
    names: readdirSync(cwd),
    stdout,
  };
}

export const packageJson = (fields, ...packages) => ({
  'package.json': JSON.stringify({ ...fields, dependencies: Object.fromEntries(packages.map((name) => [name, '*'])) }),
});
