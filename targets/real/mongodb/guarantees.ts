/** A replica set's guarantees, which depend on the read and write concerns. */

import type { Guarantee } from '../../../node-contract/system.ts';
import * as guarantees from '../guarantees.ts';

/** Returns the conditions under which acknowledged writes survive. */
function writesWith({ w, j = 'true' }: guarantees.Options): guarantees.Terms {
  if (w === '1') return guarantees.withoutFaults('a failover rolls back writes that only the old primary had');
  if (j === 'true') return guarantees.durable;
  return {
    under: guarantees.withoutCrashes,
    except: 'writes are acknowledged up to 100 ms before they are in the journal',
  };
}

const writeSkew = guarantees.never('transactions have snapshot isolation, and may miss each other’s writes (G2-item)');

export function guaranteesWith(options: guarantees.Options): readonly Guarantee[] {
  const { readConcern = 'linearizable', readPreference } = options;
  const writes = writesWith(options);
  const isSnapshot = ['linearizable', 'snapshot'].includes(readConcern);
  const isFresh = readConcern === 'linearizable' && readPreference !== 'nearest';
  // Snapshot reads are guaranteed only if the transaction commits with a majority.
  const model = isSnapshot && options.w !== '1' ? 'strong-snapshot-isolation' : 'read-committed';
  const noSnapshot = guarantees.never(`at ${readConcern} transactions need not read from one snapshot`);
  const stale = guarantees.never('only linearizable reads from the primary are always fresh');
  const uncommitted = guarantees.never('local reads may see writes that are later rolled back');
  return [
    ...guarantees.guaranteeing({ ...writeSkew, still: { model, under: writes.under } }, 'list-append', 'rw-register'),
    ...guarantees.guaranteeing(isSnapshot ? writes : noSnapshot, 'long-fork', 'bank'),
    ...guarantees.guaranteeing(isFresh ? writes : stale, 'linearizable', 'causal', 'set-full', 'counter'),
    ...guarantees.guaranteeing(readConcern === 'local' ? uncommitted : writes, 'causal-reverse'),
    ...guarantees.guaranteeing(writes, 'set', 'eventual-counter', 'final-reads'),
    ...guarantees.guaranteeing(guarantees.durable, 'recovery'),
  ];
}
