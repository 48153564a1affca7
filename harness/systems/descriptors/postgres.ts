import type { PostgresDatabase } from '../databases.ts';
import type { DatabaseDescriptor } from './descriptor.ts';

export const superuser = 'postgres';

const urlOfRole = (role: string, address: string): string =>
  `postgres://${encodeURIComponent(role)}:postgres@${address}/postgres`;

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
  imageUrlOf(variable, address) {
    const user = variable('POSTGRES_USER') || superuser;
    return `postgres://${user}:${variable('POSTGRES_PASSWORD') ?? ''}@${address}/${variable('POSTGRES_DB') || user}`;
  },
};
