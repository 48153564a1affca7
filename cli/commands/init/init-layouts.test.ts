/** Projects in which the first file that fits is the wrong one. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { ftestHere } from '../../testing/here.ts';
import { recognizeProject } from './project/project.ts';
import { initialized, packageJson } from './testing/initialized.js';

const django = { 'requirements.txt': 'django\npsycopg', 'manage.py': 'import django' };
const flask = { 'requirements.txt': 'flask\npsycopg', 'wsgi.py': 'app = create_app()' };
const projectOf = (files) => recognizeProject(folderWith(files));

test('a project with a Compose file is an application if Compose is not installed', async () => {
  const cwd = folderWith({ ...flask, 'compose.yml': 'services:\n  web:\n    build: .' });
  const { code, stdout } = await ftestHere(['init'], { cwd, environment: { PATH: cwd } });
  expect([code, stdout]).toEqual([0, expect.stringContaining('races my-app')]);
});

test('Flask does not start a maintenance script', async () => {
  const { environment } = await initialized({ ...flask, 'backup.py': 'app = create_app()' });
  expect(environment.FLASK_APP).toBe('wsgi');
});

test("Django's manifests may be above manage.py", () => {
  const root = folderWith({ 'requirements.txt': django['requirements.txt'], 'site/manage.py': '' });
  const { start, databases, language } = recognizeProject(join(root, 'site'));
  expect(start.command).toContain('runserver');
  expect(databases).toEqual(['PostgreSQL']);
  expect(language.toolchain.install).toContain('-r ../requirements.txt');
});

test.for([
  ['', /test --settings=shop.settings.test$/],
  ['ENGINE = "django.db.backends.sqlite3"', /test$/],
])("Django's settings come from their package, with %j for tests", ([settings, command]) => {
  const { variables, inProcessTests } = projectOf({
    ...django,
    'shop/settings/base.py': '',
    'shop/settings/dev.py': '',
    'shop/settings/test.py': settings,
    'shop/tests.py': 'import django.test\nclient.post("/")',
  });
  expect(variables.get('DJANGO_SETTINGS_MODULE')).toBe('shop.settings.dev');
  expect(inProcessTests).toMatch(command);
});

test("Pydantic's settings may have several base classes", async () => {
  const { environment } = await initialized({
    ...flask,
    'db.py': 'class Db(Base, BaseSettings):\n    postgres_server: str',
  });
  expect(environment.POSTGRES_SERVER).toBe('db');
});

test('a knexfile for SQLite is not run', () => {
  const { migration } = projectOf({
    ...packageJson({}, 'knex', 'pg'),
    'knexfile.js': "module.exports = { client: 'sqlite3' }",
    'src/main.js': 'await knex.migrate.latest()',
  });
  expect(migration).toBe('at start');
});

test.for([
  ['db-migrate -m sql', 'npm run migrate up'],
  ['db-migrate up -m sql', 'npm run migrate'],
])('the script %s runs as %s', ([migrate, command]) => {
  expect(projectOf(packageJson({ scripts: { migrate } }, 'pg')).migration).toEqual({ commands: [command.split(' ')] });
});

test('ES modules run from their build instead of ts-node, on all addresses', async () => {
  const { app, environment } = await initialized({
    ...packageJson({ type: 'module', scripts: { start: 'node dist/server.js', build: 'tsc' } }, 'pg', 'ts-node'),
    'src/server.ts': 'listen(process.env.SHOP_BIND_IP)',
  });
  expect([app, environment.SHOP_BIND_IP]).toEqual(['node dist/server.js', '0.0.0.0']);
});

test("a client's secret gets a placeholder only if its id has a value", async () => {
  const { environment } = await initialized({
    ...flask,
    '.env.example': 'A_CLIENT_ID=1\nA_CLIENT_SECRET=\nB_CLIENT_SECRET=',
  });
  expect(Object.keys(environment).filter((name) => name.endsWith('SECRET'))).toEqual(['A_CLIENT_SECRET']);
});

test('the server may be in any Dockerfile, and its tests may send through a shared module', () => {
  const { start, port, inProcessTests } = projectOf({
    ...packageJson({ scripts: { test: 'node --test' } }, 'pg'),
    'docker/proxy/Dockerfile': 'EXPOSE 80\nCMD nginx',
    'docker/web/Dockerfile': 'EXPOSE 7100\nCMD node lib/boot.js',
    'lib/boot.js': 'app.listen(port)',
    'test/client.js': "fetch('http://localhost:' + port)",
    'test/a.test.js': "require('../lib/boot'); require('./client')",
  });
  expect([start.command, port, inProcessTests]).toEqual([['node', 'lib/boot.js'], 7100, 'npm test']);
});
