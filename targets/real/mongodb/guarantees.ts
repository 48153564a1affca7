/** A replica set's guarantees, which depend on the read and write concerns. */

import type { Guarantee } from '../../../node-contract/system.ts';
import { withoutCrashes } from '../fault-sets.ts';

type Terms = Omit<Guarantee, 'property'>;
type Options = Readonly<Record<string, string>>;

const durable: Terms = { under: 'all', except: 'faults that lose or change what was synced to disk' };

/** Returns the conditions under which acknowledged writes survive. */
function writesWith({ w, j = 'true' }: Options): Terms {
  if (w === '1') return { under: [], except: 'a failover rolls back writes that only the old primary had' };
  if (j === 'true') return durable;
  return {
    under: withoutCrashes,
    except: 'writes are acknowledged up to 100 ms before they are in the journal',
  };
}

const snapshotCheckers = ['long-fork', 'bank'];
const freshReadCheckers = ['linearizable', 'causal', 'set-full', 'counter'];
const orderedReadCheckers = ['causal-reverse'];
const durabilityCheckers = ['set', 'eventual-counter', 'final-reads'];

const never = (except: string): Terms => ({ under: 'never', except });
const skewed = never('transactions have snapshot isolation, and may miss each other’s writes (G2-item)');

export function promisesWith(options: Options): readonly Guarantee[] {
  const { readConcern = 'linearizable', readPreference } = options;
  const writes = writesWith(options);
  const isSnapshot = ['linearizable', 'snapshot'].includes(readConcern);
  const isFresh = readConcern === 'linearizable' && readPreference !== 'nearest';
  // Snapshot reads are guaranteed only if the transaction commits with a majority.
  const model = isSnapshot && options.w !== '1' ? 'strong-snapshot-isolation' : 'read-committed';
  const terms: readonly (readonly [readonly string[], Terms])[] = [
    [['list-append', 'rw-register'], { ...skewed, still: { model, under: writes.under } }],
    [snapshotCheckers, isSnapshot ? writes : never(`at ${readConcern} transactions need not read from one snapshot`)],
    [freshReadCheckers, isFresh ? writes : never('only linearizable reads from the primary are always fresh')],
    [
      orderedReadCheckers,
      readConcern === 'local' ? never('local reads may see writes that are later rolled back') : writes,
    ],
    [durabilityCheckers, writes],
    [['recovery'], durable],
  ];
  return terms.flatMap(([properties, each]) => properties.map((property) => ({ property, ...each })));
}
