/** Runs a test suite once, at native speed and against temporary databases, and returns its requests as cases. */

import { mkdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { loadSqlParser } from '../../../application/sql/sql-parser.ts';
import { maskCredentials } from '../../../harness/secrets/secrets.ts';
import { displayList, displayText } from '../../../history/display.ts';
import { withReaper } from '../../../runtime/os/reaper.ts';
import { type EndedCommand, withIsolation } from '../../../runtime/real/isolation/isolation.ts';
import { recordingVariables } from '../../harvest/adapter-files.ts';
import { servedFilesMax } from '../../harvest/generated-files.ts';
import type { HarvestOutputs, NewHarvest } from '../../harvest/stored-harvest.ts';
import { chooseVariables } from '../../harvest/suite-variables.ts';
import { templateVariablesOf } from '../logins/postgres-admitter.ts';
import { withTlsVariables } from '../logins/tls.ts';
import { writeAdapters } from './adapter-copy.ts';
import { AdapterLogs } from './adapter-logs.ts';
import { DatabaseListeners } from './database-listeners.ts';
import { settingsOf } from './database-ports.ts';
import { RequestCollector } from './request-collector.ts';
import { schemasOf } from './sqlite-requests.ts';
import { SuiteBytecode } from './suite-bytecode.ts';
import { type DatabasesSetting, type TemporaryDatabase, withTemporaryDatabases } from './temporary-databases.ts';

export interface HarvestAttempt extends Pick<DatabasesSetting, 'skipsMigration' | 'usesDefaults'> {
  /** Whether the command gets only ftest's own among `variables`. */
  readonly omitsPlanVariables: boolean;
}

export interface HarvestSetting
  extends Omit<DatabasesSetting, 'folder' | 'reaper' | 'isolation' | 'migrationOutcome' | keyof HarvestAttempt> {
  readonly command: string;
  /** The path of the program that the target's first node runs, if that exists. */
  readonly serverProgram: string | undefined;
  /** These replace the variables of ftest's own process. */
  readonly variables: Readonly<Record<string, string>>;
  /** If present, only the requests of these tests are kept. */
  readonly tests?: readonly string[] | undefined;
  onProgress(requests: number, routes: number): void;
}

export interface HarvestedSuite extends EndedCommand {
  readonly harvest: NewHarvest;
  /** The adapters' reasons why the suite may be of no use. */
  readonly advice: readonly string[];
  /** The lines that open SQLite. */
  readonly sqlitePlaces: readonly string[];
}

const progressEveryMs = 15_000;
const namedPathsMax = 3;

/** A test runner may fail to exit after its last test, because a pool is still open. */
const idleMsMax = 180_000;

export async function harvestSuite(setting: HarvestSetting & HarvestAttempt): Promise<HarvestedSuite> {
  await loadSqlParser();
  return withReaper(async (folder, reaper) => {
    const bytecode = new SuiteBytecode(setting.serverProgram, folder);
    const suite = await withIsolation({ ...setting, folder, reaper }, (isolation) => {
      const isolated = { ...setting, folder, reaper, isolation: bytecode.applyTo(isolation), migrationOutcome: {} };
      return withTemporaryDatabases(isolated, (databases) => runSuite(isolated, databases));
    });
    return { ...suite, harvest: { ...suite.harvest, bytecode: bytecode.read() } };
  });
}

function outputsOf({ isolation, announce }: DatabasesSetting, databases: readonly TemporaryDatabase[]): HarvestOutputs {
  const { files, omitted } = isolation.changedFiles(servedFilesMax);
  let omissionNotice: string | undefined;
  if (omitted.length > 0) {
    const named = omitted.slice(0, namedPathsMax).map((path) => displayText(relative('.', path)));
    const paths = displayList(
      omitted.length > named.length ? [...named, `${omitted.length - named.length} more`] : named,
    );
    omissionNotice = `the server does not get the harvest's changes to ${paths}, because ftest keeps only ${servedFilesMax.count} regular files and ${servedFilesMax.mebibytes} MiB. If it needs them, generate them before you run ftest`;
    announce(omissionNotice);
  }
  return {
    files,
    omissionNotice,
    migrated: new Map(databases.flatMap(({ name, migrated }) => (migrated ? [[`${name}1`, migrated]] : []))),
  };
}

/** Only the adapter for Python may report no place. A command may also run tools in other languages. */
const isOfPython = (places: readonly string[]): boolean =>
  places.length === 0 || places.some((place) => /\.py:\d+$/.test(place));

async function runSuite(
  setting: HarvestSetting & HarvestAttempt & DatabasesSetting,
  databases: readonly TemporaryDatabase[],
): Promise<HarvestedSuite> {
  const [adapters, logs] = [await writeAdapters(setting.folder), join(setting.folder, 'logs')];
  await mkdir(logs, { mode: 0o700 });
  const failed = new AbortController();
  const givenUp = new AbortController();
  const schemas = await schemasOf(databases);
  const collector = new RequestCollector(new AdapterLogs(logs), databases, schemas, setting.tests);
  const idle = setTimeout(() => {
    setting.announce(
      `the command has printed nothing and sent no statement for ${idleMsMax / 1000} s, so ftest ends it`,
    );
    givenUp.abort();
  }, idleMsMax);
  const listeners = new DatabaseListeners(setting.isolation.namespaces, collector.server, (connection, statement) => {
    idle.refresh();
    return collector.noteStatement(connection, statement).catch((error) => failed.abort(error));
  });

  const ofTarget = Object.fromEntries(
    Object.entries(setting.variables).filter(([name]) => !setting.omitsPlanVariables || name.startsWith('FTEST_')),
  );
  // A server of Rails' preloader would have neither the adapter nor this network.
  const given = {
    ...(setting.usesDefaults && setting.system.defaultEnvironment),
    ...templateVariablesOf(setting.system),
    ...withTlsVariables(setting.folder),
    ...(schemas[0] && { FTEST_HARVEST_DIALECT: schemas[0].protocol }),
    DISABLE_SPRING: '1',
    ...ofTarget,
  };
  let adviceShown = 0;
  const timer = setInterval(() => {
    const { requestCount } = collector;
    try {
      collector.catchUp();
    } catch (error) {
      failed.abort(error);
    }
    // A suite that uses SQLite sends no statement to ftest.
    if (collector.requestCount > requestCount) idle.refresh();
    setting.onProgress(collector.requestCount, collector.chooser.routeCount);
    for (const text of [...collector.advice].slice(adviceShown)) setting.announce(displayText(maskCredentials(text)));
    adviceShown = collector.advice.size;
  }, progressEveryMs);
  try {
    await listeners.open(databases, setting, settingsOf(setting.command, given));
    const ended = await setting.isolation.run({
      command: setting.command,
      variables: { ...listeners.defaults, ...given, ...recordingVariables(adapters, logs, given) },
      signal: AbortSignal.any([setting.signal, failed.signal]),
      givenUp: givenUp.signal,
      onOutput: () => idle.refresh(),
      replacementOf: (path) => listeners.replacementOf(path),
    });
    await collector.finish();
    const harvest = {
      endedAtMs: Date.now(),
      requests: collector.requestCount,
      usesSqlite: collector.usesSqlite,
      isSqliteOfPython: isOfPython([...collector.sqlitePlaces]),
      variables: chooseVariables(collector.variables.setBySuite({ ...listeners.defaults, ...given }), ofTarget),
      ...collector.chooser.conclude(),
      server: {
        ...collector.server.conclude(),
        adjustments: {
          usesSuiteSchema: setting.skipsMigration,
          replacesSqliteInMigration: setting.migrationOutcome.hasReplacedSqlite === true,
          usesDefaults: setting.usesDefaults,
          usesSuiteAddresses: setting.omitsPlanVariables,
        },
      },
      schemas: collector.server.schemas,
      outputs: outputsOf(setting, databases),
    };
    return { ...ended, harvest, advice: [...collector.advice], sqlitePlaces: [...collector.sqlitePlaces] };
  } finally {
    clearInterval(timer);
    clearTimeout(idle);
    listeners.close();
  }
}
