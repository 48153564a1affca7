/** Safety properties of the replicas and the name node. */

import type { Invariant } from '../../../node-contract/system.ts';
import { getOrInsert } from '../../shared/maps.ts';
import type { ChunkStoreDescription } from './chunk-store.ts';
import type { Extent } from './data-node.ts';
import type { FileRecord } from './messages.ts';

const formatRecord = ({ client, id, value }: FileRecord): string =>
  `${JSON.stringify(value)} (${client}, request ${id})`;

const isSameRecord = (one: FileRecord, other: FileRecord): boolean =>
  one.client === other.client && one.id === other.id;

/** Returns an observer that calls `check` once for each new extent in a node's description. */
function observeExtents(
  field: 'received' | 'acknowledged',
  check: (extent: Extent, node: number) => string | undefined,
) {
  const seen: (Extent | undefined)[] = [];
  return (changed: number, nodes: readonly (ChunkStoreDescription | undefined)[]): string | undefined => {
    const extent = nodes[changed]?.[field];
    if (extent === undefined || extent === seen[changed]) return undefined;
    seen[changed] = extent;
    return check(extent, changed);
  };
}

const gfs = 'Ghemawat et al. 2003 (The Google File System)';

export const invariants: readonly Invariant<ChunkStoreDescription>[] = [
  {
    name: 'one-order',
    violationTitle: 'Replicas of a block diverged',
    summary: 'All replicas of a block are prefixes of one sequence of records.',
    source: gfs,
    monitor(nodeIds) {
      /** Keyed by block. */
      const known = new Map<number, FileRecord[]>();
      const observe = observeExtents('received', ({ block, offset, records }, node) => {
        const others = getOrInsert(known, block, () => []);
        for (const [i, record] of records.entries()) {
          const other = others[offset + i];
          if (other === undefined) others[offset + i] = record;
          else if (!isSameRecord(other, record)) {
            return `${nodeIds[node]} has ${formatRecord(record)} as record ${offset + i} of block ${block}, but another replica has ${formatRecord(other)}`;
          }
        }
        return undefined;
      });
      return { observe };
    },
  },
  {
    name: 'one-place',
    violationTitle: 'Record duplicated',
    summary: 'A record is acknowledged in at most one block.',
    source: gfs,
    monitor() {
      /** Each client's last acknowledged record, and its block. */
      const lastAcknowledged = new Map<string, { readonly record: FileRecord; readonly block: number }>();
      const observe = observeExtents('acknowledged', ({ block, records }) => {
        for (const record of records) {
          const last = lastAcknowledged.get(record.client);
          lastAcknowledged.set(record.client, { record, block });
          if (last === undefined || last.block === block || !isSameRecord(last.record, record)) continue;
          return `${formatRecord(record)} was acknowledged in both block ${last.block} and block ${block}`;
        }
        return undefined;
      });
      return { observe };
    },
  },
  {
    name: 'nothing-cut-off',
    violationTitle: 'Acknowledged records truncated',
    summary: 'A closed block contains all of its acknowledged records.',
    source: 'HDFS-265 (append, hflush, and read)',
    monitor() {
      /** Each block's number of acknowledged records, and its length once it is closed. */
      const acknowledged = new Map<number, number>();
      const lengths = new Map<number, number>();
      const checkBlock = (block: number): string | undefined => {
        const length = lengths.get(block) ?? Number.POSITIVE_INFINITY;
        const count = acknowledged.get(block) ?? 0;
        if (count <= length) return undefined;
        return `block ${block} was closed at length ${length}, but acknowledged up to length ${count}`;
      };
      const acknowledge = observeExtents('acknowledged', ({ block, offset, records }) => {
        acknowledged.set(block, Math.max(offset + records.length, acknowledged.get(block) ?? 0));
        return checkBlock(block);
      });
      return {
        observe(changed, nodes) {
          const closed = nodes[changed]?.closed;
          if (closed !== undefined) lengths.set(closed.block, closed.length);
          return acknowledge(changed, nodes) ?? (closed === undefined ? undefined : checkBlock(closed.block));
        },
      };
    },
  },
  {
    name: 'nothing-forgotten',
    violationTitle: 'Name node lost a block',
    summary: 'The name node knows every block that a data node has received, even after a restart.',
    source: gfs,
    monitor(nodeIds) {
      let last = 0;
      const receive = observeExtents('received', ({ block }) => {
        last = Math.max(last, block);
        return undefined;
      });
      return {
        observe(changed, nodes) {
          receive(changed, nodes);
          const count = nodes[changed]?.blockCount;
          if (count === undefined || count >= last) return undefined;
          return `${nodeIds[changed]} does not know block ${last}, although data nodes have received it`;
        },
      };
    },
  },
];
