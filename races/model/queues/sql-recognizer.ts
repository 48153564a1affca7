/** Learns from the schemas of a run which tables belong to queue libraries. */

import type { Footprint } from '../../../application/statements/footprint.ts';
import type { SqlRequest } from '../../../harness/recording/decoded-request.ts';
import { matcherOf } from '../../serial/generated-values.ts';
import type { Installation, QueueUse } from './installation.ts';
import { payloadText } from './payloads.ts';
import { type SqlQueue, sqlQueues } from './sql-queues.ts';

/** The columns of each table in one database. */
export type TableColumns = ReadonlyMap<string, readonly string[]>;

interface Owner {
  readonly queue: SqlQueue;
  readonly installation: Installation;
  hasName(name: string): boolean;
  /** Matches its names without their schema or database, which a statement may give differently than the store does. */
  hasLastPart(name: string): boolean;
}

const lastPartOf = (name: string): string => name.replace(/^.*[. ]/, '');

const descriptorOf = ({ library }: Installation): SqlQueue => sqlQueues.find((each) => each.library === library)!;

const namesOf = ({ signatures, names = [] }: SqlQueue, prefix: string): readonly string[] =>
  [...signatures.map(([table]) => table), ...names].map((name) => prefix + name);

/** Any schema other than the library's own may also have tables of the application. */
export function tablePatternsOf(installation: Installation): readonly string[] {
  const queue = descriptorOf(installation);
  return installation.prefix === queue.ownSchema ? [`${queue.ownSchema}*`] : namesOf(queue, installation.prefix);
}

function ownerOf(installation: Installation): Owner {
  const queue = descriptorOf(installation);
  const matches = matcherOf(namesOf(queue, lastPartOf(installation.prefix)));
  return {
    queue,
    installation,
    hasName: matcherOf(tablePatternsOf(installation)),
    hasLastPart: (name) =>
      !name.endsWith('()') && (matches(lastPartOf(name)) || queue.partitions?.test(lastPartOf(name)) === true),
  };
}

const defaultOwners = sqlQueues.map(({ library, ownSchema = '' }) =>
  ownerOf({ library, store: 'sql', prefix: ownSchema }),
);

function installationsOf(table: string, columns: readonly string[]): readonly Installation[] {
  return sqlQueues.flatMap(({ library, signatures }) =>
    signatures
      .filter(([name, ...needed]) => table.endsWith(name) && needed.every((column) => columns.includes(column)))
      .map(([name]) => ({ library, store: 'sql', prefix: table.slice(0, -name.length) })),
  );
}

/** PostgreSQL's own catalogs and functions, such as advisory locks, are nobody's data. */
const isBuiltIn = (name: string): boolean => /^pg_|^information_schema\.|^(?:to_regclass|sha224|nextval)\(/.test(name);

function signalledQueueOf({ sql, parameters }: SqlRequest): SqlQueue | undefined {
  if (!/listen|notify|advisory|regclass/i.test(sql)) return undefined;
  const text = `${sql} ${payloadText(parameters[0])}`;
  return sqlQueues.find(({ signals }) => signals?.test(text));
}

export class SqlRecognizer {
  readonly #readSchemas: () => readonly TableColumns[];
  readonly #schemas = new Set<TableColumns>();
  readonly #tables = new Set<string>();
  /** By their installations as JSON. */
  readonly #owners = new Map<string, Owner>();

  constructor(readSchemas: () => readonly TableColumns[], known: readonly Installation[]) {
    this.#readSchemas = readSchemas;
    this.#add(known);
  }

  get installations(): readonly Installation[] {
    this.#readNewSchemas();
    return [...this.#owners.values()].map(({ installation }) => installation);
  }

  useOf(request: SqlRequest, { reads, writes }: Footprint): QueueUse | undefined {
    const names = [...reads, ...writes].filter((name) => !isBuiltIn(name));
    const queue = names.length === 0 ? signalledQueueOf(request) : this.#ownerOfAll(names)?.queue;
    return queue && { library: queue.library, task: queue.taskOf?.(request) };
  }

  /** A library may create its tables after the schema was read. Their default names then label a statement, but leave no data out. */
  #ownerOfAll(names: readonly string[]): Owner | undefined {
    this.#readNewSchemas();
    const isUnknown = (name: string): boolean => !this.#tables.has(name);
    const owner = [...this.#owners.values()].find(({ hasName, hasLastPart }) =>
      names.every((name) => hasName(name) || (isUnknown(name) && hasLastPart(name))),
    );
    if (owner !== undefined) return owner;
    const assumed = defaultOwners.find(({ hasName }) => names.every(hasName));
    const exists = (name: string): boolean =>
      [...this.#tables].some((table) => table === name || lastPartOf(table) === name);
    return assumed && !names.some(exists) ? assumed : undefined;
  }

  #readNewSchemas(): void {
    for (const schema of this.#readSchemas().filter((each) => !this.#schemas.has(each))) {
      this.#schemas.add(schema);
      for (const [table, columns] of schema) {
        this.#tables.add(table);
        this.#add(installationsOf(table, columns));
      }
    }
  }

  #add(installations: readonly Installation[]): void {
    for (const each of installations) this.#owners.set(JSON.stringify(each), ownerOf(each));
  }
}
