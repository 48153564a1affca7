/**
 * Checks many objects for linearizability in parallel. Cheap objects stay on this thread, and the rest go to workers.
 */

import { checkBySearch, type ObjectResult } from '../checkers/linearizable/check-object.ts';
import type { LinearizableVerdict } from '../checkers/linearizable/evidence.ts';
import {
  budgetFor,
  checkLinearizable,
  checkPiece,
  Findings,
  type LinearizableOptions,
  objectsToCheck,
  type Piece,
  piecesOf,
} from '../checkers/linearizable/linearizable.ts';
import { Search } from '../checkers/linearizable/search.ts';
import { noCalls } from '../checkers/models/calls.ts';
import { createModel } from '../checkers/models/index.ts';
import { modelByKey } from '../checkers/models/initial-values.ts';
import { startPool } from '../harness/worker-pool.ts';
import type { History } from '../history/history.ts';
import type { Value } from '../history/value.ts';
import { assertHeapBelow } from './check-abandoned.ts';
import { type PackedCalls, type PackedOptions, packCalls, packOptions } from './packed-calls.ts';

export interface CheckJob {
  readonly model: string;
  readonly options: PackedOptions;
  readonly calls: PackedCalls;
  readonly budget: number;
}

export type CheckAnswer = Omit<ObjectResult, 'order'>;

/** The number of configurations to visit on this thread before starting workers, which takes about 100 ms. */
const inlineBudget = 1_000_000;

/**
 * Objects with at most `smallMax` events are always tried on this thread with `smallBudget` first, because sending them
 * costs more than checking them.
 */
const smallMax = 400;
const smallBudget = 2_000;

/** The fraction of Node's heap that the history and its check may use. */
const heapShareMax = 0.9;

/** Memory is checked after this many finished objects, and whenever a search reports its progress. */
const objectsPerMemoryCheck = 1 << 12;

/** The interval at which the time limit is polled. */
const overdueEveryMs = 50;

/**
 * Returns the same verdict as `checkLinearizable`. A custom model cannot be sent to workers, so it is checked on this
 * thread.
 */
export async function checkLinearizableInParallel(
  history: History,
  options: LinearizableOptions & { readonly workers: number },
): Promise<LinearizableVerdict> {
  const { model, workers } = options;
  if (workers < 2 || createModel(model.name, model.options ?? {}) === undefined) {
    const progress = new Progress(0, options);
    return checkLinearizable(history, { ...options, onProgress: (done, total) => progress.note(done, total) });
  }
  const objects = objectsToCheck(history, options);
  const modelOf = modelByKey(model, objects.keys);
  const search = new Search();
  const progress = new Progress(objects.events, options);
  const findings = new Findings(history, options);
  const waiting: Waiting[] = [];
  let at = 0;
  let explored = 0;
  const note = (place: number, piece: Piece, judged: ObjectResult): void => {
    findings.add(place, piece, judged);
    progress.finished(piece.calls.events.length);
  };
  for (let object = 0; object < objects.keys.length; object++) {
    if (objects.isIdle(object)) continue;
    const pieces = piecesOf(objects, object, modelOf);
    const isWhole = pieces.length === 1;
    const isAlone = isWhole && objects.keys.length === 1;
    for (const piece of pieces) {
      const place = at++;
      const { calls, decision } = piece;
      const budget = options.budget ?? budgetFor(calls);
      const isSmall = calls.events.length <= smallMax;
      const few = isAlone ? budget : Math.min(budget, explored <= inlineBudget ? inlineBudget : smallBudget);
      // A piece that its model has already decided needs no search.
      const judged =
        decision !== undefined || explored <= inlineBudget || isSmall
          ? checkPiece(search, piece, few, progress.goOn)
          : undefined;
      explored += judged?.explored ?? 0;
      const isOpen = judged === undefined || (judged.outcome === 'undecided' && few < budget && !progress.isOver());
      if (!isOpen) note(place, piece, judged);
      else {
        // Rebuild a single-piece object on demand, because keeping all of them would take too much memory.
        const take = isWhole ? () => piecesOf(objects, object, modelOf)[0]! : () => piece;
        waiting.push({ at: place, key: piece.key, calls: calls.length, take });
      }
    }
  }
  await judgeByWorkers(waiting, options, progress, note);
  return findings.verdict(objects, search);
}

/** A piece that is queued for the workers. `at` is its index among all pieces. */
interface Waiting {
  readonly at: number;
  readonly key: Value;
  readonly calls: number;
  take(): Piece;
}

async function judgeByWorkers(
  waiting: Waiting[],
  { model, budget, workers }: LinearizableOptions & { readonly workers: number },
  progress: Progress,
  note: (at: number, piece: Piece, judged: ObjectResult) => void,
): Promise<void> {
  if (waiting.length === 0) return;
  // Workers pop the largest pieces first, so that no large piece runs alone at the end.
  waiting.sort((one, other) => one.calls - other.calls);
  const size = Math.min(workers, waiting.length);
  const pool = startPool<CheckJob, CheckAnswer>(new URL('./worker.js', import.meta.url), size);
  const atWork = new Set<Waiting>();
  let timer: NodeJS.Timeout | undefined;
  const timeIsUp = new Promise<void>((resolve) => {
    timer = setInterval(() => progress.isOver() && resolve(), overdueEveryMs);
  });
  const work = async (): Promise<void> => {
    for (let next = waiting.pop(); next !== undefined && !progress.isOver(); next = waiting.pop()) {
      atWork.add(next);
      const piece = next.take();
      const { model: kind, calls } = piece;
      const own = budget ?? budgetFor(calls);
      const options = packOptions(kind.options ?? {});
      const answer = await pool.run({ model: kind.name, options, calls: packCalls(calls), budget: own });
      const order = (search: Search) => checkBySearch(search, kind, calls, own).order?.(search);
      atWork.delete(next);
      note(next.at, piece, { ...answer, order });
    }
  };
  try {
    await Promise.race([Promise.all(Array.from({ length: size }, work)), timeIsUp]);
  } finally {
    clearInterval(timer);
    await pool.close();
  }
  for (const { at, key } of [...atWork, ...waiting]) {
    const piece = { key, model, calls: noCalls, decision: undefined };
    note(at, piece, { outcome: 'undecided', limit: 'there was no time left', explored: 0 });
  }
}

/** Tracks the number of events checked. Throws GivenUp if memory runs low. */
class Progress {
  private readonly total: number;
  private readonly options: LinearizableOptions;
  private done = 0;
  private objects = 0;

  constructor(total: number, options: LinearizableOptions) {
    this.total = total;
    this.options = options;
  }

  readonly goOn = (walked: number): boolean => {
    this.note(this.done + walked, this.total);
    return !this.isOver();
  };

  note(done: number, total: number): void {
    assertHeapBelow(heapShareMax, 'the history and its check use more than 90%', 'used');
    this.options.onProgress?.(done, total);
  }

  isOver(): boolean {
    return this.options.isOverdue?.() === true;
  }

  finished(events: number): void {
    this.done += events;
    if (++this.objects % objectsPerMemoryCheck === 0) this.note(this.done, this.total);
    else this.options.onProgress?.(this.done, this.total);
  }
}
