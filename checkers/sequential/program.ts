/** A history in Lamport's model: one sequence of ops per process, across all objects. */

import type { Value } from '../../history/value.ts';
import { getOrInsert } from '../group-by.ts';
import { type Automaton, type Problem, UNCONSTRAINED } from '../models/automaton.ts';
import { type Calls, CRASHED, REFUSED, selectCalls } from '../models/calls.ts';
import { modelByKey } from '../models/initial-values.ts';
import type { Model, Words } from '../models/model.ts';
import type { Objects } from '../models/objects.ts';
import { allRules, type Rules } from '../models/search-rules.ts';
import { ValueNumbers } from '../models/value-numbers.ts';

/** The value id for an op that observes no value or writes none. */
export const NO_VALUE = -1;

/** An object shared by all processes. Its id is its index in `objects`. */
export interface SharedObject {
  /** The object's key, or null if the workload has a single object. */
  readonly key: Value;
  readonly model: Model;
  readonly calls: Calls;
  readonly words: Words;
  readonly automaton: Automaton;
  /** Recompiles the model for a subset of the calls. Present if the initial value was inferred from the calls. */
  readonly recompile?: (calls: Calls) => Problem;
  /**
   * Whether an op can observe the state in a way that `expects` does not capture. True for a register with refused ops,
   * and for every object that is not a register.
   */
  readonly hasHiddenReads: boolean;
  /** The id of the initial value, or NO_VALUE if no op expects it or the object is not a register. */
  readonly initial: number;
}

/** Ops in columnar form. Op ids follow invocation order. */
interface Ops {
  readonly objects: readonly SharedObject[];
  readonly length: number;
  readonly object: Int32Array;
  /** The op's index in its object's calls. */
  readonly call: Int32Array;
  /** The op's id in its object's automaton. */
  readonly op: Int32Array;
  /** The history index of the invocation. */
  readonly line: Int32Array;
  /** Value ids, which are never shared between objects. NO_VALUE if the object is not a register. */
  readonly expects: Int32Array;
  readonly writes: Int32Array;
  /** An exclusive upper bound on value ids. */
  readonly values: number;
}

export interface Program extends Ops {
  /** The required ops. Each chain must take effect in order. */
  readonly chains: readonly (readonly number[])[];
  /** Additional `[before, after]` constraints between required ops. */
  readonly edges: readonly (readonly [number, number])[];
  /** The ops that may or may not take effect. */
  readonly optional: readonly OptionalOp[];
}

export interface OptionalOp {
  readonly op: number;
  /** The op that must precede this one, or -1. */
  readonly after: number;
}

const rules: Rules = { ...allRules, dropUnobservable: false };

/**
 * Builds the program for a history's objects, in linear time.
 *
 * Every op follows the earlier ops of its process that returned. Nothing has to follow a crashed op: it may take effect
 * at any later time or never, even if its process continues. Failed ops and ops that constrain nothing are omitted.
 * Each part that the model can check independently (P-compositionality) becomes a separate object.
 *
 * @throws ModelMismatch if the model does not support a call
 */
export function programOf({ keys, calls: callsOfKeys }: Objects, baseModel: Model): Program {
  const objects: SharedObject[] = [];
  const opsOf: Int32Array[] = [];
  const valuesOf: RegisterValues[] = [];
  let values = 0;
  const modelOf = modelByKey(baseModel, keys);
  callsOfKeys.forEach((keyCalls, index) => {
    const model = modelOf(keys[index]!);
    for (const calls of model.parts?.(keyCalls)?.map((part) => selectCalls(keyCalls, part)) ?? [keyCalls]) {
      const { automaton, op } = model.compile(calls, rules);
      // If a register's initial value is unknown, an observed value cannot be attributed to a writer.
      const isRegister = model.isRegister === true && model.infersInitial !== true;
      const valueIds = isRegister ? registerValues(calls, model.words, automaton, op, values) : noValues(calls, values);
      values = valueIds.values;
      opsOf.push(op);
      valuesOf.push(valueIds);
      const hasHiddenReads = !isRegister || calls.fate.includes(REFUSED);
      objects.push({
        key: keys[index]!,
        model,
        calls,
        words: model.words,
        automaton,
        ...(model.infersInitial === true ? { recompile: (subset: Calls) => model.compile(subset, rules) } : {}),
        hasHiddenReads,
        initial: valueIds.initial,
      });
    }
  });

  const lines = 1 + objects.reduce((last, { calls }) => Math.max(last, calls.invocation.at(-1) ?? -1), -1);
  const objectAt = new Int32Array(lines).fill(-1);
  const callAt = new Int32Array(lines);
  objects.forEach(({ calls, automaton }, object) => {
    for (let call = 0; call < calls.length; call++) {
      const op = opsOf[object]![call]!;
      if (op === UNCONSTRAINED || (calls.fate[call] === CRASHED && automaton.readOnly(op))) continue;
      objectAt[calls.invocation[call]!] = object;
      callAt[calls.invocation[call]!] = call;
    }
  });
  const line = objectAt.map((object, index) => (object < 0 ? -1 : index)).filter((index) => index >= 0);
  const columnOf = (columns: readonly Int32Array[]): Int32Array =>
    line.map((index) => columns[objectAt[index]!]![callAt[index]!]!);
  const ops: Ops = {
    objects,
    length: line.length,
    object: line.map((index) => objectAt[index]!),
    call: line.map((index) => callAt[index]!),
    op: columnOf(opsOf),
    line,
    expects: columnOf(valuesOf.map(({ expects }) => expects)),
    writes: columnOf(valuesOf.map(({ writes }) => writes)),
    values,
  };
  return withChains(ops, new Uint8Array(ops.length));
}

/** A renumbered subset of a program that has no edges. */
export interface Part {
  readonly program: Program;
  /** Each op's id in the original program. */
  readonly originalIds: readonly number[];
}

/**
 * Restricts a program to `required`, which keep their constraints, and `unconstrained`, which may take effect at any time or
 * never. Both must be in ascending order. Linear in these ops and the number of objects.
 */
export function partOf(program: Program, required: readonly number[], unconstrained: readonly number[] = []): Part {
  const originalIds = [...required, ...unconstrained].sort((a, b) => a - b);
  const numbers = new Map<number, number>();
  const numberOf = (value: number): number =>
    value === NO_VALUE ? NO_VALUE : getOrInsert(numbers, value, () => numbers.size);
  const pick = (column: Int32Array): Int32Array => Int32Array.from(originalIds, (op) => column[op]!);
  const expects = pick(program.expects).map(numberOf);
  const writes = pick(program.writes).map(numberOf);
  const objects = program.objects.map((object) => ({ ...object, initial: numbers.get(object.initial) ?? NO_VALUE }));
  const { object, call, op, line } = program;
  const columns = { object: pick(object), call: pick(call), op: pick(op), line: pick(line), expects, writes };
  const unconstrainedSet = new Set(unconstrained);
  const isUnconstrained = Uint8Array.from(originalIds, (each) => (unconstrainedSet.has(each) ? 1 : 0));
  return {
    program: withChains({ ...columns, objects, length: originalIds.length, values: numbers.size }, isUnconstrained),
    originalIds,
  };
}

/**
 * Restricts a program to `required` as a standalone history, so that initial values are inferred from these ops only.
 * `required` must be in ascending order. Linear in these ops and the number of objects.
 */
export function standalonePartOf(program: Program, required: readonly number[]): Part {
  const numbers = new Map<number, number>();
  const automata = program.objects.map(({ recompile, calls, automaton }, index) => {
    if (recompile === undefined) return automaton;
    const objectOps = required.filter((op) => program.object[op] === index);
    const recompiled = recompile(
      selectCalls(
        calls,
        objectOps.map((op) => program.call[op]!),
      ),
    );
    objectOps.forEach((originalId, number) => {
      numbers.set(originalId, recompiled.op[number]!);
    });
    return recompiled.automaton;
  });
  const { program: part, originalIds } = partOf(
    program,
    required.filter((op) => numbers.get(op) !== UNCONSTRAINED),
  );
  const op = part.op.map((number, index) => numbers.get(originalIds[index]!) ?? number);
  const objects = part.objects.map((each, index) => ({ ...each, automaton: automata[index]! }));
  return { program: { ...part, objects, op }, originalIds };
}

/** Groups ops into chains by process. `isUnconstrained` is 1 for each op that may take effect at any time or never. */
function withChains(ops: Ops, isUnconstrained: Uint8Array): Program {
  const { objects, object, call, length } = ops;
  const chains = new Map<number, number[]>();
  const optional: OptionalOp[] = [];
  for (let op = 0; op < length; op++) {
    const { calls } = objects[object[op]!]!;
    const process = calls.process[call[op]!]!;
    const chain = chains.get(process);
    if (isUnconstrained[op] === 1) optional.push({ op, after: -1 });
    else if (calls.fate[call[op]!] === CRASHED) optional.push({ op, after: chain?.at(-1) ?? -1 });
    else if (chain === undefined) chains.set(process, [op]);
    else chain.push(op);
  }
  return { ...ops, chains: [...chains.values()], edges: [], optional };
}

interface RegisterValues {
  /** The value that each call observes. `writes` holds the value that it writes. */
  readonly expects: Int32Array;
  readonly writes: Int32Array;
  readonly initial: number;
  /** An exclusive upper bound on the value ids assigned so far. */
  readonly values: number;
}

/** Assigns ids to a register's values, starting at `first`. */
function registerValues(
  calls: Calls,
  words: Words,
  automaton: Automaton,
  op: Int32Array,
  first: number,
): RegisterValues {
  const numbers = new ValueNumbers();
  const expects = new Int32Array(calls.length).fill(NO_VALUE);
  const writes = new Int32Array(calls.length).fill(NO_VALUE);
  let initial = NO_VALUE;
  for (let call = 0; call < calls.length; call++) {
    if (op[call] === UNCONSTRAINED) continue;
    const expected = words.expects!(calls, call);
    if (expected !== undefined) {
      expects[call] = first + numbers.of(expected);
      if (automaton.step(automaton.initial, op[call]!) >= 0) initial = expects[call]!;
    }
    const written = automaton.readOnly(op[call]!) ? undefined : words.leaves!(calls, call);
    if (written !== undefined) writes[call] = first + numbers.of(written);
  }
  return { expects, writes, initial, values: first + numbers.count };
}

function noValues({ length }: Calls, values: number): RegisterValues {
  const none = new Int32Array(length).fill(NO_VALUE);
  return { expects: none, writes: none, initial: NO_VALUE, values };
}
