/** `ftest clean`: removes the containers, volumes, networks, images, and nodes' files that runs have left behind. */
import { setTimeout as sleep } from 'node:timers/promises';
import type Docker from 'dockerode';
import { plural } from '../../../history/display.ts';
import type { Options } from '../../../library/options/table.ts';
import { connectEngine } from '../../../runtime/docker/engine.ts';
import { everything, ofRun, type Removed, remove, removeImages } from '../../../runtime/docker/leftovers.ts';
import { removeDisks } from '../../../runtime/fuse-disk/leftovers.ts';
import { findProgram } from '../../../runtime/installed.ts';
import { removeOrphans, removeRun } from '../../../runtime/namespace/leftovers.ts';
import { isOrphan, runLabel } from '../../../runtime/os/labels.ts';
import { type ExitCode, exitCodes } from '../../exit.ts';
import { printJson } from '../../terminal/output.ts';
import { cleanClusters } from '../../../library/machine/clean-clusters.ts';

interface Cleaned extends Removed {
  /** Runs whose faults and data were undone in clusters that ran before them. */
  readonly clusters: number;
  /** Of the nodes of runs without containers, and disks that were to fail. */
  readonly folders: number;
}

const nothing: Removed = { containers: 0, volumes: 0, networks: 0, images: 0 };

/**
 * Removes what one run made, or what all runs made, in Docker also those that go on now. Images go only with all. Where
 * no Docker answers, the rest is removed all the same.
 */
export async function cleanCommand({ run, json }: Options<'clean'>): Promise<ExitCode> {
  const { clusters, stays } = await cleanClusters(run);
  // First: whoever waits for a disk that hangs could not be removed.
  const disks = await removeDisks((labels) => (run === undefined ? isOrphan(labels) : labels[runLabel] === run));
  const folders = disks + (run === undefined ? await removeOrphans() : Number(await removeRun(run)));
  const say = (removed: Removed): void => {
    if (json) printJson({ ...removed, clusters, folders } satisfies Cleaned);
    else process.stdout.write(`removed ${describe({ ...removed, clusters, folders })}\n`);
  };
  const hasDocker = findProgram('docker') !== undefined || process.env.DOCKER_HOST !== undefined;
  try {
    say(hasDocker ? await removeFromDocker(run) : nothing);
  } catch (error) {
    const isForbidden = error instanceof Error && error.message.includes('EACCES');
    if (folders + clusters > 0 || isForbidden) say(nothing);
    if (isForbidden && stays === undefined) {
      // What is there is of others.
      process.stderr.write('Docker was not asked: this user may not speak to it\n');
      return exitCodes.valid;
    }
    throw stays ?? error;
  }
  if (stays !== undefined) throw stays;
  return exitCodes.valid;
}

async function removeFromDocker(run: string | undefined): Promise<Removed> {
  const { docker } = await connectEngine();
  if (run !== undefined) return { ...(await removeContainersOf(docker, run)), images: 0 };
  return { ...(await remove(docker, everything)), images: await removeImages(docker) };
}

/** How long Docker may go on with what a run had asked for before it was ended. */
const lateMs = 1500;

/** Removes twice: Docker may still have been making a container when the run was ended. */
async function removeContainersOf(docker: Docker, run: string): Promise<Omit<Removed, 'images'>> {
  const first = await remove(docker, ofRun(run));
  await sleep(lateMs);
  const late = await remove(docker, ofRun(run));
  return {
    containers: first.containers + late.containers,
    volumes: first.volumes + late.volumes,
    networks: first.networks + late.networks,
  };
}

const describe = ({ clusters, ...others }: Cleaned): string =>
  `${describeRemoved(others)}${clusters === 0 ? '' : `; undid what ${plural(clusters, 'killed run')} had done to clusters`}`;

const describeRemoved = ({ containers, volumes, networks, images, folders }: Omit<Cleaned, 'clusters'>): string =>
  [
    plural(containers, 'container'),
    plural(volumes, 'volume'),
    plural(networks, 'network'),
    plural(images, 'image'),
    `and ${plural(folders, 'folder')} of nodes`,
  ].join(', ');
