/** The guarantees of primary-backup, which depend on the replication mode. */
import type { Guarantee } from '../../../node-contract/system.ts';
import { replicatedGuarantees } from '../../shared/machines/guarantees.ts';

const durable = 'faults that lose or change what was synced to disk, because one node may have the only copy';

const limits: Readonly<Record<string, string>> = {
  'semi-synchronous':
    'a failover loses acknowledged writes if the primary and the only backup that has them both fail, and a deposed primary still serves reads',
  asynchronous:
    'a failover loses acknowledged writes that the new primary has not received, and a deposed primary still serves requests',
};

export function guaranteesWith({ replication }: Readonly<Record<string, string>>): readonly Guarantee[] {
  const limit = limits[replication ?? ''];
  return replicatedGuarantees.map(({ property }) =>
    limit === undefined || property === 'recovery'
      ? { property, under: 'all', except: durable }
      : { property, under: [], except: limit },
  );
}
