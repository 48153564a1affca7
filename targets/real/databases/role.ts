/** The role as which the application connects. The schema and the migration run as the superuser. */

import type { PostgresClient } from '../../../application/sql/postgres-client.ts';
import type { SqlStatement } from '../../../application/sql/sql-statements.ts';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { displayList } from '../../../history/display.ts';

const tablesNamedMax = 3;

export const createsRole = ({ text }: SqlStatement, role: string): boolean =>
  /^(?:create|do)\b/i.test(text) &&
  [...text.matchAll(/\bcreate\s+(?:role|user)\s+(?:"([^"]+)"|([\p{L}\d_]+))/giu)].some(
    ([, quoted, plain]) => (quoted ?? plain?.toLowerCase()) === role,
  );

/** The role may create tables, because many applications do so when they start. */
export async function createRole(client: PostgresClient, role: string): Promise<void> {
  const name = client.escapeIdentifier(role);
  await client.query(
    `CREATE ROLE ${name} LOGIN; GRANT ALL ON DATABASE postgres TO ${name}; GRANT ALL ON SCHEMA public TO ${name}`,
  );
}

/** Lets the role log in and use all data. If the schema has given it privileges on tables, or another role, it keeps just those. */
export async function admitRole(client: PostgresClient, role: string): Promise<void> {
  const name = client.escapeIdentifier(role);
  const { rows } = await client.query(
    `SELECT EXISTS (SELECT FROM pg_shdepend WHERE refobjid = r.oid AND classid = 'pg_class'::regclass)
      OR EXISTS (SELECT FROM pg_auth_members WHERE member = r.oid) AS "hasPrivileges"
    FROM pg_roles r WHERE rolname = $1`,
    [role],
  );
  if (rows.length === 0)
    throw SpecError.invalidDefinition(
      `neither schema nor migrate has created the role ${name}: set createRole to true`,
    );
  await client.query(`ALTER ROLE ${name} LOGIN`);
  if (rows[0].hasPrivileges) return;
  const schemas = await client.query("SELECT nspname FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$)'");
  for (const { nspname } of schemas.rows) {
    for (const objects of ['SCHEMA', 'ALL TABLES IN SCHEMA', 'ALL SEQUENCES IN SCHEMA']) {
      await client.query(`GRANT ALL ON ${objects} ${client.escapeIdentifier(nspname)} TO ${name}`);
    }
  }
}

/** Returns a warning if tables have row-level security, and the role is a superuser. */
export async function bypassWarningsOf(client: PostgresClient, role: string): Promise<readonly string[]> {
  const { rows } = await client.query(
    `SELECT oid::regclass::text AS name FROM pg_class
    WHERE relrowsecurity AND (SELECT rolsuper FROM pg_roles WHERE rolname = $1) ORDER BY 1`,
    [role],
  );
  if (rows.length === 0) return [];
  const names = rows.slice(0, tablesNamedMax).map(({ name }) => name);
  const tables = displayList(rows.length > names.length ? [...names, `${rows.length - names.length} more`] : names);
  return [
    `The database's URL names the superuser ${role}, who bypasses the row-level security policies of ${tables}. Give the database an ordinary role, such as role: 'app'.`,
  ];
}
