/** Determines which indeterminate ops must have taken effect and which can be dropped. */
import { addTo } from '../group-by.ts';
import { NO_VALUE, type OptionalOp, type Program } from './program.ts';

/**
 * Resolves optional register ops, in linear time. An op is dropped if no required op observes its value, directly or
 * through other optional ops, because nothing would observe the register between it and the next write. An op becomes
 * required if it is the sole writer of a value that a required op observes.
 */
export function resolveOptionalOps(program: Program): Program {
  const kept = program.optional.filter(relevance(program));
  const producers = producersOf(program, kept);
  const isObserved = new Uint8Array(program.values);
  const worklist: number[] = [];
  const observe = (value: number): void => {
    if (value === NO_VALUE || isObserved[value] === 1) return;
    isObserved[value] = 1;
    worklist.push(value);
  };
  for (const chain of program.chains) for (const op of chain) observe(program.expects[op]!);
  const optionalProducer = new Map<number, OptionalOp>();
  for (const each of kept) optionalProducer.set(program.writes[each.op]!, each);
  const needed = new Set<OptionalOp>();
  for (let value = worklist.pop(); value !== undefined; value = worklist.pop()) {
    const producer = optionalProducer.get(value);
    if (producers[value] !== 1 || producer === undefined) continue;
    needed.add(producer);
    observe(program.expects[producer.op]!);
  }
  if (needed.size === 0) return { ...program, optional: kept };

  const chains = program.chains.map((chain) => [...chain]);
  const chainEndingIn = new Map(chains.map((chain) => [chain.at(-1)!, chain]));
  const edges = [...program.edges];
  for (const { op, after } of needed) {
    const chain = chainEndingIn.get(after);
    if (chain !== undefined) {
      chain.push(op);
      chainEndingIn.delete(after);
      continue;
    }
    chains.push([op]);
    if (after >= 0) edges.push([after, op]);
  }
  return { ...program, chains, edges, optional: kept.filter((each) => !needed.has(each)) };
}

/** Returns a predicate: whether a required op may observe the op's value, directly or through other ops. */
function relevance(program: Program): (each: OptionalOp) => boolean {
  const { objects, object, expects, writes, chains, optional } = program;
  const writersOf = new Map<number, number[]>();
  for (const { op } of optional) addTo(writersOf, writes[op]!, op);
  const relevant = new Set<number>();
  const visited = new Set<number>();
  const worklist: number[] = [];
  const visit = (value: number): void => {
    if (value === NO_VALUE || visited.has(value)) return;
    visited.add(value);
    worklist.push(value);
  };
  for (const chain of chains) for (const op of chain) visit(expects[op]!);
  for (let value = worklist.pop(); value !== undefined; value = worklist.pop()) {
    for (const op of writersOf.get(value) ?? []) {
      relevant.add(op);
      visit(expects[op]!);
    }
  }
  return ({ op }) => objects[object[op]!]!.hasHiddenReads || relevant.has(op);
}

/** Counts the writers of each value. A register's initial value counts as one write. */
export function producersOf(program: Program, optional: readonly OptionalOp[] = program.optional): Int32Array {
  const { objects, writes, chains, values } = program;
  const producers = new Int32Array(values);
  const count = (value: number): void => {
    if (value !== NO_VALUE) producers[value]!++;
  };
  for (const { initial } of objects) count(initial);
  for (const chain of chains) for (const op of chain) count(writes[op]!);
  for (const { op } of optional) count(writes[op]!);
  return producers;
}
