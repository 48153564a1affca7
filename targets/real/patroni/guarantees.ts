/** The guarantees of PostgreSQL under Patroni, which depend on the replication mode and on where reads go. */

import type { LossyGuarantee } from '../../../harness/parts/guarantees.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { durable, never, type Options, withoutFaults } from '../guarantees.ts';
import { guaranteesAt } from '../postgres/guarantees.ts';

const transactionCheckers = ['list-append', 'rw-register'];
/** Checkers that a stale read violates. */
const freshReadCheckers = [...transactionCheckers, 'linearizable', 'causal', 'long-fork', 'set-full', 'counter'];

const lossOnFailover = withoutFaults(
  'a failover loses acknowledged transactions that the new primary has not received',
);
const staleReads = never('replicas serve reads from their local state, which may be stale');
/**
 * The limitation that Patroni documents even for strict mode, and the stale reads of a replaced primary. Neither loses an
 * acknowledged write.
 *
 * @see https://patroni.readthedocs.io/en/latest/replication_modes.html#synchronous-mode
 */
const unreplicated = withoutFaults(
  'even in strict mode, a commit that is interrupted while it waits for the standby can be read and then lost in a failover; a paused primary also serves stale reads until Patroni stops it',
);

function guaranteeOf(property: string, { synchronous_mode, synchronous_commit, reads }: Options): Guarantee {
  const isFresh = freshReadCheckers.includes(property);
  if (isFresh && reads === 'replica') return { property, ...staleReads };
  const waitsForNobody = synchronous_commit === 'local' || synchronous_commit === 'off';
  if (synchronous_mode === 'off' || waitsForNobody) return { property, ...lossOnFailover };
  return { property, ...(isFresh ? unreplicated : durable) };
}

export const guaranteesWith = (options: Options): readonly LossyGuarantee[] => [
  ...guaranteesAt(options, durable).map((guarantee): LossyGuarantee => {
    const replicated = guaranteeOf(guarantee.property, options);
    const { under, still } = guarantee;
    const declared = under === 'never' ? guarantee : replicated;
    if (replicated.except !== unreplicated.except || !transactionCheckers.includes(guarantee.property)) {
      return still === undefined ? declared : { ...declared, still: { ...still, under: replicated.under } };
    }
    // The isolation level still holds, without real-time order, unless a list shows that a visible append was lost.
    const model = still?.model.replace('strong-', '') ?? 'serializable';
    return { ...declared, still: { model, under: durable.under }, signsOfLoss: ['incompatible-order'] };
  }),
  { property: 'recovery', ...durable },
];
