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

/** Columns are indexed by place in the topological order, except for `#place` and the two that are indexed by key. */
export class Views {
  readonly #place: Int32Array;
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
  readonly #awaited: Int32Array;
  readonly #firstBlocked: Int32Array;
  readonly #nextBlocked: Int32Array;

  constructor(order: CausalOrder, sorted: Int32Array) {
    const { length, keys, key, isWrite } = order.accesses;
    const place = new Int32Array(length);
    sorted.forEach((access, at) => {
      place[access] = at;
    });
    this.#place = place;
    this.#kind = Uint8Array.from(sorted, (access) => (isWrite[access] ? WRITE : IGNORED));
    this.#key = sorted.map((access) => key[access]!);
    this.#predecessors = Int32Array.from({ length: length * edgesPerAccess }, (_, i) => {
      const earlier = predecessorOf(order, sorted[Math.floor(i / edgesPerAccess)]!, i % edgesPerAccess);
      return earlier < 0 ? earlier : place[earlier]!;
    });
    const firstWrite = new Int32Array(keys).fill(length);
    const nextWrite = new Int32Array(length);
    for (let at = length - 1; at >= 0; at--) {
      nextWrite[at] = firstWrite[this.#key[at]!]!;
      if (this.#kind[at] === WRITE) firstWrite[this.#key[at]!] = at;
    }
    this.#overwriter = nextWrite.map((_, at) => {
      const source = this.#sourceAt(at);
      return source === NONE ? length : source === INITIAL ? firstWrite[this.#key[at]!]! : nextWrite[source]!;
    });
    this.#successorsLeft = new Int32Array(length);
    this.#visitOf = new Int32Array(length);
    this.#ready = new Int32Array(length);
    this.#awaited = new Int32Array(keys).fill(NONE);
    this.#firstBlocked = new Int32Array(keys).fill(NONE);
    this.#nextBlocked = new Int32Array(length);
  }

  /**
   * Whether some view explains `reads`, which are reads of one process in order. Only the part of the topological order
   * from the first write that one of them missed is rearranged. That part grows if it is too small, so a valid history
   * costs time linear in the process's causal past within that part, and a violation time linear in the history.
   */
  explain(reads: readonly number[]): boolean {
    const places = reads.map((read) => this.#place[read]!).filter((at) => this.#sourceAt(at) !== NONE);
    const stale = places.filter((at) => this.#overwriter[at]! < at);
    if (stale.length === 0) return true;
    const last = places.at(-1)!;
    let first = stale.reduce((least, at) => Math.min(least, this.#overwriter[at]!), last);
    for (; ; first = Math.max(0, first - 3 * (last - first))) {
      for (const at of places) this.#kind[at] = OWN_READ;
      const isArranged = this.#arrange(places, first);
      for (const at of places) {
        this.#kind[at] = IGNORED;
        this.#awaited[this.#key[at]!] = NONE;
        this.#firstBlocked[this.#key[at]!] = NONE;
      }
      if (isArranged || first === 0) return isArranged;
    }
  }

  #sourceAt(at: number): number {
    return this.#predecessors[at * edgesPerAccess + 2]!;
  }

  /**
   * Returns the reads and their causal past from `first` on, and counts each one's successors among them. All other
   * writes can follow the last read in the view, so they need no place.
   */
  #pastOf(reads: readonly number[], first: number): number[] {
    const [predecessors, left, visitOf] = [this.#predecessors, this.#successorsLeft, this.#visitOf];
    const visit = ++this.#visits;
    const past: number[] = [];
    const reach = (at: number): void => {
      if (at < first || visitOf[at] === visit) return;
      visitOf[at] = visit;
      left[at] = 0;
      past.push(at);
    };
    for (const at of reads) reach(at);
    for (let next = 0; next < past.length; next++) {
      for (let i = past[next]! * edgesPerAccess; i < (past[next]! + 1) * edgesPerAccess; i++) {
        reach(predecessors[i]!);
        if (predecessors[i]! >= first) left[predecessors[i]!]!++;
      }
    }
    return past;
  }

  /**
   * Builds the view from its end. Placing a read blocks all other writes to its key until its source is placed. Placing
   * anything else blocks nothing, so it is always safe to do that first, and no backtracking is needed.
   */
  #arrange(reads: readonly number[], first: number): boolean {
    const [kind, key, predecessors, left] = [this.#kind, this.#key, this.#predecessors, this.#successorsLeft];
    const [ready, awaited, firstBlocked, nextBlocked] = [
      this.#ready,
      this.#awaited,
      this.#firstBlocked,
      this.#nextBlocked,
    ];
    const past = this.#pastOf(reads, first);
    let readyCount = 0;
    for (const at of past) if (left[at] === 0) ready[readyCount++] = at;
    let nextRead = NONE;
    for (let unplaced = past.length; unplaced > 0; ) {
      let at: number;
      if (readyCount > 0) {
        at = ready[--readyCount]!;
        if (kind[at] === OWN_READ) {
          nextRead = at;
          continue;
        }
        const k = key[at]!;
        if (kind[at] === WRITE && awaited[k] !== NONE) {
          if (awaited[k] !== at) {
            nextBlocked[at] = firstBlocked[k]!;
            firstBlocked[k] = at;
            continue;
          }
          for (let write = firstBlocked[k]!; write !== NONE; write = nextBlocked[write]!) ready[readyCount++] = write;
          awaited[k] = firstBlocked[k] = NONE;
        }
      } else {
        at = nextRead;
        nextRead = NONE;
        if (at === NONE || (awaited[key[at]!] !== NONE && awaited[key[at]!] !== this.#sourceAt(at))) return false;
        awaited[key[at]!] = this.#sourceAt(at);
      }
      unplaced--;
      for (let i = at * edgesPerAccess; i < (at + 1) * edgesPerAccess; i++) {
        const earlier = predecessors[i]!;
        if (earlier >= first && --left[earlier]! === 0) ready[readyCount++] = earlier;
      }
    }
    return true;
  }
}
