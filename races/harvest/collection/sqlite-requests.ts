/** Treats a suite's SQLite database as the target's SQL database. SQLite has no connection to relay, so the adapters report its use. */

import type { Footprint } from '../../../application/statements/footprint.ts';
import { SqlFootprints } from '../../../application/statements/sql-footprint.ts';
import type { SqlProtocol } from '../../../harness/recording/database-protocol.ts';
import { isSqlProtocol } from '../../../harness/systems/databases.ts';
import { copiers } from '../../harvest/copies/copiers.ts';
import { indexOfName } from '../../harvest/copies/sqlite.ts';
import type { DatabaseCopy, Omission } from '../../model/harvest/harvest.ts';
import type { SentStatement } from '../../model/lookups.ts';
import type { SqliteUse } from './adapter-logs.ts';
import type { TemporaryDatabase } from './temporary-databases.ts';

export interface SqlSchema {
  readonly database: string;
  readonly protocol: SqlProtocol;
  /** Empty if the application creates its tables when it starts. */
  readonly tables: readonly string[];
}

export interface SqliteRequest {
  /** The name of the target's database that gets the rows. */
  readonly database: string;
  readonly accesses: readonly (Footprint & SentStatement)[];
  /** Undefined if the request has not written. */
  readonly data: DatabaseCopy | Omission | undefined;
}

export async function schemasOf(databases: readonly TemporaryDatabase[]): Promise<readonly SqlSchema[]> {
  const schemas: SqlSchema[] = [];
  for (const { name, protocol, url } of databases) {
    if (isSqlProtocol(protocol))
      schemas.push({ database: name, protocol, tables: await copiers[protocol].tableNames!(url) });
  }
  return schemas;
}

function requestOf({ statements, data }: SqliteUse, { database, protocol }: SqlSchema): SqliteRequest {
  const footprints = new SqlFootprints(protocol);
  const accesses = statements.map((sql) => {
    const footprint = footprints.of(sql);
    // An unknown function of a server may write, but SQLite has no stored functions.
    const writes = footprint.writes.filter((name) => !name.endsWith('()'));
    const verb = footprint.verb === 'call' ? 'select' : footprint.verb;
    return { ...footprint, verb, writes, decoded: { protocol, sql, parameters: [] } };
  });
  if (accesses.every(({ writes }) => writes.length === 0)) return { database, accesses, data: undefined };
  return {
    database,
    accesses,
    data: typeof data === 'object' ? { ...data, origin: 'sqlite' } : (data ?? 'unreadable'),
  };
}

/**
 * Returns a request's use of the SQLite database that has the target's tables. Another may belong to a cache or to a coverage tool.
 *
 * @param usesServer Whether the suite's requests have used the target's SQL database. It decides if no tables are known.
 */
export function sqliteRequestOf(
  uses: readonly SqliteUse[],
  schemas: readonly SqlSchema[],
  usesServer: boolean,
): SqliteRequest | undefined {
  const matches = schemas.flatMap((schema) =>
    uses.flatMap((use) => {
      const request = requestOf(use, schema);
      const names =
        typeof use.data === 'object'
          ? use.data.tables.map(({ name }) => name)
          : [...new Set(request.accesses.flatMap(({ reads, writes }) => [...reads, ...writes]))];
      const shared = names.filter((name) => indexOfName(schema.tables, name) >= 0).length;
      return shared > 0 || (schema.tables.length === 0 && !usesServer) ? { request, shared, count: names.length } : [];
    }),
  );
  return matches.sort((a, b) => b.shared - a.shared || b.count - a.count)[0]?.request;
}
