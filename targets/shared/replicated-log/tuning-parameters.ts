/** The tuning parameters and the trigger shared by all replicated logs. */

import type { Trigger, TuningParameter } from '../../../node-contract/system.ts';

export const logParameters: readonly TuningParameter[] = [
  {
    name: 'snapshot-every',
    summary: 'applied entries between snapshots',
    field: 'snapshotThreshold',
    default: 200,
    min: 1,
    max: 100_000,
  },
  {
    name: 'snapshot-tail',
    summary: 'entries retained behind a snapshot for followers that lag slightly',
    field: 'snapshotTail',
    default: 20,
    min: 0,
    max: 100_000,
  },
  {
    name: 'sessions',
    summary: 'client sessions to keep; the least recently used are evicted first',
    field: 'sessionsMax',
    default: 1000,
    min: 10,
    max: 100_000,
  },
];

export const snapshotTrigger: Trigger = {
  name: 'snapshot',
  summary: 'A node has taken a snapshot that is not yet durable.',
  condition: { coveragePoint: 'snapshot-taken' },
};
