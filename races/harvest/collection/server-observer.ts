/** Collects the facts about the application's server that a running suite reveals. */

import { getOrInsert } from '../../../checkers/group-by.ts';
import { indexOfName } from '../../harvest/copies/sqlite.ts';
import type { DataCopy } from '../../model/harvest/harvest.ts';
import type { SuiteApplication, SuiteServer } from '../../model/harvest/suite-server.ts';
import type { SqlSchema } from './sqlite-requests.ts';
import { schemaDumpers } from './suite-schema.ts';
import type { TemporaryDatabase } from './temporary-databases.ts';

/** A dump fails while a test holds an exclusive lock, which another test may not. */
const dumpAttemptsMax = 3;

interface Addresses {
  readonly hosts: Set<string>;
  readonly ports: Set<number>;
}

export class ServerObserver {
  /** The suite's schema for each database that lacks some of its tables. */
  readonly schemas = new Map<string, string>();
  readonly #databases: readonly TemporaryDatabase[];
  readonly #migrated: readonly SqlSchema[];
  readonly #addresses = new Map<string, Addresses>();
  /** The latest application and the latest definitions that the adapter of each process has reported. */
  readonly #applications = new Map<number, SuiteApplication>();
  readonly #definitions = new Map<number, string>();
  /** The number of writing requests of each application, by its name. */
  readonly #uses = new Map<string, { readonly application: SuiteApplication; count: number }>();
  #dumpAttempts = 0;

  constructor(databases: readonly TemporaryDatabase[], migrated: readonly SqlSchema[]) {
    this.#databases = databases;
    this.#migrated = migrated;
  }

  noteConnection(database: string, host: string | undefined, port: number | undefined): void {
    const { hosts, ports } = this.#addressesOf(database);
    if (host !== undefined) hosts.add(host);
    if (port !== undefined) ports.add(port);
  }

  noteApplication(processId: number, application: SuiteApplication): void {
    this.#applications.set(processId, application);
  }

  /** @param sql Creates the tables of the process's SQLite database in the target's SQL database. */
  noteDefinitions(processId: number, sql: string): void {
    this.#definitions.set(processId, sql);
  }

  /**
   * Called with the data before a writing request. Never rejects.
   *
   * @param urlOf Returns the URL at which the request's tables still exist, unless they are SQLite's.
   */
  async noteData(processId: number, data: DataCopy, urlOf: (database: string) => string | undefined): Promise<void> {
    for (const { database, protocol, tables } of this.#migrated) {
      const { tables: copied = [], origin } = data[database] ?? {};
      if (this.schemas.has(database) || copied.every(({ name }) => indexOfName(tables, name) >= 0)) continue;
      const url = origin === 'sqlite' ? undefined : urlOf(database);
      const mayDump = url !== undefined && this.#dumpAttempts++ < dumpAttemptsMax;
      const sql = mayDump
        ? await schemaDumpers[protocol](url).catch(() => undefined)
        : origin && this.#definitions.get(processId);
      if (sql !== undefined) this.schemas.set(database, sql);
    }
  }

  noteWritingRequest(processId: number): void {
    const application = this.#applications.get(processId);
    if (application !== undefined) getOrInsert(this.#uses, application.name, () => ({ application, count: 0 })).count++;
  }

  /** A suite may also test small applications of its own, so the one with most writing requests is taken. */
  conclude(): Omit<SuiteServer, 'adjustments'> {
    const databases = this.#databases.map(({ name, accounts }) => {
      const { hosts, ports } = this.#addressesOf(name);
      return [name, { accounts, hosts: [...hosts], ports: [...ports], hasOwnSchema: this.schemas.has(name) }];
    });
    const [mostUsed] = [...this.#uses.values()].sort((first, second) => second.count - first.count);
    return { databases: Object.fromEntries(databases), application: mostUsed?.application };
  }

  #addressesOf(database: string): Addresses {
    return getOrInsert(this.#addresses, database, () => ({ hosts: new Set(), ports: new Set() }));
  }
}
