/**
 * Maelstrom's workloads, under their Maelstrom names. A program can also run any other workload. `echo` and
 * `unique-ids` are not listed because ftest's versions are identical.
 */
import type { Workload } from '../../harness/parts/test-parts.ts';
import { gCounterWorkload, pnCounterWorkload } from './counters.ts';
import { broadcastWorkload, gSetWorkload } from './elements.ts';
import { maelstromKafkaWorkload } from './kafka.ts';
import { linKvWorkload } from './lin-kv.ts';
import { txnListAppendWorkload, txnRwRegisterWorkload } from './transactions.ts';

export const maelstromWorkloads: ReadonlyMap<string, Workload> = new Map(
  [
    linKvWorkload,
    broadcastWorkload,
    gSetWorkload,
    gCounterWorkload,
    pnCounterWorkload,
    maelstromKafkaWorkload,
    txnListAppendWorkload,
    txnRwRegisterWorkload,
  ].map((workload) => [workload.name, workload]),
);
