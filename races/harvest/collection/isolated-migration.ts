/** Runs a migration as isolated as the suite. One that ignores ftest's variables would otherwise change the developer's database. */

import { mkdtemp } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { maskCredentials } from '../../../harness/secrets/secrets.ts';
import { protocolOfUrl } from '../../../harness/systems/databases.ts';
import { displayText, truncate } from '../../../history/display.ts';
import type { Isolation } from '../../../runtime/real/isolation/isolation.ts';
import {
  type Execute,
  type IsolatedMigration,
  type MigrationOutcome,
  newCommandOutput,
} from '../../../runtime/servers/initial-data.ts';
import { interpreterVariables } from '../../harvest/adapter-files.ts';
import { copiers } from '../../harvest/copies/copiers.ts';
import { withTlsVariables } from '../logins/tls.ts';
import { writeAdapters } from './adapter-copy.ts';
import { AdapterLogs } from './adapter-logs.ts';
import { settingsOf } from './database-ports.ts';
import { withRelays } from './migration-relays.ts';

export interface MigrationSetting {
  readonly isolation: Isolation;
  readonly migrationOutcome: MigrationOutcome;
  /** The hash of the repository before the harvest. */
  readonly repository: string;
  readonly folder: string;
  readonly signal: AbortSignal;
  announce(message: string): void;
}

/** A large application's migrations take several minutes. */
const minutesMax = 30;
const progress = { everyS: 15, lineLengthMax: 100 };
const cachedFilesMax = { count: 20_000, mebibytes: 256 };

/** Returns the folders in which npm would look for a program. */
const localProgramFolders = (folder: string): readonly string[] => [
  join(folder, 'node_modules/.bin'),
  ...(dirname(folder) === folder ? [] : localProgramFolders(dirname(folder))),
];

/** Unlike other failures, this one is too slow to try again. */
export class MigrationTimedOut extends RuntimeFailed {}

async function migrate(
  command: readonly string[],
  variables: NodeJS.ProcessEnv,
  { isolation, signal, announce }: MigrationSetting,
): Promise<void> {
  const output = newCommandOutput();
  const givenUp = AbortSignal.timeout(minutesMax * 60_000);
  let [seconds, lastLine] = [0, ''];
  const timer = setInterval(() => {
    seconds += progress.everyS;
    const quoted = displayText(truncate(maskCredentials(lastLine), progress.lineLengthMax));
    announce(`migrating for ${seconds} s${quoted && `: ${quoted}`}`);
  }, 1000 * progress.everyS);
  try {
    const { exitCode } = await isolation.run({
      command: command.map(shellWord).join(' '),
      variables: { ...variables, PATH: [...localProgramFolders(process.cwd()), variables.PATH].join(delimiter) },
      signal,
      givenUp,
      onOutput(line, isError) {
        output.add(line, isError);
        lastLine = stripVTControlCharacters(line).trim() || lastLine;
      },
    });
    if (givenUp.aborted)
      throw new MigrationTimedOut(output.failure(command, `did not end within ${minutesMax} minutes`).message);
    if (exitCode !== 0) throw output.failure(command, `exited with code ${exitCode}`);
  } finally {
    clearInterval(timer);
  }
}

/** If a migration in Python has prepared SQLite instead of the target's database, it runs again with that database in its place. */
async function migrateAt(
  url: string,
  command: readonly string[],
  given: NodeJS.ProcessEnv,
  setting: MigrationSetting,
): Promise<void> {
  const logs = await mkdtemp(join(setting.folder, 'logs-'));
  const variables = {
    ...given,
    PYTHONPATH: interpreterVariables(await writeAdapters(setting.folder), given).PYTHONPATH,
  };
  const first = migrate(command, { ...variables, FTEST_HARVEST_LOGS: logs }, setting);
  await first.catch((error) => (setting.signal.aborted || error instanceof MigrationTimedOut) && Promise.reject(error));
  const hasOpenedSqlite = [...new AdapterLogs(logs).read()].some(([, { event }]) => event === 'sqlite');
  if (!hasOpenedSqlite || (await copiers[protocolOfUrl(url)!].tableNames!(url)).length > 0) return first;
  setting.announce("the migration has used SQLite, so it runs again with the target's database in its place");
  await migrate(command, { ...variables, FTEST_HARVEST_DATABASE: url }, setting);
  setting.migrationOutcome.hasReplacedSqlite = true;
}

const executeAt =
  (url: string, setting: MigrationSetting): Execute =>
  (command, own, scratchServers) => {
    const variables: NodeJS.ProcessEnv = { ...withTlsVariables(setting.folder), DISABLE_SPRING: '1', ...own };
    const urls = [url, ...scratchServers.map(({ port }) => `redis://127.0.0.1:${port}`)];
    return withRelays(setting.isolation.namespaces, urls, settingsOf('', variables), () =>
      migrateAt(url, command, variables, setting),
    );
  };

/** The migration can reach only the server with this URL, and its scratch servers. */
export const isolatedMigrationOf = (url: string, setting: MigrationSetting): IsolatedMigration => ({
  key: setting.repository,
  execute: executeAt(url, setting),
  outcome: setting.migrationOutcome,
  generatedFiles() {
    const { files, omitted } = setting.isolation.changedFiles(cachedFilesMax);
    return omitted.length === 0 ? files : undefined;
  },
  restore: (file) => setting.isolation.namespaces.write(file),
});
