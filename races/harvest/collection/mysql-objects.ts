/** Lists the tables, routines, views, and triggers of a database of MySQL. */

import type { MysqlClient } from '../../../application/sql/mysql-client.ts';
import { quotedName } from '../../../application/sql/mysql-syntax.ts';

export interface MysqlObject {
  readonly kind: 'Table' | 'Function' | 'Procedure' | 'View' | 'Trigger';
  readonly quotedName: string;
  /** The statement that creates it. */
  readonly definition: string;
}

const objectsQuery = `SELECT * FROM (
    SELECT IF(table_type = 'VIEW', 'View', 'Table') AS kind, table_name AS name
      FROM information_schema.tables WHERE table_schema = DATABASE()
    UNION ALL SELECT IF(routine_type = 'FUNCTION', 'Function', 'Procedure'), routine_name
      FROM information_schema.routines WHERE routine_schema = DATABASE()
    UNION ALL SELECT 'Trigger', trigger_name FROM information_schema.triggers WHERE trigger_schema = DATABASE()
  ) AS objects ORDER BY FIELD(kind, 'Table', 'Function', 'Procedure', 'View', 'Trigger'), name`;

/** Returns the objects of the current database. Only a view may depend on a later one. */
export async function definitionsIn(client: MysqlClient): Promise<readonly MysqlObject[]> {
  const objects: MysqlObject[] = [];
  for (const { kind, name } of await client.rowsOf(objectsQuery)) {
    const [shown = {}] = await client.rowsOf(`SHOW CREATE ${kind} ${quotedName(name)}`);
    const definition = shown[`Create ${kind}`] ?? shown['SQL Original Statement'];
    objects.push({ kind, quotedName: quotedName(name), definition });
  }
  return objects;
}
