import type { PostgresDatabase } from '../databases.ts';
import type { DatabaseDescriptor } from './descriptor.ts';

export const superuser = 'postgres';

const urlOfRole = (role: string, address: string): string =>
  `postgres://${encodeURIComponent(role)}:postgres@${address}/postgres`;

/** A driven run needs neither durability nor maintenance, and restores every process. */
export const disposableSettings = {
  fsync: 'off',
  full_page_writes: 'off',
  autovacuum: 'off',
  max_logical_replication_workers: 0,
  bgwriter_delay: '10s',
  wal_writer_delay: '10s',
};

export const postgres: DatabaseDescriptor<PostgresDatabase> = {
  title: 'PostgreSQL',
  products: { postgres: 'PostgreSQL' },
  schemes: ['postgres', 'postgresql'],
  port: 5432,
  isSql: true,
  systemSchemas: ['information_schema', 'pg_catalog'],
  sharesConnections: false,
  hidesUncommittedWrites: true,
  hasUnusedFiles: true,
  urlVariable: 'DATABASE_URL',
  usualName: 'db',
  debianServer: { name: 'PostgreSQL', debianPackage: 'postgresql' },
  urlOf: ({ role = superuser }, address) => urlOfRole(role, address),
  superuserUrlOf: (address) => urlOfRole(superuser, address),
  container: {
    programs: ['postgres'],
    recognize: ({ variable, setting }) => ({
      kind: 'postgres',
      port: setting('port') ?? setting('p') ?? variable('PGPORT'),
      disposableArguments: Object.entries(disposableSettings).flatMap(([name, value]) =>
        setting(name) === undefined ? ['-c', `${name}=${value}`] : [],
      ),
    }),
    urlOf({ variable }, address) {
      const read = (name: string): string => encodeURIComponent(variable(`POSTGRES_${name}`) ?? '');
      const user = read('USER') || superuser;
      return `postgres://${user}:${read('PASSWORD')}@${address}/${read('DB') || user}`;
    },
  },
};
