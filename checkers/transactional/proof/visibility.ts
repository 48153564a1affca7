/**
 * Decides monotonic atomic view, read atomic, and causal consistency without a search. In these models the set of
 * transactions that a reader observes does not depend on the order of versions. Every visible writer of a key must
 * precede the writer of the version that was read, and the history is valid exactly if these constraints have no cycle
 * (Biswas and Enea, OOPSLA 2019, section 3).
 */
import type { Observed } from './observed.ts';
import { FOLLOWS, type Link, Precedence, READ_OF, SUCCEEDED, TIME } from './precedence.ts';
import type { Outcome, Requirements } from './search.ts';
import { type TimeSteps, timeStepsOf } from './time-steps.ts';
import { causallyVisible, chainsOf, directlyVisible, type OnVisible, visibleInProcess } from './visible-writers.ts';

/** Above this many transactions times chains, vector clocks cost more than the general search. */
const clockEntriesMax = 4e9;

/** Returns undefined if the model or the history needs the general search. */
export function decideByVisibility(observed: Observed, { promise: sees, kept }: Requirements): Outcome | undefined {
  if (sees.by !== 'sight' || sees.reach === 'through-writes' || sees.noConflict) return undefined;
  const isCausal = sees.reach === 'through-reads';
  // Vector clocks need process order. An order that respects it also proves the model that does not ask for it.
  const isStricter = isCausal && !sees.process;
  const time = timeStepsOf(observed, isStricter ? 'process' : kept);
  const chains = isCausal ? chainsOf(observed, time.before) : undefined;
  if (chains !== undefined && chains.count * observed.length > clockEntriesMax) return undefined;

  const { writer, writes, reader, readOf, successions } = observed;
  const graph = causalityOf(observed, time);
  for (let i = 0; i < successions.length; i += 2) {
    graph.add(writer[successions[i]!]!, writer[successions[i + 1]!]!, SUCCEEDED, i);
  }
  let missed: Link | undefined;
  const onVisible: OnVisible = (read, other) => {
    if (readOf[read]! < writes) graph.add(other, writer[readOf[read]!]!, FOLLOWS, read);
    else missed ??= { from: other, to: reader[read]!, kind: FOLLOWS, reason: read };
  };
  let causality = chains && causalityOf(observed, time).build();
  let causalCycle = causality && cycleIn(causality, time);
  if (chains === undefined) {
    directlyVisible(observed, sees, onVisible);
    if (sees.process) visibleInProcess(observed, time.before, onVisible);
  } else if (causalCycle === undefined) causallyVisible(observed, time.before, chains, causality!.order, onVisible);
  const cycle = causalCycle ?? (missed === undefined ? cycleIn(graph.build(), time) : [missed]);
  if (cycle === undefined) return { found: 'order', order: graph.order };
  if (isStricter) return undefined;

  // A cycle of reads and process order alone is the simpler explanation.
  causality ??= causalityOf(observed, time).build();
  causalCycle ??= cycleIn(causality, time);
  const links = causalCycle ?? cycle;
  const justifications = links
    .filter(({ kind }) => kind === FOLLOWS)
    .map(({ from, reason }) => causality.path(from, reader[reason]!, -1, Number.POSITIVE_INFINITY)!);
  return { found: 'contradiction', contradiction: { known: [links, ...justifications].map(withoutDetours) } };
}

/** The graph of reads-from and, if the model requires it, process order. It is not yet built. */
function causalityOf({ length, reader, readOf, writer, writes }: Observed, time: TimeSteps): Precedence {
  const graph = new Precedence(length);
  time.addTo(graph, length, (t) => t);
  for (let r = 0; r < reader.length; r++) {
    if (readOf[r]! < writes) graph.add(writer[readOf[r]!]!, reader[r]!, READ_OF, r);
  }
  return graph;
}

/** Sorts the graph topologically, or returns a cycle. */
function cycleIn(graph: Precedence, time: TimeSteps): readonly Link[] | undefined {
  let found: readonly Link[] | undefined;
  graph.sortTopologically(time.byReturn, (cycle) => {
    found = cycle;
    return false;
  });
  return found;
}

/** Joins consecutive steps of process order, which is transitive, so that the evidence names fewer transactions. */
function withoutDetours(links: readonly Link[]): Link[] {
  const joined: Link[] = [];
  for (const link of links) {
    const last = joined.at(-1);
    if (link.kind === TIME && last?.kind === TIME) joined[joined.length - 1] = { ...last, to: link.to };
    else joined.push(link);
  }
  return joined;
}
