import type { MysqlDatabase } from '../databases.ts';
import type { DatabaseDescriptor } from './descriptor.ts';

export const mysql: DatabaseDescriptor<MysqlDatabase> = {
  title: 'MySQL',
  products: { mysql: 'MySQL', mariadb: 'MariaDB' },
  schemes: ['mysql', 'mariadb'],
  port: 3306,
  isSql: true,
  systemSchemas: ['information_schema', 'mysql', 'sys', 'performance_schema'],
  sharesConnections: false,
  urlVariable: 'DATABASE_URL',
  usualName: 'db',
  // Debian has no MySQL, and the kind `mysql` falls back to MariaDB.
  debianServer: { name: 'MariaDB', debianPackage: 'mariadb-server' },
  urlOf: ({ database = 'app' }, address) => `mysql://root:root@${address}/${database}`,
  imageUrlOf(variable, address) {
    const read = (name: string): string => variable(`MARIADB_${name}`) ?? variable(`MYSQL_${name}`) ?? '';
    const isRoot = read('ROOT_PASSWORD') !== '' || read('USER') === '';
    const login = isRoot ? `root:${read('ROOT_PASSWORD')}` : `${read('USER')}:${read('PASSWORD')}`;
    return `mysql://${login}@${address}/${read('DATABASE')}`;
  },
};
