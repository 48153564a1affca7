/** The cache's guarantees, which depend on the `leases` and `expired` options. */
import type { Guarantee } from '../../../node-contract/system.ts';
import { steadyFaults } from '../../shared/steady-faults.ts';

type Bounds = Omit<Guarantee, 'property'>;

const durable: Bounds = { under: 'all', except: 'faults that lose or change what was synced to disk' };

const byClocks: Bounds = {
  under: steadyFaults,
  except: 'clock jumps and drift, because the TTL is measured by the wall clock',
};

const byInvalidations: Bounds = {
  under: [],
  except: 'without a TTL, a stale value is served until its invalidation arrives',
};

const withoutLeases: Bounds = {
  under: 'never',
  except: 'without leases, a stale fill can arrive after its invalidation and is served until it expires or is evicted',
};

export function guaranteesWith({ expired, leases }: Readonly<Record<string, string>>): readonly Guarantee[] {
  const staleness = leases === 'none' ? withoutLeases : expired === 'kept' ? byInvalidations : byClocks;
  return [
    { property: 'bounded-staleness', ...staleness },
    { property: 'recovery', ...durable },
    { property: 'invariants', ...(leases === 'none' ? withoutLeases : durable) },
  ];
}
