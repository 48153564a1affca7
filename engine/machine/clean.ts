/** Removes the containers, volumes, networks, images, and nodes' files that runs have left behind. */
import { setTimeout as sleep } from 'node:timers/promises';
import type Docker from 'dockerode';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { indexTargets } from '../../harness/systems/target-kind.ts';
import { removeUnpackedImages } from '../../runtime/images/image-cache.ts';
import { findProgram } from '../../runtime/installed.ts';
import { isOrphan, runLabel } from '../../runtime/os/labels.ts';
import { connectEngine, DockerForbidden } from '../../runtime/real/docker/engine.ts';
import { belongsToRun, everything, type Removed, remove, removeImages } from '../../runtime/real/docker/leftovers.ts';
import { describeLeftovers, undoRun } from '../../runtime/real/external/leftovers.ts';
import { listRecords, pathOf, type RunRecord } from '../../runtime/real/external/record.ts';
import { removeDisks } from '../../runtime/real/fuse-disk/leftovers.ts';
import { removeOrphans, removeRun } from '../../runtime/real/namespace/leftovers.ts';
import { removeInitialData } from '../../runtime/servers/initial-data.ts';
import { findConfig } from '../config/config.ts';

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
  if (run === undefined) await Promise.all([removeInitialData(), removeUnpackedImages()]);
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
  const sum = (kind: keyof Removed): number => removedFirst[kind] + removedLater[kind];
  return { containers: sum('containers'), volumes: sum('volumes'), networks: sum('networks'), images: sum('images') };
}

interface CleanedClusters {
  /** The number of runs that were cleaned up completely. */
  readonly clusters: number;
  /** Describes the leftovers that could not be undone. */
  readonly leftoversError?: RuntimeFailed;
}

/** Cleans up after `run`, even if it is still in progress, or otherwise after all killed runs. */
async function cleanClusters(run: string | undefined): Promise<CleanedClusters> {
  const records = (await listRecords()).filter((record) =>
    run === undefined ? isOrphan(record.labels) : record.run === run,
  );
  const problems: string[] = [];
  for (const record of records) {
    await undo(record).catch((error: Error) => {
      problems.push(
        `${record.target} (${record.nodes.map(({ address }) => address).join(', ')}) may still have ${describeLeftovers(record)}: ${error.message}; after cleaning up by hand, remove ${pathOf(record.run)}`,
      );
    });
  }
  const clusters = records.length - problems.length;
  return problems.length === 0 ? { clusters } : { clusters, leftoversError: new RuntimeFailed(problems.join('\n')) };
}

/** Runs in the run's original folder, because the user's functions may use relative paths. */
async function undo(record: RunRecord): Promise<void> {
  if (record.config === null)
    throw new Error('the target was not defined in a config file: run the program that defined it again');
  const originalFolder = process.cwd();
  process.chdir(record.folder);
  try {
    const config = await findConfig(record.config);
    const cluster = indexTargets(config?.targets ?? []).get(record.target);
    if (cluster?.kind !== 'existing-cluster') {
      throw new Error(`${record.config} no longer defines the cluster ${record.target}`);
    }
    await undoRun(record, cluster);
  } finally {
    process.chdir(originalFolder);
  }
}
