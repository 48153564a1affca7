/**
 * Decides monotonic atomic view, read atomic, and causal consistency without a search. In these models the set of
 * transactions that a reader observes does not depend on the order of versions. Every visible writer of a key must
 * precede the writer of the version that was read, and the history is valid exactly if these constraints have no cycle
 * (Biswas and Enea, OOPSLA 2019, section 3).
 */
import { int32Column, uint8Column } from '../../columns.ts';
import type { Observed } from './observed.ts';
import { INFERRED, joinTimeSteps, type Link, OBSERVED_ORDER, PrecedenceGraph, READ_OF } from './precedence.ts';
import type { Outcome, Requirements } from './search.ts';
import { type TimeEdges, timeEdgesOf } from './time-edges.ts';
import { NONE } from './version-orders.ts';
import { causallyVisible, chainsOf, directlyVisible, type OnVisible, visibleInProcess } from './visible-writers.ts';

/** Above this many transactions times chains, vector clocks cost more than the general search. */
const clockEntriesMax = 4e9;

/** Returns undefined if the model or the history needs the general search. */
export function decideByVisibility(observed: Observed, requirements: Requirements): Outcome | undefined {
  const { guarantee, keptOrder } = requirements;
  if (guarantee.kind !== 'visibility' || guarantee.reach === 'through-writes' || guarantee.noConflict) return undefined;
  const isCausal = guarantee.reach === 'through-reads';
  const isSessionless = isCausal && !guarantee.seesProcess;
  if (isSessionless) {
    // Sessions make few chains. An order that respects them also proves the model that does not ask for it.
    const stricter = decideByVisibility(observed, {
      ...requirements,
      guarantee: { ...guarantee, seesProcess: true },
      keptOrder: 'process',
    });
    if (stricter?.found === 'order') return stricter;
  }
  const time = timeEdgesOf(observed, keptOrder);
  const before = isSessionless ? beforeByReads(observed) : time.before;
  const chains = isCausal ? chainsOf(observed, before) : undefined;
  if (chains !== undefined && chains.count * observed.length > clockEntriesMax) return undefined;

  const { writer, writes, reader, readOf, successions } = observed;
  const graph = causalityOf(observed, time);
  for (let i = 0; i < successions.length; i += 2) {
    graph.add(writer[successions[i]!]!, writer[successions[i + 1]!]!, OBSERVED_ORDER, i);
  }
  let missed: Link | undefined;
  const onVisible: OnVisible = (read, other) => {
    if (readOf[read]! < writes) graph.add(other, writer[readOf[read]!]!, INFERRED, read);
    else missed ??= { from: other, to: reader[read]!, kind: INFERRED, reason: read };
  };
  let causality = chains && causalityOf(observed, time).build();
  let causalCycle = causality?.cycle(time.byReturn);
  if (chains === undefined) {
    directlyVisible(observed, guarantee, onVisible);
    if (guarantee.seesProcess) visibleInProcess(observed, time.before, onVisible);
  } else if (causalCycle === undefined) causallyVisible(observed, before, chains, causality!.order, onVisible);
  const cycle = causalCycle ?? (missed === undefined ? graph.build().cycle(time.byReturn) : [missed]);
  if (cycle === undefined) return { found: 'order', order: graph.order };

  // A cycle of reads and process order alone is the simpler explanation.
  causality ??= causalityOf(observed, time).build();
  causalCycle ??= causality.cycle(time.byReturn);
  const links = causalCycle ?? cycle;
  const justifications = links
    .filter(({ kind }) => kind === INFERRED)
    .map(({ from, reason }) => causality.path(from, reader[reason]!, -1, Number.POSITIVE_INFINITY)!);
  return { found: 'contradiction', contradiction: { known: [links, ...justifications].map(joinTimeSteps) } };
}

/** Gives each transaction an earlier one that it read from and that no other has been given, or NONE. */
function beforeByReads({ length, reader, readOf, writer, writes }: Observed): Int32Array {
  const before = int32Column(length).fill(NONE);
  const isTaken = uint8Column(length);
  for (let r = 0; r < reader.length; r++) {
    const [t, source] = [reader[r]!, readOf[r]! < writes ? writer[readOf[r]!]! : length];
    if (source >= t || before[t] !== NONE || isTaken[source] === 1) continue;
    before[t] = source;
    isTaken[source] = 1;
  }
  return before;
}

/** The graph of reads-from and, if the model requires it, process order. It is not yet built. */
function causalityOf({ length, reader, readOf, writer, writes }: Observed, time: TimeEdges): PrecedenceGraph {
  const graph = new PrecedenceGraph(length);
  time.addTo(graph, length, (t) => t);
  for (let r = 0; r < reader.length; r++) {
    if (readOf[r]! < writes) graph.add(writer[readOf[r]!]!, reader[r]!, READ_OF, r);
  }
  return graph;
}
