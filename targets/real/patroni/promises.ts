/** What PostgreSQL promises under Patroni, by how it replicates and who is asked. */

import type { Guarantee } from '../../../protocol/system.ts';
import { ofNetwork } from '../fault-sets.ts';
import { promisesAt } from '../postgres/promises.ts';

type Options = Readonly<Record<string, string>>;

const ofTransactions = ['list-append', 'rw-register'];
/** Broken by a read of what was. */
const ofFreshReads = [...ofTransactions, 'linearizable', 'causal', 'long-fork', 'set-full', 'counter'];

const durable = { under: 'all', except: 'faults that lose or change what was synced to disk' } as const;
const losing = {
  under: [],
  except: 'a fail-over loses acknowledged transactions that the new primary has not received',
} as const;
const behind = { under: 'never', except: 'replicas answer with what they know, which may be old' } as const;
const deposed = {
  under: [...ofNetwork, 'kill'],
  except: 'a primary that was paused answers beside the new one until its Patroni notices',
} as const;

function guaranteeOf(property: string, { synchronous_mode, synchronous_commit, reads }: Options): Guarantee {
  const isFresh = ofFreshReads.includes(property);
  if (isFresh && reads === 'replica') return { property, ...behind };
  const waitsForNobody = synchronous_commit === 'local' || synchronous_commit === 'off';
  if (synchronous_mode === 'off' || waitsForNobody) return { property, ...losing };
  return { property, ...(isFresh ? deposed : durable) };
}

export const promisesWith = (options: Options): readonly Guarantee[] => [
  ...promisesAt(options, durable).map((guarantee) => {
    const replicated = guaranteeOf(guarantee.property, options);
    const { under, still } = guarantee;
    if (under === 'never') return { ...guarantee, still: still && { ...still, under: replicated.under } };
    // What such a primary answers is old, and nothing else is wrong with it.
    const isOnlyOld = replicated.except === deposed.except && ofTransactions.includes(guarantee.property);
    return isOnlyOld ? { ...replicated, still: { model: 'serializable', under: durable.under } } : replicated;
  }),
  { property: 'recovery', ...durable },
];
