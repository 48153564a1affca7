/** The guarantees of HDFS, which depend on the flush and read modes. */

import type { Guarantee } from '../../../node-contract/system.ts';
import { durable, type Options, type Terms, withoutMessageDelay, withoutPowerFailure } from '../guarantees.ts';

const unsynced: Terms = {
  under: withoutPowerFailure,
  except: 'hflush acknowledges unsynced data, which a power failure loses',
};
const deposed = 'a deposed name node serves reads until it tries to write';

export function guaranteesWith({ flush, reads }: Options): readonly Guarantee[] {
  const durability = flush === 'hflush' ? unsynced : durable;
  // Kills are tolerated, because a dead name node cannot serve stale reads.
  const plainReads: Terms =
    durability === durable
      ? { under: [...withoutMessageDelay, 'kill', 'lose-unfsynced'], except: deposed }
      : { under: [...withoutMessageDelay, 'kill'], except: `${deposed}; ${durability.except}` };
  return [
    { property: 'prefix', ...(reads === 'plain' ? plainReads : durability) },
    // An unreadable file counts as a failure to recover.
    { property: 'recovery', ...durability },
  ];
}
