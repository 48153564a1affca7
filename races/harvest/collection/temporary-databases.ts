/** Starts only a target's databases, as local processes with their schema and migration. */

import { setTimeout as sleep } from 'node:timers/promises';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { Test } from '../../../harness/parts/test.ts';
import type { DatabaseProtocol } from '../../../harness/recording/database-protocol.ts';
import { type Database, databasePorts, protocolOfUrl, superuserUrlOf } from '../../../harness/systems/databases.ts';
import { type Endpoint, identityPorts, type ServerDefinition } from '../../../harness/systems/server-definition.ts';
import { readTree } from '../../../runtime/disk/file-tree.ts';
import { fingerprintOf } from '../../../runtime/installed.ts';
import type { Reaper } from '../../../runtime/os/reaper.ts';
import { LoopbackMachine } from '../../../runtime/real/loopback/machine.ts';
import { entryPathOf, type MigratedData } from '../../../runtime/servers/initial-data.ts';
import type { Accounts } from '../../model/harvest/suite-server.ts';
import { logins } from '../logins/logins.ts';
import { isolatedMigrationOf, type MigrationSetting, MigrationTimedOut } from './isolated-migration.ts';

export interface TemporaryDatabase {
  readonly name: string;
  readonly protocol: DatabaseProtocol;
  /** The superuser's URL. */
  readonly url: string;
  /** The port at which the suite expects it. */
  readonly usualPort: number;
  readonly accounts: Accounts;
  /** Present if it has a migration, which the simulator then need not repeat. */
  readonly migrated?: MigratedData | undefined;
}

export interface DatabasesSetting extends MigrationSetting {
  readonly test: Test;
  readonly system: ServerDefinition;
  readonly reaper: Reaper;
  /** Whether the SQL databases start empty. */
  readonly skipsMigration: boolean;
  /** Whether commands get the target's `defaultEnvironment`. */
  readonly usesDefaults: boolean;
}

/** The target's schema or migration has failed. */
export class PreparationFailed extends Error {
  override readonly cause: Error;

  constructor(cause: Error) {
    super(cause.message);
    this.cause = cause;
  }
}

const host = '127.0.0.1';
const start = { attemptsMax: 1200, pauseMs: 50, logLinesMax: 20 };

/** Returns a text for each migration that changes with its server, its variables, and its inputs, even outside the repository. */
export function migrationKeysOf({ targetOptions: options }: Test, system: ServerDefinition): readonly string[] {
  const place = { address: host, ports: identityPorts(system), folder: '/tmp', members: [], options, urls: {} };
  return Object.keys(system.databases ?? {}).flatMap((role) => {
    const plan = system.plan({ ...place, id: `${role}1`, role });
    return plan.preparation?.migrate === undefined ? [] : entryPathOf(plan, fingerprintOf(plan) ?? '');
  });
}

export async function withTemporaryDatabases<Result>(
  setting: DatabasesSetting,
  work: (databases: readonly TemporaryDatabase[]) => Promise<Result>,
): Promise<Result> {
  const { system, folder, reaper } = setting;
  const entries = Object.entries(system.databases ?? {});
  const nodeIds = entries.map(([name]) => `${name}1`);
  const migrationOf = ({ role, ports }: Endpoint) =>
    isolatedMigrationOf(superuserUrlOf(system.databases![role!]!, host, ports), setting);
  // No traffic passes through the machine's proxies, so they cannot fail.
  const machine = new LoopbackMachine({ system, nodeIds, folder, reaper, migrationOf, fail() {} });
  try {
    await machine.makeNetwork();
    const databases: TemporaryDatabase[] = [];
    for (const [name, database] of entries) databases.push(await startDatabase(name, database, machine, setting));
    return await work(databases);
  } finally {
    await machine.close();
  }
}

async function startDatabase(
  name: string,
  database: Database,
  machine: LoopbackMachine,
  { test, system, signal, announce, skipsMigration, usesDefaults }: DatabasesSetting,
): Promise<TemporaryDatabase> {
  const id = `${name}1`;
  const place = machine.placeOf(id, []);
  const usualPort = databasePorts[database.kind];
  const endpoint: Endpoint = {
    node: id,
    role: name,
    host,
    ports: place.ports,
    address: `${host}:${place.ports[usualPort]}`,
  };
  const changed = { replacedSchema: skipsMigration ? [] : undefined, omitsDefaults: !usesDefaults };
  const plan = system.plan({
    ...place,
    ...changed,
    id,
    role: name,
    address: host,
    options: test.targetOptions,
    urls: {},
  });
  const { sandbox, initialize } = await machine.sandboxOf(id, plan);
  const log: string[] = [];
  await sandbox.create();
  const prepared = await initialize?.(endpoint, announce).catch((error) => {
    const isOfTarget =
      Boolean(plan.preparation?.activity) && (error instanceof RuntimeFailed || error instanceof BadInput);
    throw isOfTarget && !(error instanceof MigrationTimedOut) ? new PreparationFailed(error) : error;
  });
  const migrated = plan.preparation?.migrate && { prepared, volumes: plan.volumes!.map((volume) => readTree(volume)) };
  await sandbox.attach((line) => log.push(line) > start.logLinesMax && log.shift());
  await sandbox.start();
  const isReady = (): Promise<unknown> =>
    Promise.resolve(system.watcherOf!(name)!.ready!(endpoint, signal)).catch(() => false);
  for (let attempts = 1; !(await isReady()); attempts++) {
    if (attempts === start.attemptsMax)
      throw new RuntimeFailed(`the database ${name} did not start:\n${log.join('\n')}`);
    await sleep(start.pauseMs, undefined, { signal });
  }
  const url = superuserUrlOf(database, host, place.ports);
  const protocol = protocolOfUrl(url)!;
  return { name, protocol, url, usualPort, accounts: await logins[protocol].accountsAt(url), migrated };
}
