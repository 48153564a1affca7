/** Maelstrom's lin-kv: the `register` workload with numeric keys only and no final reads. */

import { each } from '../../harness/generators/combinators.ts';
import { specOptions, withOptions } from '../../harness/options/spec-options.ts';
import type { Workload } from '../../harness/parts/test-parts.ts';
import { registerWorkload } from '../register.ts';

export const linKvWorkload: Workload = {
  ...registerWorkload,
  name: 'lin-kv',
  summary: 'Reads, writes, and compare-and-sets keys. Checks that each key is linearizable.',
  create(setting) {
    // Maelstrom ignores --key-count here. ftest takes 1 to mean a single register.
    const spec = withOptions(setting.spec, { keyCount: specOptions(setting.spec).keyCount === 1 ? 1 : undefined });
    const { generator, checkers } = registerWorkload.create({ ...setting, spec });
    const probe = each(() => ({ f: 'read', key: 0, value: null }));
    return { generator, checkers, probes: [{ f: 'read', generator: probe }] };
  },
};
