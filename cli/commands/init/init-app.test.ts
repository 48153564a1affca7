/** dev/docs/commands.long.test.ts runs the generated files, in the tutorial for applications. */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { temporaryFolder } from '../../testing/ftest.ts';
import { ftestHere } from '../../testing/here.ts';

const root = temporaryFolder();

/** Returns a file that init writes for a project that uses pg, by default the config. */
async function configOf(files, { packages = [], scripts = {}, file = 'ftest.config.ts' } = {}) {
  const cwd = mkdtempSync(join(root, 'project-'));
  const dependencies = Object.fromEntries(['pg', ...packages].map((name) => [name, '*']));
  const all = { 'package.json': JSON.stringify({ dependencies, scripts }), 'index.js': '', ...files };
  for (const [name, content] of Object.entries(all)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), content);
  }
  const { code, stderr } = await ftestHere(['init'], { cwd });
  expect(code, stderr).toBe(0);
  return readFileSync(join(cwd, file), 'utf8');
}

test.each([
  [
    { start: 'knex migrate:latest && NODE_ENV=production node -r dotenv/config api/run' },
    'node -r dotenv/config api/run.js',
  ],
  [{ start: 'cd api && nodemon --watch . run.js' }, 'node api/run.js'],
  [{ start: 'node ./bin/www' }, 'node bin/www'],
  [{ start: 'node dist/run.js', dev: 'tsx watch api/typed.ts | pino-pretty' }, 'node_modules/.bin/tsx api/typed.ts'],
  [{ dev: 'nodemon api/typed.ts' }, 'node --import tsx api/typed.ts'],
  [{ dev: 'ts-node-dev --respawn api/typed.ts' }, 'node --require ts-node/register api/typed.ts'],
  [{ start: 'nest start' }, 'node index.js'],
])('reduces %j to its entry point', async (scripts, command) => {
  const config = await configOf(
    { 'api/run.js': '', 'api/typed.ts': '', 'dist/run.js': '', 'bin/www': '' },
    { scripts },
  );
  expect(config).toContain(`const command = ['${command.replaceAll(' ', "', '")}'];`);
});

test.each([
  ['db/schema.sql', {}, "schema: 'db/schema.sql'"],
  ['db/migrations/1.sql', {}, "schema: 'db/migrations'"],
  ['prisma/migrations/1_a/migration.sql', { packages: ['prisma'] }, "schema: 'prisma/migrations'"],
  ['drizzle/0.sql', { packages: ['drizzle-orm'], scripts: { migrate: 'drizzle-kit migrate' } }, "schema: 'drizzle'"],
  ['flyway/sql/V1__base.sql', {}, "schema: 'flyway/sql'"],
  ['migrations/1.js', { packages: ['sequelize-cli'] }, "['sequelize-cli', 'db:migrate']"],
  ['db/knexfile.js', {}, "['knex', 'migrate:latest', '--cwd', 'db', '--knexfile', 'knexfile.js']"],
  ['src/data-source.ts', { packages: ['typeorm'] }, "'migration:run', '--dataSource', 'src/data-source.ts']"],
  ['migrations/1.js', { packages: ['node-pg-migrate'], scripts: { migrate: 'node-pg-migrate' } }, "migrate', 'up']"],
  ['migrations/1.do.sql', { scripts: { 'db:migrate': 'postgrator' } }, "['npm', 'run', 'db:migrate']"],
])('finds the migrations with %s', async (file, manifest, expected) => {
  expect(await configOf({ [file]: '' }, manifest)).toContain(expected);
});

test('takes the start command from a Makefile if nothing else has one', async () => {
  const cwd = mkdtempSync(join(root, 'project-'));
  writeFileSync(join(cwd, 'package.json'), '{ "dependencies": { "pg": "*" } }');
  writeFileSync(join(cwd, 'Makefile'), 'run: base\n\t@node run-server.js\n');
  writeFileSync(join(cwd, 'run-server.js'), '');
  expect((await ftestHere(['init'], { cwd })).stdout).toContain('node run-server.js');
});

test('sets the variables that the program reads, and copies nothing from .env', async () => {
  const files = {
    'index.js': `const { DB_HOST, DB_NAME } = process.env; config.get('QUEUE_REDIS_URL'); process.env.TOKEN; app.listen(81);`,
    '.env.example': 'DB_HOST=localhost\nREGION="eu west" # a comment\nSMTP_HOST=smtp.example.com\n',
    '.env': 'TOKEN=private\n',
    'compose.yml': 'services: { db: { image: postgres } }',
  };
  const config = await configOf(files, { packages: ['ioredis'] });
  expect(config).toEqual(
    mentioning('DB_HOST: db.hostname', 'DB_NAME: db.pathname', 'QUEUE_REDIS_URL: redis.href', "REGION: 'eu west',"),
  );
  expect(config).toEqual(mentioning('port = 81;', "redis: { kind: 'redis' }"));
  expect(config).toContain("SMTP_HOST: 'mail.invalid'");
  expect(config).not.toContain('private');
});

test('selects PostgreSQL, even if the example file selects another database', async () => {
  const config = await configOf({ '.env.example': 'DB_CLIENT=sqlite3\nSQL_DIALECT=mysql\nSQL_HOST=localhost\n' });
  expect(config).toEqual(mentioning("DB_CLIENT: 'pg'", "SQL_DIALECT: 'postgres'", 'SQL_HOST: db.hostname'));
});

test.each([
  [[], 'postgresql'],
  [['ioredis'], 'postgresql redis-server'],
])('the workflow runs the test, and installs only the servers for pg and %j', async (packages, servers) => {
  const workflow = await configOf({}, { packages, file: '.github/workflows/ftest.yml' });
  expect(workflow).toEqual(mentioning(`install -y ${servers}\n`, 'vitest run'));
});

test.each([
  ['{ "exclude": ["dist"] }', '{ "exclude": ["faults.test.ts", "ftest.config.ts", "dist"] }'],
  ['{ "include": ["**/*.ts"], "exclude": ["dist"] }', '"exclude": ["faults.test.ts", "ftest.config.ts", "dist"]'],
  ['{ "include": ["src/**/*"], "exclude": ["dist"] }', '"exclude": ["dist"]'],
  ['{ "compilerOptions": {} }', '{ "compilerOptions": {} }'],
])('keeps its files out of the build of %s', async (tsconfig, expected) => {
  const file = 'tsconfig.build.json';
  expect(await configOf({ [file]: tsconfig }, { file })).toContain(expected);
});

test("leaves the project's own folder store alone", async () => {
  const files = { 'store/models.js': '' };
  expect(await configOf(files, { file: '.gitignore' })).toBe('/ftest-store/\n');
  const workflow = await configOf(files, { file: '.github/workflows/ftest.yml' });
  expect(workflow).toMatch(/--store ftest-store\n.*path: ftest-store\//s);
});
