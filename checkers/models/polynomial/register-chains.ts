/**
 * Groups register calls into chains: a write, the reads of its value, the cas that replaces it, the reads of the new
 * value, and so on.
 */
import { CAS, markNeeded, NO_WRITER, READ, type RegisterCalls, WRITE } from './register-calls.ts';
import { NEVER } from './spans.ts';

/**
 * Decides a register whose calls have known sources. This extends Gibbons and Korach, "Testing shared memories" (1997),
 * and the zones of Anderson, Li, Shah, Tucker, and Wylie, "What consistency does your key-value store actually
 * provide?" (2010), to cas and crashed calls.
 *
 * Each expected value has one source. In a linearization, only reads can separate a cas from its source, and no two cas
 * ops share a source. The calls therefore form *chains* that start at a write or at the initial value, with successive
 * levels: the write, its reads, the cas, its reads, and so on. The register never returns to a chain after leaving it,
 * so each chain is contiguous. The initial value's chain comes first, as if its write had returned before all events.
 * Every order of the chains gives each call its expected value, so only real-time constraints remain:
 *
 * - Within a chain, no call may return before a call of an earlier level is invoked.
 * - Let s be a chain's latest invocation and f its earliest return. Chain A must precede chain B if and only if f(A) <
 *   s(B), and an order exists if and only if this relation is acyclic. It suffices to look for cycles of length two. In
 *   any cycle, take the chain M with the earliest f. Each chain Y in the cycle follows some X, so f(M) <= f(X) < s(Y).
 *   M therefore precedes all the others, including its own predecessor.
 *
 * All operations take linear time and reuse the same typed arrays.
 */
export class RegisterChains {
  /** The source number of the initial value. */
  private readonly initial: number;
  private readonly calls: RegisterCalls;
  /** Only returns before this position count. */
  private limit = NEVER;
  private readonly needed: Uint8Array;
  private readonly neededBy: Int32Array;
  /** The cas that expects each source's value, or -1. */
  private readonly next: Int32Array;
  /** The root of each source's chain, or -1 if it is not in a chain. */
  private readonly root: Int32Array;
  /** The number of sources that precede each source in its chain. */
  private readonly depth: Int32Array;
  /** The latest invocation and earliest return among each source's reads, or -1 and NEVER if it has none. */
  private readonly readInvoked: Int32Array;
  private readonly readReturned: Int32Array;
  /** The s and f of each chain, indexed by root. */
  private readonly lastInvoked: Int32Array;
  private readonly firstReturned: Int32Array;

  constructor(calls: RegisterCalls) {
    const size = calls.length + 1;
    this.calls = calls;
    this.initial = calls.length;
    this.needed = new Uint8Array(size);
    this.neededBy = new Int32Array(size);
    this.next = new Int32Array(size);
    this.root = new Int32Array(size);
    this.depth = new Int32Array(size);
    this.readInvoked = new Int32Array(size);
    this.readReturned = new Int32Array(size);
    this.lastInvoked = new Int32Array(size);
    this.firstReturned = new Int32Array(size);
  }

  /**
   * Returns calls that are contradictory given only the returns before `limit`, or undefined. A contradiction persists
   * at every later limit.
   */
  contradictionBefore(limit: number): readonly number[] | undefined {
    this.limit = limit;
    markNeeded(this.calls, limit, this.needed, this.neededBy);
    return this.linkCalls() ?? this.followChains() ?? this.conflictOfChains();
  }

  /** Returns a linearization of the needed calls. Valid only after `contradictionBefore(NEVER)` has found nothing. */
  linearization(): Int32Array {
    const { length, kind, source } = this.calls;
    const firstRead = new Int32Array(length + 1).fill(-1);
    const nextRead = new Int32Array(length);
    let count = 0;
    for (let call = length - 1; call >= 0; call--) {
      if (this.needed[call] === 0) continue;
      count++;
      if (kind[call] !== READ) continue;
      const from = source[call]!;
      nextRead[call] = firstRead[from]!;
      firstRead[from] = call;
    }
    const order = new Int32Array(count);
    let position = 0;
    for (const root of this.rootsInOrder()) {
      for (let node = root; node >= 0; node = this.next[node]!) {
        if (node !== this.initial) order[position++] = node;
        for (let read = firstRead[node]!; read >= 0; read = nextRead[read]!) order[position++] = read;
      }
    }
    return order;
  }

  /**
   * Yields the roots in order of min(s, f). If A must precede B but not the reverse, then f(A) < s(B) and s(A) < f(B),
   * so A has the smaller minimum.
   */
  private *rootsInOrder(): Generator<number> {
    yield this.initial;
    const { events } = this.calls;
    for (let position = 0; position < events.length; position++) {
      const root = this.rootOf(events[position]! >>> 1);
      if (root < 0 || root === this.initial) continue;
      if (position === Math.min(this.lastInvoked[root]!, this.firstReturned[root]!)) yield root;
    }
  }

  private linkCalls(): number[] | undefined {
    const { length, kind, source, invoked } = this.calls;
    this.next.fill(-1);
    this.readInvoked.fill(-1);
    this.readReturned.fill(NEVER);
    for (let call = 0; call < length; call++) {
      if (this.needed[call] === 0 || kind[call] === WRITE) continue;
      const from = source[call]!;
      if (from === NO_WRITER) return this.withWitness(call);
      if (kind[call] === READ) {
        this.readInvoked[from] = Math.max(this.readInvoked[from]!, invoked[call]!);
        this.readReturned[from] = Math.min(this.readReturned[from]!, this.returnOf(call));
        continue;
      }
      const other = this.next[from]!;
      if (other >= 0) return [...this.linksTo(other), ...this.withWitness(other), ...this.withWitness(call)];
      this.next[from] = call;
    }
    return undefined;
  }

  private followChains(): number[] | undefined {
    const { length, kind } = this.calls;
    this.root.fill(-1);
    const initialContradiction = this.followChain(this.initial);
    if (initialContradiction !== undefined) return initialContradiction;
    for (let call = 0; call < length; call++) {
      if (this.needed[call] === 0 || kind[call] !== WRITE) continue;
      const contradiction = this.followChain(call);
      if (contradiction !== undefined) return contradiction;
    }
    for (let call = 0; call < length; call++) {
      if (this.needed[call] === 1 && kind[call] === CAS && this.root[call] === -1) {
        // These cas ops form a cycle, so none of them can come first.
        return [...this.linksTo(call), ...this.withWitness(call)];
      }
    }
    return undefined;
  }

  private followChain(root: number): number[] | undefined {
    const { invoked } = this.calls;
    let latest = -1;
    let earliest = root === this.initial ? -1 : NEVER;
    for (let node = root, depth = 0; node >= 0; node = this.next[node]!, depth++) {
      this.root[node] = root;
      this.depth[node] = depth;
      if (node !== this.initial) {
        const returned = this.returnOf(node);
        if (returned < latest) return this.returnedTooEarly(node);
        latest = Math.max(latest, invoked[node]!);
        earliest = Math.min(earliest, returned);
      }
      if (this.readReturned[node]! < latest) return this.returnedTooEarly(this.firstReadOf(node));
      latest = Math.max(latest, this.readInvoked[node]!);
      earliest = Math.min(earliest, this.readReturned[node]!);
    }
    this.lastInvoked[root] = latest;
    this.firstReturned[root] = earliest;
    return undefined;
  }

  /**
   * Finds two chains that must each precede the other. Let B be the one with the earlier s. Among the chains A with
   * f(A) < s(B), it suffices to test the one with the latest s.
   */
  private conflictOfChains(): number[] | undefined {
    const { invoked, returned, events } = this.calls;
    let latest = this.initial;
    for (const event of events) {
      const call = event >>> 1;
      const root = this.rootOf(call);
      if (root < 0) continue;
      if ((event & 1) === 1) {
        if (this.firstReturned[root] !== returned[call]) continue;
        if (this.lastInvoked[root]! > this.lastInvoked[latest]!) latest = root;
      } else if (this.lastInvoked[root] === invoked[call] && latest !== root) {
        if (this.lastInvoked[latest]! > this.firstReturned[root]!) return this.conflict(latest, root);
      }
    }
    return undefined;
  }

  private returnOf(call: number): number {
    const returned = this.calls.returned[call]!;
    return returned < this.limit ? returned : NEVER;
  }

  /** Returns the root of the call's chain, or -1 if it is not in a chain. */
  private rootOf(call: number): number {
    if (this.needed[call] === 0) return -1;
    return this.root[this.calls.kind[call] === READ ? this.calls.source[call]! : call]!;
  }

  /** Returns the call's level in its chain. Higher levels are linearized later. */
  private levelOf(call: number): number {
    const isRead = this.calls.kind[call] === READ;
    return 2 * this.depth[isRead ? this.calls.source[call]! : call]! + (isRead ? 1 : 0);
  }

  private firstReadOf(node: number): number {
    const { kind, source } = this.calls;
    return kind.findIndex(
      (callKind, call) => callKind === READ && source[call] === node && this.returnOf(call) === this.readReturned[node],
    );
  }

  /** Builds the core for a call that returned before a call of an earlier level was invoked. */
  private returnedTooEarly(call: number): number[] {
    const { length, invoked } = this.calls;
    const root = this.rootOf(call);
    const level = this.levelOf(call);
    const returned = this.returnOf(call);
    for (let earlier = 0; earlier < length; earlier++) {
      if (invoked[earlier]! <= returned || this.rootOf(earlier) !== root || this.levelOf(earlier) >= level) continue;
      return [...this.linksTo(call), earlier];
    }
    throw new Error('expected a call of an earlier level');
  }

  /** Builds the core for two chains that must each precede the other, using calls at the lowest possible levels. */
  private conflict(a: number, b: number): number[] {
    if (b === this.initial) [a, b] = [b, a];
    const { invoked, returned } = this.calls;
    const returnedBefore = (chain: number, position: number): number =>
      this.lowest(chain, (call) => this.returnOf(call) < position);
    const invokedAfter = (chain: number, position: number): number =>
      this.lowest(chain, (call) => invoked[call]! > position);

    const returnedInB = returnedBefore(b, this.lastInvoked[a]!);
    const invokedInA = invokedAfter(a, returned[returnedInB]!);
    if (a === this.initial) return [...this.withSupport([invokedInA]), ...this.withSupport([returnedInB])];
    const returnedInA = returnedBefore(a, this.lastInvoked[b]!);
    const invokedInB = invokedAfter(b, returned[returnedInA]!);
    return [...this.withSupport([invokedInA, returnedInA]), ...this.withSupport([invokedInB, returnedInB])];
  }

  /** Returns the lowest-level call of a chain that satisfies `test`. */
  private lowest(chain: number, test: (call: number) => boolean): number {
    let lowest = -1;
    for (let call = 0; call < this.calls.length; call++) {
      if (this.rootOf(call) !== chain || !test(call)) continue;
      if (lowest < 0 || this.levelOf(call) < this.levelOf(lowest)) lowest = call;
    }
    return lowest;
  }

  /** Adds the calls that link these calls into one chain and prove that they took effect. */
  private withSupport(calls: readonly number[]): number[] {
    const last = calls.reduce((a, b) => (this.levelOf(a) >= this.levelOf(b) ? a : b));
    return [...calls, ...this.linksTo(last), ...this.withWitness(last)];
  }

  /** Returns the call and its transitive sources. */
  private linksTo(call: number): number[] {
    const links = new Set<number>();
    for (let link = call; link >= 0 && link !== this.initial && !links.has(link); link = this.calls.source[link]!) {
      links.add(link);
    }
    return [...links];
  }

  /** Returns the call and, if it has not returned, the sequence of dependent calls up to one that has. */
  private withWitness(call: number): number[] {
    const witnesses = [call];
    for (let dependent = call; this.returnOf(dependent) === NEVER; witnesses.push(dependent))
      dependent = this.neededBy[dependent]!;
    return witnesses;
  }
}
