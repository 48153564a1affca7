/** Tests what init recognizes in each language. It evaluates the generated config, but starts nothing. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { ftestHere, rejection } from '../../testing/here.ts';
import { initialized, packageJson, urls } from './testing/initialized.js';

const django = {
  'requirements.txt': 'Django==5.2\npsycopg[binary]\ncelery[redis]>=5\ngunicorn\npytest # for CI\n# mysqlclient\n',
  'manage.py': "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')",
  'shop/celery.py': "app = Celery('shop')",
  'shop/settings.py': "os.environ['DB_HOST']; env.list('ALLOWED_HOSTS'); os.getenv('BROKER', 'redis://localhost')",
};

test.each([
  [
    'Next.js with pnpm',
    {
      ...packageJson(
        {
          packageManager: 'pnpm@10.0.0',
          engines: { node: '>=24' },
          scripts: { start: 'next start -p 4000', build: 'next build' },
        },
        'next',
        'postgres',
      ),
      'src/index.ts': '',
    },
    {
      app: 'node_modules/.bin/next start --hostname 0.0.0.0 --port 99',
      workflow: mentioning('node-version,24', 'pnpm install\npnpm run build\npnpm exec vitest'),
    },
  ],
  [
    'Bun',
    {
      ...packageJson({ scripts: { start: 'bun run --hot index.ts' } }, 'pg'),
      'index.ts': '',
      'schema.sql': '',
      'seed.sql': '',
    },
    { app: 'bun run index.ts', schema: ['schema.sql', 'seed.sql'] },
  ],
  [
    'NestJS',
    {
      ...packageJson(
        { scripts: { start: 'nest start', seed: 'ts-node seed.ts', 'test:e2e': 'jest' } },
        '@nestjs/core',
        'typeorm',
        'ts-node',
        'pg',
      ),
      'src/main.ts': '',
      'src/data-source.ts': '',
      'test/users.e2e-spec.ts': "import request from 'supertest'; request('http://localhost:3000')",
    },
    {
      app: 'node --require ts-node/register src/main.ts',
      migrate: expect.stringMatching(/^sh -c node_modules\/.bin\/typeorm.* && npm run seed$/),
      stdout: mentioning("races my-app --test 'npm run test:e2e'"),
    },
  ],
  [
    'Django beside a front end',
    {
      ...django,
      ...packageJson({}, 'react'),
      'index.js': '',
      '.python-version': '3.10\n',
      'tests/test_api.py': "import os, requests\nURL = os.environ['FTEST_URL']",
      'tests/test_mail.py': "import requests\nfrom unittest import mock\nURL = 'http://localhost:8000'",
    },
    {
      app: '.venv/bin/python manage.py runserver --noreload 0.0.0.0:99',
      worker: mentioning('.venv/bin/celery -A shop.celery worker'),
      migrate: '.venv/bin/python manage.py migrate',
      environment: { DB_HOST: 'db', BROKER: urls.redis, ALLOWED_HOSTS: '*', DJANGO_SETTINGS_MODULE: 'shop.settings' },
      names: expect.not.arrayContaining(['faults.test.ts']),
      workflow: mentioning(
        'python-version,3.10',
        'pip install -r requirements.txt',
        'pytest tests/test_api.py artifact',
      ),
      stdout: expect.not.stringMatching(/vitest|package\.json|MySQL/i),
    },
  ],
  [
    'a Procfile',
    {
      ...django,
      Procfile:
        'web: python manage.py migrate --noinput && gunicorn -b :80 --reload shop.wsgi 2>&1\nmail_worker: celery -A shop worker',
    },
    {
      app: '.venv/bin/gunicorn shop.wsgi --bind 0.0.0.0:99',
      'mail-worker': '.venv/bin/celery -A shop worker',
      migrate: '.venv/bin/python manage.py migrate --noinput',
    },
  ],
  [
    "a Dockerfile's entrypoint script",
    {
      ...django,
      Dockerfile: 'ENTRYPOINT ["/boot.sh"]',
      'docker/boot.sh': `#!/bin/sh\n# Don't wait\nexec gunicorn \\\n -w \${N:-3} shop.wsgi\n`,
    },
    { app: '.venv/bin/gunicorn -w 3 shop.wsgi --bind 0.0.0.0:99' },
  ],
  [
    'FastAPI with uv',
    {
      'pyproject.toml': '[project]\ndependencies = ["fastapi[standard]", "asyncpg>=0.30", "alembic"]',
      'uv.lock': '',
      'alembic.ini': '',
      'api/main.py': 'class Settings(BaseSettings):\n    secret_key: str\napp = FastAPI()',
      '.env.example': 'STORE=postgresql+asyncpg://localhost/a',
    },
    {
      app: '.venv/bin/python -m uvicorn api.main:app --host 0.0.0.0 --port 99',
      migrate: '.venv/bin/alembic upgrade head',
      environment: { STORE: 'postgresql+asyncpg://user:secret@db:5432/shop', SECRET_KEY: expect.any(String) },
      workflow: mentioning('uv sync'),
    },
  ],
  [
    'Go',
    {
      'go.mod': 'module example.com/shop/v2\nrequire (\n\tgithub.com/jackc/pgx/v5 v5.7.0\n)',
      'cmd/api/main.go': 'func main() { os.Getenv("LISTEN_ADDR"); os.Getenv("DB_SOURCE") }',
      'cmd/worker/main.go': 'func main() {}',
      'migrations/1_a.up.sql': '',
      Dockerfile: 'RUN go build -o /out/service ./cmd/api\nCMD ["/service", "serve"]',
    },
    {
      app: 'ftest-bin/api serve',
      worker: 'ftest-bin/worker',
      schema: 'migrations',
      environment: { LISTEN_ADDR: '0.0.0.0:99', DB_SOURCE: urls.db },
      workflow: mentioning('go build -o ftest-bin/ ./cmd/api ./cmd/worker'),
    },
  ],
  [
    'Rails',
    {
      Gemfile: "ruby '3.3.1'\ngem 'rails'\ngem 'pg'\ngem 'sidekiq'",
      'db/seeds.rb': '',
      'test/hook_test.rb': "require 'test_helper'; Net::HTTP.get('http://localhost:1')",
    },
    {
      app: 'bundle exec rails server --binding 0.0.0.0 --port 99',
      worker: 'bundle exec sidekiq',
      migrate: 'sh -c bundle exec rails db:migrate && bundle exec rails db:seed',
      environment: { DATABASE_URL: urls.db, REDIS_URL: urls.redis },
      workflow: mentioning('ruby-version,3.3.1'),
      stdout: expect.not.stringContaining('--test'),
    },
  ],
  [
    'Spring Boot',
    {
      'pom.xml': `<parent><artifactId>spring-boot-starter-parent</artifactId><version>3</version></parent>
        <artifactId>shop</artifactId><version>1</version><java.version>17</java.version>
        <dependencies><artifactId>postgresql</artifactId><artifactId>flyway-core</artifactId></dependencies>`,
      'src/main/resources/db/migration/V1__a.sql': '',
    },
    {
      app: 'java -jar target/shop-1.jar',
      schema: undefined,
      environment: { SERVER_PORT: '99', SPRING_DATASOURCE_URL: 'jdbc:postgresql://db:5432/shop' },
      workflow: mentioning('java-version,17', 'mvn -B -DskipTests package'),
    },
  ],
  [
    'Laravel',
    {
      'composer.json': '{ "require": { "php": "^8.2", "laravel/framework": "*" } }',
      artisan: '',
      'public/index.php': '',
      'config/database.php': "env('DB_CONNECTION', 'sqlite'); 'pgsql' => env('DB_DATABASE')",
    },
    {
      app: 'php -S 0.0.0.0:99 -t public',
      migrate: 'php artisan migrate --force',
      environment: { DB_CONNECTION: 'pgsql', DB_DATABASE: 'shop', PHP_CLI_SERVER_WORKERS: '4' },
    },
  ],
  [
    'Next.js with Auth.js, which requires TLS for its database',
    {
      ...packageJson({}, 'next', 'next-auth', 'postgres'),
      'app/db.ts': "// Not sslmode=verify-full\npostgres(process.env.POSTGRES_URL + '?sslmode=require');",
    },
    { environment: { AUTH_TRUST_HOST: 'true' }, stdout: mentioning('asks for TLS at app/db.ts:2, but') },
  ],
  [
    'MikroORM, which migrates at the start',
    {
      ...packageJson({}, '@mikro-orm/core', '@mikro-orm/migrations', '@mikro-orm/postgresql'),
      'src/main.ts': 'await orm.migrator.up();',
    },
    {
      environment: { MIKRO_ORM_HOST: 'db', MIKRO_ORM_PORT: '5432', MIKRO_ORM_DB_NAME: 'shop' },
      stdout: mentioning('left to the application'),
    },
  ],
  [
    "a list in Pydantic's settings",
    {
      'requirements.txt': 'fastapi\nasyncpg',
      'main.py': 'class Settings(BaseSettings):\n    allowed_hosts: List[str] = []\napp = FastAPI()',
    },
    { environment: { ALLOWED_HOSTS: '["*"]' } },
  ],
  [
    "a database that only Heroku's app.json declares",
    { 'requirements.txt': 'flask', 'app.json': '{ "addons": [{ "plan": "heroku-postgresql:mini" }] }' },
    { kind: 'postgres', environment: { DATABASE_URL: 'postgresql://user:secret@db:5432/shop' } },
  ],
  [
    "a Go program's flag for migrations",
    {
      'go.mod': 'module shop\nrequire github.com/lib/pq v1.10.0',
      'main.go': 'func main() { flag.BoolVar(&migrates, "migrate", false, "") }',
    },
    { migrate: 'ftest-bin/shop -migrate' },
  ],
])('recognizes %s', async (_, files, expected) => {
  expect(await initialized(files)).toMatchObject(expected);
});

test('takes commands and settings from a Compose file, but no credentials', async () => {
  const compose = `services:
  web: { build: ., command: 'python manage.py runserver 8000', environment: [MODE=fast, API_KEY=private, 'HOOK=https://a/private'] }
  empty:`;
  const { app, environment } = await initialized({ ...django, 'compose.yml': compose }, '--kind', 'app');
  expect([app, environment.MODE]).toEqual(['.venv/bin/python manage.py runserver --noreload 0.0.0.0:99', 'fast']);
  expect(JSON.stringify(environment)).not.toContain('private');
});

test('tolerates invalid declarations, and scripts that call each other', async () => {
  const scripts = { start: 'npm run dev', dev: 'npm start', worker: 1 };
  const files = { ...packageJson({ scripts }, 'pg'), 'app.js': '', 'compose.yml': '{[', Dockerfile: 'CMD ["a' };
  expect((await initialized(files)).app).toBe('node app.js');
});

test.each([
  [
    'Node.js',
    {
      ...packageJson({}, 'mysql2'),
      'app.js': 'process.env.MYSQL_HOST; process.env.MYSQL_DATABASE; process.env.DB_CLIENT',
      'migrations/mysql/1.sql': '',
      'migrations/postgres/1.sql': '',
    },
    { schema: 'migrations/mysql', environment: { MYSQL_HOST: 'db', MYSQL_DATABASE: 'shop', DB_CLIENT: 'mysql2' } },
  ],
  [
    'Laravel',
    {
      'composer.json': '{ "require": { "laravel/framework": "*" } }',
      artisan: '',
      'public/index.php': '',
      '.env.example': 'DB_CONNECTION=mariadb\nDB_HOST=127.0.0.1\nDB_PASSWORD=',
    },
    {
      kind: 'mariadb',
      environment: { DB_CONNECTION: 'mysql', DB_HOST: 'db', DB_PASSWORD: 'secret' },
      workflow: mentioning('mariadb-server', 'pdo_mysql'),
    },
  ],
  [
    'Go',
    { 'go.mod': 'module a\nrequire github.com/go-sql-driver/mysql v1.9.0', 'main.go': 'package main\nfunc main() {}' },
    { environment: { DATABASE_URL: 'user:secret@tcp(db:3306)/shop?parseTime=true' } },
  ],
  [
    'PHP without index.php',
    {
      'composer.json': '{ "require": { "ext-pdo_mysql": "*" } }',
      'api.php': "$_GET['id']; // A DSN may also start with pgsql:",
      'config-sample.php': "define('MY_DB_HOST', 'localhost'); define('MY_DB_TABLE_URL', 'url');",
    },
    {
      app: 'php -S 0.0.0.0:99 -t .',
      environment: expect.toSatisfy((each) => each.MY_DB_HOST === 'db' && !('MY_DB_TABLE_URL' in each)),
      workflow: mentioning('pdo_mysql'),
    },
  ],
])('declares MySQL or MariaDB for %s', async (_, files, expected) => {
  expect(await initialized(files)).toMatchObject({ kind: 'mysql', ...expected });
});

test("names a workspace's application, and finds its programs in the folder above", async () => {
  const root = folderWith({
    ...packageJson({ workspaces: ['api', 'site'] }),
    'node_modules/.bin/sequelize-cli': '',
    'api/package.json': packageJson({}, 'pg', 'sequelize-cli')['package.json'],
    'api/index.js': '',
    'api/migrations/1.js': '',
    'site/package.json': '{}',
    'site/index.js': '',
  });
  const { stderr } = await ftestHere(['init', '--check'], { cwd: root });
  expect(stderr).toContain('folder of an application: api\n');
  const cwd = join(root, 'api');
  await ftestHere(['init'], { cwd });
  expect(readFileSync(join(cwd, 'ftest.config.ts'), 'utf8')).toContain(
    "migrate: ['../node_modules/.bin/sequelize-cli',",
  );
});

test('says that MongoDB is not supported, and does not suggest races', async () => {
  const { stdout } = await initialized({ ...packageJson({}, 'mongodb'), 'app.js': '' });
  expect(stdout).toContain('MongoDB, which is not yet a kind in databases');
  expect(stdout).not.toContain('races my-app');
});

test('says that it does not recognize a project, and then writes nothing with --check', async () => {
  const cwd = folderWith({ 'Cargo.toml': '' });
  expect(await ftestHere(['init', '--check'], { cwd })).toMatchObject(rejection('missing-value', 'did not recognize'));
  expect(readdirSync(cwd)).toEqual(['Cargo.toml']);
  expect(await ftestHere(['init'], { cwd })).toMatchObject({ code: 0, stderr: mentioning('did not recognize') });
});

test.each([
  ['sqlite', 'postgres'],
  ['django.db.backends.sqlite3', 'django.db.backends.postgresql'],
])('an engine whose default is %s becomes %s', async (given, expected) => {
  const settings = `os.environ['DB_HOST']; os.getenv('SHOP_DB_ENGINE', '${given}')`;
  const { environment } = await initialized({ ...django, 'shop/settings.py': settings });
  expect(environment.SHOP_DB_ENGINE).toBe(expected);
});

test.each(['True', 'False'])(
  "Django's DEBUG is %s if that is its default, and an example turns it off",
  async (value) => {
    const files = { 'shop/settings.py': `DEBUG = envbool("DEBUG", "${value}")`, 'docker/.env.example': 'DEBUG=False' };
    expect((await initialized({ ...django, ...files })).environment.DEBUG).toBe(value);
  },
);
