/** Builds and pulls the images of a stack. */

import { runCompose } from '../../compose/command.ts';
import type { Stack } from '../../compose/stack.ts';
import { unlessAborted } from '../../interruption.ts';
import { runLabel } from '../../os/labels.ts';
import { dockerRequest } from '../docker/engine.ts';
import { ensureImageOf } from '../docker/image-sources.ts';
import { exists, withNotice } from '../docker/images.ts';
import { buildProjectOf, imageOf } from './run-project.ts';
import type { StackOptions } from './running-stack.ts';

/** Returns the TCP ports that each service's image exposes. */
export async function prepareImages(
  { compose, folder, project, containers }: Stack,
  { docker, labels, announce }: Pick<StackOptions, 'docker' | 'labels' | 'announce'>,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, readonly number[]>> {
  const built = Object.keys(project.services).filter((name) => project.services[name]!.build !== undefined);
  if (built.length > 0) {
    const building = runCompose(compose, { folder, project: buildProjectOf(project, labels) }, ['build'], signal);
    await withNotice(announce, `building the images of ${built.join(', ')}`, building);
  }
  const ports = new Map<string, readonly number[]>();
  for (const name of new Set(containers.map(({ name }) => name))) {
    const image = imageOf(project, name, labels);
    // Compose pulls an image for another platform when it creates the container.
    if (project.services[name]!.platform !== undefined && !(await exists(docker, image))) continue;
    await unlessAborted(ensureImageOf(docker, { image }, announce), signal);
    ports.set(name, await exposedPortsOf(docker, image));
  }
  return ports;
}

/**
 * Builds the images that some services need for the simulator, and returns a function that names the image of a service. They have
 * no labels of a run and stay in Docker, so that an unchanged context keeps its digest.
 *
 * @param key Identifies the project in the tags.
 */
export async function buildLastingImages(
  { compose, folder, project }: Stack,
  services: readonly string[],
  key: string,
  announce: StackOptions['announce'],
): Promise<(service: string) => string> {
  const labels = { [runLabel]: key };
  const builders = Object.keys(project.services).filter((name) => project.services[name]!.build !== undefined);
  const ownTagOf = (service: string): string => imageOf(project, service, labels);
  const recipeOf = (name: string): string =>
    JSON.stringify([project.services[name]!.build, project.services[name]!.platform]);
  // Concurrent builds of one recipe would get different digests.
  const tagOf = (service: string): string =>
    ownTagOf(builders.find((name) => recipeOf(name) === recipeOf(service)) ?? service);
  const built = builders.filter((name) => services.map(tagOf).includes(ownTagOf(name)));
  if (built.length > 0) {
    const { signal } = new AbortController();
    const building = runCompose(
      compose,
      { folder, project: buildProjectOf(project, labels, {}) },
      ['build', ...built],
      signal,
    );
    await withNotice(announce, `building the images of ${built.join(', ')}`, building);
  }
  return tagOf;
}

/** Returns the TCP ports of a local image in ascending order. Throws a DockerFailed if the image is missing. */
export async function exposedPortsOf(docker: StackOptions['docker'], image: string): Promise<readonly number[]> {
  const { Config } = await dockerRequest(`inspect the image ${image}`, docker.getImage(image).inspect());
  const exposed = Object.keys(Config?.ExposedPorts ?? {}).filter((port) => !/\/(?!tcp)/.test(port));
  return exposed.map((port) => Number.parseInt(port, 10)).sort((a, b) => a - b);
}
