/** MySQL or MariaDB as one of a target's `databases`. */

import { usingMysql } from '../../../../application/sql/mysql-client.ts';
import { shellWord } from '../../../../harness/diagnostics/shell-word.ts';
import { databasePorts, type MysqlDatabase, unprivilegedUser, urlOf } from '../../../../harness/systems/databases.ts';
import { defaultDataFolder, type NodePlan, type Placement } from '../../../../harness/systems/server-definition.ts';
import { flagsOf } from '../../sql/flags.ts';
import { preparationFields, preparationOf, type ScratchDatabase } from '../preparation.ts';
import type { DatabaseKind } from '../with-databases.ts';
import { installationOf } from './installation.ts';
import { prepareMysql } from './preparation.ts';

/** Small buffers and logs shorten every start. The supervisor simulates neither io_uring nor direct I/O. */
const commonDefaults = {
  'character-set-server': 'utf8mb4',
  'default-time-zone': '+00:00',
  'skip-name-resolve': 'ON',
  'innodb-buffer-pool-size': '32M',
  'innodb-buffer-pool-load-at-startup': 'OFF',
  'innodb-log-buffer-size': '2M',
  'innodb-use-native-aio': 'OFF',
  'innodb-flush-method': 'fsync',
  'key-buffer-size': '1M',
  'table-open-cache-instances': 1,
  'performance-schema': 'OFF',
};

/** With `loose`, a release that lacks a setting ignores it. Neither server offers TLS, because holds could not read it. */
const defaults = {
  mariadb: {
    ...commonDefaults,
    'innodb-log-file-size': '8M',
    'loose-innodb-log-file-buffering': 'ON',
    'aria-pagecache-buffer-size': '2M',
    // Otherwise each client that exits without closing its connection causes a warning.
    'log-warnings': 1,
    ssl: 'OFF',
  },
  mysql: {
    ...commonDefaults,
    'innodb-redo-log-capacity': '8M',
    'innodb-doublewrite-pages': 4,
    // These threads wait in loops.
    'innodb-log-writer-threads': 'OFF',
    'skip-log-bin': 'ON',
    'secure-file-priv': 'NULL',
    'auto-generate-certs': 'OFF',
    'sha256-password-auto-generate-rsa-keys': 'OFF',
    'loose-mysql-native-password': 'ON',
    'loose-mysqlx': 'OFF',
  },
};

const managedSettings =
  /^(?:port|bind-address|socket|pid-file|user|(?:data|tmp|base)dir|skip-(?:networking|grant-tables))$/;

/** The servers accept both spellings. */
const withDashes = (setting: string): string => setting.replaceAll('_', '-');

const isDatabaseName = (value: unknown): boolean =>
  typeof value === 'string' && /^(?!(?:mysql|sys|(?:information|performance)_schema)$)[\w-]{1,64}$/i.test(value);

export const mysqlKind: DatabaseKind<MysqlDatabase> = {
  fields: {
    ...preparationFields,
    database: [
      'a name of at most 64 letters, digits, dashes, and underscores that the server does not reserve',
      isDatabaseName,
    ],
  },
  refusalOf(setting) {
    if (setting === 'autocommit') return 'ftest sees it only if each session sets it';
    return managedSettings.test(withDashes(setting)) ? 'ftest manages that setting' : undefined;
  },
  plan,
  version: ({ host, ports }, signal) =>
    usingMysql(
      urlOf({ kind: 'mysql', database: '' }, host, ports),
      async (client) => {
        const [{ version } = {}] = await client.rowsOf('SELECT VERSION() AS version');
        return `${/MariaDB/.test(version) ? 'MariaDB' : 'MySQL'} ${version.split('-')[0]}`;
      },
      signal,
    ),
};

function plan(
  database: MysqlDatabase,
  { ports, folder }: Placement,
  scratch: readonly ScratchDatabase[] = [],
): NodePlan {
  const { product, image, server, createData } = installationOf(database);
  const given = Object.entries(database.settings ?? {}).map(([name, value]) => [withDashes(name), value]);
  const settings = { ...defaults[product], ...Object.fromEntries(given) };
  const place = {
    datadir: `${folder}/mysql`,
    tmpdir: folder,
    socket: '',
    port: ports[databasePorts.mysql],
    // On the machine's own network, a server with a known password must not be reachable from outside.
    'bind-address': folder === defaultDataFolder ? '0.0.0.0' : '127.0.0.1',
  };
  const flags = ['--no-defaults', ...flagsOf({ ...settings, ...place })].map(shellWord).join(' ');
  const serve = `exec ${server} ${flags}`;
  const key = JSON.stringify([server, settings]);
  const emptyData = { command: ['sh', '-c', createData(flags, shellWord(folder))], key };
  return {
    image,
    user: unprivilegedUser,
    workingFolder: '/',
    initialize: ['sh', '-c', `${serve} --innodb-flush-log-at-trx-commit=0`],
    preparation: preparationOf(database, scratch, emptyData, key, (started) =>
      prepareMysql(database, product, started),
    ),
    entrypoint: ['sh', '-c', serve],
    volumes: [folder],
  };
}
