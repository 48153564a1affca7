/** The guarantees of MySQL with InnoDB. Replicas are never promoted, so no failover can lose a transaction. */

import type { Guarantee } from '../../../node-contract/system.ts';
import { durable, type Options, type Terms, withoutCrashes, withoutPowerFailure } from '../guarantees.ts';
import { guaranteesAt } from '../postgres/guarantees.ts';
import { withLostUpdates, without } from '../sql/guarantees.ts';

const freshReadCheckers = ['list-append', 'rw-register', 'linearizable', 'causal', 'set-full', 'counter'];

function durabilityWith({ innodb_flush_log_at_trx_commit: flush = '1', sync_binlog: sync = '1' }: Options): Terms {
  if (flush === '0') {
    return { under: withoutCrashes, except: 'transactions are acknowledged before they are written' };
  }
  if (flush === '1' && sync === '1') return durable;
  return { under: withoutPowerFailure, except: 'transactions are acknowledged before they are synced' };
}

export function guaranteesWith(options: Options): readonly Guarantee[] {
  const durability = durabilityWith(options);
  // A replica never converges if it has transactions that its source has lost.
  const all = [...guaranteesAt(options, durability), { property: 'recovery', ...durability }];
  const onSource = options.isolation === 'repeatable-read' ? withLostUpdates(all) : all;
  return options.reads === 'replica'
    ? without(onSource, freshReadCheckers, 'a replica serves reads from its local state')
    : onSource;
}
