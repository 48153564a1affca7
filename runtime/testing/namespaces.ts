/** Whose everything is that runs in namespaces of this machine have left: tests run side by side. */
import { listRuns } from '../namespace/leftovers.ts';
import { lackOfNamespaces } from '../namespace/missing.ts';
import { ownerPid } from '../os/labels.ts';
import { isRoot } from '../os/root.ts';

/** Names of the runs that have a folder, of processes that `isOwner` is true of. */
export async function namespaceRunsOf(isOwner: (pid: number) => boolean): Promise<ReadonlySet<string>> {
  const runs = [...(await listRuns())].filter(([, labels]) => isOwner(ownerPid(labels)));
  return new Set(runs.map(([run]) => run));
}

/** What this process lacks to have them itself; undefined where it can. */
export const whyNoNamespaces = isRoot() ? lackOfNamespaces() : 'root';
