/**
 * Decides whether a process has a view: an order of all writes and of its own reads that respects the causal order, and
 * in which each of those reads returns the latest write to its key.
 */
import { type Accesses, INITIAL, NONE } from './accesses.ts';

/** The causal order: each access follows its process's previous access, its link, and the source that it read. */
export interface CausalOrder {
  readonly accesses: Accesses;
  /** Each read's source: a write, INITIAL, or NONE if the read is ignored. NONE for writes. */
  readonly source: Int32Array;
}

const edgesPerAccess = 3;

const predecessorOf = ({ accesses, source }: CausalOrder, access: number, edge: number): number =>
  edge === 0 ? accesses.previous[access]! : edge === 1 ? accesses.linked[access]! : source[access]!;

/** A topological order that stays close to the order of completions, or an access on a cycle. */
export function sortCausally(order: CausalOrder): Int32Array | { readonly onCycle: number } {
  const { accesses } = order;
  const ends = Int32Array.from(accesses.line, (_, access) => accesses.end(access));
  const edgesTaken = new Uint8Array(accesses.length);
  const sorted = new Int32Array(accesses.length);
  const done = edgesPerAccess + 1;
  let count = 0;
  for (const root of ends.map((_, access) => access).sort((a, b) => ends[a]! - ends[b]! || a - b)) {
    const stack = edgesTaken[root] === done ? [] : [root];
    while (stack.length > 0) {
      const access = stack.at(-1)!;
      const edge = edgesTaken[access]!++;
      if (edge === edgesPerAccess) {
        sorted[count++] = stack.pop()!;
        continue;
      }
      const earlier = predecessorOf(order, access, edge);
      if (earlier < 0 || edgesTaken[earlier] === done) continue;
      if (edgesTaken[earlier]! > 0) return { onCycle: earlier };
      stack.push(earlier);
    }
  }
  return sorted;
}

/** Kinds of access during one attempt to build a view. */
const IGNORED = 0;
const WRITE = 1;
const OWN_READ = 2;

/** Columns are indexed by place in the topological order, except for `#positionOf` and the two that are indexed by key. */
export class Views {
  readonly #positionOf: Int32Array;
  readonly #kind: Uint8Array;
  readonly #key: Int32Array;
  readonly #predecessors: Int32Array;
  /** For each read, the first write to its key after its source, or the end of the order. */
  readonly #overwriter: Int32Array;
  readonly #successorsLeft: Int32Array;
  readonly #ready: Int32Array;
  readonly #visitOf: Int32Array;
  #visits = 0;
  /** For each key, the source that a placed read is waiting for, and a linked list of the writes that this blocks. */
  readonly #awaitedSource: Int32Array;
  readonly #firstBlocked: Int32Array;
  readonly #nextBlocked: Int32Array;

  constructor(order: CausalOrder, sorted: Int32Array) {
    const { length, keys, key, isWrite } = order.accesses;
    const positionOf = new Int32Array(length);
    sorted.forEach((access, position) => {
      positionOf[access] = position;
    });
    this.#positionOf = positionOf;
    this.#kind = Uint8Array.from(sorted, (access) => (isWrite[access] ? WRITE : IGNORED));
    this.#key = sorted.map((access) => key[access]!);
    this.#predecessors = Int32Array.from({ length: length * edgesPerAccess }, (_, i) => {
      const earlier = predecessorOf(order, sorted[Math.floor(i / edgesPerAccess)]!, i % edgesPerAccess);
      return earlier < 0 ? earlier : positionOf[earlier]!;
    });
    const firstWrite = new Int32Array(keys).fill(length);
    const nextWrite = new Int32Array(length);
    for (let position = length - 1; position >= 0; position--) {
      nextWrite[position] = firstWrite[this.#key[position]!]!;
      if (this.#kind[position] === WRITE) firstWrite[this.#key[position]!] = position;
    }
    this.#overwriter = nextWrite.map((_, position) => {
      const source = this.#sourceAt(position);
      return source === NONE ? length : source === INITIAL ? firstWrite[this.#key[position]!]! : nextWrite[source]!;
    });
    this.#successorsLeft = new Int32Array(length);
    this.#visitOf = new Int32Array(length);
    this.#ready = new Int32Array(length);
    this.#awaitedSource = new Int32Array(keys).fill(NONE);
    this.#firstBlocked = new Int32Array(keys).fill(NONE);
    this.#nextBlocked = new Int32Array(length);
  }

  /**
   * Whether some view explains `reads`, which are reads of one process in order. Only the part of the topological order
   * from the first write that one of them missed is rearranged. That part grows if it is too small, so a valid history
   * costs time linear in the process's causal past within that part, and a violation time linear in the history.
   */
  hasView(reads: readonly number[]): boolean {
    const positions = reads
      .map((read) => this.#positionOf[read]!)
      .filter((position) => this.#sourceAt(position) !== NONE);
    const stale = positions.filter((position) => this.#overwriter[position]! < position);
    if (stale.length === 0) return true;
    const last = positions.at(-1)!;
    let first = stale.reduce((least, position) => Math.min(least, this.#overwriter[position]!), last);
    for (; ; first = Math.max(0, first - 3 * (last - first))) {
      for (const position of positions) this.#kind[position] = OWN_READ;
      const isArranged = this.#arrange(positions, first);
      for (const position of positions) {
        this.#kind[position] = IGNORED;
        this.#awaitedSource[this.#key[position]!] = NONE;
        this.#firstBlocked[this.#key[position]!] = NONE;
      }
      if (isArranged || first === 0) return isArranged;
    }
  }

  #sourceAt(position: number): number {
    return this.#predecessors[position * edgesPerAccess + 2]!;
  }

  /**
   * Returns the reads and their causal past from `first` on, and counts each one's successors among them. All other
   * writes can follow the last read in the view, so they need no place.
   */
  #pastOf(reads: readonly number[], first: number): number[] {
    const [predecessors, successorsLeft, visitOf] = [this.#predecessors, this.#successorsLeft, this.#visitOf];
    const visit = ++this.#visits;
    const past: number[] = [];
    const enqueue = (position: number): void => {
      if (position < first || visitOf[position] === visit) return;
      visitOf[position] = visit;
      successorsLeft[position] = 0;
      past.push(position);
    };
    for (const position of reads) enqueue(position);
    for (let next = 0; next < past.length; next++) {
      for (let i = past[next]! * edgesPerAccess; i < (past[next]! + 1) * edgesPerAccess; i++) {
        enqueue(predecessors[i]!);
        if (predecessors[i]! >= first) successorsLeft[predecessors[i]!]!++;
      }
    }
    return past;
  }

  /**
   * Builds the view from its end. Placing a read blocks all other writes to its key until its source is placed. Placing
   * anything else blocks nothing, so it is always safe to do that first, and no backtracking is needed.
   */
  #arrange(reads: readonly number[], first: number): boolean {
    const [kind, key, predecessors, successorsLeft] = [this.#kind, this.#key, this.#predecessors, this.#successorsLeft];
    const [ready, awaitedSource, firstBlocked, nextBlocked] = [
      this.#ready,
      this.#awaitedSource,
      this.#firstBlocked,
      this.#nextBlocked,
    ];
    const past = this.#pastOf(reads, first);
    let readyCount = 0;
    for (const position of past) if (successorsLeft[position] === 0) ready[readyCount++] = position;
    let nextRead = NONE;
    for (let unplaced = past.length; unplaced > 0; ) {
      let position: number;
      if (readyCount > 0) {
        position = ready[--readyCount]!;
        if (kind[position] === OWN_READ) {
          nextRead = position;
          continue;
        }
        const k = key[position]!;
        if (kind[position] === WRITE && awaitedSource[k] !== NONE) {
          if (awaitedSource[k] !== position) {
            nextBlocked[position] = firstBlocked[k]!;
            firstBlocked[k] = position;
            continue;
          }
          for (let write = firstBlocked[k]!; write !== NONE; write = nextBlocked[write]!) ready[readyCount++] = write;
          awaitedSource[k] = firstBlocked[k] = NONE;
        }
      } else {
        position = nextRead;
        nextRead = NONE;
        if (
          position === NONE ||
          (awaitedSource[key[position]!] !== NONE && awaitedSource[key[position]!] !== this.#sourceAt(position))
        )
          return false;
        awaitedSource[key[position]!] = this.#sourceAt(position);
      }
      unplaced--;
      for (let i = position * edgesPerAccess; i < (position + 1) * edgesPerAccess; i++) {
        const earlier = predecessors[i]!;
        if (earlier >= first && --successorsLeft[earlier]! === 0) ready[readyCount++] = earlier;
      }
    }
    return true;
  }
}
