/** The broker's guarantees, and how its options weaken them. */
import type { Guarantee } from '../../../node-contract/system.ts';
import { withoutCrashes } from '../../shared/steady-faults.ts';
import { neverFlushed } from './config.ts';

/** If several options weaken a guarantee, reports the one that takes the fewest faults to violate it. */
export function guaranteesWith(options: Readonly<Record<string, string>>): readonly Guarantee[] {
  const except = 'faults that lose or change what was synced to disk';
  const all: Omit<Guarantee, 'property'> = { under: 'all', except };
  const neverSynced: Omit<Guarantee, 'property'> = {
    under: withoutCrashes,
    except:
      options['min.insync.replicas'] === '1'
        ? 'unsynced records are acknowledged, and are lost if the only in-sync replica crashes'
        : 'unsynced records are acknowledged, and are lost if all in-sync replicas crash before one catches up',
  };
  const kept: Omit<Guarantee, 'property'> =
    options['unclean.leader.election.enable'] === 'true'
      ? { under: [], except: 'an unclean election can choose a replica that lacks committed records' }
      : options['log.flush.interval.messages'] === neverFlushed
        ? neverSynced
        : all;
  const committed: Omit<Guarantee, 'property'> =
    options['enable.idempotence'] === 'false'
      ? { under: 'never', except: 'without idempotence, a retried record is duplicated' }
      : kept;
  const acknowledged: Omit<Guarantee, 'property'> =
    options.acks === '1' && committed.under !== 'never'
      ? { under: [], except: 'with acks=1, a leader change loses acknowledged records that were not yet replicated' }
      : committed;
  return [
    { property: 'kafka', ...acknowledged },
    { property: 'processed-once', ...acknowledged },
    { property: 'invariants', ...committed },
    // A transaction stays open forever if the coordinator loses its `begin` record.
    { property: 'recovery', ...kept },
  ];
}
