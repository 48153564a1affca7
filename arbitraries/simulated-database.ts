/**
 * A small simulated database with four isolation mechanisms. Each allows exactly the behavior in its definition (Adya
 * 1999, chapters 3 and 4; for snapshot isolation, also Berenson et al., "A Critique of ANSI SQL Isolation Levels",
 * SIGMOD 1995).
 *
 * | isolation | reads                                         | writes                                       |
 * |-----------|-----------------------------------------------|----------------------------------------------|
 * | dirty     | any past state of the key, committed or not   | immediate, under a lock held until the end   |
 * | committed | any committed state, never an intermediate    | applied at commit, under the same locks      |
 * | snapshot  | the committed state when the transaction began | first committer wins, and the other aborts  |
 * | serial    | like snapshot, but the transaction is atomic  | like snapshot, but conflicts cannot occur    |
 *
 * A transaction always reads its own writes. It aborts instead of waiting for a lock, so deadlocks are impossible. The
 * first write to a key takes the lock, so from then on the holder reads the state that it will commit.
 */
import { getOrInsert } from '../checkers/group-by.ts';
import type { Value } from '../history/value.ts';
import type { MicroOp, Transaction, TransactionWorkload } from './transactions.ts';

export type Isolation = 'dirty' | 'committed' | 'snapshot' | 'serial';

/** The value of a key: a list, or the contents of a register. */
type State = Value;

type States = ReadonlyMap<string, State>;

/** The concurrency control mechanism. Transactions are identified by number. */
interface Store {
  begin(transaction: number): void;
  /** Reads a key that the transaction has not written, `staleness` versions back if stale reads are allowed. */
  read(transaction: number, key: string, staleness: number): State;
  /** Returns the state on which the transaction's first write to `key` builds, or undefined if it must abort. */
  beforeWrite(transaction: number, key: string): State | undefined;
  afterWrite(key: string, state: State): void;
  /** Returns false if the transaction must abort. */
  commit(transaction: number, writes: States): boolean;
  abort(transaction: number, writes: States): void;
}

interface TransactionState {
  readonly results: MicroOp[];
  /** The transaction's write set, with the latest state of each key. */
  readonly writes: Map<string, State>;
  status: 'running' | 'committed' | 'aborted';
}

export class Database {
  readonly #isolation: Isolation;
  readonly #holdsLists: boolean;
  readonly #requests: readonly Transaction[];
  readonly #transactions: readonly TransactionState[];
  readonly #store: Store;

  constructor(isolation: Isolation, workload: TransactionWorkload, requests: readonly Transaction[]) {
    this.#isolation = isolation;
    this.#holdsLists = workload === 'list-append';
    this.#requests = requests;
    this.#transactions = requests.map(() => ({ results: [], writes: new Map(), status: 'running' }));
    const initial = this.#holdsLists ? [] : null;
    const usesLocks = isolation === 'dirty' || isolation === 'committed';
    this.#store = usesLocks ? new LockingStore(initial, isolation === 'dirty') : new SnapshotStore(initial);
  }

  begin(transaction: number): void {
    if (this.#isolation !== 'serial') this.#store.begin(transaction);
  }

  /** Executes one micro-op. Calls must follow the order within the transaction. */
  perform(transaction: number, microOp: number, staleness: number): void {
    if (this.#isolation !== 'serial') this.#perform(transaction, microOp, staleness);
  }

  /**
   * Tries to commit if `commits` is set, and aborts otherwise. Returns the micro-ops with their results, or undefined
   * if the transaction aborted.
   */
  end(transaction: number, commits: boolean): Transaction | undefined {
    if (this.#isolation === 'serial') {
      this.#store.begin(transaction);
      for (let microOp = 0; microOp < this.#requests[transaction]!.length; microOp++)
        this.#perform(transaction, microOp, 0);
    }
    const current = this.#transactions[transaction]!;
    const { writes, results } = current;
    if (current.status === 'running' && commits && this.#store.commit(transaction, writes))
      current.status = 'committed';
    if (current.status === 'running') this.#abort(transaction);
    return current.status === 'committed' ? results : undefined;
  }

  #perform(transaction: number, microOp: number, staleness: number): void {
    const { writes, results, status } = this.#transactions[transaction]!;
    if (status !== 'running') return;
    const [f, key, value] = this.#requests[transaction]![microOp]!;
    if (f === 'r') {
      results.push([f, key, writes.has(key) ? writes.get(key)! : this.#store.read(transaction, key, staleness)]);
      return;
    }
    const previousState = writes.has(key) ? writes.get(key)! : this.#store.beforeWrite(transaction, key);
    if (previousState === undefined) {
      this.#abort(transaction);
      return;
    }
    const state = this.#holdsLists ? [...(previousState as readonly Value[]), value] : value;
    writes.set(key, state);
    results.push([f, key, value]);
    this.#store.afterWrite(key, state);
  }

  #abort(transaction: number): void {
    const current = this.#transactions[transaction]!;
    current.status = 'aborted';
    this.#store.abort(transaction, current.writes);
  }
}

/** Write locks only; readers never lock. */
class LockingStore implements Store {
  readonly #isDirty: boolean;
  readonly #initial: State;
  /** The readable versions of each key, oldest first. */
  readonly #states = new Map<string, State[]>();
  /** The latest committed version of each key. */
  readonly #committed = new Map<string, State>();
  readonly #owner = new Map<string, number>();

  constructor(initial: State, isDirty: boolean) {
    this.#initial = initial;
    this.#isDirty = isDirty;
  }

  begin(): void {}

  read(_transaction: number, key: string, staleness: number): State {
    const states = this.#statesOf(key);
    return states[Math.max(0, states.length - 1 - staleness)]!;
  }

  beforeWrite(transaction: number, key: string): State | undefined {
    if (this.#owner.has(key)) return undefined;
    this.#owner.set(key, transaction);
    return this.#committedAt(key);
  }

  afterWrite(key: string, state: State): void {
    if (this.#isDirty) this.#statesOf(key).push(state);
  }

  commit(_transaction: number, writes: States): boolean {
    for (const [key, state] of writes) {
      this.#committed.set(key, state);
      if (!this.#isDirty) this.#statesOf(key).push(state);
      this.#owner.delete(key);
    }
    return true;
  }

  abort(transaction: number, writes: States): void {
    for (const key of writes.keys()) {
      if (this.#isDirty) this.#statesOf(key).push(this.#committedAt(key));
    }
    for (const [key, owner] of this.#owner) if (owner === transaction) this.#owner.delete(key);
  }

  #committedAt(key: string): State {
    return this.#committed.has(key) ? this.#committed.get(key)! : this.#initial;
  }

  #statesOf(key: string): State[] {
    return getOrInsert(this.#states, key, () => [this.#initial]);
  }
}

interface Version {
  readonly state: State;
  /** The sequence number of the commit that wrote this version. */
  readonly commit: number;
}

/** Multi-version concurrency control. */
class SnapshotStore implements Store {
  readonly #initial: Version;
  #latest: ReadonlyMap<string, Version> = new Map();
  #commits = 0;
  readonly #snapshots = new Map<
    number,
    { readonly versions: ReadonlyMap<string, Version>; readonly commits: number }
  >();

  constructor(initial: State) {
    this.#initial = { state: initial, commit: 0 };
  }

  begin(transaction: number): void {
    this.#snapshots.set(transaction, { versions: this.#latest, commits: this.#commits });
  }

  read(transaction: number, key: string): State {
    return (this.#snapshots.get(transaction)!.versions.get(key) ?? this.#initial).state;
  }

  beforeWrite(transaction: number, key: string): State {
    return this.read(transaction, key);
  }

  afterWrite(): void {}

  commit(transaction: number, writes: States): boolean {
    const { commits } = this.#snapshots.get(transaction)!;
    const hasConflict = [...writes.keys()].some((key) => (this.#latest.get(key) ?? this.#initial).commit > commits);
    if (hasConflict) return false;
    const commit = ++this.#commits;
    this.#latest = new Map([...this.#latest, ...[...writes].map(([key, state]) => [key, { state, commit }] as const)]);
    return true;
  }

  abort(): void {}
}
