/**
 * Safety invariants for a log with one leader per term (Ongaro 2014, figure 3.2), checked after every event.
 *
 * Monitors remember terms and entries across node restarts. Each new entry is examined once, and each election scans
 * the new leader's log. Other steps cost O(1).
 */

import type { Description } from '../../../node-contract/node.ts';
import type { InvariantMonitor } from '../../../node-contract/system.ts';
import { Ledger, Snapshots } from '../machines/ledger.ts';
import { monitorNode } from '../monitor.ts';
import type { LogEntry as Entry } from './entry-log.ts';

/** The observable state of a node and its log. Indexes start at 1, and 0 denotes the empty log. */
export interface LogDescription extends Description {
  readonly commitIndex: number;
  readonly lastApplied: number;
  /** The index of the first retained entry. It exceeds `lastIndex` if the log is empty. */
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The last index that the node's snapshot covers. */
  readonly snapshotIndex: number;
  /** Changes on every truncation. While it is unchanged, the tail of the log only grows. */
  readonly revision: number;
  /** Returns the term at `index`, or undefined if it is out of range. O(1). */
  termAt(index: number): number | undefined;
  /** Returns the entry at `index`, or undefined if it is out of range. O(1). */
  entryAt(index: number): Entry | undefined;
}

type Monitor = InvariantMonitor<LogDescription>;
type Descriptions = readonly (LogDescription | undefined)[];

/** Identity is the fast path. A value restored from a snapshot or from disk may be an equal copy. */
function sameEntry(a: Entry, b: Entry): boolean {
  if (a === b) return true;
  return a.term === b.term && a.command?.client === b.command?.client && a.command?.id === b.command?.id;
}

const formatEntry = (entry: Entry): string =>
  entry.command === null
    ? `the no-op of term ${entry.term}`
    : `request ${entry.command.id} of ${entry.command.client} in term ${entry.term}`;

export function electionSafety(nodeIds: readonly string[]): Monitor {
  const leaderOf = new Map<number, number>();
  const lastTermLed = nodeIds.map(() => 0);
  return monitorNode((node, changed) => {
    if (!node.primary || node.term === lastTermLed[changed]) return undefined;
    lastTermLed[changed] = node.term;
    const earlier = leaderOf.get(node.term);
    leaderOf.set(node.term, changed);
    if (earlier === undefined || earlier === changed) return undefined;
    return `${nodeIds[earlier]} and ${nodeIds[changed]} were both elected leader of term ${node.term}`;
  });
}

/** The first entry observed with a given index and term, on any node. */
interface Original {
  readonly entry: Entry;
  readonly previousTerm: number | undefined;
  readonly node: number;
}

/** A cursor that records how much of a node's log a monitor has checked. */
class LogCursor {
  #node: LogDescription | undefined;
  #revision = 0;
  #lastIndex = 0;

  /** Advances the cursor and returns the first unchecked index, which exceeds `lastIndex` if there is none. */
  firstNew(node: LogDescription): number {
    const grewOnly = this.#node === node && this.#revision === node.revision;
    const first = grewOnly ? Math.max(this.#lastIndex + 1, node.firstIndex) : node.firstIndex;
    this.#node = node;
    this.#revision = node.revision;
    this.#lastIndex = node.lastIndex;
    return first;
  }
}

/**
 * Checks that an index and a term determine both the command and the preceding entry's term. By induction, logs that
 * share an entry then share the whole prefix.
 */
export function logMatching(nodeIds: readonly string[]): Monitor {
  const seen = nodeIds.map(() => new LogCursor());
  const snapshots = new Snapshots(nodeIds);
  const originals = new Ledger<Original[]>();
  return monitorNode((node, changed) => {
    const first = (seen[changed] as LogCursor).firstNew(node);
    if (first > node.lastIndex) return undefined;
    const minSnapshot = snapshots.observe(changed, node.snapshotIndex);
    if (minSnapshot !== undefined) originals.dropBefore(minSnapshot);
    for (let index = first; index <= node.lastIndex; index++) {
      const entry = node.entryAt(index) as Entry;
      const previousTerm = node.termAt(index - 1);
      if (isOriginal(originals.get(index), entry, previousTerm)) continue;
      const reason = compare(nodeIds, originals, index, { entry, previousTerm, node: changed });
      if (reason !== undefined) return reason;
    }
    return undefined;
  });
}

/** The fast path: whether this same entry object was already seen after the same term. */
function isOriginal(known: readonly Original[] | undefined, entry: Entry, previousTerm: number | undefined): boolean {
  if (known === undefined) return false;
  for (let i = 0; i < known.length; i++) {
    const original = known[i] as Original;
    if (original.entry === entry && original.previousTerm === previousTerm) return true;
  }
  return false;
}

/** Compares an entry with the first one seen at its index and term, or records it if it is the first. */
function compare(
  nodeIds: readonly string[],
  originals: Ledger<Original[]>,
  index: number,
  one: Original,
): string | undefined {
  const { term } = one.entry;
  const known = originals.get(index);
  const other = known?.find(({ entry }) => entry.term === term);
  if (other === undefined) {
    if (known === undefined) originals.set(index, [one]);
    else known.push(one);
    return undefined;
  }
  const [a, b] = [nodeIds[other.node], nodeIds[one.node]];
  if (!sameEntry(other.entry, one.entry)) {
    return `at index ${index}, ${a} has ${formatEntry(other.entry)}, but ${b} has ${formatEntry(one.entry)}`;
  }
  if (other.previousTerm === one.previousTerm) return undefined;
  // The preceding entry may have been compacted.
  if (other.previousTerm === undefined || one.previousTerm === undefined) return undefined;
  return `${a} and ${b} have the same entry of term ${term} at index ${index}, but the preceding entries have terms ${other.previousTerm} and ${one.previousTerm}`;
}

interface Committed {
  readonly entry: Entry;
  /** The term of the first node that considered the entry committed. */
  readonly inTerm: number;
}

export function leaderCompleteness(nodeIds: readonly string[]): Monitor {
  const committed = new Ledger<Committed>();
  let last = 0;
  const snapshots = new Snapshots(nodeIds);
  const lastTermLed = nodeIds.map(() => 0);

  /** Reports the first entry from `from` onward that was committed in an earlier term and that the leader lacks. */
  function describeMissing(leader: LogDescription, id: string, from: number): string | undefined {
    for (let index = Math.max(from, leader.snapshotIndex + 1, committed.first); index <= last; index++) {
      const expected = committed.get(index);
      if (expected === undefined || expected.inTerm >= leader.term) continue;
      const found = leader.entryAt(index);
      if (found !== undefined && sameEntry(found, expected.entry)) continue;
      const instead = found === undefined ? 'no entry' : formatEntry(found);
      return `${formatEntry(expected.entry)} was committed at index ${index} in term ${expected.inTerm}, but ${id}, the leader of term ${leader.term}, has ${instead} there`;
    }
    return undefined;
  }

  /** Records newly committed entries and checks them against any existing leaders of later terms. */
  function commit(node: LogDescription, descriptions: Descriptions): string | undefined {
    const from = last + 1;
    for (let index = from; index <= node.commitIndex; index++) {
      const entry = node.entryAt(index);
      if (entry !== undefined) committed.set(index, { entry, inTerm: node.term });
    }
    last = node.commitIndex;
    for (let i = 0; i < descriptions.length; i++) {
      const other = descriptions[i];
      if (other === undefined || !other.primary || other.term <= node.term) continue;
      const reason = describeMissing(other, nodeIds[i] as string, from);
      if (reason !== undefined) return reason;
    }
    return undefined;
  }

  return monitorNode((node, changed, descriptions) => {
    if (node.primary && node.term !== lastTermLed[changed]) {
      lastTermLed[changed] = node.term;
      const reason = describeMissing(node, nodeIds[changed] as string, 1);
      if (reason !== undefined) return reason;
    }
    const minSnapshot = snapshots.observe(changed, node.snapshotIndex);
    if (minSnapshot !== undefined) committed.dropBefore(minSnapshot);
    if (node.commitIndex <= last) return undefined;
    return commit(node, descriptions);
  });
}

interface Applied {
  readonly entry: Entry;
  readonly node: number;
}

export function stateMachineSafety(nodeIds: readonly string[]): Monitor {
  const applied = new Ledger<Applied>();
  const snapshots = new Snapshots(nodeIds);
  const nodes: (LogDescription | undefined)[] = nodeIds.map(() => undefined);
  const lastApplied = nodeIds.map(() => 0);
  return monitorNode((node, changed) => {
    const known = nodes[changed] === node ? (lastApplied[changed] as number) : 0;
    if (known === node.lastApplied && nodes[changed] === node) return undefined;
    nodes[changed] = node;
    lastApplied[changed] = node.lastApplied;
    const minSnapshot = snapshots.observe(changed, node.snapshotIndex);
    if (minSnapshot !== undefined) applied.dropBefore(minSnapshot);
    for (let index = Math.max(known + 1, applied.first); index <= node.lastApplied; index++) {
      // An entry is not observable if it arrived in a snapshot or was compacted in the same step.
      const entry = node.entryAt(index);
      if (entry === undefined) continue;
      const other = applied.get(index);
      if (other === undefined) applied.set(index, { entry, node: changed });
      else if (!sameEntry(other.entry, entry)) {
        return `at index ${index}, ${nodeIds[other.node]} applied ${formatEntry(other.entry)}, but ${nodeIds[changed]} applied ${formatEntry(entry)}`;
      }
    }
    return undefined;
  });
}
