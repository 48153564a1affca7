/** Cassandra's guarantees, which depend on the consistency level and the commit log's sync mode. */

import type { Guarantee } from '../../../node-contract/system.ts';
import { withoutCrashes } from '../fault-sets.ts';

type Terms = Omit<Guarantee, 'property'>;

const always: Terms = { under: 'all', except: 'faults that lose or change what was synced to disk' };
const untilCrash: Terms = {
  under: withoutCrashes,
  except: 'writes are acknowledged up to 10 s before the commit log is synced',
};
const singleReplica: Terms = { under: 'never', except: 'at ONE the replica that serves a read may have missed writes' };
const lastWriteWins: Terms = {
  under: 'never',
  except: 'without lightweight transactions the highest timestamp wins, even if a later write exists',
};
const unorderedRows: Terms = {
  under: 'never',
  except: 'without lightweight transactions a read merges replica states from different times',
};

export function promisesWith(options: Readonly<Record<string, string>>, service = 'register'): readonly Guarantee[] {
  const { consistency = 'SERIAL', commitlog_sync: sync } = options;
  const kept = sync === 'periodic' ? untilCrash : always;
  const found = consistency === 'ONE' ? singleReplica : kept;
  const unordered = service === 'set' ? unorderedRows : lastWriteWins;
  const ordered = ['QUORUM', 'ALL'].includes(consistency) ? unordered : found;
  return [
    ...['linearizable', 'causal', 'causal-reverse'].map((property) => ({ property, ...ordered })),
    ...['set', 'set-full', 'final-reads'].map((property) => ({ property, ...found })),
    { property: 'recovery', ...always },
  ];
}
