/** The guarantees of MariaDB with Galera, which depend on its settings. */

import type { Guarantee } from '../../../node-contract/system.ts';
import { networkFaults, withoutCrashes } from '../fault-sets.ts';
import { predicateCheckers } from '../postgres/guarantees.ts';

type Terms = Omit<Guarantee, 'property'>;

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

const durable: Terms = { under: 'all', except: 'faults that lose or change what was synced to disk' };
const unsynced: Terms = {
  under: withoutCrashes,
  except: 'the latest commits are not yet on disk when a node crashes',
};
const overwriting: Terms = {
  under: 'never',
  except: 'a transaction may overwrite a write that was committed after its read (lost update)',
};
const uncertified: Terms = { under: 'never', except: 'nodes detect only conflicts between writes of the same row' };
const skewed: Terms = {
  under: 'never',
  except: 'transactions have snapshot isolation, and may miss each other’s writes (G2-item)',
};
const behind: Terms = { under: 'never', except: 'without wsrep_sync_wait a node serves reads from its local state' };
const needsOperator: Terms = {
  under: [...networkFaults, 'pause'],
  except: 'after a majority has crashed, an operator must choose a node to bootstrap from',
};

const all = (properties: readonly string[], terms: Terms): readonly Guarantee[] =>
  properties.map((property) => ({ property, ...terms }));

export function promisesWith(options: Readonly<Record<string, string>>): readonly Guarantee[] {
  const kept = options.innodb_flush_log_at_trx_commit === '0' ? unsynced : durable;
  // MariaDB added this setting so that repeatable read provides snapshot isolation.
  const hasSnapshots = options.innodb_snapshot_isolation === 'ON' && options.isolation !== 'read-committed';
  const model = hasSnapshots ? 'snapshot-isolation' : 'read-committed';
  return [
    ...all(transactionCheckers, { ...(hasSnapshots ? skewed : overwriting), still: { model, under: kept.under } }),
    ...all(['bank'], hasSnapshots ? kept : overwriting),
    ...all(predicateCheckers, uncertified),
    ...all(freshReadCheckers, options.wsrep_sync_wait === '7' ? kept : behind),
    ...all(dataCheckers, kept),
    ...all(['recovery'], needsOperator),
  ];
}
