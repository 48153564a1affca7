import { type Automaton, ILLEGAL, type Problem, UNCONSTRAINED } from '../models/automaton.ts';
import type { Rules } from '../models/search-rules.ts';
import { BeamBacktracking, type Snapshot } from './beam-backtracking.ts';
import { ConfigurationList, isSettled, Layout } from './configurations.ts';
import { CrashedOps } from './crashed-ops.ts';
import { Dominance } from './dominance.ts';
import { FoundConfigurations, SURVIVES, UNREAD } from './found-configurations.ts';
import { PendingCalls } from './pending-calls.ts';
import { Trace } from './trace.ts';

export interface SearchOptions {
  /** The maximum number of configurations to explore. */
  readonly budget: number;
  readonly rules: Rules;
  /** Lets a crashed op take effect any number of times after its invocation. Only `impossible` is then conclusive. */
  readonly crashedRepeat?: boolean;
  /** The number of configurations kept after each return. Default: unlimited. */
  readonly width?: number;
  /**
   * How to handle configurations beyond `width`. If they are `dropped`, only `linearizable` is conclusive. If they are
   * `joined` into one dominating configuration per state, only `impossible` is conclusive.
   */
  readonly excess?: 'dropped' | 'joined';
  /** How often to backtrack and widen the beam at each dead end that dropping may have caused. Default: 0. */
  readonly retries?: number;
  /**
   * Makes a beam search try only recently crashed ops. Each retry admits older ones, and also tries the most recent
   * ones where no return needs them yet. Only `linearizable` is then conclusive.
   */
  readonly prefersRecent?: boolean;
  /** Whether to record the path to each configuration. */
  readonly trace?: boolean;
  /** The possible start states. Default: the automaton's initial state. */
  readonly states?: readonly number[];
  /** Calls flagged with 1 may take effect any number of times, or never, between their invocation and their return. */
  readonly optional?: Uint8Array;
  /** Called periodically with the number of events processed. The search stops if it returns false. */
  readonly shouldContinue?: (eventsDone: number) => boolean;
}

export type ExhaustedResource = 'configurations' | 'memory' | 'time';

/** A possible state of the object, and the path that led to it. */
export interface Configuration {
  readonly state: number;
  /** The pending calls that will return and have not been linearized yet. */
  readonly pending: readonly number[];
  /** The linearized calls, in order. Empty without `trace`. */
  readonly order: readonly number[];
}

export interface SearchResult {
  readonly outcome: 'linearizable' | 'impossible' | 'exhausted';
  /** If exhausted, the resource that ran out: the budget, the memory limit, or the time allowed by `shouldContinue`. */
  readonly exhausted?: ExhaustedResource;
  /** The call at which no configuration survived or the search gave up, or -1 if the history is linearizable. */
  readonly call: number;
  readonly explored: number;
  /** Whether any configuration was dropped or joined. If not, `width` had no effect on the outcome. */
  readonly narrowed: boolean;
  /** The number of calls pending when the search ended, excluding crashed ones. */
  readonly pending: number;
  /** The crashed calls that could still matter when the search ended. */
  readonly crashed: readonly number[];
  /**
   * Returns the configurations just before the return of `call`, or at the end, with the fewest crashed ops used first.
   */
  configurations(limit: number): Configuration[];
}

const NEVER = 0x7fffffff;

/** The outcomes of processing a return. */
const DEAD = 0;
const ALIVE = 1;
const EXHAUSTED = 2;

/** The number of crashed-op classes whose scan costs as much as exploring one configuration. */
const classesPerConfiguration = 64;

/** The memory limit for the configurations of one return, in integers (256 MiB). */
const integersMax = 1 << 26;

/** The memory limit for an automaton's states once ops have crashed. Very long histories get an amount per call. */
const stateBytesMin = 400_000_000;
const stateBytesPerCall = 2000;

/** With `prefersRecent`, the age in events up to which a crashed op is tried if needed, and speculatively. */
const neededAge = 128;
const speculativeAge = 32;

/** With `prefersRecent`, the configurations for one dead end. A real violation must leave room for the other searches. */
const deadEndBudget = 250_000;

/** `shouldContinue` is called once every `ticksMask + 1` events or configurations. */
const ticksMask = (1 << 12) - 1;

/**
 * A configuration-set search for linearizability (Herlihy and Wing 1990), with just-in-time linearization as in Lowe,
 * "Testing for linearizability" (2017).
 *
 * The search processes events in order and maintains a set of configurations. Calls are linearized as late as possible:
 * when a call returns without having taken effect, the search tries every sequence of pending calls that ends with it.
 * If no configuration survives, the history is not linearizable.
 *
 * A configuration consists of a state, the number of crashed ops used from each class of equal ops, and two bits per
 * pending call. A call is *settled* if it may return without further action, and *open* if it can still take effect. A
 * newly invoked call is open only, and a linearized call is settled only. A call that is both may or may not have taken
 * effect, so that one configuration represents two of a plain search.
 *
 * Each pruning rule is sound by an exchange argument on a linearization that the rule would discard:
 * - Reads at once: moving a read-only op earlier, to a point where it is legal, changes no state. (A write of the
 *   current value is not read-only, because it may have changed the state at its original position.)
 * - Unseen before an overwrite: total ops that are pending during an overwrite could have taken effect just before it,
 *   unobserved, so they become settled and stay open. The first of two consecutive overwrites has no other effect
 *   unless something reads it.
 * - Equal ops in order: swapping two equal pending ops changes no state, so the one that returns first goes first,
 *   unless it is settled and the other is not. A crashed op counts as returning last.
 * - Dominance: a configuration is redundant if another one has the same state, at least the same settled and open
 *   calls, and has used no more crashed ops of any class.
 *
 * Time and memory are proportional to the number of configurations explored. That is about one per call if calls rarely
 * overlap, and exponential in the number of concurrent calls in the worst case (the problem is NP-complete).
 *
 * Buffers persist between runs, so reuse one Search for many objects.
 */
export class Search {
  private readonly layout = new Layout();
  /** The live configurations. `found` holds those reachable from them during a return. */
  private current = new ConfigurationList(this.layout);
  private spareList = new ConfigurationList(this.layout);
  private readonly found = new FoundConfigurations(this.layout);
  /** Configurations that use one more crashed op, and their flags. They are explored at the next level. */
  private readonly deferred = new ConfigurationList(this.layout);
  private readonly deferredFlags: number[] = [];

  private readonly pending = new PendingCalls();
  private readonly crashed = new CrashedOps();
  private readonly dominance = new Dominance(this.crashed);
  /** The ops that may currently repeat freely, and the number of pending optional calls per op. */
  private readonly optionalOps: number[] = [];
  private optionalPending = new Int32Array(0);
  private trace: Trace | undefined;

  private problem!: Problem;
  private options!: SearchOptions;
  private automaton!: Automaton;
  private rules!: Rules;
  private crashedRepeat = false;
  private width = NEVER;
  private stateBytesMax = 0;
  /** The event positions of each call's invocation and return. A crashed call returns at NEVER. */
  private invoked = new Int32Array(0);
  private returned = new Int32Array(0);

  /** The position of the current event, and the returning call's word and bit. */
  private position = 0;
  private returningWord = 0;
  private returningBit = 0;
  private survivorCount = 0;
  /** How often the beam search has returned to the current event. */
  private retryCount = 0;
  private exploredBeforeRetries = 0;

  private explored = 0;
  private exploredAtLastPoll = 0;
  private ticks = 0;
  private exhausted: ExhaustedResource | undefined;

  run(problem: Problem, options: SearchOptions): SearchResult {
    const { automaton, op: opOf, events } = problem;
    const { optional, shouldContinue } = options;
    this.begin(problem, options);

    const { crashed, pending, returned } = this;
    const { readsAtOnce } = this.rules;
    const slotOf = new Int32Array(opOf.length);
    const backtracking = (options.retries ?? 0) > 0 ? new BeamBacktracking(this.width, options.retries!) : undefined;
    for (let position = 0; position < events.length; position++) {
      const event = events[position]!;
      const call = event >>> 1;
      const op = opOf[call]!;
      if ((++this.ticks & ticksMask) === 0 && shouldContinue?.(position) === false) {
        this.exhaust('time');
        return this.result('exhausted', call);
      }
      if (op === UNCONSTRAINED) continue;
      this.retryCount = backtracking?.retriesAt(position) ?? 0;
      if (this.retryCount === 0) this.exploredBeforeRetries = this.explored;
      if (backtracking?.isDue(position, crashed.op.length / (options.prefersRecent ? 16 : 1)) === true) {
        this.width = backtracking.widthAt(position);
        backtracking.push(this.snapshot(position));
      }
      this.position = position;
      if (crashed.op.length > 0) {
        crashed.rebase(this.current);
        crashed.expire(problem.matters, position);
      }
      if (optional?.[call] === 1) {
        if (automaton.readOnly(op)) continue;
        if ((event & 1) === 0) this.openOptional(op);
        else if (!this.addReachable()) return this.result('exhausted', call);
        else this.closeOptional(op);
      } else if ((event & 1) === 1) {
        const slot = slotOf[call]!;
        const outcome = this.processReturn(slot);
        if (outcome === DEAD && this.dominance.isLossy) {
          const snapshot = backtracking?.backtrack(position);
          if (snapshot !== undefined) {
            this.restore(snapshot);
            this.width = backtracking!.widthAt(snapshot.position);
            position = snapshot.position - 1;
            continue;
          }
        }
        if (outcome !== ALIVE) return this.result(outcome === DEAD ? 'impossible' : 'exhausted', call);
        pending.release(slot, readsAtOnce && automaton.readOnly(op));
        if (this.current.count > this.width)
          this.dominance.narrow(this.current, this.width, options.excess === 'joined');
      } else if (returned[call] === NEVER) {
        crashed.add(automaton, call, op);
      } else {
        slotOf[call] = this.processInvocation(call, op);
      }
    }
    this.position = events.length;
    return this.result('linearizable', -1);
  }

  /** Sizes the buffers for a problem and creates the initial configurations. */
  private begin(problem: Problem, options: SearchOptions): void {
    const { automaton, op: opOf, events } = problem;
    this.problem = problem;
    this.options = options;
    this.automaton = automaton;
    this.rules = options.rules;
    this.crashedRepeat = options.crashedRepeat === true;
    this.width = options.width ?? NEVER;
    this.stateBytesMax = Math.max(stateBytesMin, stateBytesPerCall * opOf.length);
    this.trace = options.trace === true ? new Trace() : undefined;
    this.explored = 0;
    this.exploredAtLastPoll = 0;
    this.found.comparisonCost = 0;
    this.exhausted = undefined;
    this.invoked = new Int32Array(opOf.length);
    this.returned = new Int32Array(opOf.length).fill(NEVER);
    for (let position = 0; position < events.length; position++) {
      const event = events[position]!;
      ((event & 1) === 1 ? this.returned : this.invoked)[event >>> 1] = position;
    }

    const peak = this.mostPending(problem, options.optional);
    this.layout.fit(peak);
    this.pending.begin(automaton, this.layout.words, peak);
    this.crashed.begin(automaton.ops);
    this.dominance.begin(this.rules.dominance, options.excess === 'dropped');
    if (this.optionalPending.length < automaton.ops) this.optionalPending = new Int32Array(automaton.ops * 2);
    else if (this.optionalOps.length > 0) this.optionalPending.fill(0);
    this.optionalOps.length = 0;

    const { current } = this;
    const { stride, stateOffset, nodeOffset } = this.layout;
    const states = options.states ?? [automaton.initial];
    if (current.data.length < stride * states.length) current.data = new Int32Array(stride * states.length * 2);
    current.data.fill(0, 0, stride * states.length);
    for (let index = 0; index < states.length; index++) {
      current.data[index * stride + stateOffset] = states[index]!;
      current.data[index * stride + nodeOffset] = -1;
    }
    current.count = states.length;
  }

  /** Returns the peak number of concurrent calls that need a slot, or 1 if there are none. */
  private mostPending({ op: opOf, events }: Problem, optional: Uint8Array | undefined): number {
    const { returned } = this;
    let pending = 0;
    let peak = 1;
    for (let position = 0; position < events.length; position++) {
      const event = events[position]!;
      const call = event >>> 1;
      if (opOf[call] === UNCONSTRAINED || returned[call] === NEVER || optional?.[call] === 1) continue;
      if ((event & 1) === 1) pending--;
      else if (++pending > peak) peak = pending;
    }
    return peak;
  }

  /** Captures the search state before the event at this position. */
  private snapshot(position: number): Snapshot {
    const { current, layout, pending, crashed } = this;
    const configurations = current.data.slice(0, current.count * layout.stride);
    return { position, configurations, pending: pending.snapshot(), crashed: crashed.snapshot() };
  }

  private restore({ configurations, pending, crashed }: Snapshot): void {
    const { current } = this;
    if (current.data.length < configurations.length) current.data = new Int32Array(configurations.length * 2);
    current.data.set(configurations);
    current.count = configurations.length / this.layout.stride;
    this.pending.restore(pending);
    this.crashed.restore(crashed);
  }

  /** Processes the invocation of a call that will return. Returns its slot. */
  private processInvocation(call: number, op: number): number {
    const { automaton, current, trace } = this;
    const { stride, words, stateOffset, nodeOffset } = this.layout;
    const isReadOnly = this.rules.readsAtOnce && automaton.readOnly(op);
    const slot = this.pending.allocate(call, op, this.returned[call]!, isReadOnly);
    const { data, count } = current;
    const word = slot >>> 5;
    const bit = 1 << (slot & 31);
    const end = count * stride;
    if (!isReadOnly) {
      for (let offset = words + word; offset < end; offset += stride) data[offset] = data[offset]! | bit;
      return slot;
    }
    for (let base = 0; base < end; base += stride) {
      if (automaton.step(data[base + stateOffset]!, op) === ILLEGAL) continue;
      data[base + word] = data[base + word]! | bit;
      if (trace !== undefined) data[base + nodeOffset] = trace.add(data[base + nodeOffset]!, call, this.position);
    }
    return slot;
  }

  private openOptional(op: number): void {
    if (this.optionalPending[op]!++ === 0) this.optionalOps.push(op);
  }

  private closeOptional(op: number): void {
    if (--this.optionalPending[op]! === 0) this.optionalOps.splice(this.optionalOps.indexOf(op), 1);
  }

  /** Extends the current set with every reachable configuration. Returns false if a limit is reached. */
  private addReachable(): boolean {
    if (!this.explore(0, 0)) return false;
    const { found, current } = this;
    [found.data, current.data] = [current.data, found.data];
    current.count = found.count;
    return true;
  }

  /**
   * Processes the return of the call in `slot`. An open call is linearized now, after any pending calls that make it
   * legal. A settled call may also return as it is. DEAD and EXHAUSTED leave the configurations unchanged.
   */
  private processReturn(slot: number): typeof ALIVE | typeof DEAD | typeof EXHAUSTED {
    const { data, count } = this.current;
    const { stride, words } = this.layout;
    const word = slot >>> 5;
    const bit = 1 << (slot & 31);
    const end = count * stride;
    for (let base = word; base < end; base += stride) {
      if ((data[base]! & bit) !== 0 && (data[base + words]! & bit) === 0) continue;
      if (!this.explore(word, bit)) return EXHAUSTED;
      return this.keepSurvivors(word, bit) ? ALIVE : DEAD;
    }
    for (let base = word; base < end; base += stride) data[base] = data[base]! & ~bit;
    return ALIVE;
  }

  /**
   * Fills `found` with the current configurations and those reachable from them. Does not expand configurations in
   * which the returning call, given by `word` and `bit`, is settled and not open. Returns false if a limit is reached.
   */
  private explore(word: number, bit: number): boolean {
    const { current, found, deferred, crashed } = this;
    const { stride, usageOffset } = this.layout;
    const { usages } = crashed;
    const { count } = current;
    found.clear(count);
    deferred.count = 0;
    this.returningWord = word;
    this.returningBit = bit;
    this.survivorCount = 0;
    let admitted = 0;
    let expanded = 0;
    // Explore in order of the number of crashed ops used, so that dominating configurations are found first. `current`
    // is already sorted this way.
    while (admitted < count || deferred.count > 0) {
      const lowest = deferred.count > 0 ? deferred.data[usageOffset]! : current.data[admitted * stride + usageOffset]!;
      const level = usages.total(lowest);
      const levelBegin = found.count;
      while (admitted < count && usages.total(current.data[admitted * stride + usageOffset]!) <= level) {
        found.copyToEnd(current.data, admitted++ * stride);
        this.admit(SURVIVES);
      }
      const deferredCount = deferred.count;
      deferred.count = 0;
      for (let i = 0; i < deferredCount; i++) {
        found.copyToEnd(deferred.data, i * stride);
        this.admit(this.deferredFlags[i]!);
      }
      while (expanded < found.count) {
        if (!this.isLinearized(expanded)) this.expand(expanded);
        expanded++;
        if (!this.isWithinLimits()) return false;
      }
      if (this.crashedRepeat || crashed.observable.length === 0) continue;
      const classes = this.classesToTry();
      for (let index = levelBegin; index < expanded && classes.length > 0; index++) {
        if (!this.isLinearized(index)) this.expandCrashed(index, classes);
        if (!this.isWithinLimits()) return false;
      }
    }
    return true;
  }

  /** Returns the classes of crashed ops to try at the next level. A beam search omits some. */
  private classesToTry(): readonly number[] {
    const { crashed, options, retryCount, invoked } = this;
    const isNeeded = options.excess !== 'dropped' || this.survivorCount === 0;
    if (isNeeded && !options.prefersRecent) return crashed.observable;
    this.dominance.isLossy = true;
    if (!isNeeded && (!options.prefersRecent || retryCount === 0)) return [];
    const since = this.position - (isNeeded ? neededAge * 4 ** retryCount : speculativeAge * 2 ** retryCount);
    return crashed.observable.filter((classId) => invoked[crashed.calls[classId]!.at(-1)!]! >= since);
  }

  /** Whether the returning call is settled and not open in this configuration. */
  private isLinearized(index: number): boolean {
    const { data } = this.found;
    const offset = index * this.layout.stride + this.returningWord;
    return (data[offset]! & ~data[offset + this.layout.words]! & this.returningBit) !== 0;
  }

  private isWithinLimits(): boolean {
    const { found, deferred } = this;
    const explored = this.explored + found.comparisonCost;
    if (explored + deferred.count > this.options.budget) return this.exhaust('configurations');
    if (this.options.prefersRecent && this.explored - this.exploredBeforeRetries > deadEndBudget)
      return this.exhaust('configurations');
    if ((++this.ticks & ticksMask) === 0 || explored - this.exploredAtLastPoll > ticksMask) {
      this.exploredAtLastPoll = explored;
      if (this.options.shouldContinue?.(this.position) === false) return this.exhaust('time');
    }
    if (this.crashed.op.length > 0 && (this.automaton.bytes?.() ?? 0) > this.stateBytesMax) {
      return this.exhaust('memory');
    }
    if ((found.count + deferred.count) * this.layout.stride > integersMax) return this.exhaust('memory');
    return true;
  }

  private exhaust(exhausted: ExhaustedResource): false {
    this.exhausted = exhausted;
    return false;
  }

  /**
   * Replaces the current set with the SURVIVES configurations in which the returning call is settled, and clears that
   * call's bits. Returns false and changes nothing if there are none.
   */
  private keepSurvivors(word: number, bit: number): boolean {
    const { found, spareList: kept } = this;
    const { data, flags, count } = found;
    const { stride, words } = this.layout;
    if (kept.data.length < count * stride) kept.data = new Int32Array(data.length);
    const target = kept.data;
    let end = 0;
    for (let index = 0; index < count; index++) {
      const base = index * stride;
      if ((data[base + word]! & bit) === 0 || (flags[index]! & SURVIVES) === 0) continue;
      for (let i = 0; i < stride; i++) target[end + i] = data[base + i]!;
      target[end + word] = target[end + word]! & ~bit;
      target[end + words + word] = target[end + words + word]! & ~bit;
      end += stride;
    }
    if (end === 0) return false;
    kept.count = end / stride;
    this.spareList = this.current;
    this.current = kept;
    if (kept.count > 1) this.dominance.reduce(kept);
    return true;
  }

  /** Adds the successors of a configuration for each pending, optional, or repeatable op. */
  private expand(index: number): void {
    const { automaton, found, pending, crashed } = this;
    const { words, stride, stateOffset } = this.layout;
    const { mutating, op: opOfSlot } = pending;
    const { equalInOrder } = this.rules;
    const base = index * stride;
    const state = found.data[base + stateOffset]!;
    const unread = (found.flags[index]! & UNREAD) !== 0;
    for (let i = 0; i < mutating.length; i++) {
      const slot = mutating[i]!;
      const word = slot >>> 5;
      const bit = 1 << (slot & 31);
      if ((found.data[base + words + word]! & bit) === 0) continue;
      const op = opOfSlot[slot]!;
      if (unread && automaton.overwrites(op)) continue;
      const settled = (found.data[base + word]! & bit) !== 0;
      if (equalInOrder && pending.earlierGoesFirst(found.data, base, slot, settled)) continue;
      if (automaton.branching?.(op) === true) {
        for (const next of automaton.branches!(state, op)) this.linearize(index, next, op, slot);
        continue;
      }
      const next = automaton.step(state, op);
      if (next !== ILLEGAL) this.linearize(index, next, op, slot);
    }
    for (let i = 0; i < this.optionalOps.length; i++) this.repeat(index, this.optionalOps[i]!, UNCONSTRAINED);
    if (!this.crashedRepeat) return;
    if (this.problem.hasManyStates) this.explored += this.costOf(crashed.observable);
    for (const classId of crashed.observable) this.repeat(index, crashed.op[classId]!, crashed.calls[classId]![0]!);
  }

  /** Returns the cost of trying these classes, in configurations. With many states, few steps are memoized. */
  private costOf({ length }: readonly number[]): number {
    return Math.floor((this.problem.hasManyStates ? 8 * length : length) / classesPerConfiguration);
  }

  /** Queues the successors of a configuration for each available crashed op. */
  private expandCrashed(index: number, classes: readonly number[]): void {
    const { automaton, found, crashed } = this;
    const { stride, stateOffset, usageOffset } = this.layout;
    const base = index * stride;
    const state = found.data[base + stateOffset]!;
    const usage = found.data[base + usageOffset]!;
    const unread = (found.flags[index]! & UNREAD) !== 0;
    this.explored += this.costOf(classes);
    for (let i = 0; i < classes.length; i++) {
      const classId = classes[i]!;
      const op = crashed.op[classId]!;
      if (unread && automaton.overwrites(op)) continue;
      const calls = crashed.calls[classId]!;
      const used = crashed.used(usage, classId);
      if (used >= calls.length) continue;
      if (this.rules.equalInOrder && this.pending.isOpen(found.data, base, op)) continue;
      if (automaton.branching?.(op) === true) {
        for (const next of automaton.branches!(state, op)) this.useCrashed(index, next, op, classId, calls[used]!);
        continue;
      }
      const next = automaton.step(state, op);
      if (next !== ILLEGAL && (next !== state || this.settles(op)))
        this.useCrashed(index, next, op, classId, calls[used]!);
    }
  }

  /** Adds the successor in which the call in `slot` takes effect. */
  private linearize(index: number, next: number, op: number, slot: number): void {
    const { found } = this;
    const { words, stateOffset, stride } = this.layout;
    const base = index * stride;
    const child = found.copyToEnd(found.data, base);
    const { data } = found;
    const offset = child + (slot >>> 5);
    const bit = 1 << (slot & 31);
    data[offset] = data[offset]! | bit;
    data[offset + words] = data[offset + words]! & ~bit;
    data[child + stateOffset] = next;
    const flags = this.settle(base, child, op);
    if (this.admit(flags) && this.trace !== undefined) this.traceChild(base, child, this.pending.call[slot]!, slot);
  }

  /** Adds the successors for an op that is not consumed by taking effect. */
  private repeat(index: number, op: number, call: number): void {
    const { automaton, found } = this;
    const { stateOffset, stride } = this.layout;
    const base = index * stride;
    const state = found.data[base + stateOffset]!;
    if ((found.flags[index]! & UNREAD) !== 0 && automaton.overwrites(op)) return;
    if (automaton.branching?.(op) !== true) this.repeatTo(base, automaton.step(state, op), op, call);
    else for (const next of automaton.branches!(state, op)) this.repeatTo(base, next, op, call);
  }

  private repeatTo(base: number, next: number, op: number, call: number): void {
    const { found } = this;
    const { stateOffset } = this.layout;
    if (next === ILLEGAL || (next === found.data[base + stateOffset] && !this.settles(op))) return;
    const child = found.copyToEnd(found.data, base);
    found.data[child + stateOffset] = next;
    const flags = this.settle(base, child, op);
    if (this.admit(flags) && this.trace !== undefined) this.traceChild(base, child, call, -1);
  }

  /** Queues the successor that uses a crashed op of class `classId`, to be explored after those that use fewer. */
  private useCrashed(index: number, next: number, op: number, classId: number, call: number): void {
    const { found, deferred, crashed } = this;
    const { stride, stateOffset, usageOffset } = this.layout;
    const base = index * stride;
    const child = found.copyToEnd(found.data, base);
    const { data } = found;
    data[child + stateOffset] = next;
    const flags = this.settle(base, child, op);
    data[child + usageOffset] = crashed.usages.incremented(data[child + usageOffset]!, classId);
    if (found.freeEntryFor(child, flags, this.dominance) < 0) return;
    if (this.trace !== undefined) this.traceChild(base, child, call, -1);
    deferred.copyToEnd(data, child);
    this.deferredFlags[deferred.count++] = flags;
  }

  /** Adds the configuration stored just past the end of `found`, unless an existing one dominates it. */
  private admit(flags: number): boolean {
    const { found } = this;
    if (!found.admit(flags, this.dominance)) return false;
    this.explored++;
    if ((flags & SURVIVES) !== 0) {
      const offset = (found.count - 1) * this.layout.stride + this.returningWord;
      if ((found.data[offset]! & this.returningBit) !== 0) this.survivorCount++;
    }
    return true;
  }

  /** Whether the op settles other calls, and so matters even if it leaves the state unchanged. */
  private settles(op: number): boolean {
    return this.rules.unseenBeforeOverwrite && this.automaton.overwrites(op);
  }

  /**
   * Settles the calls that are implied by the op that led from `base` to `child`. Returns the child's flags: UNREAD if
   * the op is an overwrite that nothing reads, and SURVIVES if the returning call took effect or became settled.
   */
  private settle(base: number, child: number, op: number): number {
    const { pending, returningWord: word } = this;
    const { data } = this.found;
    const { words, stateOffset } = this.layout;
    let flags = 0;
    if (this.settles(op)) {
      const { totalSlots: total } = pending;
      for (let i = 0; i < words; i++) data[child + i] = data[child + i]! | (data[child + words + i]! & total[i]!);
      flags = UNREAD;
    }
    if (pending.readOnly.length > 0) {
      const from = pending.legalOffset(data[child + stateOffset]!);
      const { legal } = pending;
      for (let i = 0; i < words; i++) {
        const settled = data[child + i]!;
        const added = legal[from + i]! & ~settled;
        if (added === 0) continue;
        data[child + i] = settled | added;
        flags = 0;
      }
    }
    const settledNow = data[child + word]! & ~data[base + word]!;
    const appliedNow = data[base + words + word]! & ~data[child + words + word]!;
    return ((settledNow | appliedNow) & this.returningBit) === 0 ? flags : flags | SURVIVES;
  }

  /** Records the call that led from `base` to `child`, followed by the reads that it made legal. */
  private traceChild(base: number, child: number, call: number, slot: number): void {
    const { pending, position } = this;
    const { data } = this.found;
    const { nodeOffset } = this.layout;
    const trace = this.trace!;
    let node = data[base + nodeOffset]!;
    if (call !== UNCONSTRAINED) node = trace.add(node, call, position);
    for (const readSlot of pending.readOnly) {
      if (readSlot !== slot && isSettled(data, child, readSlot) && !isSettled(data, base, readSlot)) {
        node = trace.add(node, pending.call[readSlot]!, position);
      }
    }
    data[child + nodeOffset] = node;
  }

  private result(outcome: SearchResult['outcome'], call: number): SearchResult {
    const { crashed, pending, exhausted } = this;
    return {
      outcome,
      ...(exhausted === undefined ? {} : { exhausted }),
      call,
      explored: this.explored + this.found.comparisonCost,
      narrowed: this.dominance.isLossy,
      pending: pending.mutating.length + pending.readOnly.length,
      crashed: crashed.observable.length === 0 ? [] : crashed.observable.flatMap((classId) => crashed.calls[classId]!),
      configurations: (limit) => this.configurations(limit),
    };
  }

  private configurations(limit: number): Configuration[] {
    const { pending, position, problem, invoked, returned, trace } = this;
    const { data, count } = this.current;
    const { stride, stateOffset, nodeOffset } = this.layout;
    const slots = [...pending.mutating, ...pending.readOnly].sort((a, b) => pending.call[a]! - pending.call[b]!);
    return Array.from({ length: Math.min(count, limit) }, (_, index) => {
      const base = index * stride;
      return {
        state: data[base + stateOffset]!,
        pending: slots.filter((slot) => !isSettled(data, base, slot)).map((slot) => pending.call[slot]!),
        order:
          trace?.orderOf(data[base + nodeOffset]!, position, problem, invoked, returned, this.options.optional) ?? [],
      };
    });
  }
}
