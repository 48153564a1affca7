/**
 * The place in which a project's migrations and tests run. Every name and address leads to its own loopback device, the machine's
 * Unix sockets are hidden, and the project is covered. A command therefore changes neither the developer's databases nor the
 * project, whatever its configuration says.
 */

import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { truncate } from '../../../history/display.ts';
import type { Reaper } from '../../os/reaper.ts';
import { questionIn, recordTypes, responseTo } from '../../sim/machine/network/dns-messages.ts';
import { type ChangedFiles, changedFilesIn, type FileLimits } from './changed-files.ts';
import { addressOfHost } from './host-addresses.ts';
import { hostSockets } from './host-sockets.ts';
import { Namespaces, type Variables } from './namespaces.ts';
import { type OverlaySetting, ProjectOverlay } from './project-overlay.ts';

export interface IsolatedCommand {
  readonly command: string;
  readonly variables: Variables;
  readonly signal: AbortSignal;
  /** Ends the command as if it had exited. */
  readonly givenUp: AbortSignal;
  onOutput(line: string, isError: boolean): void;
  /** Returns the socket that the command finds in place of one of the machine's, if any. */
  replacementOf?(socketPath: string): string | undefined;
}

export interface EndedCommand {
  readonly exitCode: number | null;
  /** The last lines of its output. */
  readonly output: readonly string[];
}

export interface Isolation {
  readonly namespaces: Namespaces;
  /** Commands run one at a time, and see the files of the earlier ones. */
  run(command: IsolatedCommand): Promise<EndedCommand>;
  changedFiles(limits: FileLimits): ChangedFiles;
}

const kept = { linesMax: 25, lineLengthMax: 300 };

const nameServer = { address: '127.0.0.1', port: 53 };

/** A kernel may lack IPv6. Without resolv.conf, resolvers use 127.0.0.1 anyway. */
const setUpNetwork = `ip link set lo up
ip route add local 0.0.0.0/0 dev lo src 127.0.0.1
ip -6 route add local ::/0 dev lo || true
[ ! -e /etc/resolv.conf ] || mount -n --bind "$1" /etc/resolv.conf`;

/** Takes pairs of a replacement and a socket. An earlier command may have hidden the socket, and its server may remove it at any time. */
const replaceSockets = `while [ $# -gt 0 ]; do
  if [ -S "$2" ] || { [ -c "$2" ] && [ -S "$1" ]; }; then mount -n --bind "$1" "$2" || [ ! -e "$2" ]; fi
  shift 2
done`;

async function openNetwork(namespaces: Namespaces, folder: string): Promise<void> {
  const configuration = join(folder, 'resolv.conf');
  await writeFile(configuration, `nameserver ${nameServer.address}\n`);
  await namespaces.script(setUpNetwork, configuration);
  const socket = await namespaces.bindUdp(nameServer.address, nameServer.port);
  socket.on('message', (query, { port, address }) => {
    const question = questionIn(query);
    if (question === undefined) return;
    socket.send(
      responseTo(query, question, question.type === recordTypes.address ? [addressOfHost(question.name)] : []),
      port,
      address,
      () => {},
    );
  });
}

function refuse(error: Error): never {
  if (error instanceof SpecError) throw error;
  throw SpecError.unsupported(
    `ftest runs the suite without a network and on an overlay of the project, which needs user namespaces and the programs unshare, mount, and ip (Debian: util-linux, mount, iproute2). That failed with: ${error.message}`,
  );
}

async function run(namespaces: Namespaces, folder: string, isolated: IsolatedCommand): Promise<EndedCommand> {
  const { command, variables, signal, givenUp } = isolated;
  const pairs = hostSockets()
    .filter((path) => !path.startsWith(`${folder}/`))
    .flatMap((path) => [isolated.replacementOf?.(path) ?? '/dev/null', path]);
  await namespaces.script(replaceSockets, ...pairs).catch(refuse);
  signal.throwIfAborted();
  const output: string[] = [];
  const exitCode = await namespaces.run(command, variables, AbortSignal.any([signal, givenUp]), (line, isError) => {
    isolated.onOutput(line, isError);
    if (line.trim() !== '') output.push(truncate(stripVTControlCharacters(line), kept.lineLengthMax));
    if (output.length > kept.linesMax) output.shift();
  });
  signal.throwIfAborted();
  return { exitCode: exitCode ?? (givenUp.aborted ? null : 1), output };
}

/** Throws a SpecError if the machine cannot isolate commands, which then do not run. */
export async function withIsolation<Result>(
  setting: OverlaySetting & { readonly reaper: Reaper },
  work: (isolation: Isolation) => Promise<Result>,
): Promise<Result> {
  const { folder, reaper, signal } = setting;
  const namespaces = new Namespaces(reaper);
  try {
    const overlay = new ProjectOverlay(namespaces, setting);
    await openNetwork(namespaces, folder).catch(refuse);
    await overlay.mount().catch((error) => (signal.aborted ? signal.throwIfAborted() : refuse(error)));
    return await work({
      namespaces,
      run: (command) => run(namespaces, folder, command),
      changedFiles: (limits) => changedFilesIn(overlay.layers, limits),
    });
  } finally {
    await namespaces.close();
    // The caller could not remove a read-only folder that a command has created.
    await new Promise((resolve) => execFile('chmod', ['-R', 'u+rwX', folder], resolve));
  }
}
