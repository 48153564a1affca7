/** Attaches to a container's standard streams before it starts, so that no output is missed. */

import { PassThrough, Readable } from 'node:stream';
import type Docker from 'dockerode';
import { readLines } from '../../host/wire.ts';
import { keptLabel, type Labels } from '../../os/labels.ts';
import type { Attached } from '../../os/shell.ts';
import { dockerRequest } from './engine.ts';

/**
 * Attaches to a container. The result's `ended` resolves when the container or Docker exits.
 *
 * @param onLine Receives each line of stdout and stderr.
 */
export async function attach(
  docker: Docker,
  container: Docker.Container,
  onLine: (line: string) => void,
): Promise<Attached> {
  const options = { stream: true, hijack: true, stdin: true, stdout: true, stderr: true };
  const stream = await dockerRequest('attach to a container', container.attach(options));
  return {
    write: (text) => {
      if (stream.writable) stream.write(text);
    },
    ended: linesOf(docker, stream, onLine),
  };
}

/**
 * Reads a container's log from its beginning until the container exits.
 *
 * @param tail reads only this many of the lines so far
 */
export async function followOutput(
  docker: Docker,
  container: Docker.Container,
  onLine: (line: string) => void,
  tail?: number,
): Promise<Attached> {
  const options = { stdout: true, stderr: true };
  const stream =
    tail === undefined
      ? await dockerRequest("read a container's log", container.logs({ ...options, follow: true }))
      : Readable.from([await dockerRequest("read a container's log", container.logs({ ...options, tail }))]);
  return { write: () => {}, ended: linesOf(docker, stream, onLine) };
}

/** Splits Docker's multiplexed stdout and stderr into lines. Resolves when the stream ends. */
export function linesOf(docker: Docker, stream: NodeJS.ReadableStream, onLine: (line: string) => void): Promise<void> {
  const streams = [new PassThrough(), new PassThrough()] as const;
  const splitters = streams.map((each) => readLines(each, onLine));
  docker.modem.demuxStream(stream, ...streams);
  return new Promise((resolve) => {
    const end = (): void => {
      for (const lines of splitters) lines.end();
      resolve();
    };
    stream.on('end', end);
    stream.on('close', end);
    stream.on('error', end);
  });
}

/** Returns the options that close a container's stdin when the harness exits, unless the container is to be kept. */
export const stdinOf = (labels: Labels): Docker.ContainerCreateOptions => ({
  OpenStdin: true,
  StdinOnce: labels[keptLabel] === undefined,
  AttachStdin: true,
});

/** Drops all privileges, makes everything but volumes read-only, and disables Docker's logging. */
export const hostDefaults = (): Docker.HostConfig => ({
  CapDrop: ['ALL'],
  SecurityOpt: ['no-new-privileges'],
  ReadonlyRootfs: true,
  LogConfig: { Type: 'none', Config: {} },
});

/** Creates a named container without privileges whose stdin the harness holds. By default it has no network. */
export function createHelper(
  docker: Docker,
  name: string,
  labels: Labels,
  { HostConfig, ...options }: Docker.ContainerCreateOptions,
): Promise<Docker.Container> {
  const host = { ...hostDefaults(), NetworkMode: 'none', ...HostConfig };
  const configuration = { ...stdinOf(labels), name, Labels: labels, ...options, HostConfig: host };
  return dockerRequest(`create the container ${name}`, docker.createContainer(configuration));
}
