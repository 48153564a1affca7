import type { History } from '../../history/history.ts';
import type { Verdict } from '../checker.ts';
import { explanationOf } from '../explained.ts';
import { statesAfter } from '../models/automaton.ts';
import type { Linearized, Linearizer, Model } from '../models/model.ts';
import { objectsOf } from '../models/objects.ts';
import { explain, type SequentialFailure } from './explain.ts';
import { type Program, partOf, programOf } from './program.ts';
import { findUnwrittenRead, prove } from './refute.ts';
import { saturate } from './saturation.ts';
import { type ShouldContinue, search } from './search.ts';
import { resolveOptionalOps } from './settle.ts';
import { findWitness } from './witness.ts';

export interface SequentialOptions {
  /** The model of each object. */
  readonly model: Model;
  /** Provides a fast path: linearizability implies sequential consistency and is cheaper to check. */
  readonly linearizer: Linearizer;
  /**
   * Whether a cas that failed with `precondition-failed` proves that the register held a different value. Default:
   * false.
   */
  readonly observeFailedCas?: boolean;
  /** The number of configurations to visit across all searches. A million takes a few seconds. Default: 4,000,000. */
  readonly budget?: number;
  /** Whether to return a legal order for a valid history. Default: false. */
  readonly order?: boolean;
  /** Whether to explain a violation. Default: true. */
  readonly evidence?: boolean;
  /** Called periodically with the number of ops ordered so far and the total. */
  readonly onProgress?: (done: number, total: number) => void;
  /** Polled periodically. Once it returns true, the search stops and an undecided history is reported as unknown. */
  readonly isOverdue?: () => boolean;
}

/** The result of a sequential consistency check. Plain JSON. */
export interface SequentialVerdict extends Verdict {
  /** The number of objects checked. */
  readonly keys: number;
  readonly ops: number;
  /** The evidence for a violation. Absent if there is none or `evidence` is false. */
  readonly failure?: SequentialFailure;
  /**
   * A legal order, as history indexes of invocations. Contains every op that returned and constrains the state, and the
   * indeterminate ops that the order needs. Present only if requested and if the proof produced an order.
   */
  readonly order?: readonly number[];
}

/** Measured in configurations rather than time, so that the verdict does not depend on the machine. */
const defaultBudget = 4_000_000;

/** The budget for each object's linearizability check, in configurations. One more is added per call. */
const linearizableBudget = 50_000;

/**
 * Checks for sequential consistency (Lamport 1979): whether all ops on all keys have one total order that respects each
 * process's order and each object's model. Real-time order between processes is ignored, so a read may return a
 * long-overwritten value as long as its process has not seen a newer one.
 *
 * An indeterminate op, if it takes effect, follows the earlier ops of its process that returned, but no op has to
 * follow it. Linearizability therefore implies sequential consistency even if a process continues after such an op.
 *
 * Unlike linearizability, the property is not local, so keys cannot be checked independently. The problem is
 * NP-complete even if every value is written only once (Gibbons and Korach 1997). The checker tries cheap proofs first:
 * every object is linearizable, or the constraints inferred from register reads form a cycle. Otherwise it searches for
 * an order, and reports unknown if the budget runs out.
 *
 * @throws ModelMismatch if the model does not support an op's `f`
 */
export function checkSequential(history: History, options: SequentialOptions): SequentialVerdict {
  const { model, observeFailedCas = false } = options;
  const objects = objectsOf(history, observeFailedCas);
  const program = programOf(objects, model);
  const counts = { keys: objects.keys.length, ops: objects.ops };
  const result = decide(program, options);
  switch (result.valid) {
    case true:
      return {
        valid: true,
        ...counts,
        ...(options.order === true && result.order !== undefined
          ? { order: result.order.map((op) => program.line[op]!) }
          : {}),
      };
    case false: {
      if (options.evidence === false) return { valid: false, reason: 'not sequentially consistent', ...counts };
      const failure = explain(history, program, result.core);
      return {
        valid: false,
        reason: `not sequentially consistent: ${explanationOf(failure).at(-1)!}`,
        ...counts,
        failure,
      };
    }
    default:
      return { valid: 'unknown', reason: result.reason, ...counts };
  }
}

type Resolution =
  | { readonly valid: true; readonly order?: readonly number[] }
  /** The ops in `core` have no legal order, even if every other op may take effect at any time or never. */
  | { readonly valid: false; readonly core: readonly number[] }
  | { readonly valid: 'unknown'; readonly reason: string };

function decide(program: Program, options: SequentialOptions): Resolution {
  const { budget = defaultBudget, order: wantsOrder = false, onProgress, isOverdue } = options;
  const settled = resolveOptionalOps(program);
  const ops = settled.chains.reduce((sum, chain) => sum + chain.length, 0);
  let timedOut = false;
  const shouldContinue = (done: number): boolean => {
    onProgress?.(done, ops);
    timedOut ||= isOverdue?.() === true;
    return !timedOut;
  };
  const unwritten = findUnwrittenRead(settled);
  if (unwritten !== undefined) return { valid: false, core: [unwritten] };
  const linearized = linearizations(program, options.linearizer, () => shouldContinue(0));
  if (linearized !== undefined) {
    const order = wantsOrder ? mergeLinearizations(program, linearized) : undefined;
    return { valid: true, ...(order === undefined ? {} : { order }) };
  }

  let remaining = budget;
  let orderedCount = 0;
  const realTime = saturate(settled, true);
  if (realTime?.contradiction === undefined) {
    const witness = findWitness(settled, realTime?.edges ?? [], Math.ceil(budget / 2), shouldContinue);
    if (witness.order !== undefined) return verified(settled, witness.order);
    remaining -= witness.explored;
    orderedCount = witness.orderedCount;
  }
  const saturation = saturate(settled);
  if (saturation?.contradiction !== undefined) {
    return { valid: false, core: smallestCore(program, saturation.contradiction.core()) };
  }
  const core = impossibleObject(program, Math.ceil(remaining / 2), () => shouldContinue(orderedCount));
  if (core !== undefined) return { valid: false, core };
  const searched = search(settled, saturation?.edges ?? [], remaining, shouldContinue);
  if (searched.outcome === 'sequential') return verified(settled, searched.order);
  if (searched.outcome === 'impossible') {
    return { valid: false, core: Array.from({ length: program.length }, (_, op) => op) };
  }
  const progress = `the search ordered at most ${Math.max(orderedCount, searched.orderedCount)} of ${ops} ops from ${settled.chains.length} processes`;
  const limit = timedOut ? 'the time limit was reached' : `the budget of ${budget} configurations was exhausted`;
  return { valid: 'unknown', reason: `undecided: ${progress}; ${limit}` };
}

/** Verifies an order from a search before accepting it. */
function verified(program: Program, order: readonly number[]): Resolution {
  if (!isLegalOrder(program, order)) throw new Error('the search returned an order that is not legal for the history');
  return { valid: true, order };
}

/** Returns a linearization of each object, or undefined if any object is not proven linearizable. */
function linearizations(
  { objects }: Program,
  linearizer: Linearizer,
  shouldContinue: () => boolean,
): Linearized[] | undefined {
  const linearized: Linearized[] = [];
  for (const { model, calls } of objects) {
    const each = linearizer(model, calls, linearizableBudget + calls.length, shouldContinue);
    if (each === undefined) return undefined;
    linearized.push(each);
  }
  return linearized;
}

/**
 * Merges the objects' linearizations into one order that respects process order. Such an order exists because
 * linearizability is local (Herlihy and Wing 1990, section 3.1). Returns undefined if an object's order is not
 * available.
 */
function mergeLinearizations(program: Program, linearized: readonly Linearized[]): number[] | undefined {
  const opOfCall = program.objects.map(() => new Map<number, number>());
  for (let op = 0; op < program.length; op++) opOfCall[program.object[op]!]!.set(program.call[op]!, op);
  const lists: (readonly number[])[] = [...program.chains];
  for (const [object, each] of linearized.entries()) {
    const calls = each.order();
    if (calls === undefined) return undefined;
    const ops = Array.from(calls, (call) => opOfCall[object]!.get(call));
    lists.push(ops.filter((op) => op !== undefined));
  }
  const applied = new Set(lists.flat());
  for (const { op, after } of program.optional) if (after >= 0 && applied.has(op)) lists.push([after, op]);
  const order = mergeOrders(lists, program.length);
  return isLegalOrder(program, order) ? order : undefined;
}

/** Merges the lists into one order that respects the order of each. */
function mergeOrders(lists: readonly (readonly number[])[], length: number): number[] {
  const inDegree = new Int32Array(length);
  const followers: number[][] = Array.from({ length }, () => []);
  for (const list of lists) {
    list.forEach((each, index) => {
      if (index === 0) return;
      inDegree[each]!++;
      followers[list[index - 1]!]!.push(each);
    });
  }
  const order = [...new Set(lists.flat())].filter((each) => inDegree[each] === 0);
  for (const each of order) for (const next of followers[each]!) if (--inDegree[next]! === 0) order.push(next);
  return order;
}

/** Whether `order` contains every required op, respects process order, and is legal for every object. */
function isLegalOrder({ objects, object, op, chains, optional, length }: Program, order: readonly number[]): boolean {
  const states: (readonly number[])[] = objects.map(({ automaton }) => [automaton.initial]);
  const positionOf = new Int32Array(length).fill(-1);
  for (const [position, each] of order.entries()) {
    const { automaton } = objects[object[each]!]!;
    const before = states[object[each]!]!;
    states[object[each]!] = [...new Set(before.flatMap((state) => statesAfter(automaton, state, op[each]!)))];
    positionOf[each] = position;
  }
  const isInOrder = (chain: readonly number[]): boolean =>
    chain.every((each, index) => positionOf[each]! > (index === 0 ? -1 : positionOf[chain[index - 1]!]!));
  const isAfter = (first: number, second: number): boolean =>
    first < 0 || positionOf[second] === -1 || positionOf[second]! > positionOf[first]!;
  return (
    states.every((possible) => possible.length > 0) &&
    chains.every(isInOrder) &&
    optional.every((each) => isAfter(each.after, each.op))
  );
}

/** Returns `core`, or a smaller core confined to one of its objects. */
function smallestCore(program: Program, core: readonly number[]): readonly number[] {
  const involved = new Set(core.map((op) => program.object[op]!));
  if (involved.size === 1) return core;
  const ops = Array.from(program.object.keys());
  let smallest = core;
  for (const object of involved) {
    const part = partOf(
      program,
      ops.filter((op) => program.object[op] === object),
    );
    const objectCore = saturate(resolveOptionalOps(part.program))?.contradiction?.core();
    if (objectCore !== undefined && objectCore.length < smallest.length)
      smallest = objectCore.map((op) => part.originalIds[op]!);
  }
  return smallest;
}

/** Returns the ops of an object that has no legal order on its own, or undefined if none is found. */
function impossibleObject(program: Program, budget: number, shouldContinue: ShouldContinue): number[] | undefined {
  const count = program.objects.length;
  if (count === 1) return undefined;
  const opsOf: number[][] = program.objects.map(() => []);
  for (let op = 0; op < program.length; op++) opsOf[program.object[op]!]!.push(op);
  // Each part is built from a program of one object. Otherwise it would cost time linear in the number of objects.
  const object = new Int32Array(program.length);
  return opsOf.find((ops, index) => {
    const part = partOf({ ...program, object, objects: [program.objects[index]!] }, ops);
    return prove(part.program, Math.ceil(budget / count), shouldContinue) !== undefined;
  });
}
