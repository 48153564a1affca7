/** Makes the simulated nodes of a harvest like its suite. */

import { join } from 'node:path';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { registerEnvironment, registerSecret } from '../../../harness/secrets/secrets.ts';
import { isSqlProtocol, protocolOfUrl } from '../../../harness/systems/databases.ts';
import { idlePlan } from '../../../harness/systems/idle-plan.ts';
import type { NodePlan } from '../../../harness/systems/server-definition.ts';
import type { SuiteVariables } from '../../model/harvest/harvest.ts';
import type { ServerAdjustments } from '../../model/harvest/suite-server.ts';
import type { HarvestSource } from '../../model/request-source.ts';
import { type Files, folderOnNodes, joined, sourceFolder, tlsOnlyIfRequired, withAdapters } from '../adapter-files.ts';
import { keyOfContext, readHarvest, schemaFileOf } from '../stored-harvest.ts';
import { furtherVariablesOf, serverAddressesIn } from '../suite-variables.ts';

type Variables = Readonly<Record<string, string>>;

export interface ReplayNode {
  readonly role: string | undefined;
  readonly urls: Variables;
  readonly defaultEnvironment: Variables | undefined;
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

const withSuiteApplication = (plan: NodePlan, program: string, port: number): NodePlan => ({
  ...Object.fromEntries(Object.entries(plan).filter(([field]) => !fieldsOfCommand.includes(field))),
  command: [program, '-m', 'ftest_harvest.serve', `${folderOnNodes}/${applicationFile}`, `${port}`],
});

/** A shorter value is more likely a setting than a token. */
const shellSecretLengthMin = 20;

/** A shell has secrets of other programs, whose names say nothing. Masking a path would hide the files in a log. */
function registerShellSecrets(variables: Variables): void {
  for (const value of Object.values(variables))
    if (value.length >= shellSecretLengthMin && !value.startsWith('/')) registerSecret(value);
}

function environmentOf(
  plan: NodePlan,
  ofSuite: SuiteVariables,
  adjustments: ServerAdjustments,
  defaults: Variables | undefined,
): Variables {
  const { ofShell, withheld } = furtherVariablesOf(ofSuite);
  if (adjustments.fromShell) registerShellSecrets(ofShell);
  const environment = {
    ...clientDefaults,
    ...(adjustments.usesDefaults && defaults),
    ...(adjustments.fromShell && ofShell),
    ...ofSuite.taken,
    ...Object.fromEntries(Object.entries(withheld).filter(([name]) => adjustments.variables?.includes(name))),
    ...plan.environment,
    ...(adjustments.usesSuiteAddresses && serverAddressesIn(withheld)),
  };
  registerEnvironment(environment);
  return environment;
}

/** Lets a node of the application restore the contexts and variables of a harvest. */
export function replayPlanOf(
  plan: NodePlan,
  { folder, adjustments = {} }: HarvestSource,
  { role = '', urls, defaultEnvironment, clientPort }: ReplayNode,
): NodePlan {
  if (adjustments.idleRoles?.includes(role)) return idlePlan;
  const { cases, variables, server } = readHarvest(folder);
  const environment = environmentOf(plan, variables, adjustments, defaultEnvironment);
  const usesNest = cases.some(({ requests }) => requests.some(({ context }) => context.nest ?? context.guards));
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
      ...(adjustments.replacesSqlite && sqlUrl !== undefined && { FTEST_HARVEST_DATABASE: sqlUrl }),
      ...(usesNest && { NODE_OPTIONS: joined(' ', environment.NODE_OPTIONS, nestOption) }),
    },
    getOrInsert(filesByHarvest, folder, () => filesOf(folder)),
  );
}

/** Returns the file with the suite's schema, if a role is a database that must have it. */
export function replacedSchemaOf({ folder, adjustments }: HarvestSource, role = ''): readonly string[] | undefined {
  const database = adjustments?.usesSuiteSchema ? readHarvest(folder).server.databases[role] : undefined;
  return database?.hasOwnSchema ? [schemaFileOf(folder, role)] : undefined;
}
