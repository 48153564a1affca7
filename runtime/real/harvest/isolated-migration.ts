/** Runs a migration as isolated as the suite. One that ignores ftest's variables would otherwise change the developer's database. */

import { connect, type Server } from 'node:net';
import { delimiter, dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import type { Endpoint } from '../../../harness/systems/container-system.ts';
import type { Reaper } from '../../os/reaper.ts';
import { type Execute, newCommandOutput } from '../../servers/initial-data.ts';
import { runIsolated } from './isolated-suite.ts';

/** A large application's migrations take several minutes. */
const minutesMax = 30;

/** Returns the folders in which npm would look for a program. */
const localProgramFolders = (folder: string): readonly string[] => [
  join(folder, 'node_modules/.bin'),
  ...(dirname(folder) === folder ? [] : localProgramFolders(dirname(folder))),
];

/** Returns a function that runs a command which can reach only this server and its scratch servers. */
export function isolatedMigrationOf({ host, address }: Endpoint, reaper: Reaper, signal: AbortSignal): Execute {
  return async (command, own, scratchServers) => {
    const variables = { ...process.env, DISABLE_SPRING: '1', ...own } as NodeJS.ProcessEnv;
    const output = newCommandOutput();
    const givenUp = AbortSignal.timeout(minutesMax * 60_000);
    const relays: Server[] = [];
    const { exitCode } = await runIsolated({
      command: command.map(shellWord).join(' '),
      variables: { ...variables, PATH: [...localProgramFolders(process.cwd()), variables.PATH].join(delimiter) },
      ports: [Number(address.split(':').at(-1)), ...scratchServers.map(({ port }) => port)],
      reaper,
      signal,
      givenUp,
      onOutput: (line, isError) => output.add(line, isError),
      onListening(port, server) {
        relays.push(server);
        server.on('connection', (socket) =>
          pipeline(socket.setNoDelay(), connect({ host, port, noDelay: true }), socket, () => {}),
        );
      },
    }).finally(() => {
      for (const relay of relays) relay.close();
    });
    if (givenUp.aborted) throw output.failure(command, `did not end within ${minutesMax} minutes`);
    if (exitCode !== 0) throw output.failure(command, `exited with code ${exitCode}`);
  };
}
