/**
 * Runs a list of tasks on several workers, and lets them apply their effects in the order of the list. A task that waits gives
 * its worker to another. With one worker, no task ever waits.
 */

import { getOrInsert } from '../../checkers/group-by.ts';

export interface Task<Subject> {
  readonly subject: Subject;
  /** It starts after the earlier tasks that read or write any of these. */
  readonly writes: readonly unknown[];
  /** It starts after the earlier tasks that write any of these. */
  readonly reads?: readonly unknown[];
  run(turn: Turn<Subject>): Promise<void>;
}

/** A task's access to its place in the list. */
export interface Turn<Subject> {
  /** Applies an effect as soon as all earlier tasks have ended, without waiting for that. */
  inOrder(effect: () => void): void;
  /** Waits until the earlier tasks that match have ended, or until an effect has made `isNeedless` true. */
  after(matches: (subject: Subject) => boolean, isNeedless?: () => boolean): Promise<void>;
}

interface Entry<Subject> {
  readonly task: Task<Subject>;
  readonly needs: readonly Entry<Subject>[];
  readonly effects: (() => void)[];
  state: 'new' | 'started' | 'ended';
  wait?: { isOver(): boolean; resume(): void } | undefined;
}

/** A task that waits has work that must be done even after the time limit, so their number is limited. */
const waitingPerWorkerMax = 3;

const hasEnded = ({ state }: { readonly state: string }): boolean => state === 'ended';

function entriesOf<Subject>(tasks: readonly Task<Subject>[]): readonly Entry<Subject>[] {
  const writers = new Map<unknown, Entry<Subject>>();
  const readers = new Map<unknown, Entry<Subject>[]>();
  return tasks.map((task) => {
    const { writes, reads = [] } = task;
    const needs = [
      ...[...writes, ...reads].flatMap((key) => writers.get(key) ?? []),
      ...writes.flatMap((key) => readers.get(key)?.splice(0) ?? []),
    ];
    const entry: Entry<Subject> = { task, needs, effects: [], state: 'new' };
    for (const key of writes) writers.set(key, entry);
    for (const key of reads) getOrInsert(readers, key, () => []).push(entry);
    return entry;
  });
}

class OrderedTasks<Subject> {
  readonly #entries: readonly Entry<Subject>[];
  readonly #width: number;
  readonly #resolve: () => void;
  readonly #reject: (error: unknown) => void;
  /** The index of the first task that has not ended. */
  #head = 0;
  #running = 0;
  #hasFailed = false;

  constructor(tasks: readonly Task<Subject>[], width: number, resolve: () => void, reject: (error: unknown) => void) {
    this.#entries = entriesOf(tasks);
    this.#width = width;
    this.#resolve = resolve;
    this.#reject = reject;
  }

  /** Gives the free workers to the earliest tasks that can use them. */
  dispatch(): void {
    if (this.#hasFailed) return;
    if (this.#head === this.#entries.length) this.#resolve();
    let waiting = 0;
    for (let index = this.#head; index < this.#entries.length && this.#running < this.#width; index++) {
      const entry = this.#entries[index]!;
      if (entry.wait?.isOver()) this.#resume(entry);
      else if (entry.wait !== undefined) waiting++;
      else if (entry.state === 'new' && waiting < waitingPerWorkerMax * this.#width && entry.needs.every(hasEnded))
        this.#start(entry, index);
    }
  }

  #start(entry: Entry<Subject>, index: number): void {
    entry.state = 'started';
    this.#running++;
    Promise.resolve()
      .then(() => entry.task.run(this.#turnOf(entry, index)))
      .then(() => this.#end(entry))
      .catch((error) => this.#fail(error));
  }

  #resume(entry: Entry<Subject>): void {
    this.#running++;
    entry.wait?.resume();
    entry.wait = undefined;
  }

  #end(entry: Entry<Subject>): void {
    entry.state = 'ended';
    this.#running--;
    while (this.#entries[this.#head]?.state === 'ended') {
      this.#head++;
      for (const effect of this.#entries[this.#head]?.effects.splice(0) ?? []) effect();
    }
    this.dispatch();
  }

  /** Gives up the order, so that an interrupt does not lose the results that were waiting for their turn. */
  #fail(error: unknown): void {
    this.#hasFailed = true;
    for (const entry of this.#entries) {
      for (const effect of entry.effects.splice(0)) effect();
      if (entry.wait !== undefined) this.#resume(entry);
    }
    this.#reject(error);
  }

  #turnOf(entry: Entry<Subject>, index: number): Turn<Subject> {
    return {
      inOrder: (effect) => {
        if (index === this.#head || this.#hasFailed) effect();
        else entry.effects.push(effect);
        this.dispatch();
      },
      after: async (matches, isNeedless = () => false) => {
        if (this.#hasFailed || isNeedless()) return;
        const earlier = this.#entries
          .slice(this.#head, index)
          .filter((each) => !hasEnded(each) && matches(each.task.subject));
        if (earlier.length === 0) return;
        await new Promise<void>((resume) => {
          entry.wait = { isOver: () => earlier.every(hasEnded) || isNeedless(), resume };
          this.#running--;
          this.dispatch();
        });
      },
    };
  }
}

/** Rejects as soon as a task does, and then starts no other. */
export const runInOrder = <Subject>(tasks: readonly Task<Subject>[], width: number): Promise<void> =>
  new Promise((resolve, reject) => new OrderedTasks(tasks, width, resolve, reject).dispatch());
