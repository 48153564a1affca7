/** Turns `--harvest COMMAND` into a source of requests. It runs the command unless its inputs are those of an earlier harvest. */

import { relative, resolve } from 'node:path';
import type { Session } from '../../engine/progress.ts';
import { build, version } from '../../engine/version.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import type { Test } from '../../harness/parts/test.ts';
import { maskCredentials, registerCommand, registerEnvironment } from '../../harness/secrets/secrets.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { databasePorts, descriptorOf, protocolOfUrl, urlsOf } from '../../harness/systems/databases.ts';
import { identityPorts, type NodePlan, type ServerDefinition } from '../../harness/systems/server-definition.ts';
import { displayList, displayText, plural } from '../../history/display.ts';
import { findProgram } from '../../runtime/installed.ts';
import { projectHash } from '../../targets/real/databases/inputs.ts';
import { harvestOnce, harvestWithFallbacks } from '../harvest/collection/harvest-attempts.ts';
import type { HarvestedSuite, HarvestSetting } from '../harvest/collection/harvest-suite.ts';
import { repositoryHash } from '../harvest/collection/repository-hash.ts';
import { migrationKeysOf } from '../harvest/collection/temporary-databases.ts';
import {
  findHarvest,
  type NewHarvest,
  readHarvest,
  readHarvestOutputs,
  saveHarvest,
} from '../harvest/stored-harvest.ts';
import { type Harvest, omissions, routesOf, type TestSelection } from '../model/harvest/harvest.ts';
import { hasWorkerRole } from '../model/harvest/workers.ts';
import type { RequestSource } from '../model/request-source.ts';
import { harvestNoticesOf } from './harvest-notices.ts';

/** The end of a runner's output says how many tests have failed. */
const summaryLinesMax = 4;

const placesShownMax = 3;

const host = '127.0.0.1';

/** A test runner sets these itself, but only if they are not set. */
const modeVariable = /^(?:RAILS|RACK|NODE|APP)_ENV$/;

interface FirstNode {
  readonly plan: NodePlan;
  readonly urls: Readonly<Record<string, string>>;
}

/** Plans the application's first node as if everything ran on localhost at its usual port. */
function firstNodeOf({ roles = [], nodeIds, targetOptions }: Test, system: ServerDefinition): FirstNode {
  const ports = identityPorts(system);
  const members = roles.flatMap(({ role, nodes }) => nodes.map((id) => ({ id, role, address: host, ports })));
  const first = members.find(({ role }) => roles.some((each) => each.role === role && each.hasClients));
  const urls = urlsOf(system, members);
  const plan = system.plan({
    id: nodeIds[0]!,
    ...first,
    address: host,
    ports,
    folder: '/tmp',
    members,
    urls,
    options: targetOptions,
  });
  return { plan, urls };
}

function programOf({ entrypoint = [], command = [], workingFolder = '.' }: NodePlan): string | undefined {
  const [name] = [...entrypoint, ...command];
  return name && (name.includes('/') ? resolve(workingFolder, name) : findProgram(name));
}

function variablesOf({ plan, urls }: FirstNode, system: ServerDefinition): Record<string, string> {
  registerEnvironment({ ...system.defaultEnvironment, ...plan.environment });
  const usual = Object.values(urls).map((url) => [descriptorOf(protocolOfUrl(url))!.urlVariable, url]);
  const own = Object.entries(plan.environment ?? {}).filter(([name]) => !modeVariable.test(name));
  return Object.fromEntries([...usual.reverse(), ...own]);
}

function checkTarget({ spec }: Test, { databases = {}, stack }: ServerDefinition): void {
  if (stack !== undefined || Object.values(databases).some(({ image }) => image !== undefined))
    throw SpecError.unsupported(
      '--harvest runs the suite with installed databases, not with images: use --test or --har',
    );
  if (!capabilitiesOf(spec.runtime).deterministic)
    throw SpecError.unsupported(
      `--harvest needs the simulator, because a request without its test's mocks could call a real service: remove --runtime ${spec.runtime}`,
    );
  const ports = Object.values(databases).map(({ kind }) => databasePorts[kind]);
  if (new Set(ports).size < ports.length)
    throw SpecError.unsupported(`--harvest supports one database of each kind, but ${spec.target} has several of one`);
}

const describeEnd = (exitCode: number | null): string =>
  exitCode === null ? 'did not exit' : `exited with code ${exitCode}`;

function adviseOnDatabase({ sqlitePlaces }: HarvestedSuite): string {
  if (sqlitePlaces.length === 0) return "The suite must use them, as the target's variables say.";
  const places = displayList(sqlitePlaces.slice(0, placesShownMax).map((place) => relative('', place)));
  return `The suite opens SQLite in ${places}. ftest converts SQLite's rows only if the target has PostgreSQL or MySQL with the same tables, and in Node.js only for the packages sqlite3 and better-sqlite3. Otherwise make the suite use DATABASE_URL. races cannot test an application that supports only SQLite.`;
}

function explainEmpty(suite: HarvestedSuite): string {
  const { harvest } = suite;
  const failure =
    suite.exitCode === 0 ? '' : " If the error below is new, check the target's variables, which the command gets too.";
  const [omission] = Object.values(harvest.omitted);
  const reason =
    harvest.requests === 0
      ? `sent no request to an application in its own process.${failure} If the command or its scripts set PYTHONPATH, NODE_OPTIONS, or RUBYOPT, keep the old value too, as in PYTHONPATH=src:$PYTHONPATH. If its tests call a running server, use --test.`
      : omission === undefined
        ? `sent ${plural(harvest.requests, 'request')}, but none wrote to the target's databases. ${adviseOnDatabase(suite)}`
        : `has no request that can be replayed: ${omissions[omission]}.`;
  return explain(suite, reason);
}

function explain({ advice, exitCode, output }: HarvestedSuite, reason: string): string {
  const end = exitCode === 0 ? [] : [`The command ${describeEnd(exitCode)}:`, ...output.map((line) => `  ${line}`)];
  return [`the command of --harvest ${reason}`, ...advice, ...end]
    .map((line) => displayText(maskCredentials(line)))
    .join('\n');
}

const describe = (harvest: Harvest<unknown>): string =>
  `${plural(harvest.requests, 'request')} and ${plural(routesOf(harvest).length, 'writing route')}`;

async function harvestAll(setting: HarvestSetting): Promise<NewHarvest> {
  setting.announce('harvesting: running the command once, with temporary databases and without a network');
  const suite = await harvestWithFallbacks(setting);
  if (suite.harvest.cases.length === 0) throw SpecError.invalidValue(explainEmpty(suite));
  const remark = suite.exitCode === 0 ? '' : `, although the command ${describeEnd(suite.exitCode)}`;
  setting.announce(`harvested ${describe(suite.harvest)}${remark}`);
  if (suite.exitCode !== 0)
    for (const line of suite.output.slice(-summaryLinesMax))
      setting.announce(`  ${displayText(maskCredentials(line))}`);
  return suite.harvest;
}

const missingIn = ({ cases }: Harvest, tests: readonly string[]): readonly string[] =>
  tests.filter((name) => !cases.some(({ requests }) => requests.some(({ test }) => test === name)));

async function harvestOnly({ tests, skipsOthers }: TestSelection, setting: HarvestSetting): Promise<NewHarvest> {
  const notice = displayText(`harvesting ${displayList(tests)}`);
  if (skipsOthers) {
    setting.announce(notice);
    const variables = { ...setting.variables, FTEST_HARVEST_TESTS: JSON.stringify(tests) };
    const alone = await harvestOnce({ ...setting, tests, variables });
    if (alone?.exitCode === 0 && missingIn(alone.harvest, tests).length === 0) return alone.harvest;
  }
  setting.announce(`${notice}, without skipping the other tests`);
  const suite = await harvestWithFallbacks({ ...setting, tests });
  const missing = missingIn(suite.harvest, tests);
  if (missing.length === 0) return suite.harvest;
  const reason = `has no writing request from ${displayList(missing)}. If a test was renamed, change "tests" in the finding's file.`;
  throw SpecError.invalidValue(explain(suite, reason));
}

/**
 * Throws a SpecError if the target cannot be harvested, or if the command yields no case.
 *
 * @param selection Default: all tests.
 */
export async function harvestSourceOf(
  command: string,
  test: Test,
  { emit, signal }: Session,
  selection?: TestSelection,
): Promise<RequestSource> {
  if (command.trim() === '') throw SpecError.missingValue('--harvest needs a command');
  const system = test.system as ServerDefinition;
  checkTarget(test, system);
  registerCommand(command);
  const notify = (message: string): void => void emit({ type: 'runtime', message });
  const firstNode = firstNodeOf(test, system);
  const variables = {
    ...variablesOf(firstNode, system),
    ...(hasWorkerRole(test, system) && { FTEST_HARVEST_WORKERS: '1' }),
  };
  const repository = repositoryHash();
  const inputs = JSON.stringify([
    version,
    build,
    process.cwd(),
    command,
    selection,
    variables,
    system.databases,
    system.defaultEnvironment,
    migrationKeysOf(test, system),
    repository,
    // This follows the links that leave the repository.
    projectHash(),
  ]);

  let folder = await findHarvest(inputs);
  if (folder === undefined) {
    const setting: HarvestSetting = {
      command,
      serverProgram: programOf(firstNode.plan),
      variables,
      test,
      system,
      repository,
      signal,
      announce: (message) => notify(message.trimEnd()),
      onProgress: (requests, routes) =>
        notify(`harvesting: ${plural(requests, 'request')} and ${plural(routes, 'writing route')} so far`),
    };
    folder = await saveHarvest(
      inputs,
      await (selection === undefined ? harvestAll(setting) : harvestOnly(selection, setting)),
    );
  } else {
    notify(`reusing the harvest of ${describe(readHarvest(folder))}, because the project has not changed`);
    const { omissionNotice } = readHarvestOutputs(folder) ?? {};
    if (omissionNotice !== undefined) notify(omissionNotice);
  }
  const harvest = readHarvest(folder);
  registerEnvironment(harvest.variables.taken);
  for (const notice of harvestNoticesOf(harvest)) notify(notice);
  return {
    kind: 'harvest',
    folder,
    endedAtMs: harvest.endedAtMs,
    routes: routesOf(harvest).length,
    omitted: harvest.omitted,
    leftOut: harvest.leftOut,
  };
}
