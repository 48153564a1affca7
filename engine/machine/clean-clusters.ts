/** Undoes the faults and removes the data that killed runs left in existing clusters. */

import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { registered } from '../../harness/systems/target-kind.ts';
import { describeLeftovers, undoRun } from '../../runtime/real/external/leftovers.ts';
import { listRecords, pathOf, type RunRecord } from '../../runtime/real/external/record.ts';
import { isOrphan } from '../../runtime/real/os/labels.ts';
import { findConfig } from '../config/config.ts';

interface CleanedClusters {
  /** The number of runs that were cleaned up completely. */
  readonly clusters: number;
  /** Describes the leftovers that could not be undone. */
  readonly stays?: RuntimeFailed;
}

/** Cleans up after `run`, even if it is still in progress, or otherwise after all killed runs. */
export async function cleanClusters(run: string | undefined): Promise<CleanedClusters> {
  const all = (await listRecords()).filter((left) => (run === undefined ? isOrphan(left.labels) : left.run === run));
  const problems: string[] = [];
  for (const left of all) {
    await undo(left).catch((error: Error) => {
      problems.push(
        `${left.target} (${left.nodes.map(({ address }) => address).join(', ')}) may still have ${describeLeftovers(left)}: ${error.message}; after cleaning up by hand, remove ${pathOf(left.run)}`,
      );
    });
  }
  const clusters = all.length - problems.length;
  return problems.length === 0 ? { clusters } : { clusters, stays: new RuntimeFailed(problems.join('\n')) };
}

/** Runs in the run's original folder, because the user's functions may use relative paths. */
async function undo(left: RunRecord): Promise<void> {
  if (left.config === null)
    throw new Error('the target was not defined in a config file: run the program that defined it again');
  const before = process.cwd();
  process.chdir(left.folder);
  try {
    const config = await findConfig(left.config);
    const cluster = registered(config?.targets ?? []).get(left.target);
    if (cluster?.kind !== 'existing-cluster') {
      throw new Error(`${left.config} no longer defines the cluster ${left.target}`);
    }
    await undoRun(left, cluster);
  } finally {
    process.chdir(before);
  }
}
