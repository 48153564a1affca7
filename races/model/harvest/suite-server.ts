/** The facts about an application's server that its running suite has revealed. */

import type { BoundAddress } from '../../../harness/systems/reach.ts';

/** The users and databases of a database server. */
export interface Accounts {
  readonly users: readonly string[];
  readonly databases: readonly string[];
}

/** A suite's use of one of the target's databases. */
export interface SuiteDatabase {
  /** Those that existed after the migration. */
  readonly accounts: Accounts;
  /** The names and ports at which the suite has connected. */
  readonly hosts: readonly string[];
  readonly ports: readonly number[];
  /** Whether the suite had tables that the target lacks, and the harvest has their definitions. */
  readonly hasOwnSchema: boolean;
}

/** The Python object that has handled a suite's requests. `serve.py` reads the further fields. */
export interface SuiteApplication {
  /** Such as `shop.main:app` or `shop:create_app()`. */
  readonly name: string;
  /** The path of the interpreter. */
  readonly program: string;
  readonly [field: string]: unknown;
}

export interface SuiteServer {
  /** By their names in the target. */
  readonly databases: Readonly<Record<string, SuiteDatabase>>;
  readonly application?: SuiteApplication | undefined;
  /** Those that the harvest itself has needed. */
  readonly adjustments: ServerAdjustments;
}

/** The facts about a node of a harvest that has not started. */
export interface FailedStart {
  /** Present if the node has no clients. */
  readonly workerRole?: string | undefined;
  /** Present if it listens, but not where its clients connect. */
  readonly listener?: BoundAddress | undefined;
  readonly hasReachedDatabase: boolean;
  /** False for a program in the simulator of Node.js, which may differ from the real one. */
  readonly isNative: boolean;
}

/** The ways in which a harvest's server departs from its target, because it has not worked without them. */
export interface ServerAdjustments {
  /** The names of the suite's withheld variables that the server's errors have asked for. */
  readonly variables?: readonly string[];
  /** Adds the variables of the user's shell. It lists those that the server's error has named. */
  readonly fromShell?: readonly string[];
  /** Lets the suite's variables for its databases override the plan's. */
  readonly usesSuiteAddresses?: boolean;
  /** Connects a Python server to the target's database if its settings select SQLite. */
  readonly replacesSqlite?: boolean;
  /** The same for the target's `migrate`, which has already run. */
  readonly replacesSqliteInMigration?: boolean;
  /** Adds the target's `defaultEnvironment`. */
  readonly usesDefaults?: boolean;
  /** The roles without clients that do not start, and are left out. */
  readonly idleRoles?: readonly string[];
  /** Gets the requests in place of the target's port. */
  readonly listener?: BoundAddress;
  /** Replaces the target's `schema` and `migrate`. */
  readonly usesSuiteSchema?: boolean;
  /** The name of the suite's application, which replaces the plan's command. */
  readonly application?: string;
}

export const hasOwnSchema = ({ databases }: SuiteServer): boolean =>
  Object.values(databases).some((each) => each.hasOwnSchema);
