/** The store's guarantees, which depend on whether the pipeline syncs before it acknowledges. */
import type { Guarantee } from '../../../node-contract/system.ts';
import { withoutCrashes } from '../../shared/steady-faults.ts';

const unsyncedLoss =
  'with hflush, an acknowledged record is lost if its whole pipeline crashes, and a pipeline can be a single node';

export const guaranteesWith = ({ flush }: Readonly<Record<string, string>>): readonly Guarantee[] =>
  ['prefix', 'invariants', 'recovery'].map((property) =>
    flush === 'hflush' && property !== 'recovery'
      ? { property, under: withoutCrashes, except: unsyncedLoss }
      : { property, under: 'all', except: 'faults that lose or change what was synced to disk' },
  );
