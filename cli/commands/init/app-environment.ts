/** Chooses the variables of a generated target. Values are TypeScript expressions over `db`, `redis`, and `ownPort`. */
import { groupBy } from '../../../checkers/group-by.ts';
import { keyOf, quoted } from './init-files.ts';
import type { Setting } from './project/node-config.ts';
import type { Project } from './project/project.ts';
import { anyServerName, type SqlServer } from './project/sql-servers.ts';

const urlName = /(?:UR[LI]|DSN|SOURCE|CONNECTION(?:_?STRING)?)$/;

/** The expression for each part of an address, by the end of the variable's name. `URL` stands for the database's URL. */
const addressParts: readonly (readonly [RegExp, string])[] = [
  [/(?:HOST(?:NAME)?|SERVER)$/, 'URL.hostname'],
  [/ADDR(?:ESS)?$/, 'URL.host'],
  [/PORT$/, 'URL.port'],
  [/USER(?:_?NAME)?$/, 'URL.username'],
  [/(?:PASS(?:WORD)?|PWD)$/, 'URL.password'],
  [
    new RegExp(`^(?!.*(?:REDIS|VALKEY)).*(?:DATABASE|DB|(?:DB|DATABASE|${anyServerName.toUpperCase()})_?NAME)$`),
    'URL.pathname.slice(1)',
  ],
];

/** Variables that describe the application's own address, or a server that a test must not reach. */
const fixedValues: readonly (readonly [RegExp, string])[] = [
  [/^(?:(?:APP|API|(?:QUARKUS_)?HTTP|SERVER|LISTEN)_)?PORT$/, 'String(ownPort)'],
  [/^(?:(?:APP|API|HTTP|SERVER|LISTEN)_)?HOST$/, "'0.0.0.0'"],
  [/^(?:(?:APP|API|HTTP|SERVER|LISTEN|BIND)_)*ADDR(?:ESS)?$/, `\`0.0.0.0:\${ownPort}\``],
  [/(?:^|_)(?:BIND|LISTEN)_(?:IP|HOST)$/, "'0.0.0.0'"],
  // Mail clients often connect at start-up.
  [/(?:SMTP|MAIL)_(?:HOST|SERVER)$/, "'mail.invalid'"],
];

/** Values for variables without which many applications refuse to start. */
const placeholders: readonly (readonly [RegExp, string])[] = [
  [/^NODE_ENV$/, 'development'],
  [/SECRET(?:_KEY(?:_BASE)?)?$/, 'a-placeholder-that-is-only-for-tests'],
];

const lookUp = (rows: readonly (readonly [RegExp, string])[], name: string): string | undefined =>
  rows.find(([pattern]) => pattern.test(name))?.[1];

/** Returns the variables to set, with their expressions. */
export function environmentOf(project: Project): ReadonlyMap<string, string> {
  const { variables, sqlServer, usesRedis } = project;
  const names = [...variables.keys()];
  const has = (part: RegExp): boolean => names.some((name) => part.test(expressionOf(name, project) ?? ''));
  // PostgreSQL's clients read the PG variables themselves.
  const needsDefaults = !has(/\bdb\.h(?:ost|ref)/) || variables.has('PGDATABASE');
  const implied = [
    'PORT',
    ...(sqlServer && needsDefaults ? ['DATABASE_URL', ...sqlServer.clientVariables] : []),
    ...(usesRedis && !has(/^redis\.h/) ? ['REDIS_URL'] : []),
  ];
  const entries = [...implied, ...names].map((name) => [name, expressionOf(name, project)] as const);
  return new Map([
    ...entries.filter((entry): entry is [string, string] => entry[1] !== undefined),
    ...nodeConfigVariablesOf(project),
  ]);
}

/**
 * Returns the names whose values are only examples or placeholders, if the project has tests that know better ones. The others
 * select a database or a port, or belong to the framework.
 */
export function exampleNamesOf(project: Project): readonly string[] {
  if (project.inProcessTests === undefined) return [];
  const isExample = (variable: string): boolean => {
    const [name, example = ''] = [inCapitals(variable), project.variables.get(variable)];
    return (
      project.variables.has(variable) &&
      !(variable in project.frameworkVariables) &&
      !/^(?:NODE_ENV|(?:DJANGO_)?ALLOWED_HOSTS)$/.test(name) &&
      addressExpressionOf(name, example, project) === undefined
    );
  };
  return [...environmentOf(project)].flatMap(([name, value]) => (/^['"]/.test(value) && isExample(name) ? name : []));
}

function nodeConfigVariablesOf(project: Project): readonly (readonly [string, string])[] {
  const overrides = project.nodeConfig.flatMap((setting) => {
    const value = overrideOf(setting, project);
    return value === undefined ? [] : { ...setting, value };
  });
  if (overrides.length === 0) return [];
  return [
    ['NODE_CONFIG', `JSON.stringify(${literalOf(overrides, 0)})`],
    // A migration tool such as Knex changes its working directory.
    ['NODE_CONFIG_DIR', `\`\${process.cwd()}/config\``],
  ];
}

/** Treats a setting like a variable that is named after its path. Only addresses are replaced, and no value is copied. */
function overrideOf({ path, value }: Setting, project: Project): string | undefined {
  const name = inCapitals(path.filter((key) => key !== 'default').join('_'));
  const expression = addressExpressionOf(name, value, project);
  if (expression === 'String(ownPort)') return 'ownPort';
  return expression?.endsWith('.port') ? `Number(${expression})` : expression;
}

/** Nests the expressions of settings whose paths are equal up to `depth`. */
function literalOf(settings: readonly Setting[], depth: number): string {
  if (settings[0]!.path.length === depth) return settings[0]!.value;
  const groups = groupBy(settings, ({ path }) => path[depth]!);
  return `{ ${[...groups].map(([key, inner]) => `${keyOf(key)}: ${literalOf(inner, depth + 1)}`).join(', ')} }`;
}

/** Rewrites names such as `SHOP_db__host`, `db.host`, and `dbHost` in the usual style, for which the patterns are written. */
const inCapitals = (name: string): string =>
  name
    .replace(/(?<=[a-z])(?=[A-Z])/g, '_')
    .replace(/[_.:-]+/g, '_')
    .toUpperCase();

/** Whether a variable such as DB_ADDRESS has only the host: its example has no port, and DB_PORT exists. */
const hasSeparatePort = (name: string, example: string, { variables }: Project): boolean =>
  !/:\d+$/.test(example) && [...variables.keys()].map(inCapitals).includes(name.replace(/ADDR(?:ESS)?$/, 'PORT'));

function expressionOf(variable: string, project: Project): string | undefined {
  const example = project.variables.get(variable) ?? '';
  const name = inCapitals(variable);
  // An example that already allows every host has the syntax that the application expects.
  if (/^(?:DJANGO_)?ALLOWED_HOSTS$/.test(name)) return quoted(/['"]\*['"]/.test(example) ? example : '*');
  const address = addressExpressionOf(name, example, project);
  if (address?.endsWith('.host') && hasSeparatePort(name, example, project)) return `${address}name`;
  if (address !== undefined || example.endsWith('://')) return address;
  // A client's secret without its id half enables an optional integration.
  if (name.endsWith('CLIENT_SECRET') && !example && !project.variables.get(variable.replace(/SECRET$/, 'ID')))
    return undefined;
  const logLevel = project.language.name === 'Node.js' && name.endsWith('LOG_LEVEL') ? 'info' : undefined;
  const value = example || (logLevel ?? lookUp(placeholders, name));
  return value && quoted(value);
}

const addressExpressionOf = (name: string, example: string, project: Project): string | undefined =>
  lookUp(fixedValues, name) ??
  (project.usesRedis ? redisExpressionOf(name, example) : undefined) ??
  (project.sqlServer ? sqlExpressionOf(name, example, project.sqlServer, project) : undefined);

function redisExpressionOf(name: string, example: string): string | undefined {
  if (/^rediss?:\/\//.test(example) || (name.endsWith('BROKER_URL') && example === '')) return 'redis.href';
  if (!/REDIS|VALKEY/.test(name)) return undefined;
  if (urlName.test(name) && /^[\w.-]+$/.test(example)) return 'redis.hostname';
  return urlName.test(name) ? 'redis.href' : lookUp(addressParts, name)?.replace('URL', 'redis');
}

function sqlExpressionOf(name: string, example: string, server: SqlServer, project: Project): string | undefined {
  const scheme = new RegExp(`^((?:jdbc:)?(?:${server.names})[\\w+]*:)//`).exec(example)?.[1];
  if (scheme !== undefined) return sqlUrlOf(scheme, server, project);
  const isSql = server.variables.test(name) || /^DSN$|(?:^|_)(?:DB|DATABASE|DATASOURCE|SQL|ORM)(?:_|$)/.test(name);
  if (!isSql || new RegExp(`${server.rivals}|MONGO|REDIS|VALKEY|CLICKHOUSE|ODBC|GEO|SKIP|REPLICA`, 'i').test(name))
    return undefined;
  const driver = driverOf(name, example, server, project);
  if (driver !== undefined) return quoted(driver);
  if (/SSL_?MODE$/.test(name)) return quoted(server.withoutTls);
  // A switch such as CAN_SEED_DATABASE only ends like the name of a database.
  if (/(?:DATABASE|DB)$/.test(name) && /^(?:[01]|true|false)$/i.test(example)) return undefined;
  return urlName.test(name) ? sqlUrlOf(undefined, server, project) : lookUp(addressParts, name)?.replace('URL', 'db');
}

/** Returns the value of a variable that selects the driver. An example may select SQLite, which would leave the server untested. */
function driverOf(
  name: string,
  example: string,
  server: SqlServer,
  { language, frameworkNames }: Project,
): string | undefined {
  if (name === 'DB_CONNECTION' && language.name === 'PHP') return server.drivers.php;
  if (!/^DB$|_(?:CLIENT|DIALECT|TYPE|DRIVER|ENGINE)$/.test(name)) return undefined;
  if (new RegExp(server.names, 'i').test(example) || example.startsWith(server.drivers.node)) return example;
  if (name.endsWith('ENGINE') && frameworkNames.includes('Django') && !/^\w+$/.test(example))
    return `django.db.backends.${server.drivers.django}`;
  return name.endsWith('CLIENT') ? server.drivers.node : server.scheme;
}

function sqlUrlOf(exampleScheme: string | undefined, server: SqlServer, { language }: Project): string {
  const own = `${server.scheme}:`;
  const scheme = exampleScheme ?? server.schemeFor(language) ?? own;
  if (scheme.startsWith('jdbc:')) return `\`${scheme}//\${db.host}\${db.pathname}\``;
  if (language.name === 'Go' && server.goAddress !== undefined && exampleScheme === undefined) return server.goAddress;
  const needsScheme = server.schemeLanguages.includes(language.name);
  return needsScheme && scheme !== own ? `db.href.replace('${own}', '${scheme}')` : 'db.href';
}
