/**
 * The state of a run as generators see it. Each run has one `RunContext`, which the interpreter mutates as ops start
 * and complete. Narrowed contexts are live views of it, so a generator must not keep a context after a call.
 */

import { characteristicFaults, type RequestedNemesis } from '../../checkers/properties/faults.ts';
import type { Process } from '../../history/op.ts';
import { type Random, randomStream } from '../support/random.ts';
import type { ClusterView, Context, OpDraft, Thread } from './generator.ts';

export interface ContextOptions {
  readonly concurrency: number;
  readonly nodeIds: readonly string[];
  readonly seed: number;
  readonly view: ClusterView;
  /** The requested nemeses. */
  readonly nemeses?: readonly RequestedNemesis[] | undefined;
}

export class RunContext implements Context {
  time = 0;
  dueTime = 0;
  lastOkTime: number | undefined;
  readonly threads: readonly Thread[];
  readonly nodeIds: readonly string[];
  readonly view: ClusterView;
  readonly #seed: number;
  readonly #concurrency: number;
  /** Indexed by slot: the client threads, followed by the nemesis. */
  readonly #processes: Process[];
  readonly #busy: Uint8Array;
  readonly #streams = new Map<string, Random>();
  readonly #nemeses: readonly RequestedNemesis[];
  readonly idleNemeses: Set<string>;
  #freeCount: number;
  #free: readonly Thread[] | undefined;
  /** Incremented whenever a thread becomes busy or free. Narrowed contexts use it to invalidate their caches. */
  changes = 0;

  constructor(options: ContextOptions) {
    const clients = Array.from({ length: options.concurrency }, (_, thread) => thread);
    this.threads = [...clients, 'nemesis'];
    this.nodeIds = options.nodeIds;
    this.view = options.view;
    this.#seed = options.seed;
    this.#concurrency = options.concurrency;
    this.#processes = [...this.threads];
    this.#busy = new Uint8Array(this.threads.length);
    this.#freeCount = this.threads.length;
    this.#nemeses = options.nemeses ?? [];
    this.idleNemeses = new Set(this.#nemeses.map(({ name }) => name));
  }

  faultBegan(f: string): void {
    for (const nemesis of this.#nemeses)
      if (characteristicFaults(nemesis).includes(f)) this.idleNemeses.delete(nemesis.name);
  }

  get freeCount(): number {
    return this.#freeCount;
  }

  get free(): readonly Thread[] {
    if (this.#free === undefined) {
      const free: Thread[] = [];
      for (let slot = 0; slot < this.threads.length; slot++) {
        if (this.#busy[slot] === 0) free.push(this.threads[slot] as Thread);
      }
      this.#free = free;
    }
    return this.#free;
  }

  process(thread: Thread): Process {
    return this.#processes[this.slot(thread)] as Process;
  }

  thread(process: Process): Thread | undefined {
    if (process === 'nemesis') return process;
    const thread = process % this.#concurrency;
    return this.#processes[thread] === process ? thread : undefined;
  }

  stream(name: string): Random {
    let stream = this.#streams.get(name);
    if (stream === undefined) {
      stream = randomStream(this.#seed, name);
      this.#streams.set(name, stream);
    }
    return stream;
  }

  /** Returns the index of a thread's state. The nemesis comes after the clients. */
  slot(thread: Thread): number {
    return thread === 'nemesis' ? this.#concurrency : thread;
  }

  isFree(thread: Thread): boolean {
    return this.#busy[this.slot(thread)] === 0;
  }

  /** Marks a free thread as busy. */
  occupy(thread: Thread): void {
    this.#busy[this.slot(thread)] = 1;
    this.#freeCount--;
    this.#changed();
  }

  /** Marks a busy thread as free. */
  release(thread: Thread): void {
    this.#busy[this.slot(thread)] = 0;
    this.#freeCount++;
    this.#changed();
  }

  /** Retires the current process of a client thread and assigns the next process number. */
  renumber(thread: number): void {
    this.#processes[thread] = (this.#processes[thread] as number) + this.#concurrency;
  }

  #changed(): void {
    this.#free = undefined;
    this.changes++;
  }
}

/** A view of a run's context that exposes only some of its threads. */
class NarrowedContext implements Context {
  readonly threads: readonly Thread[];
  readonly run: RunContext;
  /** Indexed by slot: 1 if the thread belongs to this view. */
  readonly #members: Uint8Array;
  /** The excluded threads, if they are the minority and therefore cheaper to count. */
  readonly #others: readonly Thread[] | undefined;
  #free: readonly Thread[] = [];
  #freeCount = 0;
  /** The values of `run.changes` for which `#free` and `#freeCount` are valid. */
  #listedAt = -1;
  #countedAt = -1;

  constructor(run: RunContext, threads: readonly Thread[]) {
    this.run = run;
    this.threads = threads;
    this.#members = new Uint8Array(run.threads.length);
    for (const thread of threads) this.#members[run.slot(thread)] = 1;
    if (threads.length * 2 > run.threads.length) {
      this.#others = run.threads.filter((thread) => this.#members[run.slot(thread)] === 0);
    }
  }

  get time(): number {
    return this.run.time;
  }

  get dueTime(): number {
    return this.run.dueTime;
  }

  get lastOkTime(): number | undefined {
    return this.run.lastOkTime;
  }

  get nodeIds(): readonly string[] {
    return this.run.nodeIds;
  }

  get view(): ClusterView {
    return this.run.view;
  }

  get idleNemeses(): ReadonlySet<string> {
    return this.run.idleNemeses;
  }

  get free(): readonly Thread[] {
    const { run } = this;
    if (this.#listedAt !== run.changes) {
      this.#listedAt = run.changes;
      const free: Thread[] = [];
      for (const thread of this.threads) if (run.isFree(thread)) free.push(thread);
      this.#free = free;
    }
    return this.#free;
  }

  get freeCount(): number {
    const { run } = this;
    if (this.#countedAt !== run.changes) {
      this.#countedAt = run.changes;
      let count = 0;
      for (const thread of this.#others ?? this.threads) if (run.isFree(thread)) count++;
      this.#freeCount = this.#others === undefined ? count : run.freeCount - count;
    }
    return this.#freeCount;
  }

  isFree(thread: Thread): boolean {
    return this.#members[this.run.slot(thread)] === 1 && this.run.isFree(thread);
  }

  process(thread: Thread): Process {
    return this.run.process(thread);
  }

  thread(process: Process): Thread | undefined {
    const thread = this.run.thread(process);
    return thread !== undefined && this.#members[this.run.slot(thread)] === 1 ? thread : undefined;
  }

  stream(name: string): Random {
    return this.run.stream(name);
  }
}

/** Narrows a context to some of its threads. It caches one result, which suffices because a run has one context. */
export class Narrowing {
  readonly #choose: (threads: readonly Thread[]) => readonly Thread[];
  #parent: Context | undefined;
  #context: Context | undefined;

  constructor(choose: (threads: readonly Thread[]) => readonly Thread[]) {
    this.#choose = choose;
  }

  of(parent: Context): Context {
    if (this.#context === undefined || this.#parent !== parent) {
      // The parent may come from another installation of ftest, whose classes are not these.
      const run = (parent as Partial<NarrowedContext>).run ?? (parent as RunContext);
      this.#parent = parent;
      this.#context = new NarrowedContext(run, this.#choose(parent.threads));
    }
    return this.#context;
  }
}

/**
 * Assigns a random free thread to a draft that has no process. At least one thread must be free. A future draft is
 * returned unchanged, because it will be discarded and must not consume randomness.
 */
export function assignProcess(context: Context, draft: OpDraft): OpDraft {
  if (draft.process !== undefined || (draft.time !== undefined && draft.time > context.time)) return draft;
  const free = context.free;
  const thread = free.length === 1 ? (free[0] as Thread) : context.stream('threads').pick(free);
  const assigned = copyDraft(draft);
  assigned.process = context.process(thread);
  return assigned;
}

/** Returns a mutable copy. Copying field by field is several times faster than spreading. */
export function copyDraft(draft: OpDraft): { -readonly [K in keyof OpDraft]: OpDraft[K] } {
  const { f, key, value, node, process, time, timeoutMs, type } = draft;
  const copy: { -readonly [K in keyof OpDraft]: OpDraft[K] } = { f, value };
  if (key !== undefined) copy.key = key;
  if (process !== undefined) copy.process = process;
  if (node !== undefined) copy.node = node;
  if (timeoutMs !== undefined) copy.timeoutMs = timeoutMs;
  if (time !== undefined) copy.time = time;
  if (type !== undefined) copy.type = type;
  return copy;
}

/** Whether a thread that may execute the draft is free. */
export function canStart(context: Context, draft: OpDraft): boolean {
  if (draft.process === undefined) return context.freeCount > 0;
  const thread = context.thread(draft.process);
  return thread !== undefined && context.isFree(thread);
}
