/** Finds out how the Node.js application in the current folder starts, and which databases it uses. It runs none of its code. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import type { PostgresDatabase } from '../../../harness/systems/databases.ts';
import { projectDependencies, readManifest } from './project-folder.ts';

const { basename, dirname, join } = posix;

export interface NodeProject {
  /** Undefined if no entry point was found. */
  readonly command: readonly string[] | undefined;
  readonly port: number;
  /** A dependency that the simulator for Node.js refuses, because it loads an addon or starts a thread. */
  readonly nativePackage: string | undefined;
  /** Undefined if the application does not use PostgreSQL. */
  readonly postgres: Migrations | undefined;
  readonly usesRedis: boolean;
  /** The environment variables that the application reads, each with its value in a file such as `.env.example`. */
  readonly variables: ReadonlyMap<string, string | undefined>;
}

type Migrations = Pick<PostgresDatabase, 'migrate'> & { readonly schema?: string };

const postgresClients = [
  'pg',
  'postgres',
  'pg-promise',
  'slonik',
  'pg-boss',
  '@fastify/postgres',
  '@prisma/adapter-pg',
];
const redisClients = ['redis', 'ioredis', 'iovalkey', 'bull', 'bullmq', 'bee-queue', '@fastify/redis'];
const nativePackages = /^(?:bcrypt|argon2|sharp|canvas|(?:better-)?sqlite3|pino-pretty|piscina|@node-rs\/.*)$/;

const dependsOn = (...names: readonly string[]): boolean => projectDependencies().some((name) => names.includes(name));
const textOf = (file: string): string => (existsSync(file) ? readFileSync(file, 'utf8') : '');

export function isAppWithDatabase(): boolean {
  if (!dependsOn(...postgresClients, ...redisClients, '@prisma/client')) return false;
  const { command, postgres, usesRedis } = readNodeProject();
  return command !== undefined && (postgres !== undefined || usesRedis);
}

export function readNodeProject(): NodeProject {
  const files = filesBelow('.');
  const sources = files.filter((file) => /\.(?:[cm]?[jt]s|prisma)$|^bin\/www$/.test(file)).map(textOf);
  const findInSources = (pattern: RegExp) => sources.map((text) => pattern.exec(text)).find(Boolean);
  const usesPostgres = dependsOn(...postgresClients) || findInSources(/provider\s*=\s*"postgres/);
  // A real .env file is never read, because its secrets must not reach the config.
  const examples = files.filter((file) =>
    /^(?=.*\benv\b).*\b(?:example|sample|template)\b[\w.-]*(?<![jt]s)$/.test(file),
  );
  const example = examples.find((file) => /postgres|5432/.test(textOf(file))) ?? examples[0];
  return {
    command: startCommand(),
    port: Number(
      findInSources(/\.listen\(\s*(?:\{[^}]*?port:\s*)?(\d+)|\bPORT\s*=\s*(\d+)/)
        ?.slice(1)
        .join('') ?? 3000,
    ),
    nativePackage: Object.keys(readManifest().dependencies ?? {}).find((name) => nativePackages.test(name)),
    postgres: usesPostgres ? migrationsIn(files) : undefined,
    usesRedis: dependsOn(...redisClients),
    variables: new Map([
      ...sources.flatMap(variablesIn).map((name) => [name, undefined] as const),
      ...valuesIn(example),
    ]),
  };
}

const skippedFolders = /^(?:\.|(?:node_modules|dist|build|coverage|public|client|frontend|e2e|_*tests?_*)$)/;
const depthMax = 6;

/** Lists the application's files, the shallowest first. */
function filesBelow(folder: string, depth = 0): readonly string[] {
  const entries = readdirSync(folder, { withFileTypes: true });
  const folders = entries.filter(
    (entry) => entry.isDirectory() && !skippedFolders.test(entry.name) && depth < depthMax,
  );
  return [
    ...entries.filter((entry) => entry.isFile()).map(({ name }) => join(folder, name)),
    ...folders.flatMap(({ name }) => filesBelow(join(folder, name), depth + 1)),
  ];
}

const sourceFileAt = (path: string): string | undefined =>
  ['', '.js', '.mjs', '.ts']
    .map((extension) => `${path}${extension}`)
    .find((file) => /\.[cm]?[jt]s$|^bin\/\w+$/.test(file) && statSync(file, { throwIfNoEntry: false })?.isFile());

const usualEntryPoints = ['src/', ''].flatMap((folder) =>
  ['main', 'server', 'index', 'app'].map((name) => folder + name),
);

/**
 * Reduces a start script to its entry point, because the simulator runs no watchers or builds. Source is preferred to
 * compiled output, which may be missing or stale.
 */
function startCommand(): readonly string[] | undefined {
  const { scripts = {}, main } = readManifest();
  const candidates = [scripts.start, scripts.dev, scripts['start:dev'], main, ...usualEntryPoints];
  const commands = candidates.flatMap((script) => (typeof script === 'string' ? [commandOf(script)] : []));
  const isCompiled = (command: readonly string[]): boolean => /^(?:dist|build)\//.test(command.at(-1)!);
  const found = commands.filter((command) => command !== undefined);
  return found.find((command) => !isCompiled(command)) ?? found[0];
}

function commandOf(script: string): readonly string[] | undefined {
  const folder = /^cd (\S+) &&/.exec(script)?.[1] ?? '.';
  // Earlier commands usually build or migrate.
  const last = script.split('&&').at(-1)!;
  const preload = /(?:-r|--require|--import)[ =]\S+/g;
  const preloads = last.match(preload)?.flatMap((option) => option.split(/[ =]/)) ?? [];
  const words = last.replace(preload, '').split(/[\s'"]+/);
  const file = words.map((word) => (word === '' ? undefined : sourceFileAt(join(folder, word)))).findLast(Boolean);
  if (file === undefined) return undefined;
  if (words.includes('fastify')) return ['node', 'node_modules/fastify-cli/cli.js', 'start', '-a', '0.0.0.0', file];
  // Only ts-node emits the decorator metadata that Nest and TypeORM need.
  const needsMetadata = /^\s*"emitDecoratorMetadata":\s*true/m.test(textOf('tsconfig.json'));
  const needsTsNode = needsMetadata || last.includes('ts-node') || (dependsOn('ts-node') && !dependsOn('tsx'));
  const hasRunner = words.includes('node') && (preloads.length > 0 || !dependsOn('ts-node', 'tsx'));
  const isCompiledByRunner = file.endsWith('ts') && !hasRunner;
  const runner = needsTsNode ? ['--require', 'ts-node/register'] : ['--import', 'tsx'];
  return ['node', ...(isCompiledByRunner ? runner : []), ...preloads, file];
}

function migrationsIn(files: readonly string[]): Migrations {
  const find = (pattern: RegExp) => files.find((file) => pattern.test(file));
  const folderPattern = /^((?:.*\/)?(?:migrations?|drizzle))\/.*\.sql$/;
  const folder = find(folderPattern)?.replace(folderPattern, '$1');
  // Their migrations are plain SQL, and Prisma's own command would download an engine.
  if (folder !== undefined && dependsOn('prisma', '@prisma/client', 'drizzle-orm')) return { schema: folder };

  const [knexfile, dataSource] = [find(/\bknexfile\.[cm]?[jt]s$/), find(/\b(?:data-?source|ormconfig)\.[cm]?[jt]s$/i)];
  if (knexfile !== undefined)
    return { migrate: ['knex', 'migrate:latest', '--cwd', dirname(knexfile), '--knexfile', basename(knexfile)] };
  if (dataSource !== undefined && dependsOn('typeorm')) {
    const program = dataSource.endsWith('ts') ? 'typeorm-ts-node-commonjs' : 'typeorm';
    return { migrate: [program, 'migration:run', '--dataSource', dataSource] };
  }

  const script = Object.entries(readManifest().scripts ?? {}).find(
    ([name, text]) =>
      /^(?:db[:-])?migrat(?:e|ions?)(?:[:-](?:up|run|latest|deploy))?$/.test(name) &&
      !/(?:node-pg-migrate|:make|create|generate)\s*$|docker|prisma|env-cmd/.test(text),
  );
  if (script !== undefined) return { migrate: ['npm', 'run', script[0]] };

  if (dependsOn('node-pg-migrate')) return { migrate: ['node-pg-migrate', 'up'] };
  if (dependsOn('sequelize-cli') && find(/\bmigrations\/.*js$/)) return { migrate: ['sequelize-cli', 'db:migrate'] };
  if (dependsOn('drizzle-kit')) return { migrate: ['drizzle-kit', 'push'] };
  const numbered = find(/\/V?\d[^/]*\.sql$/);
  const schema =
    folder ??
    (numbered && dirname(numbered)) ??
    find(/\b(?:schema|structure|init|tables|database|db)\.sql$/) ??
    find(/\.sql$/);
  return schema === undefined ? {} : { schema };
}

/** Matches `env.NAME`, `env['NAME']`, Prisma's `env("NAME")`, Nest's `config.get('NAME')`, and destructuring. */
const variableReads =
  /\benv(?:\.|[[(]['"])\w+|\.get(?:OrThrow)?(?:<\w+>)?\(['"]\w+['"]|\{[^{}]*\}\s*=\s*process\.env\b/g;

const variablesIn = (source: string): readonly string[] =>
  source.match(variableReads)?.flatMap((read) => read.match(/\b[A-Z][A-Z\d_]+\b/g) ?? []) ?? [];

function valuesIn(file: string | undefined): readonly (readonly [string, string])[] {
  const lines = textOf(file ?? '').matchAll(/^(?:export )?([A-Z]\w*) *= *(?:(["'])(.*)\2|(.*?))(?: +#.*)?\s*$/gm);
  return [...lines].map(([, name, , quotedValue, value]) => [name!, quotedValue ?? value!]);
}
