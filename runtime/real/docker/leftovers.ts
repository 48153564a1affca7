/** Removes the Docker resources of runs: first the containers, then the volumes, networks, and images that they used. */
import type Docker from 'dockerode';
import { settleAll } from '../../interruption.ts';
import { isOrphan, keptLabel, type Labels, runLabel } from '../../os/labels.ts';
import { dockerRequest, dockerRequestUnlessGone } from './engine.ts';
import { imageRepositories } from './images.ts';

export interface Removed {
  readonly containers: number;
  readonly volumes: number;
  readonly networks: number;
  readonly images: number;
}

export const projectLabel = 'com.docker.compose.project';

/** Selects resources by their labels. */
type Condition = (labels: Labels) => boolean;

export const belongsToRun =
  (run: string): Condition =>
  (labels) =>
    labels[runLabel] === run;

/** Selects the leftovers of killed runs, except those that `--keep` preserved. */
export const orphaned: Condition = (labels) => labels[keptLabel] === undefined && isOrphan(labels);

/** Selects all of ftest's resources, including those of runs in progress. */
export const everything: Condition = () => true;

/** Removes as many of the selected resources as possible, and then throws the first failure as a DockerFailed. */
export async function remove(docker: Docker, condition: Condition): Promise<Removed> {
  const filters = { label: [runLabel] };
  const [containers, composeContainers, { Volumes: volumes }, networks, images] = await dockerRequest(
    "list ftest's containers, volumes, and networks",
    Promise.all([
      docker.listContainers({ all: true, filters }),
      docker.listContainers({ all: true, filters: { label: [projectLabel] } }),
      docker.listVolumes({ filters }),
      docker.listNetworks({ filters }),
      docker.listImages({ filters }),
    ]),
  );
  const select = <Item extends { readonly Labels?: Labels | null | undefined }>(items: readonly Item[] | null) =>
    (items ?? []).filter((item) => condition(item.Labels ?? {}));
  // The containers of Compose's pre_start hooks have only its own labels, but they keep their run's volumes in use.
  const projects = new Set(select(volumes).map(({ Labels }) => `ftest-${Labels[runLabel]}`));
  const hooks = composeContainers.filter(({ Labels }) => !(runLabel in Labels) && projects.has(Labels[projectLabel]!));
  const failures: unknown[] = [];
  /** Resolves with the number of items. */
  const removeEach = async <Item>(
    noun: string,
    items: readonly Item[],
    removeOne: (item: Item) => Promise<unknown>,
  ) => {
    const removals = items.map((item) => dockerRequestUnlessGone(`remove ${noun}`, removeOne(item)));
    await settleAll(removals).catch((error) => failures.push(error));
    return items.length;
  };
  const removed = {
    containers: await removeEach('a container', [...select(containers), ...hooks], ({ Id }) =>
      docker.getContainer(Id).remove({ force: true, v: true }),
    ),
    volumes: await removeEach('a volume', select(volumes), ({ Name }) => docker.getVolume(Name).remove()),
    networks: await removeEach('a network', select(networks), ({ Id }) => docker.getNetwork(Id).remove()),
    // Only the images of stacks belong to a run. Two services may share one, so it is removed by force.
    images: await removeEach('an image', select(images), ({ Id }) => docker.getImage(Id).remove({ force: true })),
  };
  if (failures.length > 0) throw failures[0];
  return removed;
}

/** Removes the images that ftest built, except those in use. */
export async function removeImages(docker: Docker): Promise<number> {
  const images = await dockerRequest(
    'list images',
    docker.listImages({ filters: { reference: [...imageRepositories] } }),
  );
  const names = removalOrder(images);
  for (const name of names) await dockerRequestUnlessGone('remove an image', docker.getImage(name).remove());
  return names.length;
}

/** Sorts image names so that base images come last. Creation times are whole seconds, so the repository breaks ties. */
export function removalOrder(
  images: readonly { readonly RepoTags?: readonly string[] | undefined; readonly Created: number }[],
): readonly string[] {
  const rank = (name: string): number => imageRepositories.findIndex((each) => name.startsWith(`${each}:`));
  return images
    .flatMap(({ RepoTags = [], Created: created }) => RepoTags.map((name) => ({ name, created })))
    .sort((a, b) => b.created - a.created || rank(b.name) - rank(a.name))
    .map(({ name }) => name);
}
