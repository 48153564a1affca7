/** Creates the users and the databases that a suite names in PostgreSQL. */

import { usingPostgres } from '../../../application/sql/postgres-client.ts';
import { getOrInsert } from '../../../checkers/group-by.ts';
import type { ServerDefinition } from '../../../harness/systems/server-definition.ts';
import { type Admit, inDatabase } from './login.ts';

const migratedTemplate = 'ftest_migrated';

/** Offers the migrated database to the test runner, unless a schema or a script may have added rows that its tests do not expect. */
export function templateVariablesOf(system: ServerDefinition): Readonly<Record<string, string>> {
  const isOnlyMigrated = Object.values(system.databases ?? {}).some(
    (each) =>
      each.kind === 'postgres' &&
      each.schema === undefined &&
      each.migrate?.some((word, at, words) => /(?:\.py|django(?:-admin)?)$/.test(word) && words[at + 1] === 'migrate'),
  );
  return isOnlyMigrated ? { FTEST_HARVEST_TEMPLATE: migratedTemplate } : {};
}

/**
 * Gives the migrated objects to the current user, because a suite may reset its database with DROP OWNED. REASSIGN OWNED
 * rejects the first superuser. An object that is a part of another one, such as a table's sequence, follows that one.
 */
const takeOwnership = `DO $$ DECLARE command text; BEGIN
  FOR command IN SELECT format('ALTER %s %s OWNER TO CURRENT_USER', type, identity)
    FROM (SELECT tableoid AS catalog, oid AS id FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'S', 'f')
      UNION ALL SELECT tableoid, oid FROM pg_proc UNION ALL SELECT tableoid, oid FROM pg_type
      UNION ALL SELECT tableoid, oid FROM pg_namespace WHERE nspname !~ '^(pg_|public$)') AS objects, pg_identify_object(catalog, id, 0)
    WHERE id >= 16384 AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = catalog AND objid = id AND objsubid = 0
      AND (deptype IN ('e', 'i') OR deptype = 'a' AND type = 'sequence'))
  LOOP EXECUTE command; END LOOP;
END $$`;

/** A suite often names its own user and database, which its developers have created once by hand. */
export async function postgresAdmitter(url: string): Promise<Admit> {
  await usingPostgres(inDatabase(url, 'template1'), (client) =>
    client.query(`CREATE DATABASE ${migratedTemplate} TEMPLATE postgres`),
  );
  const admitted = new Map<string, Promise<void>>();
  const create = (user: string, database: string): Promise<void> =>
    usingPostgres(url, async (client) => {
      const [role, name] = [user, database].map(client.escapeIdentifier);
      // Either usually exists already.
      await client.query(`CREATE ROLE ${role} LOGIN SUPERUSER`).catch(() => {});
      await client.query(`ALTER ROLE ${role} CREATEDB`).catch(() => {});
      await client
        .query(`CREATE DATABASE ${name} TEMPLATE ${migratedTemplate}`)
        .then(() =>
          usingPostgres(inDatabase(url, database), (copy) => copy.query(`SET ROLE ${role}; ${takeOwnership}`)),
        )
        .catch(() => {});
    });
  return async (named) => {
    await getOrInsert(admitted, `${named.user}\0${named.database}`, () => create(named.user, named.database));
    return named;
  };
}
