/** Builds the precedence graph of the points at which transactions read and write, for a given version order. */

import type { PointGuarantee } from './guarantees.ts';
import type { Observed } from './observed.ts';
import { INNER, type Link, NEXT, OVERWROTE, PrecedenceGraph, READ_OF, TIME } from './precedence.ts';
import type { TimeEdges } from './time-edges.ts';
import { NONE, type VersionOrders } from './version-orders.ts';
import { antiDependency, readFrom, type Step, timeStep, type Violation, writeDependency } from './violation.ts';

export interface PointGraph {
  readonly graph: PrecedenceGraph;
  /** Returns the transaction that a node belongs to, or NONE for a real-time node. */
  transactionOf(node: number): number;
}

/** Builds the graph in linear time. Transaction t writes at node t, and `points` determines where it reads. */
export function pointGraphOf(
  { points }: PointGuarantee,
  observed: Observed,
  { previous }: VersionOrders,
  time: TimeEdges,
  isIncluded: (t: number) => boolean = () => true,
): PointGraph {
  const { length, writes, writeKey, writeStart, writer, readStart, readOf, reader, readerStart, readers } = observed;
  const hasOnePoint = points === 'one';
  const hasPointPerRead = points === 'each-read';
  const readNodeCount = hasOnePoint ? 0 : hasPointPerRead ? observed.reader.length : length;
  const readNodeOf = (r: number): number =>
    hasOnePoint ? reader[r]! : hasPointPerRead ? length + r : length + reader[r]!;
  const startNodeOf = (t: number): number => (hasOnePoint || hasPointPerRead ? t : length + t);
  const graph = new PrecedenceGraph(length + readNodeCount + time.nodes);
  time.addTo(graph, length + readNodeCount, startNodeOf, isIncluded);
  for (let t = 0; t < length; t++) {
    if (observed.happened[t] === 0 || !isIncluded(t)) continue;
    if (!hasOnePoint && !hasPointPerRead) graph.add(length + t, t, INNER);
    for (let r = readStart[t]!; r < readStart[t + 1]!; r++) {
      const version = readOf[r]!;
      if (version < writes && writer[version] !== t) graph.add(writer[version]!, readNodeOf(r), READ_OF, r);
      if (hasPointPerRead) graph.add(length + r, r + 1 < readStart[t + 1]! ? length + r + 1 : t, INNER);
    }
    for (let w = writeStart[t]!; w < writeStart[t + 1]!; w++) {
      const before = previous[w]!;
      if (before !== NONE) graph.add(writer[before]!, points === 'two-with-conflicts' ? startNodeOf(t) : t, NEXT, w);
      const version = before === NONE ? writes + writeKey[w]! : before;
      for (let i = readerStart[version]!; i < readerStart[version + 1]!; i++) {
        const r = readers[i]!;
        if (reader[r] !== t && isIncluded(reader[r]!)) graph.add(readNodeOf(r), t, OVERWROTE, r);
      }
    }
  }
  graph.build();
  const transactionOf = (node: number): number => {
    if (node < length) return node;
    if (node >= length + readNodeCount) return NONE;
    return hasPointPerRead ? reader[node - length]! : node - length;
  };
  return { graph, transactionOf };
}

/** Converts links between read and write points into steps between transactions. */
export function stepsOf(
  links: readonly Link[],
  { transactionOf }: PointGraph,
  { writeStart, writeKey, readKey, readOf }: Observed,
  { previous }: VersionOrders,
): Violation {
  const outer = links.filter(({ kind }) => kind !== INNER);
  return outer.map(({ from, to, kind, reason }, i): Step => {
    const earlier = transactionOf(from);
    const later = transactionOf(to) === NONE ? transactionOf(outer[(i + 1) % outer.length]!.from) : transactionOf(to);
    if (kind === READ_OF) return readFrom(earlier, later, reason);
    if (kind === TIME) return timeStep(earlier, later);
    if (kind === NEXT) return writeDependency(earlier, later, previous[reason]!, reason);
    const version = readOf[reason]!;
    for (let w = writeStart[later]!; w < writeStart[later + 1]!; w++) {
      if (writeKey[w] === readKey[reason]) return antiDependency(earlier, later, reason, version, w);
    }
    throw new Error(`transaction ${later} did not write what read ${reason} found`);
  });
}
