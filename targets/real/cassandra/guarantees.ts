/** Cassandra's guarantees, which depend on the consistency level and the commit log's sync mode. */

import type { Guarantee } from '../../../node-contract/system.ts';
import { durable, guaranteeing, never, type Options, type Terms, withoutCrashes } from '../guarantees.ts';

const untilCrash: Terms = {
  under: withoutCrashes,
  except: 'writes are acknowledged up to 10 s before the commit log is synced',
};
const singleReplica = never('at ONE the replica that serves a read may have missed writes');
const lastWriteWins = never(
  'without lightweight transactions the highest timestamp wins, even if a later write exists',
);
const unorderedRows = never('without lightweight transactions a read merges replica states from different times');

export function guaranteesWith(options: Options, service = 'register'): readonly Guarantee[] {
  const { consistency = 'SERIAL', commitlog_sync: sync } = options;
  const durability = sync === 'periodic' ? untilCrash : durable;
  const visibility = consistency === 'ONE' ? singleReplica : durability;
  const unordered = service === 'set' ? unorderedRows : lastWriteWins;
  const ordered = ['QUORUM', 'ALL'].includes(consistency) ? unordered : visibility;
  return [
    ...guaranteeing(ordered, 'linearizable', 'causal', 'causal-reverse'),
    ...guaranteeing(visibility, 'set', 'set-full', 'final-reads'),
    { property: 'recovery', ...durable },
  ];
}
