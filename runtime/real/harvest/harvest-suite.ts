/** Runs a test suite once, at native speed and against temporary databases, and returns its requests as cases. */

import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { Server } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Harvest } from '../../../harness/harvest/harvest.ts';
import { maskCredentials } from '../../../harness/secrets/secrets.ts';
import { loadSqlParser } from '../../../harness/sql/sql-parser.ts';
import { displayText } from '../../../history/display.ts';
import { adapterFiles, recordingVariables } from '../../harvest/adapter-files.ts';
import { copiers } from '../../harvest/copies/copiers.ts';
import { Reaper } from '../../os/reaper.ts';
import { AdapterLogs } from './adapter-logs.ts';
import { type EndedSuite, runIsolated } from './isolated-suite.ts';
import { RequestCollector } from './request-collector.ts';
import { SuiteConnection } from './suite-connection.ts';
import { type DatabasesSetting, type TemporaryDatabase, withTemporaryDatabases } from './temporary-databases.ts';

export interface HarvestSetting extends Omit<DatabasesSetting, 'folder' | 'reaper'> {
  readonly command: string;
  /** These replace the variables of ftest's own process. */
  readonly variables: Readonly<Record<string, string>>;
  /** If present, only the requests of these tests are kept. */
  readonly tests?: readonly string[] | undefined;
  onProgress(requests: number, routes: number): void;
}

export interface HarvestedSuite extends EndedSuite {
  readonly harvest: Harvest;
  /** The adapters' reasons why the suite may be of no use. */
  readonly advice: readonly string[];
}

const progressEveryMs = 15_000;

/** A test runner may fail to exit after its last test, because a pool is still open. */
const idleMsMax = 180_000;

export async function harvestSuite(setting: HarvestSetting): Promise<HarvestedSuite> {
  await loadSqlParser();
  const folder = await mkdtemp(join(tmpdir(), 'ftest-'));
  const reaper = new Reaper(folder);
  try {
    const inFolder = { ...setting, folder, reaper };
    return await withTemporaryDatabases(inFolder, (databases) => runSuite(inFolder, databases));
  } finally {
    await rm(folder, { recursive: true, force: true });
    reaper.dismiss();
  }
}

async function writeAdapters(folder: string): Promise<void> {
  for (const [path, text] of adapterFiles()) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), text);
  }
}

async function runSuite(
  setting: HarvestSetting & DatabasesSetting,
  databases: readonly TemporaryDatabase[],
): Promise<HarvestedSuite> {
  const [adapters, logs] = [join(setting.folder, 'adapters'), join(setting.folder, 'logs')];
  await writeAdapters(adapters);
  await mkdir(logs, { mode: 0o700 });
  const admitters = await Promise.all(databases.map(({ protocol, url }) => copiers[protocol].admitter?.(url)));
  const failed = new AbortController();
  const givenUp = new AbortController();
  const collector = new RequestCollector(new AdapterLogs(logs), databases, setting.tests);
  const idle = setTimeout(() => {
    setting.announce(
      `the command has printed nothing and sent no statement for ${idleMsMax / 1000} s, so ftest ends it`,
    );
    givenUp.abort();
  }, idleMsMax);
  const open = new Set<{ close(): unknown }>();

  function onListening(port: number, server: Server, networkOwner: number): void {
    const index = databases.findIndex(({ usualPort }) => usualPort === port);
    open.add(server);
    server.on('connection', (socket) => {
      const connection = new SuiteConnection(socket, {
        database: databases[index]!,
        admit: admitters[index],
        networkOwner,
        onStatement(each, statement) {
          idle.refresh();
          return collector.noteStatement(each, statement).catch((error) => failed.abort(error));
        },
      });
      open.add(connection);
      socket.on('close', () => open.delete(connection));
    });
  }

  // A server of Rails' preloader would have neither the adapter nor this network.
  const given = { ...process.env, DISABLE_SPRING: '1', ...setting.variables };
  let adviceShown = 0;
  const timer = setInterval(() => {
    try {
      collector.catchUp();
    } catch (error) {
      failed.abort(error);
    }
    setting.onProgress(collector.requestCount, collector.chooser.routeCount);
    for (const text of [...collector.advice].slice(adviceShown)) setting.announce(displayText(maskCredentials(text)));
    adviceShown = collector.advice.size;
  }, progressEveryMs);
  try {
    const ended = await runIsolated({
      command: setting.command,
      variables: { ...given, ...recordingVariables(adapters, logs, given) },
      ports: databases.map(({ usualPort }) => usualPort),
      reaper: setting.reaper,
      signal: AbortSignal.any([setting.signal, failed.signal]),
      givenUp: givenUp.signal,
      onOutput: () => idle.refresh(),
      onListening,
    });
    await collector.finish();
    const harvest = { endedAtMs: Date.now(), requests: collector.requestCount, ...collector.chooser.conclude() };
    return { ...ended, harvest, advice: [...collector.advice] };
  } finally {
    clearInterval(timer);
    clearTimeout(idle);
    for (const each of open) each.close();
  }
}
