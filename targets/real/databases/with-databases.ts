/** Expands a target's `databases` and `standIns` into roles, ports, plans, and readiness checks. */

import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { asJson } from '../../../harness/diagnostics/definition-checks.ts';
import { unknownName } from '../../../harness/diagnostics/did-you-mean.ts';
import {
  type Database,
  databaseOf,
  databaseOfNode,
  databasePorts,
  isSqlDatabase,
  urlOf,
} from '../../../harness/systems/databases.ts';
import type {
  Endpoint,
  NodePlan,
  Placement,
  Roles,
  ScratchServer,
  ServerDefinition,
} from '../../../harness/systems/server-definition.ts';
import { checkStandIns, hostOfNode, refusalOperations, roleOfHost } from '../../../harness/systems/stand-ins.ts';
import { displayList } from '../../../history/display.ts';
import { mysqlKind } from './mysql/kind.ts';
import { postgresKind } from './postgres.ts';
import type { ScratchDatabase } from './preparation.ts';
import { redisKind } from './redis.ts';

/** How ftest runs one kind of database. */
export interface DatabaseKind<Definition> {
  /** The fields beside `kind`, each with a description of its type and a check. */
  readonly fields: Readonly<Record<string, readonly [type: string, isValid: (value: unknown) => boolean]>>;
  /** Returns the reason why a setting is not allowed, if it is not. */
  refusalOf(setting: string, value: string): string | undefined;
  plan(database: Definition, placement: Placement, scratch?: readonly ScratchDatabase[]): NodePlan;
  /** Present if the migration of another database may use an empty server of this kind. */
  scratchServer?(database: Definition, port: number): ScratchServer;
  /** Resolves with the server's version once it serves requests. */
  version(endpoint: Endpoint, signal: AbortSignal): Promise<string | undefined>;
}

const kinds: Readonly<Record<Database['kind'], DatabaseKind<Database>>> = {
  postgres: postgresKind,
  mysql: mysqlKind,
  mariadb: mysqlKind,
  redis: redisKind,
};

const kindOf = ({ kind }: Database): DatabaseKind<Database> => kinds[kind];

const isSettings = (value: unknown): boolean =>
  typeof value === 'object' &&
  !Array.isArray(value) &&
  Object.values(value ?? [null]).every((each) => /^(?:string|number|boolean)$/.test(typeof each));

const commonFields: DatabaseKind<Database>['fields'] = {
  kind: ['a name', () => true],
  settings: ['an object of strings, numbers, and booleans', isSettings],
  programDir: ['a path', (value) => typeof value === 'string'],
  image: ['the name of an image', (value) => typeof value === 'string' && value !== ''],
};

const appNodesDefault = 2;

function checkDatabase(name: string, database: Database): void {
  const subject = `the database ${name}`;
  if (!Object.hasOwn(kinds, database?.kind)) {
    throw SpecError.invalidDefinition(
      `${subject} must have the kind ${displayList(Object.keys(kinds).map(asJson), 'or')}, got ${asJson(database?.kind)}`,
    );
  }
  const fields = { ...commonFields, ...kindOf(database).fields };
  for (const [field, value] of Object.entries(database)) {
    const [type, isValid] = (Object.hasOwn(fields, field) && fields[field]) || [];
    if (isValid === undefined)
      throw SpecError.invalidDefinition(unknownName(`field of ${subject}`, field, Object.keys(fields)));
    if (value === undefined || isValid(value)) continue;
    throw SpecError.invalidDefinition(`${subject} has an invalid ${field}: expected ${type}, got ${asJson(value)}`);
  }
  if (database.image !== undefined && database.programDir !== undefined)
    throw SpecError.invalidDefinition(`${subject} has both image and programDir: remove one`);
  for (const [setting, value] of Object.entries(database.settings ?? {})) {
    const reason = kindOf(database).refusalOf(setting.toLowerCase(), String(value));
    if (reason !== undefined)
      throw SpecError.unsupported(
        `${subject} cannot set ${setting} to ${value}, because ${reason}. Remove the setting`,
      );
  }
}

const scratchDatabasesOf = (databases: Readonly<Record<string, Database>>): readonly ScratchDatabase[] =>
  Object.entries(databases)
    .filter(([, database]) => kindOf(database).scratchServer !== undefined)
    .map(([name, database]) => ({
      name,
      urlAt: (port) => urlOf(database, '127.0.0.1', { [databasePorts[database.kind]]: port }),
      serverAt: (port) => kindOf(database).scratchServer!(database, port),
    }));

function asPlaced(
  database: Database,
  { replacedSchema, omitsDefaults }: Placement,
  { defaultEnvironment }: ServerDefinition,
): Database {
  if (!isSqlDatabase(database)) return database;
  const { migrate, migrateEnvironment, ...withoutMigration } = database;
  if (replacedSchema !== undefined) return { ...withoutMigration, schema: replacedSchema };
  if (migrate === undefined || defaultEnvironment === undefined || omitsDefaults) return database;
  return {
    ...database,
    migrateEnvironment: (url, urls) => ({ ...defaultEnvironment, ...migrateEnvironment?.(url, urls) }),
  };
}

/** Expanding a target twice, as `extendTarget` does, has the same result as expanding it once. */
export function withDatabases<System extends ServerDefinition>(system: System): System {
  const { databases = {}, standIns = {}, roles, clientPorts, peerPorts, operations = [] } = system;
  if (system.databases === undefined && system.standIns === undefined) return system;
  checkStandIns(system.name, standIns);
  if (typeof databases !== 'object' || databases === null || Array.isArray(databases)) {
    throw SpecError.invalidDefinition(
      `the target ${system.name} has invalid databases: expected an object such as { db: { kind: 'postgres' } }, got ${asJson(databases)}`,
    );
  }
  for (const [name, database] of Object.entries(databases)) checkDatabase(name, database);
  const ports: readonly number[] = Object.values(databases).map(({ kind }) => databasePorts[kind]);
  const ownPorts = clientPorts.filter((port) => !ports.includes(port));
  const standInRoles = Object.keys(standIns).map(roleOfHost);
  const addedRoles = [...Object.keys(databases), ...standInRoles];
  const withRoles = (given: Roles = { app: { nodes: system.sizes?.[0] ?? appNodesDefault, quorum: false } }): Roles => {
    // An earlier expansion has added the roles that have a watcher.
    const own = Object.fromEntries(Object.entries(given).filter(([role]) => system.watcherOf?.(role) === undefined));
    const taken = addedRoles.find((name, i) => Object.hasOwn(own, name) || addedRoles.indexOf(name) < i);
    if (taken !== undefined)
      throw SpecError.invalidDefinition(
        `the target ${system.name} has both a role and a ${standInRoles.includes(taken) ? 'stand-in' : 'database'} named ${taken}`,
      );
    return {
      ...own,
      ...Object.fromEntries(addedRoles.map((name) => [name, { nodes: 1, clients: false }])),
    };
  };
  return {
    ...system,
    roles: typeof roles === 'function' ? (options) => withRoles(roles(options)) : withRoles(roles),
    clientPorts: [...new Set([...clientPorts, ...ports])],
    peerPorts: [...new Set([...peerPorts, ...ports])],
    ...(system.clientRouting !== 'cluster' && {
      balancedPorts: system.balancedPorts ?? Object.fromEntries(ownPorts.map((port) => [port, {}])),
    }),
    ...(standInRoles.length > 0 && {
      operations: [
        ...operations,
        ...refusalOperations.filter(({ name }) => !operations.some((each) => each.name === name)),
      ],
    }),
    clientPortsOf(id) {
      if (hostOfNode(system, id) !== undefined) return [];
      const database = databaseOfNode(system, id);
      return database === undefined ? (system.clientPortsOf?.(id) ?? ownPorts) : [databasePorts[database.kind]];
    },
    plan(placement) {
      // The simulator serves a stand-in itself.
      if (hostOfNode(system, placement.id) !== undefined) return { command: ['node', 'stand-in'] };
      const database = databaseOf(system, placement.role);
      if (database === undefined) return system.plan(placement);
      const plan = kindOf(database).plan(
        asPlaced(database, placement, system),
        placement,
        scratchDatabasesOf(databases),
      );
      return database.image === undefined ? plan : { ...plan, image: { image: database.image }, simulator: 'image' };
    },
    watcherOf(role) {
      if (standInRoles.includes(role ?? '')) return { clientPorts: ownPorts };
      const database = databaseOf(system, role);
      if (database === undefined) return undefined;
      // Each connection to PostgreSQL starts a process, so the readiness check also fetches the version.
      let version: string | undefined;
      const ready = async (endpoint: Endpoint, signal: AbortSignal): Promise<boolean> => {
        version = await kindOf(database).version(endpoint, signal);
        return true;
      };
      return { clientPorts: [databasePorts[database.kind]], ready, version: async () => version };
    },
  };
}
