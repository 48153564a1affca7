/** Dynamo's safety properties. Checking a step is O(writes to the changed key), and O(1) if no key changed. */

import type { Invariant, InvariantMonitor } from '../../../node-contract/system.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import { getOrInsert } from '../../shared/maps.ts';
import { monitorNode } from '../../shared/monitor.ts';
import type { DynamoDescription } from './dynamo.ts';
import type { StoredObject } from './object-store.ts';
import { type Dot, hasSeen, isDot, type Version } from './versions.ts';

type Monitor = InvariantMonitor<DynamoDescription>;

/** Returns a monitor that calls `check` on the object that each step changed. */
const monitorChangedObject = (
  check: (
    touched: StoredObject,
    node: DynamoDescription,
    descriptions: readonly (DynamoDescription | undefined)[],
    changed: number,
  ) => string | undefined,
): Monitor =>
  monitorNode((node, changed, descriptions) => {
    if (node.touched === null) return undefined;
    const reason = check(node.touched, node, descriptions, changed);
    return reason === undefined ? undefined : `key ${node.touched.name}: ${reason}`;
  });

const formatDot = ([server, event]: Dot): string => `write ${event} of ${server}`;

const coversVersion = (versions: readonly Version[] | undefined, { dot }: Version): boolean =>
  versions?.some((version) => isDot(version.dot, dot) || hasSeen(version.seen, dot)) === true;

/**
 * Tracks the writes that have left the node that issued them. A write that has not may be lost in a crash, which
 * legitimately frees its dot.
 */
class Writes {
  readonly #byKey = new Map<Scalar, Map<string, (Version | undefined)[]>>();

  /** Records an object's versions. Returns the first version seen for each dot, indexed by server and counter. */
  record({ key, versions }: StoredObject, node: string): ReadonlyMap<string, readonly (Version | undefined)[]> {
    const known = getOrInsert(this.#byKey, key, () => new Map());
    for (const version of versions) {
      const [server, event] = version.dot;
      const events = known.get(server) ?? [];
      if (events[event] !== undefined || server === node || server.startsWith(`${node}.`)) continue;
      events[event] = version;
      known.set(server, events);
    }
    return known;
  }
}

export const invariants: readonly Invariant<DynamoDescription>[] = [
  {
    name: 'one-write-a-dot',
    violationTitle: 'Two writes with the same dot',
    summary: 'No two writes to a key have the same dot.',
    source: 'Preguiça et al. 2010; riak_kv, issue 679',
    monitor(nodeIds) {
      const writes = new Writes();
      return monitorChangedObject((touched, { keepsSiblings }, _, changed) => {
        if (!keepsSiblings) return undefined;
        const known = writes.record(touched, nodeIds[changed]!);
        for (const version of touched.versions) {
          const other = known.get(version.dot[0])?.[version.dot[1]];
          if (other === undefined || other === version || JSON.stringify(other) === JSON.stringify(version)) continue;
          return `${formatDot(version.dot)} has two values, ${JSON.stringify(other.value)} and ${JSON.stringify(version.value)}`;
        }
        return undefined;
      });
    },
  },
  {
    name: 'no-holes',
    violationTitle: 'Gap in the causal history',
    summary: "A node that has a server's write also has its earlier writes, or writes that supersede them.",
    source: 'Preguiça et al. 2010',
    monitor(nodeIds) {
      const writes = new Writes();
      return monitorChangedObject((touched, { keepsSiblings }, _, changed) => {
        if (!keepsSiblings) return undefined;
        const { versions } = touched;
        const known = writes.record(touched, nodeIds[changed]!);
        for (const { dot, seen } of versions) {
          const events = known.get(dot[0]) ?? [];
          for (let event = (seen[dot[0]] ?? 0) + 1; event < dot[1]; event++) {
            const earlier = events[event];
            if (earlier === undefined || coversVersion(versions, earlier)) continue;
            return `${nodeIds[changed]} is missing ${formatDot(earlier.dot)}, although it has a later write of that server and none that supersedes it`;
          }
        }
        return undefined;
      });
    },
  },
  {
    name: 'handed-off-is-stored',
    violationTitle: 'Write lost in handoff',
    summary: 'A node deletes a key that it does not own only if another node has its writes.',
    source: 'DeCandia et al. 2007, §4.6 and §4.9',
    monitor(nodeIds) {
      return monitorChangedObject(({ key, versions, isOwn, hints }, { keepsSiblings }, descriptions, changed) => {
        // A node that is down may have the write, but its state is not visible.
        if (isOwn || hints.length > 0 || !keepsSiblings || descriptions.includes(undefined)) return undefined;
        const isStored = (version: Version): boolean =>
          descriptions.some((node, i) => i !== changed && coversVersion(node?.objects.get(key)?.versions, version));
        const lost = versions.find((version) => !isStored(version));
        return lost && `${nodeIds[changed]} deleted ${formatDot(lost.dot)}, which no other node has`;
      });
    },
  },
  {
    name: 'equal-trees',
    violationTitle: 'Equal Merkle trees for different data',
    summary: 'Nodes with equal Merkle trees for a key range have the same versions of its keys.',
    source: 'DeCandia et al. 2007, §4.7',
    monitor(nodeIds) {
      return monitorChangedObject(({ key, range, isOwn, digest }, node, descriptions, changed) => {
        if (!isOwn) return undefined;
        const root = node.rootOf(range);
        for (const [i, other] of descriptions.entries()) {
          if (other === undefined || i === changed || other.rootOf(range) !== root) continue;
          if (other.objects.get(key)?.digest !== digest && other.members.join() === node.members.join()) {
            return `${nodeIds[changed]} and ${nodeIds[i]} have equal Merkle trees but different versions`;
          }
        }
        return undefined;
      });
    },
  },
];
