import type { MysqlDatabase } from '../databases.ts';
import type { DatabaseDescriptor, ServerContainer } from './descriptor.ts';

const variableOf = ({ variable }: ServerContainer, name: string): string =>
  variable(`MARIADB_${name}`) ?? variable(`MYSQL_${name}`) ?? '';

/** Nothing can depend on a random password, so a known one may replace it. */
const knownRootPassword = {
  MYSQL_RANDOM_ROOT_PASSWORD: '',
  MARIADB_RANDOM_ROOT_PASSWORD: '',
  MYSQL_ROOT_PASSWORD: 'root',
};

/** Every run copies the logs, and MySQL's log writers wait in loops. */
const fasterSettings = {
  mysql: {
    'innodb-log-writer-threads': 'OFF',
    'innodb-redo-log-capacity': '8M',
    'innodb-log-buffer-size': '2M',
    'performance-schema': 'OFF',
  },
  mariadb: { 'innodb-log-file-size': '8M', 'innodb-log-buffer-size': '2M' },
};

export const mysql: DatabaseDescriptor<MysqlDatabase> = {
  title: 'MySQL',
  products: { mysql: 'MySQL', mariadb: 'MariaDB' },
  schemes: ['mysql', 'mariadb'],
  port: 3306,
  isSql: true,
  needsSqlTranslation: true,
  systemSchemas: ['information_schema', 'mysql', 'sys', 'performance_schema'],
  sharesConnections: false,
  urlVariable: 'DATABASE_URL',
  usualName: 'db',
  // Debian has no MySQL, and the kind `mysql` falls back to MariaDB.
  debianServer: { name: 'MariaDB', debianPackage: 'mariadb-server' },
  urlOf: ({ database = 'app' }, address) => `mysql://root:root@${address}/${database}`,
  container: {
    programs: ['mysqld', 'mariadbd'],
    recognize(server) {
      const kind = server.variable('MARIADB_VERSION') === undefined ? 'mysql' : 'mariadb';
      const unset = Object.entries(fasterSettings[kind]).filter(([name]) => server.setting(name) === undefined);
      return {
        kind,
        port: server.setting('port') ?? server.variable('MYSQL_TCP_PORT'),
        ...(variableOf(server, 'RANDOM_ROOT_PASSWORD') !== '' && { environment: knownRootPassword }),
        arguments: unset.map(([name, value]) => `--loose-${name}=${value}`),
        // Clients prefer TLS if the server offers it, and holds could not read that.
        disposableArguments: [kind === 'mariadb' ? '--skip-ssl' : '--loose-auto-generate-certs=OFF'],
      };
    },
    urlOf(server, address) {
      const read = (name: string): string => encodeURIComponent(variableOf(server, name));
      const isRoot =
        ['ROOT_PASSWORD', 'ALLOW_EMPTY_PASSWORD', 'ALLOW_EMPTY_ROOT_PASSWORD'].some(read) || read('USER') === '';
      const login = isRoot ? `root:${read('ROOT_PASSWORD')}` : `${read('USER')}:${read('PASSWORD')}`;
      return `mysql://${login}@${address}/${read('DATABASE')}`;
    },
  },
};
