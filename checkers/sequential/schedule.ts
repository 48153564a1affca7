import { Groups } from '../columns.ts';
import { getOrInsert } from '../group-by.ts';
import { type Automaton, statesAfter } from '../models/automaton.ts';
import { CRASHED } from '../models/calls.ts';
import { Configurations } from './configurations.ts';
import { NO_VALUE, type Program } from './program.ts';

/** An op that can go next, and the resulting state of its object. */
export interface Candidate {
  readonly op: number;
  readonly state: number;
}

/** Identical optional ops on one object. They are interchangeable because no op has to follow any of them. */
interface OptionalClass {
  readonly object: number;
  readonly members: number[];
}

/**
 * A prefix of an order of a program's ops, which a search extends and rolls back. It respects the chains, the edges,
 * and each object's automaton.
 *
 * Four pruning rules apply ops eagerly or exclude candidates. An exchange argument shows that each preserves a legal
 * order if one exists:
 * 1. Read-only ops are applied as soon as they are legal. Moving one earlier changes no state.
 * 2. A write whose value no remaining op expects is applied immediately if no remaining op expects the current value
 *    either. The next op on the object must then be another write, so the value is observed in neither position. The
 *    same holds directly before another write.
 * 3. A value is never overwritten if a remaining op expects it and no remaining op writes it.
 * 4. Optional ops are applied on demand. In an order that uses the fewest of them, the next op on the object expects
 *    each one's value. It can therefore move directly before that op, which is either next in its chain or also
 *    optional.
 *
 * Only rules 1 and 3 hold for registers with refused ops, because those ops observe the absence of a value. Only rule 1
 * holds for other objects.
 *
 * Applying an op takes time proportional to the number of chains that are waiting on its object.
 */
export class Schedule {
  readonly program: Program;
  /** The current configuration: each chain's position and each object's state. */
  readonly configuration: Configurations;
  /** The number of optional ops applied from each class. */
  readonly used: Int32Array;
  /** 1 for each op that has been applied. */
  readonly isApplied: Uint8Array;
  /** Each op's chain, or -1 for optional ops. */
  readonly chainOf: Int32Array;
  private readonly automata: readonly Automaton[];

  // All chains concatenated. `firstOf` holds the offset of each chain, and `cursors` the offset of its next op.
  private readonly requiredOps: Int32Array;
  private readonly firstOf: Int32Array;
  private readonly cursors: Int32Array;
  private placedCount = 0;

  private readonly state: Int32Array;
  /** Each register's current value, or NO_VALUE if no op expects it. */
  private readonly currentValues: Int32Array;
  private readonly hasHiddenReads: Uint8Array;

  // Each op's number of unsatisfied incoming edges, and the targets of its outgoing edges, starting at `firstEdge`.
  private readonly unmetEdges: Int32Array;
  private readonly edgeTargets: Int32Array;
  private readonly firstEdge: Int32Array;

  // For each value: the number of remaining required ops that expect it, the number of remaining ops that write it, and
  // whether any optional op expects it.
  private readonly expectingCount: Int32Array;
  private readonly writerCount: Int32Array;
  private readonly isOptionallyExpected: Uint8Array;

  private readonly classes: OptionalClass[] = [];
  private readonly classOf: Int32Array;
  private readonly predecessor: Int32Array;

  // For each object, a doubly linked list of the chains whose next op is on that object.
  private readonly firstWaiting: Int32Array;
  private readonly nextWaiting: Int32Array;
  private readonly previousWaiting: Int32Array;
  /** The chains whose next op should be checked for eager application. */
  private readonly agenda: number[] = [];

  // The undo log: each applied op, with its object's previous state and value.
  private readonly undoOps: number[] = [];
  private readonly undoStates: number[] = [];
  private readonly undoValues: number[] = [];

  /** `edges` are additional `[before, after]` constraints between required ops. */
  constructor(program: Program, edges: readonly (readonly [number, number])[]) {
    const { chains, objects, object, optional, length, expects, writes, op, values } = program;
    this.program = program;
    this.automata = objects.map(({ automaton }) => automaton);
    this.requiredOps = Int32Array.from(chains.flat());
    this.firstOf = new Int32Array(chains.length + 1);
    this.chainOf = new Int32Array(length).fill(-1);
    chains.forEach((chain, index) => {
      this.firstOf[index + 1] = this.firstOf[index]! + chain.length;
      for (const member of chain) this.chainOf[member] = index;
    });
    this.cursors = this.firstOf.slice(0, chains.length);
    this.isApplied = new Uint8Array(length);
    this.state = Int32Array.from(this.automata, ({ initial }) => initial);
    this.currentValues = Int32Array.from(objects, ({ initial }) => initial);
    this.hasHiddenReads = Uint8Array.from(objects, ({ hasHiddenReads }) => (hasHiddenReads ? 1 : 0));

    const allEdges = [...program.edges, ...edges];
    this.unmetEdges = new Int32Array(length);
    for (const [, to] of allEdges) this.unmetEdges[to]!++;
    const outgoing = new Groups(length, allEdges.length, (edge) => allEdges[edge]![0]);
    this.firstEdge = outgoing.start;
    this.edgeTargets = outgoing.members.map((edge) => allEdges[edge]![1]);

    this.expectingCount = new Int32Array(values);
    this.writerCount = new Int32Array(values);
    this.isOptionallyExpected = new Uint8Array(values);
    for (const member of this.requiredOps) {
      if (expects[member] !== NO_VALUE) this.expectingCount[expects[member]!]!++;
      if (writes[member] !== NO_VALUE) this.writerCount[writes[member]!]!++;
    }
    this.classOf = new Int32Array(length).fill(-1);
    this.predecessor = new Int32Array(length).fill(-1);
    const classes = new Map<string, number>();
    for (const { op: member, after } of optional) {
      this.predecessor[member] = after;
      if (expects[member] !== NO_VALUE) this.isOptionallyExpected[expects[member]!] = 1;
      if (writes[member] !== NO_VALUE) this.writerCount[writes[member]!]!++;
      const create = (): number => this.classes.push({ object: object[member]!, members: [] }) - 1;
      const index = getOrInsert(classes, `${object[member]} ${op[member]}`, create);
      this.classes[index]!.members.push(member);
      this.classOf[member] = index;
    }
    this.used = new Int32Array(this.classes.length);

    this.firstWaiting = new Int32Array(objects.length).fill(-1);
    this.nextWaiting = new Int32Array(chains.length);
    this.previousWaiting = new Int32Array(chains.length);
    for (let chain = 0; chain < chains.length; chain++) {
      this.enterWaiting(chain);
      this.agenda.push(chain);
    }
    this.configuration = new Configurations(Int32Array.from([...this.cursors, ...this.state]));
    this.applyEagerly();
  }

  /** The number of required ops applied so far. */
  get orderedCount(): number {
    return this.placedCount;
  }

  get isComplete(): boolean {
    return this.placedCount === this.requiredOps.length;
  }

  /** The applied ops, in order. */
  get order(): readonly number[] {
    return this.undoOps;
  }

  /** Returns the chain's next op, or -1. */
  next(chain: number): number {
    const offset = this.cursors[chain]!;
    return offset === this.firstOf[chain + 1] ? -1 : this.requiredOps[offset]!;
  }

  /** Returns up to `count` of the chain's applied ops, most recent first. */
  lastApplied(chain: number, count: number): Int32Array {
    const offset = this.cursors[chain]!;
    return this.requiredOps.slice(Math.max(this.firstOf[chain]!, offset - count), offset).reverse();
  }

  /** Whether the op has an unsatisfied incoming edge. */
  isBlocked(op: number): boolean {
    return this.unmetEdges[op]! > 0;
  }

  /** Whether a remaining op expects the object's current value and no remaining op writes it. */
  mustKeepValue(object: number): boolean {
    const current = this.currentValues[object]!;
    return current !== NO_VALUE && this.writerCount[current] === 0 && this.expectingCount[current]! > 0;
  }

  /** Returns the register's current value, or NO_VALUE if no op expects it or the object is not a register. */
  currentValue(object: number): number {
    return this.currentValues[object]!;
  }

  /** Returns the required ops that can go next and are not pruned. */
  candidates(): Candidate[] {
    const candidates: Candidate[] = [];
    for (let chain = 0; chain < this.cursors.length; chain++) {
      const op = this.next(chain);
      if (op >= 0 && this.unmetEdges[op] === 0) this.consider(op, candidates);
    }
    return candidates;
  }

  /** Like `candidates`, restricted to one object. */
  candidatesOn(object: number): Candidate[] {
    const candidates: Candidate[] = [];
    for (let chain = this.firstWaiting[object]!; chain >= 0; chain = this.nextWaiting[chain]!) {
      const op = this.next(chain);
      if (this.unmetEdges[op] === 0) this.consider(op, candidates);
    }
    return candidates;
  }

  /** Returns the useful optional ops that can go next, one per class. */
  optionalCandidates(): Candidate[] {
    const candidates: Candidate[] = [];
    this.classes.forEach(({ object, members }, index) => {
      if (this.used[index] === members.length) return;
      const member = members.find(
        (each) =>
          this.isApplied[each] === 0 &&
          (this.predecessor[each] === -1 || this.isApplied[this.predecessor[each]!] === 1),
      );
      if (member === undefined) return;
      if (this.hasHiddenReads[object] === 1 || this.isAwaited(object, member)) this.consider(member, candidates);
    });
    return candidates;
  }

  private consider(op: number, candidates: Candidate[]): void {
    const object = this.program.object[op]!;
    const automaton = this.automata[object]!;
    const opId = this.program.op[op]!;
    if (automaton.readOnly(opId) || this.destroysNeededValue(op, object)) return;
    for (const state of statesAfter(automaton, this.state[object]!, opId)) candidates.push({ op, state });
  }

  /** Whether the op would overwrite a value that another remaining op expects and no remaining op writes. */
  private destroysNeededValue(op: number, object: number): boolean {
    if (!this.mustKeepValue(object)) return false;
    const current = this.currentValues[object]!;
    const selfCount = this.chainOf[op]! >= 0 && this.program.expects[op] === current ? 1 : 0;
    return this.expectingCount[current]! > selfCount;
  }

  /** Whether the next op of a chain, or another optional op, expects the value that this optional op writes. */
  private isAwaited(object: number, op: number): boolean {
    const value = this.program.writes[op]!;
    if (this.isOptionallyExpected[value] === 1) return true;
    for (let chain = this.firstWaiting[object]!; chain >= 0; chain = this.nextWaiting[chain]!) {
      if (this.program.expects[this.next(chain)] === value) return true;
    }
    return false;
  }

  /** Applies the candidate, and then every op that can be applied eagerly. */
  take({ op, state }: Candidate): void {
    const object = this.program.object[op]!;
    if (this.hasHiddenReads[object] === 0 && this.overwrites(op) && !this.isUnobserved(op))
      this.applyUnobservedBefore(op, object);
    this.apply(op, state);
    this.applyEagerly();
  }

  /** Applies one unobserved write to the object. The others then become eligible for eager application. */
  private applyUnobservedBefore(op: number, object: number): void {
    for (let chain = this.firstWaiting[object]!; chain >= 0; chain = this.nextWaiting[chain]!) {
      const other = this.next(chain);
      if (other === op || this.unmetEdges[other]! > 0 || !this.overwrites(other) || !this.isUnobserved(other)) continue;
      this.apply(other, this.automata[object]!.step(this.state[object]!, this.program.op[other]!));
      this.applyEagerly();
      return;
    }
  }

  private overwrites(op: number): boolean {
    return this.automata[this.program.object[op]!]!.overwrites(this.program.op[op]!);
  }

  /** Whether no remaining op expects the value that the op writes. */
  private isUnobserved(op: number): boolean {
    return this.isUnexpected(this.program.writes[op]!);
  }

  private isUnexpected(value: number): boolean {
    return value === NO_VALUE || (this.expectingCount[value] === 0 && this.isOptionallyExpected[value] === 0);
  }

  /** Applies every op that can be applied eagerly. */
  private applyEagerly(): void {
    const { agenda, program } = this;
    for (let chain = agenda.pop(); chain !== undefined; chain = agenda.pop()) {
      const op = this.next(chain);
      if (op < 0 || this.unmetEdges[op]! > 0) continue;
      const object = program.object[op]!;
      const automaton = this.automata[object]!;
      const opId = program.op[op]!;
      const isUnobservedNow = (): boolean =>
        this.hasHiddenReads[object] === 0 &&
        this.isUnexpected(this.currentValues[object]!) &&
        automaton.overwrites(opId) &&
        this.isUnobserved(op);
      if (!automaton.readOnly(opId) && !isUnobservedNow()) continue;
      const [state] = statesAfter(automaton, this.state[object]!, opId);
      if (state !== undefined) this.apply(op, state);
    }
  }

  private apply(op: number, state: number): void {
    const { program } = this;
    const object = program.object[op]!;
    const expects = program.expects[op]!;
    const writes = program.writes[op]!;
    const chain = this.chainOf[op]!;
    this.undoOps.push(op);
    this.undoStates.push(this.state[object]!);
    this.undoValues.push(this.currentValues[object]!);
    this.isApplied[op] = 1;
    let hasChanged = false;
    if (chain >= 0) {
      this.placedCount++;
      if (expects !== NO_VALUE) hasChanged = --this.expectingCount[expects]! === 0;
      this.advance(chain, 1);
      this.agenda.push(chain);
      for (let offset = this.firstEdge[op]!; offset < this.firstEdge[op + 1]!; offset++) {
        const target = this.edgeTargets[offset]!;
        if (--this.unmetEdges[target]! === 0) this.agenda.push(this.chainOf[target]!);
      }
    } else {
      this.used[this.classOf[op]!]!++;
    }
    if (writes !== NO_VALUE) this.writerCount[writes]!--;
    if (!this.automata[object]!.readOnly(program.op[op]!)) {
      this.currentValues[object] = writes;
      this.state[object] = state;
      this.configuration.set(this.cursors.length + object, state);
      hasChanged = true;
    }
    if (!hasChanged) return;
    for (let other = this.firstWaiting[object]!; other >= 0; other = this.nextWaiting[other]!) this.agenda.push(other);
  }

  /** Rolls back to the first `length` ops. */
  undoTo(length: number): void {
    const { program } = this;
    while (this.undoOps.length > length) {
      const op = this.undoOps.pop()!;
      const object = program.object[op]!;
      const expects = program.expects[op]!;
      const writes = program.writes[op]!;
      const chain = this.chainOf[op]!;
      this.state[object] = this.undoStates.pop()!;
      this.currentValues[object] = this.undoValues.pop()!;
      this.configuration.set(this.cursors.length + object, this.state[object]!);
      this.isApplied[op] = 0;
      if (writes !== NO_VALUE) this.writerCount[writes]!++;
      if (chain < 0) {
        this.used[this.classOf[op]!]!--;
        continue;
      }
      this.placedCount--;
      if (expects !== NO_VALUE) this.expectingCount[expects]!++;
      this.advance(chain, -1);
      for (let offset = this.firstEdge[op]!; offset < this.firstEdge[op + 1]!; offset++)
        this.unmetEdges[this.edgeTargets[offset]!]!++;
    }
  }

  private advance(chain: number, delta: number): void {
    this.leaveWaiting(chain);
    this.cursors[chain]! += delta;
    this.configuration.set(chain, this.cursors[chain]!);
    this.enterWaiting(chain);
  }

  /** Adds the chain to the waiting list of its next op's object. */
  private enterWaiting(chain: number): void {
    const op = this.next(chain);
    if (op < 0) return;
    const object = this.program.object[op]!;
    const first = this.firstWaiting[object]!;
    this.nextWaiting[chain] = first;
    this.previousWaiting[chain] = -1;
    if (first >= 0) this.previousWaiting[first] = chain;
    this.firstWaiting[object] = chain;
  }

  private leaveWaiting(chain: number): void {
    const op = this.next(chain);
    if (op < 0) return;
    const next = this.nextWaiting[chain]!;
    const previous = this.previousWaiting[chain]!;
    if (next >= 0) this.previousWaiting[next] = previous;
    if (previous >= 0) this.nextWaiting[previous] = next;
    else this.firstWaiting[this.program.object[op]!] = next;
  }
}

/** Estimates when each op took effect, as a history index: its midpoint, or its invocation if it crashed. */
export function likelyTimes(program: Program): Float64Array {
  return Float64Array.from(program.line, (line, op) => {
    const returned = returnLine(program, op);
    return returned < 0 ? line : (line + returned) / 2;
  });
}

/** Returns the history index of the op's completion, or -1 if it crashed. */
export function returnLine(program: Program, op: number): number {
  const { calls } = program.objects[program.object[op]!]!;
  const call = program.call[op]!;
  return calls.fate[call] === CRASHED ? -1 : calls.completion[call]!;
}
