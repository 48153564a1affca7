/** `ftest init` for a Node.js application: fills in the template with its command, databases, and variables. */
import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { indented, lineWidth, table } from '../../terminal/layout.ts';
import { quoted, withConstant } from './init-files.ts';
import type { NodeProject } from './node-project.ts';

const listOf = (words: readonly string[]): string => `[${words.map(quoted).join(', ')}]`;

/** The expression for each kind of variable, by the end of its name. `URL` stands for the database's URL. */
const addressParts: readonly (readonly [RegExp, string])[] = [
  [/(?:UR[LI]|DSN|CONNECTION(?:_?STRING)?)$/, 'URL.href'],
  [/HOST(?:NAME)?$/, 'URL.hostname'],
  [/PORT$/, 'URL.port'],
  [/USER(?:_?NAME)?$/, 'URL.username'],
  [/(?:PASS(?:WORD)?|PWD)$/, 'URL.password'],
  // An example file may select SQLite, which would leave PostgreSQL untested.
  [/^(?!.*REDIS).*_CLIENT$/, "'pg'"],
  [/^(?!.*REDIS).*_(?:DIALECT|TYPE)$/, "'postgres'"],
  [/^(?!.*REDIS).*(?:DATABASE|DB|DB_?NAME|DATABASE_NAME)$/, 'URL.pathname.slice(1)'],
];

/** Values for variables without which many applications refuse to start. */
const placeholders: readonly (readonly [RegExp, string])[] = [
  [/^NODE_ENV$/, 'development'],
  [/LOG_LEVEL$/, 'info'],
  [/SECRET(?:_KEY)?$/, 'a-placeholder-that-is-only-for-tests'],
];

/** Returns the expression for a variable that holds a part of an address. */
function addressOf(name: string, { postgres, usesRedis }: NodeProject): string | undefined {
  if (/^(?:(?:APP|API|HTTP|SERVER)_)?PORT$/.test(name)) return 'String(ownPort)';
  if (/^(?:(?:APP|API|HTTP|SERVER)_)?HOST$/.test(name)) return "'0.0.0.0'";
  // Mail clients often connect at start-up, and a test must not reach a real server.
  if (/(?:SMTP|MAIL)_(?:HOST|SERVER)$/.test(name)) return "'mail.invalid'";
  const isRedis = /REDIS|VALKEY/.test(name);
  const isPostgres = /^PG|POSTGRES|(?:^|_)(?:DB|DATABASE|SQL)(?:_|$)/.test(name) && !/MONGO|MYSQL/.test(name);
  if (!(isRedis ? usesRedis : isPostgres && postgres)) return undefined;
  return addressParts.find(([ending]) => ending.test(name))?.[1].replace('URL', isRedis ? 'redis' : 'db');
}

/** Returns the variables to set, with their expressions. */
function environmentOf(project: NodeProject): ReadonlyMap<string, string> {
  const { variables, postgres, usesRedis } = project;
  const names = [...variables.keys()];
  const has = (part: RegExp): boolean => names.some((name) => part.test(addressOf(name, project) ?? ''));
  // PostgreSQL's clients read the PG variables themselves.
  const needsDefaults = !has(/^db\.h/) || variables.has('PGDATABASE');
  const implied = [
    'PORT',
    ...(postgres && needsDefaults ? ['DATABASE_URL', 'PGHOST', 'PGPORT', 'PGUSER', 'PGDATABASE'] : []),
    ...(usesRedis && !has(/^redis\.h/) ? ['REDIS_URL'] : []),
  ];
  const entries = [...implied, ...names].map((name) => {
    const example = variables.get(name) || placeholders.find(([ending]) => ending.test(name))?.[1];
    return [name, addressOf(name, project) ?? (example ? quoted(example) : undefined)] as const;
  });
  return new Map(entries.filter((entry): entry is [string, string] => entry[1] !== undefined));
}

function databasesOf({ postgres, usesRedis }: NodeProject): readonly string[] {
  const { schema, migrate } = postgres ?? {};
  const fields = [
    "kind: 'postgres'",
    ...(schema ? [`schema: ${quoted(schema)}`] : []),
    ...(migrate ? [`migrate: ${listOf(migrate)}`, 'migrateEnvironment: (db) => environmentOf({ db })'] : []),
  ];
  return [...(postgres ? [`db: { ${fields.join(', ')} },`] : []), ...(usesRedis ? ["redis: { kind: 'redis' },"] : [])];
}

/** Fills in the template of ftest.config.ts. */
export function appConfigOf(template: string, project: NodeProject): string {
  const { command, port, postgres, usesRedis, nativePackage } = project;
  const replacedLines = {
    'const db =': postgres ? undefined : [],
    'const redis =': usesRedis ? undefined : [],
    'PORT:': [...environmentOf(project)].map(([name, value]) => `${name}: ${value},`),
    'DATABASE_URL:': [],
    'REDIS_URL:': [],
    'simulator:': nativePackage ? [`simulator: 'native', // ${nativePackage} needs an addon or a thread.`] : [],
    'db: {': databasesOf(project),
  };
  const lines = template.split('\n').flatMap((line) => {
    const replacement = Object.entries(replacedLines).find(([start]) => line.trimStart().startsWith(start))?.[1];
    return replacement?.map((text) => line.replace(/\S.*/, () => text)) ?? [line];
  });
  const config = withConstant(lines.join('\n'), 'port', String(port));
  return command === undefined ? config : withConstant(config, 'command', listOf(command));
}

/** Removes the unused servers from the packages that the workflow installs. */
export function withNeededServers(template: string, { postgres, usesRedis }: NodeProject): string {
  const servers = `${postgres ? ' postgresql' : ''}${usesRedis ? ' redis-server' : ''}`;
  return template.replace(/(.*) postgresql redis-server\n/, servers && `$1${servers}\n`);
}

/** Lists what was found, so that the user can correct it. */
export function describeApp(project: NodeProject): string {
  const { command, postgres, usesRedis, variables } = project;
  const environment = environmentOf(project);
  const migrations = postgres?.schema ?? postgres?.migrate?.join(' ') ?? 'no migrations found: set schema or migrate';
  const rows = [
    ['command', command?.join(' ') ?? 'not found: set it in ftest.config.ts'],
    ['databases', [postgres && `PostgreSQL (${migrations})`, usesRedis && 'Redis'].filter(Boolean).join(', ')],
    ['variables', [...environment.keys()].join(', ')],
    ['left unset', [...variables.keys()].filter((name) => !environment.has(name)).join(', ')],
  ].filter(([, text]) => text !== '');
  return `Found:\n${indented(table(rows, lineWidth() - 2))}`;
}

export const nextAppSteps = (): string =>
  `Next, check that the application starts:\n  ${asTyped('ftest my-app')}\nThen write your rule in the scenario, and search for a violation:\n  ${asTyped('ftest explore my-app')}`;
