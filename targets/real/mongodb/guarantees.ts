/** A replica set's guarantees, which depend on the read and write concerns. */

import type { Guarantee } from '../../../node-contract/system.ts';
import {
  durable,
  guaranteeing,
  never,
  type Options,
  type Terms,
  withoutCrashes,
  withoutFaults,
} from '../guarantees.ts';

/** Returns the conditions under which acknowledged writes survive. */
function writesWith({ w, j = 'true' }: Options): Terms {
  if (w === '1') return withoutFaults('a failover rolls back writes that only the old primary had');
  if (j === 'true') return durable;
  return {
    under: withoutCrashes,
    except: 'writes are acknowledged up to 100 ms before they are in the journal',
  };
}

const writeSkew = never('transactions have snapshot isolation, and may miss each other’s writes (G2-item)');

export function guaranteesWith(options: Options): readonly Guarantee[] {
  const { readConcern = 'linearizable', readPreference } = options;
  const writes = writesWith(options);
  const isSnapshot = ['linearizable', 'snapshot'].includes(readConcern);
  const isFresh = readConcern === 'linearizable' && readPreference !== 'nearest';
  // Snapshot reads are guaranteed only if the transaction commits with a majority.
  const model = isSnapshot && options.w !== '1' ? 'strong-snapshot-isolation' : 'read-committed';
  const noSnapshot = never(`at ${readConcern} transactions need not read from one snapshot`);
  const stale = never('only linearizable reads from the primary are always fresh');
  const uncommitted = never('local reads may see writes that are later rolled back');
  return [
    ...guaranteeing({ ...writeSkew, still: { model, under: writes.under } }, 'list-append', 'rw-register'),
    ...guaranteeing(isSnapshot ? writes : noSnapshot, 'long-fork', 'bank'),
    ...guaranteeing(isFresh ? writes : stale, 'linearizable', 'causal', 'set-full', 'counter'),
    ...guaranteeing(readConcern === 'local' ? uncommitted : writes, 'causal-reverse'),
    ...guaranteeing(writes, 'set', 'eventual-counter', 'final-reads'),
    ...guaranteeing(durable, 'recovery'),
  ];
}
