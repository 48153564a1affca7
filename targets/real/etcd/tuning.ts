/** etcd's tuning parameters. Low values make snapshots, batched compactions, and backend commits frequent. */

import { findIn } from '../../../harness/systems/program-dir.ts';
import type { Placement } from '../../../harness/systems/server-definition.ts';
import type { TuningParameter } from '../../../node-contract/system.ts';
import { lacksSetting } from '../known-settings.ts';

const parameters: readonly (TuningParameter & { readonly variable: string })[] = [
  {
    name: 'snapshot-count',
    summary: 'applied entries between two Raft snapshots',
    variable: 'ETCD_SNAPSHOT_COUNT',
    default: 100_000,
    min: 1,
    max: 1_000_000,
  },
  {
    name: 'snapshot-catchup-entries',
    summary: 'entries kept after a snapshot for slow followers; 3.4 and early 3.5 releases ignore it',
    variable: 'ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES',
    default: 5000,
    min: 1,
    max: 1_000_000,
  },
  {
    name: 'compaction-batch-limit',
    summary: 'revisions that a compaction examines in one backend transaction',
    variable: 'ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT',
    default: 1000,
    min: 1,
    max: 1_000_000,
  },
  {
    name: 'backend-batch-limit',
    summary: 'changes after which the backend commits without waiting for its timer',
    variable: 'ETCD_BACKEND_BATCH_LIMIT',
    default: 10_000,
    min: 1,
    max: 1_000_000,
  },
];

export const tuningParameters: readonly TuningParameter[] = parameters.map(({ variable: _, ...rest }) => rest);

/** 3.7 knows the experimental settings only without their prefix, and 3.6 does not start if it gets both names. */
function variableIn(programDir: string | undefined, variable: string): string {
  const server = programDir === undefined ? undefined : findIn(programDir, 'etcd');
  const isRenamed = lacksSetting(server, 'experimental-compaction-batch-limit', 'snapshot-count');
  return isRenamed ? variable.replace('_EXPERIMENTAL', '') : variable;
}

/**
 * Returns the variables for the parameters that differ from their defaults. A release ignores a variable that it does
 * not know, whereas an unknown flag would keep it from starting.
 */
export const tuningEnvironment = ({ options, programDir }: Placement): Readonly<Record<string, string>> =>
  Object.fromEntries(
    parameters.flatMap(({ name, variable, default: initial }) => {
      const value = options[name] ?? String(initial);
      return Number(value) === initial ? [] : [[variableIn(programDir, variable), value]];
    }),
  );
