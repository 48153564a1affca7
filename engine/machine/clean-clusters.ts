/** Undoes the faults and removes the data that killed runs left in existing clusters. */

import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { indexTargets } from '../../harness/systems/target-kind.ts';
import { describeLeftovers, undoRun } from '../../runtime/real/external/leftovers.ts';
import { listRecords, pathOf, type RunRecord } from '../../runtime/real/external/record.ts';
import { isOrphan } from '../../runtime/real/os/labels.ts';
import { findConfig } from '../config/config.ts';

interface CleanedClusters {
  /** The number of runs that were cleaned up completely. */
  readonly clusters: number;
  /** Describes the leftovers that could not be undone. */
  readonly leftoversError?: RuntimeFailed;
}

/** Cleans up after `run`, even if it is still in progress, or otherwise after all killed runs. */
export async function cleanClusters(run: string | undefined): Promise<CleanedClusters> {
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
