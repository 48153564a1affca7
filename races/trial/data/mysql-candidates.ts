/**
 * Finds the rows of large tables that may have changed, so that the others need not be compared. These are the rows in a
 * table's key log, and those that a foreign key's action may have reached, because such an action fires no trigger.
 * In every doubtful case, all rows of the table are candidates.
 */

import { isAccepted } from '../../../application/sql/mysql-client.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import { filterByKeys, type Key, KeyLog, keysMax, type LoggedKeys } from './mysql-key-log.ts';
import { type Cascade, inBatches, type Query, type Schema, type Table } from './mysql-schema.ts';

/** A smaller table costs little to compare, so it gets no triggers for its own sake. */
export const largeTableRows = 1000;

/** The rows of a table that may have changed. */
export type Candidates = 'all' | 'none' | { readonly filter: string };

/** Returns the logs that the tables can have, by quoted name. */
function possibleLogsOf({ tables, cascades }: Schema): ReadonlyMap<string, KeyLog> {
  const byParent = groupBy(cascades, ({ parent }) => parent);
  const logs = tables.flatMap((table) => {
    const referenced = new Set(byParent.get(table.quotedName)?.flatMap(({ parentColumns }) => parentColumns));
    const inOrder = table.columns.filter((column) => referenced.has(column));
    return KeyLog.of(table, inOrder) ?? [];
  });
  return new Map(logs.map((log) => [log.table.quotedName, log]));
}

export class CandidateWatch {
  readonly #past: Query;
  readonly #present: Query;
  readonly #readSchema: () => Promise<Schema>;
  /** The tables that could not get a log, for lack of a privilege or a lock. Each further attempt might wait again. */
  readonly #refused = new Set<string>();
  #schema: Schema | undefined;
  #logs: ReadonlyMap<string, KeyLog> = new Map();

  constructor(past: Query, present: Query, readSchema: () => Promise<Schema>) {
    this.#past = past;
    this.#present = present;
    this.#readSchema = readSchema;
  }

  /** Must precede the snapshot, so that the logs have every write that the snapshot does not see. */
  async start(schema: Schema): Promise<void> {
    this.#adopt(schema);
    await this.#present('SET lock_wait_timeout = 1');
    const missing = await this.#missingLogs(schema);
    const outdated = schema.tables.filter(({ quotedName }) => this.#lacksLog(quotedName));
    for (const table of outdated) await this.#dropOwnTriggers(table);
    for (const log of missing) if (!(await log.install(this.#present))) this.#refused.add(log.table.quotedName);
    for (const log of this.#installedLogs) await log.clear(this.#present);
    await this.#present('SET lock_wait_timeout = 60');
    if (missing.length > 0) this.#adopt(await this.#readSchema());
  }

  /** Both sessions must have their snapshots, and `schema` must have been read after that. */
  async find(schema: Schema): Promise<(table: Table) => Candidates> {
    if (schema !== this.#schema) return () => 'all';
    const search = new CascadeSearch(this.#past, schema.cascades);
    for (const log of this.#installedLogs) {
      const keys = await log.read(this.#present);
      if (keys !== undefined) search.add(log, keys);
    }
    await search.run();
    return (table) => search.candidatesIn(table);
  }

  get #installedLogs(): readonly KeyLog[] {
    return [...this.#logs.values()].filter(({ isInstalled }) => isInstalled);
  }

  #adopt(schema: Schema): void {
    if (schema !== this.#schema) this.#logs = possibleLogsOf(schema);
    this.#schema = schema;
  }

  #lacksLog(name: string): boolean {
    return !this.#logs.get(name)?.isInstalled && !this.#refused.has(name);
  }

  /** A large table needs a log, and so does every table whose changes may cascade to it. */
  async #missingLogs({ cascades }: Schema): Promise<readonly KeyLog[]> {
    const wanted = new Set(this.#installedLogs.map(({ table }) => table.quotedName));
    for (const names of inBatches([...this.#logs.keys()].filter((name) => this.#lacksLog(name)))) {
      const selects = names.map((name, i) => `(SELECT ${i} AS i FROM ${name} LIMIT ${largeTableRows - 1}, 1)`);
      const large = this.#present<{ i: number }>(selects.join(' UNION ALL '));
      if (await isAccepted(large)) for (const { i } of await large) wanted.add(names[i]!);
    }
    // The loop also visits the tables that it adds.
    for (const name of wanted) for (const { parent, child } of cascades) if (child === name) wanted.add(parent);
    return [...wanted].filter((name) => this.#lacksLog(name)).flatMap((name) => this.#logs.get(name) ?? []);
  }

  async #dropOwnTriggers({ quotedDatabase, quotedName, triggers }: Table): Promise<void> {
    const drops = triggers.filter(({ isOwn }) => isOwn).map(({ id }) => `DROP TRIGGER ${quotedDatabase}.${id}`);
    if (drops.length > 0 && !(await isAccepted(this.#present(drops.join('; '))))) this.#refused.add(quotedName);
  }
}

interface KnownTable {
  readonly log: KeyLog;
  readonly written: Set<Key>;
  /** The keys whose rows may have been deleted at some time, even if they exist again, as after REPLACE. */
  readonly deleted: Set<Key>;
}

/** Whether the parent's keys find the child's rows, and no action can change the key of a row in either. */
const canFollow = (cascade: Cascade, parent: KeyLog, child: KeyLog): boolean =>
  cascade.parentColumns.length === parent.columns.length &&
  parent.columns.every((column, i) => {
    const childColumn = cascade.childColumns[i]!;
    const isAlike = column.type === childColumn.type && column.collation === childColumn.collation;
    const keepsKey = !cascade.updatesOnDelete || !child.columns.includes(childColumn);
    return column === cascade.parentColumns[i] && isAlike && keepsKey;
  });

/** Follows deletions along foreign keys. A row that is in no log still had the parents that it has in the old snapshot. */
class CascadeSearch {
  readonly #past: Query;
  readonly #cascades: ReadonlyMap<string, readonly Cascade[]>;
  /** Any row may have changed in the other tables. */
  readonly #known = new Map<string, KnownTable>();

  constructor(past: Query, cascades: readonly Cascade[]) {
    this.#past = past;
    this.#cascades = groupBy(cascades, ({ parent }) => parent);
  }

  add(log: KeyLog, { written, deleted }: LoggedKeys): void {
    this.#known.set(log.table.quotedName, { log, written: new Set(written), deleted: new Set(deleted) });
  }

  async run(): Promise<void> {
    for (const parent of this.#cascades.keys()) if (!this.#known.has(parent)) this.#giveUp(parent);
    const deletions = [...this.#known].map(([name, { deleted }]): [string, readonly Key[]] => [name, [...deleted]]);
    // The loop also visits the deletions that it adds.
    for (const [parent, keys] of deletions) {
      if (keys.length === 0) continue;
      for (const cascade of this.#cascades.get(parent) ?? [])
        deletions.push([cascade.child, await this.#follow(cascade, keys)]);
    }
  }

  candidatesIn(table: Table): Candidates {
    const known = this.#known.get(table.quotedName);
    if (known === undefined) return 'all';
    return known.written.size === 0 ? 'none' : { filter: filterByKeys(table, known.log.columns, [...known.written]) };
  }

  /** Resolves with further keys that the child may have lost. */
  async #follow(cascade: Cascade, keys: readonly Key[]): Promise<readonly Key[]> {
    const child = this.#known.get(cascade.child);
    if (child === undefined) return [];
    const reached = await this.#childrenOf(cascade, keys, child.log);
    if (reached === undefined || child.written.size + reached.length > keysMax) {
      this.#giveUp(cascade.child);
      return [];
    }
    for (const key of reached) child.written.add(key);
    // A written row may have had any parent in the meantime.
    const lost = [...child.written].filter((key) => !child.deleted.has(key));
    for (const key of lost) child.deleted.add(key);
    return lost;
  }

  async #childrenOf(cascade: Cascade, keys: readonly Key[], child: KeyLog): Promise<readonly Key[] | undefined> {
    if (!canFollow(cascade, this.#known.get(cascade.parent)!.log, child)) return undefined;
    const reading = this.#past<{ row_key: Key | null }>(
      `SELECT ${child.keyOf()} AS row_key FROM ${cascade.child}
      ${filterByKeys(child.table, cascade.childColumns, keys)} LIMIT ${keysMax + 1}`,
    );
    if (!(await isAccepted(reading))) return undefined;
    const found = (await reading).map(({ row_key }) => row_key);
    return found.every((key) => key !== null) ? found : undefined;
  }

  /** Makes all rows candidates, in this table and in those to which its changes may cascade. */
  #giveUp(name: string): void {
    this.#known.delete(name);
    for (const { child } of this.#cascades.get(name) ?? []) if (this.#known.has(child)) this.#giveUp(child);
  }
}
