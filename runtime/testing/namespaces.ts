/** Finds the leftovers of the namespace runtime by owner, because tests run concurrently. */

import { ownerPid } from '../os/labels.ts';
import { isRoot } from '../os/root.ts';
import { listRuns } from '../real/namespace/leftovers.ts';
import { missingNamespacePrerequisite } from '../real/namespace/prerequisites.ts';

/** Returns the ids of the runs that have a folder and whose process satisfies `isOwner`. */
export async function namespaceRunsOf(isOwner: (pid: number) => boolean): Promise<ReadonlySet<string>> {
  const runs = [...(await listRuns())].filter(([, labels]) => isOwner(ownerPid(labels)));
  return new Set(runs.map(([run]) => run));
}

/** The prerequisite for namespaces that this process lacks, or undefined if there is none. */
export const whyNoNamespaces = isRoot() ? missingNamespacePrerequisite() : 'root';
