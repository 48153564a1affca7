/** Runs a migration as isolated as the suite. One that ignores ftest's variables would otherwise change the developer's database. */

import type { Server, Socket } from 'node:net';
import { delimiter, dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { stripVTControlCharacters } from 'node:util';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { maskCredentials } from '../../../harness/secrets/secrets.ts';
import { protocolOfUrl } from '../../../harness/systems/databases.ts';
import { displayText, truncate } from '../../../history/display.ts';
import { type Execute, type IsolatedMigration, newCommandOutput } from '../../servers/initial-data.ts';
import type { Isolation } from './isolation/isolation.ts';
import { connectTo } from './logins/login.ts';
import { logins } from './logins/logins.ts';
import { withTlsVariables } from './logins/tls.ts';

export interface MigrationSetting {
  readonly isolation: Isolation;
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

async function relay(socket: Socket, url: string): Promise<void> {
  const server = connectTo(url);
  socket.setNoDelay().on('error', () => {});
  try {
    const { client, unsent = '' } = await logins[protocolOfUrl(url)!].logIn(socket, server, url);
    server.write(unsent);
    pipeline(client, server, client, () => {});
  } catch {
    for (const each of [socket, server]) each.destroy();
  }
}

const executeAt =
  (url: string, { isolation, folder, signal, announce }: MigrationSetting): Execute =>
  async (command, own, scratchServers) => {
    const variables: NodeJS.ProcessEnv = { ...withTlsVariables(folder), DISABLE_SPRING: '1', ...own };
    const output = newCommandOutput();
    const givenUp = AbortSignal.timeout(minutesMax * 60_000);
    const relays: Server[] = [];
    let [seconds, lastLine] = [0, ''];
    const timer = setInterval(() => {
      seconds += progress.everyS;
      const quoted = displayText(truncate(maskCredentials(lastLine), progress.lineLengthMax));
      announce(`migrating for ${seconds} s${quoted && `: ${quoted}`}`);
    }, 1000 * progress.everyS);
    try {
      for (const each of [url, ...scratchServers.map(({ port }) => `redis://127.0.0.1:${port}`)]) {
        const listener = await isolation.namespaces.listen({ port: Number(new URL(each).port) });
        relays.push(listener.on('connection', (socket) => relay(socket, each)));
      }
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
      if (givenUp.aborted) throw output.failure(command, `did not end within ${minutesMax} minutes`);
      if (exitCode !== 0) throw output.failure(command, `exited with code ${exitCode}`);
    } finally {
      clearInterval(timer);
      for (const listener of relays) listener.close();
    }
  };

/** The migration can reach only the server with this URL, and its scratch servers. */
export const isolatedMigrationOf = (url: string, setting: MigrationSetting): IsolatedMigration => ({
  key: setting.repository,
  execute: executeAt(url, setting),
  generatedFiles() {
    const { files, omitted } = setting.isolation.changedFiles(cachedFilesMax);
    return omitted.length === 0 ? files : undefined;
  },
  restore: (file) => setting.isolation.namespaces.write(file),
});
