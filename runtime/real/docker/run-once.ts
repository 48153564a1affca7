/** Runs one command in a container without a network. */
import type Docker from 'dockerode';
import { newRunLabels } from '../../os/labels.ts';
import { attach, hostDefaults, stdinOf } from './attached.ts';
import { dockerRequest, dockerRequestUnlessGone } from './engine.ts';

/** Resolves with the exit code and the lines of both output streams. Removes the container. */
export async function runOnce(
  docker: Docker,
  { HostConfig, ...options }: Docker.ContainerCreateOptions,
): Promise<{ readonly code: number; readonly lines: readonly string[] }> {
  const labels = newRunLabels();
  const container = await dockerRequest(
    'create a container',
    docker.createContainer({
      ...stdinOf(labels),
      ...options,
      Labels: labels,
      HostConfig: { ...hostDefaults(), ...HostConfig, NetworkMode: 'none' },
    }),
  );
  const lines: string[] = [];
  try {
    const { ended } = await attach(docker, container, (line) => lines.push(line));
    await dockerRequest('start a container', container.start());
    await dockerRequest('run a command in a container', ended);
    const { StatusCode: code } = await dockerRequest('wait for a container', container.wait());
    return { code, lines };
  } finally {
    await dockerRequestUnlessGone('remove a container', container.remove({ force: true, v: true }));
  }
}
