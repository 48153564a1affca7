/** Undoes the faults and data that killed runs left in existing clusters, for the next run and for `ftest clean`. */
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { type ExternalCluster, prefixOf } from '../../../harness/systems/external-cluster.ts';
import { isOrphan, ownerPid } from '../../os/labels.ts';
import { describeError, withTimeout } from '../../with-timeout.ts';
import { ControlledFaults } from './faults.ts';
import { idOf } from './injected.ts';
import { listRecords, type RunRecord, removeRecord, writeRecord } from './record.ts';

const removeTimeoutMs = 60_000;

/** Undoes a run's faults and removes its data. On failure, rejects with a RuntimeFailed and keeps the record. */
export async function undoRun(record: RunRecord, cluster: ExternalCluster): Promise<void> {
  const { nodes, faults: active } = record;
  const persist = (faults: RunRecord['faults']): void => writeRecord({ ...record, faults });
  await new ControlledFaults(cluster, { nodes, active, persist, log() {} }).undoAll();
  await removeData(record, cluster);
  removeRecord(record.run);
}

async function removeData({ run, nodes }: RunRecord, cluster: ExternalCluster): Promise<void> {
  const prefix = prefixOf(run);
  try {
    await withTimeout(removeTimeoutMs, async (signal) => cluster.removeData(prefix, nodes, signal));
  } catch (error) {
    throw new RuntimeFailed(
      `could not remove the keys that begin with ${prefix} from ${cluster.name}: ${describeError(error)}`,
    );
  }
}

/** Describes a run's leftovers, as in `kill n2, partition n1 n3, keys that begin with …`. */
export const describeLeftovers = ({ faults, run }: RunRecord): string =>
  [...faults.map(idOf), `keys that begin with ${prefixOf(run)}`].join(', ');

/** Undoes the leftovers of killed runs in a cluster. Rejects with a RuntimeFailed if another run is using it. */
export async function undoEarlierRuns(cluster: ExternalCluster, announce: (notice: string) => void): Promise<void> {
  const addresses = cluster.nodes.map(({ address }) => address);
  for (const record of await listRecords()) {
    const shared = record.nodes.find(({ address }) => addresses.includes(address));
    if (shared === undefined) continue;
    if (!isOrphan(record.labels)) {
      throw new RuntimeFailed(
        `another ftest run (process ${ownerPid(record.labels)}) is using ${shared.address}: try again after it ends`,
      );
    }
    announce(`undoing the leftovers of a killed run in ${record.target}: ${describeLeftovers(record)}\n`);
    await undoRun(record, cluster);
  }
}
