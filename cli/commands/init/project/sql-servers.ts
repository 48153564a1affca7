/** The SQL servers that `init` can declare, and how projects refer to each. */

import { allDescriptors, type SqlDatabase } from '../../../../harness/systems/databases.ts';
import type { ProjectFiles } from './files.ts';
import type { Language, LanguageName } from './language.ts';

export interface SqlServer {
  readonly kind: SqlDatabase['kind'];
  readonly title: string;
  /** The database whose clients it serves. */
  readonly client: 'PostgreSQL' | 'MySQL';
  /** The scheme of the URL that ftest gives it. */
  readonly scheme: string;
  /** Patterns for its names in paths and schemes, and for those of the other server. */
  readonly names: string;
  readonly rivals: string;
  /** The variables that are named after it. */
  readonly variables: RegExp;
  /** The variables that its clients read themselves. */
  readonly clientVariables: readonly string[];
  readonly drivers: { readonly node: string; readonly php: string; readonly django: string };
  readonly phpExtensions: readonly string[];
  /** The languages whose libraries choose their driver by the URL's scheme. */
  readonly schemeLanguages: readonly LanguageName[];
  /** The expression for its address, if Go's driver takes no URL. */
  readonly goAddress?: string;
  /** The SSL mode that turns off TLS. */
  readonly withoutTls: string;
  /** Absent if GitHub's runners have the server. */
  readonly ubuntuPackage?: string;
  /** Returns the scheme that the language's libraries need instead, if any. */
  schemeFor(language: Language): string | undefined;
}

const [postgresNames, mysqlNames] = [String.raw`postgres\w*`, 'mysql|mariadb'];

const postgres: SqlServer = {
  kind: 'postgres',
  title: 'PostgreSQL',
  client: 'PostgreSQL',
  scheme: 'postgres',
  names: postgresNames,
  rivals: mysqlNames,
  variables: /^PG|POSTGRES/,
  clientVariables: ['PGHOST', 'PGPORT', 'PGUSER', 'PGDATABASE'],
  drivers: { node: 'pg', php: 'pgsql', django: 'postgresql' },
  phpExtensions: ['pgsql', 'pdo_pgsql'],
  schemeLanguages: ['Python'],
  withoutTls: 'disable',
  ubuntuPackage: 'postgresql',
  // SQLAlchemy rejects the scheme `postgres`.
  schemeFor: ({ name }) => (name === 'Java' ? 'jdbc:postgresql:' : name === 'Python' ? 'postgresql:' : undefined),
};

const mysql: SqlServer = {
  kind: 'mysql',
  title: 'MySQL',
  client: 'MySQL',
  scheme: 'mysql',
  names: mysqlNames,
  rivals: postgresNames,
  variables: /MYSQL|MARIADB/,
  clientVariables: [],
  drivers: { node: 'mysql2', php: 'mysql', django: 'mysql' },
  phpExtensions: ['mysqli', 'pdo_mysql'],
  schemeLanguages: ['Python', 'Ruby'],
  goAddress: `\`\${db.username}:\${db.password}@tcp(\${db.host})\${db.pathname}?parseTime=true\``,
  withoutTls: 'DISABLED',
  schemeFor(language) {
    const { name } = language;
    const namesDriver = language.dependencies.some((each) => /mysql|mariadb|trilogy/.test(each));
    const dependencies = [...language.dependencies, ...(namesDriver ? [] : (language.indirectDependencies?.() ?? []))];
    const has = (part: string): boolean => dependencies.some((each) => each.includes(part));
    if (name === 'Java') return has('mariadb') ? 'jdbc:mariadb:' : 'jdbc:mysql:';
    if (name === 'Ruby') return has('trilogy') ? 'trilogy:' : 'mysql2:';
    const driver = name === 'Python' && !has('django') ? ['aiomysql', 'pymysql'].find(has) : undefined;
    return driver && `mysql+${driver}:`;
  },
};

const mariadb: SqlServer = { ...mysql, kind: 'mariadb', title: 'MariaDB', ubuntuPackage: 'mariadb-server' };

export const sqlServers = { postgres, mysql, mariadb };

/** Patterns for the name of any SQL server, and for the scheme of any database's URL with its driver. */
export const anyServerName = Object.keys(sqlServers).join('|');
export const anyScheme = String.raw`(?:${allDescriptors.flatMap(({ schemes }) => schemes).join('|')})[\w+]*://`;

/** Returns the server for a project's database clients. If it has clients for both, that is PostgreSQL. */
export function sqlServerFor(
  clients: readonly string[],
  { dependencies }: Language,
  files: ProjectFiles,
): SqlServer | undefined {
  if (clients.includes(postgres.client)) return postgres;
  if (!clients.includes(mysql.client)) return undefined;
  const namesMariadb =
    dependencies.some((name) => name.includes('mariadb')) ||
    files.find(
      /(?:^|\/)(?:(?:docker-)?compose[\w.-]*\.ya?ml|\.env\.example)$/,
      /(?:image: *\S*|DB_CONNECTION=)mariadb/,
    );
  return namesMariadb ? mariadb : mysql;
}
