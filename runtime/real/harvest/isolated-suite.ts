/**
 * Runs a command in a network that has only loopback, and hides the machine's Unix sockets from it. A suite therefore cannot reach the
 * developer's databases, whatever its configuration says. The network's listeners belong to ftest's process.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readlinkSync } from 'node:fs';
import type { Server } from 'node:net';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';
import { SpecError } from '../../../harness/spec/spec.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { truncate } from '../../../history/display.ts';
import type { Reaper } from '../../os/reaper.ts';
import { isRoot } from '../../os/root.ts';
import { hostSockets } from './host-sockets.ts';

export interface IsolatedSuite {
  readonly command: string;
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly ports: readonly number[];
  readonly reaper: Reaper;
  readonly signal: AbortSignal;
  /** Ends the command as if it had exited. */
  readonly givenUp: AbortSignal;
  onOutput(line: string, isError: boolean): void;
  /** Gets the listener for each port before the command starts. `processId` is that of a process in the network. */
  onListening(port: number, server: Server, processId: number): void;
}

export interface EndedSuite {
  readonly exitCode: number | null;
  /** The last lines of its output. */
  readonly output: readonly string[];
}

const kept = { linesMax: 25, lineLengthMax: 300 };

/** Hides each of its arguments up to `--`, and then runs the rest. */
const isolate = `set -e
PATH=$PATH:/usr/sbin:/sbin ip link set lo up
while [ "$1" != -- ]; do [ ! -S "$1" ] || mount --bind /dev/null "$1"; shift; done
shift; exec "$@"`;

/** Hands its listeners to the parent, and runs the command that the parent then sends. */
const launcher = `
const { spawnSync } = require('node:child_process');
for (const port of process.argv.slice(1).map(Number)) {
  const server = require('node:net').createServer().listen(port, '127.0.0.1', () => process.send(port, server, () => server.close()));
}
process.send('ready');
process.on('message', ({ command, variables }) =>
  process.exit(spawnSync('/bin/sh', ['-c', command], { env: variables, stdio: 'inherit' }).status ?? 1));`;

const networkOf = (processId: number | string): string | undefined =>
  orUndefined(() => readlinkSync(`/proc/${processId}/ns/net`));

/** A daemon leaves the process group, but not the network, which ftest's listeners keep in existence. */
function killSuite(group: number | undefined, network: string | undefined): void {
  const isSeparate = network !== undefined && network !== networkOf('self');
  const inNetwork = isSeparate
    ? readdirSync('/proc').filter((name) => /^\d+$/.test(name) && networkOf(name) === network)
    : [];
  for (const id of [...(group === undefined ? [] : [-group]), ...inNetwork.map(Number)])
    orUndefined(() => process.kill(id, 'SIGKILL'));
}

/** Throws a SpecError if the machine cannot isolate the command, which then does not run. */
export async function runIsolated(suite: IsolatedSuite): Promise<EndedSuite> {
  const { command, variables, ports, reaper, signal } = suite;
  signal.throwIfAborted();
  const namespaces = [...(isRoot() ? [] : ['--user', '--map-root-user']), '--net', '--mount'];
  const program = [process.execPath, '--eval', launcher, ...ports.map(String)];
  const child = spawn('unshare', [...namespaces, 'sh', '-c', isolate, 'sh', ...hostSockets(), '--', ...program], {
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  });
  const output: string[] = [];
  const onLine = (line: string, isError = true): void => {
    suite.onOutput(line, isError);
    if (line.trim() !== '') output.push(truncate(stripVTControlCharacters(line), kept.lineLengthMax));
    if (output.length > kept.linesMax) output.shift();
  };
  for (const input of [child.stdout!, child.stderr!])
    createInterface({ input }).on('line', (line) => onLine(line, input === child.stderr));

  let messagesLeft = ports.length + 1;
  let network: string | undefined;
  child.on('message', (port, server) => {
    if (server !== undefined) {
      network = networkOf(child.pid!);
      suite.onListening(port as number, server as Server, child.pid!);
    }
    if (--messagesLeft === 0) child.send({ command, variables });
  });
  const killAll = (): void => killSuite(child.pid, network);
  const stopped = AbortSignal.any([signal, suite.givenUp]);
  if (child.pid !== undefined) reaper.watch(child.pid);
  child.on('exit', killAll);
  stopped.addEventListener('abort', killAll);
  await once(child, 'close').catch((error: Error) => onLine(error.message));
  stopped.removeEventListener('abort', killAll);
  signal.throwIfAborted();
  if (messagesLeft === 0) return { exitCode: child.exitCode, output };
  throw SpecError.unsupported(
    `--harvest runs the command without a network, which needs user namespaces and the programs unshare, mount, and ip (Debian: util-linux, mount, iproute2). That failed with: ${output.join(' ')}`,
  );
}
