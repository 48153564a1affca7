import { expect, test } from 'vitest';
import { errorWith } from '../../../dev/testing/error-with.ts';
import { defineTarget } from '../../../engine/config/define-server.ts';
import { plansOf } from '../../../harness/systems/validate-target.ts';
import { inputsHashOf } from './inputs.ts';
import { both, folderWith, targetWith } from './testing/target.ts';

const db = (fields) => ({ db: { kind: 'postgres', ...fields } });

test.for([
  [[], 'invalid-definition', 'databases'],
  [{ db: 'postgres' }, 'invalid-definition', 'kind'],
  [{ db: null }, 'invalid-definition', 'kind'],
  [{ db: { kind: 'oracle' } }, 'invalid-definition', 'oracle'],
  [{ db: { kind: 'mysql', settings: { bind_address: '::' } } }, 'unsupported', 'bind_address'],
  [{ db: { kind: 'mariadb', database: 'a/b' } }, 'invalid-definition', 'a/b'],
  [db({ shema: 'a.sql' }), 'invalid-definition', 'schema'],
  [db({ constructor: 1 }), 'invalid-definition', 'constructor'],
  [db({ migrate: 'npm run migrate' }), 'invalid-definition', 'migrate'],
  [db({ inputs: [] }), 'invalid-definition', 'inputs'],
  [db({ settings: { a: {} } }), 'invalid-definition', 'settings'],
  [db({ settings: ['fsync=off'] }), 'invalid-definition', 'settings'],
  [db({ settings: { Port: 1 } }), 'unsupported', 'Port'],
  [{ cache: { kind: 'redis', schema: 'a.sql' } }, 'invalid-definition', 'schema'],
  [{ cache: { kind: 'redis', settings: { 'io-threads': 2 } } }, 'unsupported', 'io-threads'],
  [{ app: { kind: 'redis' } }, 'invalid-definition', 'app'],
])('%j is refused', ([databases, code, name]) => {
  expect(() => targetWith(databases)).toThrow(errorWith(code, name));
});

test('each database is a role without clients, even after a second expansion', () => {
  const target = targetWith(both);
  const roles = { app: { nodes: 2 }, db: { nodes: 1, clients: false }, cache: { nodes: 1, clients: false } };
  expect(target.roles).toMatchObject(roles);
  expect(defineTarget(target).roles).toEqual(target.roles);
});

test("on the machine's own network, the servers listen only on loopback", () => {
  const plans = new Map(plansOf(targetWith(both), { nodes: 1, options: {} }, { folder: '/tmp/n1' }));
  expect(plans.get('db1').entrypoint.join(' ')).toContain('listen_addresses=127.0.0.1');
  expect(plans.get('cache1').entrypoint.join(' ')).toContain('--bind 127.0.0.1');
});

test.for([
  ['migrations/1.sql', true],
  ['prisma/schema.prisma', true],
  ['knexfile.js', true],
  ['drizzle/meta/_journal.json', true],
  ['package-lock.json', true],
  ['README.md', false],
  ['node_modules/pg/index.js', false],
  ['store/run/results.js', false],
  ['db/latest/1.SQL', true],
  ['scripts/migrate.sh', true],
])('by default, whether %s is an input of migrate is %s', ([name, isInput], { onTestFinished }) => {
  const home = process.cwd();
  const folder = folderWith({ 'store/latest/test.json': '' });
  process.chdir(folder);
  onTestFinished(() => process.chdir(home));
  const hash = () => inputsHashOf({ kind: 'postgres', migrate: ['true'] });
  const before = hash();
  folderWith({ [name]: 'text' }, folder);
  expect(hash() !== before).toBe(isInput);
});

test('a file that migrate names is an input, even if inputs does not list it', () => {
  const folder = folderWith({ 'run.sh': 'a' });
  const db = { kind: 'postgres', migrate: ['sh', `${folder}/run.sh`], inputs: [folderWith({})] };
  const before = inputsHashOf(db);
  folderWith({ 'run.sh': 'bb' }, folder);
  expect(inputsHashOf(db)).not.toBe(before);
});
