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
export function registerChains(calls: RegisterCalls) {
  const { length, kind, source, events, invoked, returned } = calls;
  /** Only returns before this position count. */
  let limit = NEVER;
  const size = calls.length + 1;
  /** The source number of the initial value. */
  const initial = calls.length;
  const needed = new Uint8Array(size);
  const neededBy = new Int32Array(size);
  /** The cas that expects each source's value, or -1. */
  const next = new Int32Array(size);
  /** The root of each source's chain, or -1 if it is not in a chain. */
  const roots = new Int32Array(size);
  /** The number of sources that precede each source in its chain. */
  const depths = new Int32Array(size);
  /** The latest invocation and earliest return among each source's reads, or -1 and NEVER if it has none. */
  const readInvoked = new Int32Array(size);
  const readReturned = new Int32Array(size);
  /** The s and f of each chain, indexed by root. */
  const lastInvoked = new Int32Array(size);
  const firstReturned = new Int32Array(size);
  return { contradictionBefore, linearization };

  /**
   * Returns calls that are contradictory given only the returns before `position`, or undefined. A contradiction persists
   * at every later position.
   */
  function contradictionBefore(position: number): readonly number[] | undefined {
    limit = position;
    markNeeded(calls, position, needed, neededBy);
    return linkCalls() ?? followChains() ?? conflictOfChains();
  }

  /** Returns a linearization of the needed calls. Valid only after `contradictionBefore(NEVER)` has found nothing. */
  function linearization(): Int32Array {
    const firstRead = new Int32Array(length + 1).fill(-1);
    const nextRead = new Int32Array(length);
    let count = 0;
    for (let call = length - 1; call >= 0; call--) {
      if (needed[call] === 0) continue;
      count++;
      if (kind[call] !== READ) continue;
      const from = source[call]!;
      nextRead[call] = firstRead[from]!;
      firstRead[from] = call;
    }
    const order = new Int32Array(count);
    let position = 0;
    for (const root of rootsInOrder()) {
      for (let node = root; node >= 0; node = next[node]!) {
        if (node !== initial) order[position++] = node;
        for (let read = firstRead[node]!; read >= 0; read = nextRead[read]!) order[position++] = read;
      }
    }
    return order;
  }

  /**
   * Yields the roots in order of min(s, f). If A must precede B but not the reverse, then f(A) < s(B) and s(A) < f(B),
   * so A has the smaller minimum.
   */
  function* rootsInOrder(): Generator<number> {
    yield initial;
    for (let position = 0; position < events.length; position++) {
      const root = rootOf(events[position]! >>> 1);
      if (root < 0 || root === initial) continue;
      if (position === Math.min(lastInvoked[root]!, firstReturned[root]!)) yield root;
    }
  }

  function linkCalls(): number[] | undefined {
    next.fill(-1);
    readInvoked.fill(-1);
    readReturned.fill(NEVER);
    for (let call = 0; call < length; call++) {
      if (needed[call] === 0 || kind[call] === WRITE) continue;
      const from = source[call]!;
      if (from === NO_WRITER) return withWitness(call);
      if (kind[call] === READ) {
        readInvoked[from] = Math.max(readInvoked[from]!, invoked[call]!);
        readReturned[from] = Math.min(readReturned[from]!, returnOf(call));
        continue;
      }
      const other = next[from]!;
      if (other >= 0) return [...linksTo(other), ...withWitness(other), ...withWitness(call)];
      next[from] = call;
    }
    return undefined;
  }

  function followChains(): number[] | undefined {
    roots.fill(-1);
    const initialContradiction = followChain(initial);
    if (initialContradiction !== undefined) return initialContradiction;
    for (let call = 0; call < length; call++) {
      if (needed[call] === 0 || kind[call] !== WRITE) continue;
      const contradiction = followChain(call);
      if (contradiction !== undefined) return contradiction;
    }
    for (let call = 0; call < length; call++) {
      if (needed[call] === 1 && kind[call] === CAS && roots[call] === -1) {
        // These cas ops form a cycle, so none of them can come first.
        return [...linksTo(call), ...withWitness(call)];
      }
    }
    return undefined;
  }

  function followChain(root: number): number[] | undefined {
    let latest = -1;
    let earliest = root === initial ? -1 : NEVER;
    for (let node = root, depth = 0; node >= 0; node = next[node]!, depth++) {
      roots[node] = root;
      depths[node] = depth;
      if (node !== initial) {
        const returned = returnOf(node);
        if (returned < latest) return returnedTooEarly(node);
        latest = Math.max(latest, invoked[node]!);
        earliest = Math.min(earliest, returned);
      }
      if (readReturned[node]! < latest) return returnedTooEarly(firstReadOf(node));
      latest = Math.max(latest, readInvoked[node]!);
      earliest = Math.min(earliest, readReturned[node]!);
    }
    lastInvoked[root] = latest;
    firstReturned[root] = earliest;
    return undefined;
  }

  /**
   * Finds two chains that must each precede the other. Let B be the one with the earlier s. Among the chains A with
   * f(A) < s(B), it suffices to test the one with the latest s.
   */
  function conflictOfChains(): number[] | undefined {
    let latest = initial;
    for (const event of events) {
      const call = event >>> 1;
      const root = rootOf(call);
      if (root < 0) continue;
      if ((event & 1) === 1) {
        if (firstReturned[root] !== returned[call]) continue;
        if (lastInvoked[root]! > lastInvoked[latest]!) latest = root;
      } else if (lastInvoked[root] === invoked[call] && latest !== root) {
        if (lastInvoked[latest]! > firstReturned[root]!) return conflict(latest, root);
      }
    }
    return undefined;
  }

  function returnOf(call: number): number {
    const returned = calls.returned[call]!;
    return returned < limit ? returned : NEVER;
  }

  /** Returns the root of the call's chain, or -1 if it is not in a chain. */
  function rootOf(call: number): number {
    if (needed[call] === 0) return -1;
    return roots[calls.kind[call] === READ ? calls.source[call]! : call]!;
  }

  /** Returns the call's level in its chain. Higher levels are linearized later. */
  function levelOf(call: number): number {
    const isRead = calls.kind[call] === READ;
    return 2 * depths[isRead ? calls.source[call]! : call]! + (isRead ? 1 : 0);
  }

  function firstReadOf(node: number): number {
    return kind.findIndex(
      (callKind, call) => callKind === READ && source[call] === node && returnOf(call) === readReturned[node],
    );
  }

  /** Builds the core for a call that returned before a call of an earlier level was invoked. */
  function returnedTooEarly(call: number): number[] {
    const root = rootOf(call);
    const level = levelOf(call);
    const returned = returnOf(call);
    for (let earlier = 0; earlier < length; earlier++) {
      if (invoked[earlier]! <= returned || rootOf(earlier) !== root || levelOf(earlier) >= level) continue;
      return [...linksTo(call), earlier];
    }
    throw new Error('expected a call of an earlier level');
  }

  /** Builds the core for two chains that must each precede the other, using calls at the lowest possible levels. */
  function conflict(a: number, b: number): number[] {
    if (b === initial) [a, b] = [b, a];
    const returnedBefore = (chain: number, position: number): number =>
      lowest(chain, (call) => returnOf(call) < position);
    const invokedAfter = (chain: number, position: number): number =>
      lowest(chain, (call) => invoked[call]! > position);

    const returnedInB = returnedBefore(b, lastInvoked[a]!);
    const invokedInA = invokedAfter(a, returned[returnedInB]!);
    if (a === initial) return [...withSupport([invokedInA]), ...withSupport([returnedInB])];
    const returnedInA = returnedBefore(a, lastInvoked[b]!);
    const invokedInB = invokedAfter(b, returned[returnedInA]!);
    return [...withSupport([invokedInA, returnedInA]), ...withSupport([invokedInB, returnedInB])];
  }

  /** Returns the lowest-level call of a chain that satisfies `test`. */
  function lowest(chain: number, test: (call: number) => boolean): number {
    let lowest = -1;
    for (let call = 0; call < calls.length; call++) {
      if (rootOf(call) !== chain || !test(call)) continue;
      if (lowest < 0 || levelOf(call) < levelOf(lowest)) lowest = call;
    }
    return lowest;
  }

  /** Adds the calls that link these calls into one chain and prove that they took effect. */
  function withSupport(calls: readonly number[]): number[] {
    const last = calls.reduce((a, b) => (levelOf(a) >= levelOf(b) ? a : b));
    return [...calls, ...linksTo(last), ...withWitness(last)];
  }

  /** Returns the call and its transitive sources. */
  function linksTo(call: number): number[] {
    const links = new Set<number>();
    for (let link = call; link >= 0 && link !== initial && !links.has(link); link = calls.source[link]!) {
      links.add(link);
    }
    return [...links];
  }

  /** Returns the call and, if it has not returned, the sequence of dependent calls up to one that has. */
  function withWitness(call: number): number[] {
    const witnesses = [call];
    for (let dependent = call; returnOf(dependent) === NEVER; witnesses.push(dependent))
      dependent = neededBy[dependent]!;
    return witnesses;
  }
}
