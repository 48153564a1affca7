/**
 * Everything that `init` knows about frameworks, servers, queues, migration tools, and database clients. If several
 * entries answer the same question, the first one is used.
 */
import { posix } from 'node:path';
import { serverSettingsOf } from './django-settings.ts';
import type { ProjectFiles } from './files.ts';
import type { LanguageName } from './language.ts';
import { pythonObjectOf } from './languages/python.ts';
import { canRunAsProduction } from './rails-environment.ts';
import type { Command } from './shell-commands.ts';
import { springProfilesFor } from './spring-profiles.ts';
import { type SqlServer, sqlServers } from './sql-servers.ts';

const { basename, dirname } = posix;

export type DatabaseName = 'PostgreSQL' | 'Redis' | 'MySQL' | 'MongoDB' | 'SQLite';

/** The source of a database's tables. */
export type Migration = { readonly schema: string } | { readonly command: Command } | 'at start';

/** Returns undefined if the project does not use that part of the framework. */
type Finder<Answer> = (files: ProjectFiles, server?: SqlServer) => Answer | undefined;

/** Commands are written as a user would type them. Except in Node.js, the language then adapts them to the checkout. */
export interface Framework {
  /** Matches the dependencies that make the entry apply. */
  readonly dependency: RegExp;
  /** The name that the summary shows. */
  readonly name?: string;
  readonly database?: DatabaseName;
  readonly start?: Finder<Command>;
  readonly worker?: Finder<Command>;
  readonly migration?: Finder<Migration>;
  /** Whether a migration command that the project declares is preferred to `migration`. Default: true. */
  readonly prefersDeclared?: false;
  readonly seed?: Finder<Command>;
  /** Variables with values like those of an example file, which they override. An empty value only names the variable. */
  readonly variables?: Finder<Readonly<Record<string, string>>>;
  /** A sentence about how to make the framework read the database's address from those variables. */
  readonly addressHint?: string;
  /** The arguments that make a matching command listen on all addresses, and on ftest's port. */
  readonly listen?: readonly [command: RegExp, ...args: string[]];
}

/** Applies `use` to a value that was found. */
const ifFound = <Value, Result>(value: Value | undefined, use: (value: Value) => Result): Result | undefined =>
  value === undefined ? undefined : use(value);

/** Returns the command if the project has a matching file. */
const commandIf =
  (path: RegExp, ...command: Command): Finder<Command> =>
  (files) =>
    ifFound(files.find(path), () => command);

const migrationIf =
  (path: RegExp, ...command: Command): Finder<Migration> =>
  (files) =>
    ifFound(files.find(path), () => ({ command }));

/** Returns the folder of SQL migrations, or its subfolder for the server. */
export function sqlMigrationsOf(files: ProjectFiles, { names, rivals } = sqlServers.postgres): string | undefined {
  const pattern = new RegExp(
    `^(?!.*(?:${rivals}|sqlite|clickhouse))((?:.*/)?(?:migrations?|drizzle)(?:/(?:${names}))?)/.*\\.sql$`,
  );
  return files.find(pattern)?.replace(pattern, '$1');
}

const manage = (files: ProjectFiles, ...args: Command): Command | undefined =>
  ifFound(files.find(/(?:^|\/)manage\.py$/), (path) => ['python', path, ...args]);

/** A file that can select only SQLite would migrate the developer's own database instead of the target's. */
function knexfileOf(files: ProjectFiles): string | undefined {
  const isOnlySqlite = (text: string): boolean => /sqlite/.test(text) && !/\b(?:pg|env)\b|postgres|mysql/.test(text);
  return files.matching(/\bknexfile\.[cm]?[jt]s$/).find((path) => !isOnlySqlite(files.text(path)));
}

const anyAddress = '0.0.0.0:$PORT';
const hostAndPort = ['--host', '0.0.0.0', '--port', '$PORT'];
const always = /^/;
const debugByDefault = /^DEBUG *=.*['"]DEBUG['"], *(?:default=)?['"]?True\b/m;

export const frameworks: Readonly<Record<LanguageName, readonly Framework[]>> = {
  'Node.js': [
    {
      dependency: /^next$/,
      name: 'Next.js',
      start: () => ['node_modules/.bin/next', 'start'],
      listen: [/\/next start/, '--hostname', '0.0.0.0', '--port', '$PORT'],
      variables: () => ({ NODE_ENV: 'production', NEXT_TELEMETRY_DISABLED: '1' }),
    },
    // In production, Auth.js rejects a request for a host that it does not know.
    { dependency: /^(?:next-auth|@auth\/.*)$/, variables: () => ({ AUTH_TRUST_HOST: 'true', AUTH_SECRET: '' }) },
    { dependency: /^nuxt$/, name: 'Nuxt', start: () => ['node', '.output/server/index.mjs'] },
    { dependency: /^@sveltejs\/adapter-node$/, name: 'SvelteKit', start: () => ['node', 'build/index.js'] },
    { dependency: /^@nestjs\/core$/, name: 'NestJS' },
    {
      dependency: /^@strapi\/strapi$/,
      name: 'Strapi',
      start: () => ['node_modules/.bin/strapi', 'start'],
      migration: () => 'at start',
      variables: (_, server = sqlServers.postgres) => ({
        STRAPI_TELEMETRY_DISABLED: 'true',
        DATABASE_CLIENT: server.scheme,
      }),
    },
    {
      dependency: /^(?:prisma|@prisma\/client|drizzle-orm)$/,
      // Their migrations are plain SQL, and Prisma's own command would download an engine.
      migration: (files, server) => ifFound(sqlMigrationsOf(files, server), (schema) => ({ schema })),
      prefersDeclared: false,
    },
    {
      dependency: always,
      migration: (files) =>
        ifFound(knexfileOf(files), (path) => ({
          command: ['knex', 'migrate:latest', '--cwd', dirname(path), '--knexfile', basename(path)],
        })),
      prefersDeclared: false,
    },
    {
      dependency: /^knex$/,
      migration: (files) =>
        ifFound(files.find(/^src\/.*\.[jt]s$/, /\.migrate\.(?:latest|up)\(/), () => 'at start' as const),
    },
    {
      dependency: /^typeorm$/,
      migration: (files) =>
        ifFound(files.find(/\b(?:data-?source|ormconfig)\.[cm]?[jt]s$/i), (path) => ({
          command: [
            path.endsWith('ts') ? 'typeorm-ts-node-commonjs' : 'typeorm',
            'migration:run',
            '--dataSource',
            path,
          ],
        })),
      prefersDeclared: false,
    },
    {
      dependency: /^@mikro-orm\/core$/,
      variables: () => ({
        MIKRO_ORM_HOST: '',
        MIKRO_ORM_PORT: '',
        MIKRO_ORM_USER: '',
        MIKRO_ORM_PASSWORD: '',
        MIKRO_ORM_DB_NAME: '',
      }),
      addressHint: 'MikroORM does so itself, but from version 7 on only with preferEnvVars: true in its config.',
    },
    {
      dependency: /^@mikro-orm\/migrations$/,
      migration: (files) =>
        ifFound(files.find(/^src\/.*\.[jt]s$/, /(?:migrator|getMigrator\(\))\.up\(/), () => 'at start' as const),
    },
    { dependency: /^node-pg-migrate$/, migration: () => ({ command: ['node-pg-migrate', 'up'] }) },
    { dependency: /^sequelize-cli$/, migration: migrationIf(/\bmigrations\/.*js$/, 'sequelize-cli', 'db:migrate') },
    { dependency: /^drizzle-kit$/, migration: () => ({ command: ['drizzle-kit', 'push'] }) },
    {
      dependency: /^(?:pg(?:-promise|-boss)?|(?:@fastify\/|@mikro-orm\/)?postgres(?:ql)?|slonik|@prisma\/adapter-pg)$/,
      database: 'PostgreSQL',
    },
    { dependency: /^(?:(?:io|@fastify\/)?redis|iovalkey|bull(?:mq)?|bee-queue)$/, database: 'Redis' },
    { dependency: /^(?:(?:@fastify\/|@mikro-orm\/)?(?:mysql2?|mariadb)|@prisma\/adapter-mariadb)$/, database: 'MySQL' },
    { dependency: /^mongo(?:db|ose)$/, database: 'MongoDB' },
    { dependency: /^(?:better-)?sqlite3?$/, database: 'SQLite' },
  ],

  Python: [
    {
      dependency: /^django$/,
      name: 'Django',
      start: (files) => manage(files, 'runserver'),
      listen: [/ runserver\b/, '--noreload', anyAddress],
      migration: (files) => ifFound(manage(files, 'migrate'), (command) => ({ command })),
      // Other servers and workers do not run manage.py, which sets this variable.
      variables: (files) =>
        ifFound(serverSettingsOf(files), (module) => ({
          DJANGO_SETTINGS_MODULE: module,
        })),
    },
    {
      // An example file is often for production, whose pages need assets that a checkout has not built.
      dependency: /^django$/,
      variables: (files) => ifFound(files.find(/settings\b.*\.py$/, debugByDefault), () => ({ DEBUG: 'True' })),
    },
    {
      dependency: /^fastapi$/,
      name: 'FastAPI',
      start: (files) =>
        ifFound(pythonObjectOf(files, 'FastAPI'), ({ module, name }) => [
          ...['python', '-m', 'uvicorn'],
          ...(name === undefined ? ['--factory', `${module}:create_app`] : [`${module}:${name}`]),
        ]),
    },
    {
      dependency: /^flask$/,
      name: 'Flask',
      start: () => ['flask', 'run'],
      variables: (files) => ifFound(pythonObjectOf(files, 'Flask'), ({ module }) => ({ FLASK_APP: module })),
    },
    {
      // Pydantic reads a list as JSON.
      dependency: /^(?:fastapi|pydantic.*)$/,
      variables: (files) =>
        ifFound(files.find(/\.py$/, /^ {4}allowed_hosts: *list\b/im), () => ({ ALLOWED_HOSTS: '["*"]' })),
    },
    { dependency: always, listen: [/\b(?:gunicorn|hypercorn)\b/, '--bind', anyAddress] },
    { dependency: always, listen: [/\b(?:uvicorn|granian|(?:flask|fastapi) .*\b(?:run|dev))\b/, ...hostAndPort] },
    { dependency: /^daphne$/, listen: [/\bdaphne\b/, '--bind', '0.0.0.0', '--port', '$PORT'] },
    {
      dependency: /^celery$/,
      name: 'Celery',
      worker: (files) =>
        ifFound(pythonObjectOf(files, 'Celery'), ({ module }) => [
          'celery',
          '-A',
          module,
          'worker',
          '--loglevel',
          'info',
        ]),
    },
    { dependency: /^django-rq$/, worker: (files) => manage(files, 'rqworker') },
    { dependency: /^rq$/, variables: () => ({ RQ_REDIS_URL: '' }) },
    { dependency: /^flask-migrate$/, migration: migrationIf(/^migrations\/env\.py$/, 'flask', 'db', 'upgrade') },
    { dependency: /^alembic$/, migration: migrationIf(/^alembic\.ini$/, 'alembic', 'upgrade', 'head') },
    { dependency: /^(?:psycopg.*|asyncpg|pg8000|aiopg)$/, database: 'PostgreSQL' },
    { dependency: /^(?:(?:django-|aio|channels-)?redis|(?:django-|a)?rq|valkey)$/, database: 'Redis' },
    { dependency: /^(?:mysqlclient|(?:py|aio)mysql|mysql-connector.*)$/, database: 'MySQL' },
    { dependency: /^(?:pymongo|motor|mongoengine)$/, database: 'MongoDB' },
  ],

  Go: [
    {
      dependency: /golang-migrate|pressly\/goose|gorm\.io|entgo\.io/,
      migration: (files) =>
        ifFound(
          files.find(/^(?!cmd\/migrat).*\.go$/, /\.(?:Up|AutoMigrate|Schema\.Create)\(/),
          () => 'at start' as const,
        ),
    },
    { dependency: /\/(?:lib\/pq|pgx|go-pg\/pg|driver\/postgres|pgdriver)$/, database: 'PostgreSQL' },
    { dependency: /\/(?:(?:go-)?redis|redigo|rueidis|asynq)$/, database: 'Redis' },
    { dependency: /\/mysql$/, database: 'MySQL' },
    { dependency: /\/mongo-driver$/, database: 'MongoDB' },
    { dependency: /sqlite3?$/, database: 'SQLite' },
  ],

  Ruby: [
    {
      dependency: /^rail(?:tie)?s$/,
      name: 'Rails',
      start: () => ['rails', 'server'],
      listen: [/\brails s(?:erver)?\b/, '--binding', '0.0.0.0', '--port', '$PORT'],
      migration: () => ({ command: ['rails', 'db:migrate'] }),
      seed: commandIf(/^db\/seeds\.rb$/, 'rails', 'db:seed'),
      variables: (files) => ({
        DATABASE_URL: '',
        SECRET_KEY_BASE: '',
        ...(canRunAsProduction(files) && { RAILS_ENV: 'production' }),
      }),
    },
    { dependency: /^puma$/, listen: [/\bexec puma\b/, '--bind', `tcp://${anyAddress}`] },
    { dependency: always, listen: [/\brackup\b/, ...hostAndPort] },
    { dependency: /^sidekiq$/, name: 'Sidekiq', database: 'Redis', worker: () => ['sidekiq'] },
    { dependency: /^good_job$/, worker: () => ['good_job', 'start'] },
    { dependency: /^pg$/, database: 'PostgreSQL' },
    { dependency: /^(?:redis|resque)$/, database: 'Redis' },
    { dependency: /^(?:mysql2|trilogy)$/, database: 'MySQL' },
    { dependency: /^mongo(?:id)?$/, database: 'MongoDB' },
    { dependency: /^sqlite3$/, database: 'SQLite' },
  ],

  Java: [
    {
      dependency: /^spring-boot/,
      name: 'Spring Boot',
      migration: (files) =>
        ifFound(
          files.find(/\/application[\w-]*\.\w+$/, /mode *[=:] *always|ddl-auto *[=:] *(?:update|create)/),
          () => 'at start' as const,
        ),
      variables: (files, server = sqlServers.postgres) => ({
        SERVER_PORT: '',
        SPRING_DATASOURCE_URL: '',
        SPRING_DATASOURCE_USERNAME: '',
        SPRING_DATASOURCE_PASSWORD: '',
        ...ifFound(springProfilesFor(files, server), (profiles) => ({ SPRING_PROFILES_ACTIVE: profiles })),
      }),
    },
    { dependency: /^spring-.*-redis/, variables: () => ({ SPRING_DATA_REDIS_URL: '' }) },
    {
      dependency: /^quarkus-/,
      name: 'Quarkus',
      start: (files) => ['java', '-jar', `${files.has('pom.xml') ? 'target' : 'build'}/quarkus-app/quarkus-run.jar`],
      variables: () => ({
        QUARKUS_HTTP_PORT: '',
        QUARKUS_DATASOURCE_JDBC_URL: '',
        QUARKUS_DATASOURCE_USERNAME: '',
        QUARKUS_DATASOURCE_PASSWORD: '',
      }),
    },
    { dependency: /flyway|liquibase/, migration: () => 'at start' },
    { dependency: /postgresql$/, database: 'PostgreSQL' },
    { dependency: /redis|^jedis$|^lettuce/, database: 'Redis' },
    { dependency: /mysql|mariadb/, database: 'MySQL' },
    { dependency: /mongodb/, database: 'MongoDB' },
  ],

  PHP: [
    {
      dependency: /^laravel\/framework$/,
      name: 'Laravel',
      worker: commandIf(/^app\/Jobs\//, 'php', 'artisan', 'queue:work'),
      migration: () => ({ command: ['php', 'artisan', 'migrate', '--force'] }),
      seed: commandIf(/\/DatabaseSeeder\.php$/, 'php', 'artisan', 'db:seed', '--force'),
      // The key must have 32 bytes.
      variables: () => ({ APP_KEY: 'a-placeholder-only-for-the-tests', LOG_CHANNEL: 'stderr' }),
    },
    { dependency: /^symfony\/framework-bundle$/, name: 'Symfony' },
    {
      dependency: /^doctrine\/doctrine-migrations-bundle$/,
      migration: () => ({ command: ['php', 'bin/console', 'doctrine:migrations:migrate', '--no-interaction'] }),
    },
    { dependency: /^ext-(?:pdo_)?pgsql$/, database: 'PostgreSQL' },
    { dependency: /^(?:ext-redis|predis\/predis|laravel\/horizon)$/, database: 'Redis' },
    { dependency: /^ext-(?:pdo_mysql|mysqli)$/, database: 'MySQL' },
  ],
};
