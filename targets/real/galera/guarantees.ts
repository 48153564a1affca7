/** The guarantees of MariaDB with Galera, which depend on its settings. */

import type { Guarantee } from '../../../node-contract/system.ts';
import {
  durable,
  guaranteeing,
  networkFaults,
  never,
  type Options,
  type Terms,
  withoutCrashes,
} from '../guarantees.ts';
import { predicateCheckers } from '../postgres/guarantees.ts';

const transactionCheckers = ['list-append', 'rw-register'];
const freshReadCheckers = ['linearizable', 'causal', 'set-full', 'counter'];
// Every node has a prefix of one total order of transactions.
const dataCheckers = [
  'set',
  'long-fork',
  'causal-reverse',
  'eventual-counter',
  'final-reads',
  'sequential',
  'convergence',
];

const unsynced: Terms = {
  under: withoutCrashes,
  except: 'the latest commits are not yet on disk when a node crashes',
};
const lostUpdates = never('a transaction may overwrite a write that was committed after its read (lost update)');
const uncertified = never('nodes detect only conflicts between writes of the same row');
const writeSkew = never('transactions have snapshot isolation, and may miss each other’s writes (G2-item)');
const staleReads = never('without wsrep_sync_wait a node serves reads from its local state');
const needsOperator: Terms = {
  under: [...networkFaults, 'pause'],
  except: 'after a majority has crashed, an operator must choose a node to bootstrap from',
};

export function guaranteesWith(options: Options): readonly Guarantee[] {
  const durability = options.innodb_flush_log_at_trx_commit === '0' ? unsynced : durable;
  // MariaDB added this setting so that repeatable read provides snapshot isolation.
  const hasSnapshots = options.innodb_snapshot_isolation === 'ON' && options.isolation !== 'read-committed';
  const model = hasSnapshots ? 'snapshot-isolation' : 'read-committed';
  return [
    ...guaranteeing(
      { ...(hasSnapshots ? writeSkew : lostUpdates), still: { model, under: durability.under } },
      ...transactionCheckers,
    ),
    ...guaranteeing(hasSnapshots ? durability : lostUpdates, 'bank'),
    ...guaranteeing(uncertified, ...predicateCheckers),
    ...guaranteeing(options.wsrep_sync_wait === '7' ? durability : staleReads, ...freshReadCheckers),
    ...guaranteeing(durability, ...dataCheckers),
    ...guaranteeing(needsOperator, 'recovery'),
  ];
}
