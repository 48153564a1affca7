/** Makes up the report of a server with chosen file operations. */

import type { FileOperation } from '../../../harness/recording/file-operations.ts';
import { nodeIdsOf, type TestSpec } from '../../../harness/spec/spec.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import type { JobReport } from '../../runs/job.ts';
import { entriesOf } from '../../space/site-schedules.ts';

type Operation = Pick<FileOperation, 'site'> & Partial<FileOperation>;

const leadNs = 50 * nsPerMs;

/**
 * Each crash that waits for a site hits it when its lead has passed.
 *
 * @param operationsAfter Returns the operations that follow the run's last entry, given the sites of its crashes.
 */
export function reportWithFiles(
  spec: TestSpec,
  operationsAfter: (crashedSites: readonly string[]) => readonly Operation[],
): Partial<JobReport> {
  const entries = entriesOf(spec);
  const operationOf = (operation: Operation, node: string, atNs: number): FileOperation => ({
    ...{ node, atNs, dueNs: atNs - leadNs, skip: 0, isInStart: false, isRoutine: false },
    ...operation,
  });
  const nodeOf = ({ fault }: (typeof entries)[number]): string =>
    ('nodes' in fault && fault.nodes[0]) || nodeIdsOf(spec)[0]!;
  const hits = entries.flatMap((entry) => {
    const site = entry.trigger?.slice('io:'.length);
    return site === undefined ? [] : operationOf({ site, fault: entry.fault.f }, nodeOf(entry), entry.at + leadNs);
  });
  const last = entries.at(-1);
  const later = last === undefined ? [] : operationsAfter(hits.map(({ site }) => site));
  const isInStart = last?.fault.f === 'start';
  return {
    validWhole: 1,
    injected: entries.flatMap((entry) => [entry, entry]),
    fileOperations: [
      ...hits,
      ...later.map((each, index) =>
        operationOf({ isInStart, ...each }, nodeOf(last!), last!.at + (2 + index) * leadNs),
      ),
    ],
  };
}
