/** Detects Docker for tests, and finds its resources by owner, because tests run concurrently. */

import { type Labels, ownerPid, runLabel } from '../os/labels.ts';
import { connectEngine } from '../real/docker/engine.ts';

/** The reason why Docker is unavailable, or undefined if it is available. */
export const whyNoDocker: string | undefined = await connectEngine().then(
  () => undefined,
  (error: Error) => error.message,
);

/** Returns the ids of the runs that have Docker resources and whose process satisfies `isOwner`. */
export async function runsOf(isOwner: (pid: number) => boolean): Promise<ReadonlySet<string>> {
  const { docker } = await connectEngine();
  const filters = { label: [runLabel] };
  const [containers, { Volumes: volumes }, networks, images] = await Promise.all([
    docker.listContainers({ all: true, filters }),
    docker.listVolumes({ filters }),
    docker.listNetworks({ filters }),
    docker.listImages({ filters }),
  ]);
  const labels: readonly Labels[] = [...containers, ...(volumes ?? []), ...networks, ...images].map(
    ({ Labels }) => Labels ?? {},
  );
  return new Set(labels.filter((each) => isOwner(ownerPid(each))).map((each) => each[runLabel] as string));
}
