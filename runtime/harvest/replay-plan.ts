/** Makes the simulated nodes of a harvest like its suite. */

import { join } from 'node:path';
import { getOrInsert } from '../../checkers/group-by.ts';
import type { HarvestSource } from '../../harness/races/request-source.ts';
import { registerEnvironment } from '../../harness/secrets/secrets.ts';
import type { ContainerPlan } from '../../harness/systems/container-system.ts';
import { isSqlProtocol, protocolOfUrl } from '../../harness/systems/databases.ts';
import { idlePlan } from '../../harness/systems/idle-plan.ts';
import { type Files, folderOnNodes, joined, sourceFolder, tlsOnlyIfRequired, withAdapters } from './adapter-files.ts';
import { keyOfContext, readHarvest, schemaFileOf } from './stored-harvest.ts';
import { serverAddressesIn, withShellVariables } from './suite-variables.ts';

export interface ReplayNode {
  readonly role: string | undefined;
  readonly urls: Readonly<Record<string, string>>;
  readonly defaultEnvironment: Readonly<Record<string, string>> | undefined;
  /** Undefined for a worker. */
  readonly clientPort: number | undefined;
}

const applicationFile = 'application.json';

/** A client of PostgreSQL that names no host would look for a Unix socket. */
const clientDefaults = { ...tlsOnlyIfRequired, PGHOST: '127.0.0.1' };

const filesByHarvest = new Map<string, Files>();

function filesOf(harvestFolder: string): Files {
  const { cases, server } = readHarvest(harvestFolder);
  const contexts = cases.flatMap(({ requests }) => requests.map(({ context }) => context));
  return [
    ...new Map(contexts.map((each) => [`contexts/${keyOfContext(each)}`, JSON.stringify(each)])),
    [applicationFile, JSON.stringify(server.application ?? null)],
  ];
}

const fieldsOfCommand = ['entrypoint', 'restartCommand', 'processes', 'readyInLog'];

const withSuiteApplication = (plan: ContainerPlan, program: string, port: number): ContainerPlan => ({
  ...Object.fromEntries(Object.entries(plan).filter(([field]) => !fieldsOfCommand.includes(field))),
  command: [program, '-m', 'ftest_harvest.serve', `${folderOnNodes}/${applicationFile}`, `${port}`],
});

/** Lets a node of the application restore the contexts and variables of a harvest. */
export function replayPlanOf(
  plan: ContainerPlan,
  { folder, adjustments = {} }: HarvestSource,
  { role = '', urls, defaultEnvironment, clientPort }: ReplayNode,
): ContainerPlan {
  if (adjustments.idleRoles?.includes(role)) return idlePlan;
  const { cases, variables, server, usesSqlite } = readHarvest(folder);
  const { taken, withheld } = withShellVariables(variables);
  const environment: Record<string, string> = {
    ...clientDefaults,
    ...(adjustments.usesDefaults && defaultEnvironment),
    ...taken,
    ...Object.fromEntries(Object.entries(withheld).filter(([name]) => adjustments.variables?.includes(name))),
    ...plan.environment,
    ...(adjustments.prefersSuite && { ...taken, ...serverAddressesIn(withheld) }),
  };
  registerEnvironment(environment);
  const hasGuards = cases.some(({ requests }) => requests.some(({ context }) => context.guards !== undefined));
  // The simulator of Node.js loads modules only from the real disk.
  const nestOption = `--require ${JSON.stringify(join(sourceFolder(), 'nest.cjs'))}`;
  const sqlUrl = Object.values(urls).find((url) => isSqlProtocol(protocolOfUrl(url)));
  const started =
    adjustments.application !== undefined && clientPort !== undefined
      ? withSuiteApplication(plan, server.application!.program, clientPort)
      : plan;
  return withAdapters(
    { ...started, environment },
    {
      FTEST_HARVEST_CONTEXTS: `${folderOnNodes}/contexts`,
      ...(usesSqlite && sqlUrl !== undefined && { FTEST_HARVEST_DATABASE: sqlUrl }),
      ...(hasGuards && { NODE_OPTIONS: joined(' ', environment.NODE_OPTIONS, nestOption) }),
    },
    getOrInsert(filesByHarvest, folder, () => filesOf(folder)),
  );
}

/** Returns the file with the suite's schema, if a role is a database that must have it. */
export function replacedSchemaOf({ folder, adjustments }: HarvestSource, role = ''): readonly string[] | undefined {
  const database = adjustments?.usesSuiteSchema ? readHarvest(folder).server.databases[role] : undefined;
  return database?.hasOwnSchema ? [schemaFileOf(folder, role)] : undefined;
}
