/** Removes the containers, volumes, networks, images, and nodes' files that runs have left behind. */
import { setTimeout as sleep } from 'node:timers/promises';
import type Docker from 'dockerode';
import { findProgram } from '../../runtime/installed.ts';
import { connectEngine, DockerForbidden } from '../../runtime/real/docker/engine.ts';
import { belongsToRun, everything, type Removed, remove, removeImages } from '../../runtime/real/docker/leftovers.ts';
import { removeDisks } from '../../runtime/real/fuse-disk/leftovers.ts';
import { removeOrphans, removeRun } from '../../runtime/real/namespace/leftovers.ts';
import { isOrphan, runLabel } from '../../runtime/real/os/labels.ts';
import { removeInitialData } from '../../runtime/real/third-party/initial-data.ts';
import { cleanClusters } from './clean-clusters.ts';

export interface RemovedCounts extends Removed {
  /** The number of runs whose faults and data were removed from existing clusters. */
  readonly clusters: number;
  /** The folders of nodes that ran without containers, and of faulty disks. */
  readonly folders: number;
}

const nothingRemoved: Removed = { containers: 0, volumes: 0, networks: 0, images: 0 };

export interface CleanResult {
  /** Undefined if Docker failed and nothing else was removed. */
  readonly removed: RemovedCounts | undefined;
  /** Whether this user may not use Docker. Anything there then belongs to other users. */
  readonly isDockerForbidden?: boolean;
  /** The error that left something behind, if any. */
  readonly error: unknown;
}

/**
 * Removes what one run made, or what all runs made. In Docker, that includes runs that are still in progress. Shared images are
 * removed only with all runs. If Docker does not answer, the rest is still removed.
 */
export async function clean(run: string | undefined): Promise<CleanResult> {
  const { clusters, leftoversError } = await cleanClusters(run);
  // Disks come first, because a process that waits for a hanging disk cannot be removed.
  const disks = await removeDisks((labels) => (run === undefined ? isOrphan(labels) : labels[runLabel] === run));
  const folders = disks + (run === undefined ? await removeOrphans() : Number(await removeRun(run)));
  if (run === undefined) await removeInitialData();
  const hasDocker = ['docker', 'docker.exe'].some(findProgram) || process.env.DOCKER_HOST !== undefined;
  try {
    return {
      removed: { ...(hasDocker ? await removeFromDocker(run) : nothingRemoved), clusters, folders },
      error: leftoversError,
    };
  } catch (error) {
    const isDockerForbidden = error instanceof DockerForbidden;
    const removed = folders + clusters > 0 || isDockerForbidden ? { ...nothingRemoved, clusters, folders } : undefined;
    return { removed, isDockerForbidden, error: leftoversError ?? (isDockerForbidden ? undefined : error) };
  }
}

async function removeFromDocker(run: string | undefined): Promise<Removed> {
  const { docker } = await connectEngine();
  if (run !== undefined) return removeContainersOf(docker, run);
  const removed = await remove(docker, everything);
  return { ...removed, images: removed.images + (await removeImages(docker)) };
}

/** How long Docker may keep processing a run's requests after the run has ended. */
const dockerLagMs = 1500;

/** Removes twice, because Docker may still have been creating a container when the run ended. */
async function removeContainersOf(docker: Docker, run: string): Promise<Removed> {
  const removedFirst = await remove(docker, belongsToRun(run));
  await sleep(dockerLagMs);
  const removedLater = await remove(docker, belongsToRun(run));
  return {
    containers: removedFirst.containers + removedLater.containers,
    volumes: removedFirst.volumes + removedLater.volumes,
    networks: removedFirst.networks + removedLater.networks,
    images: removedFirst.images + removedLater.images,
  };
}
