/**
 * Checks many objects for linearizability in parallel. Cheap objects stay on this thread, and the rest go to workers.
 */

import { checkBySearch, type ObjectResult } from '../checkers/linearizable/check-object.ts';
import type { LinearizableVerdict } from '../checkers/linearizable/evidence.ts';
import {
  budgetFor,
  checkLinearizable,
  checkPiece,
  type LinearizableOptions,
  objectsToCheck,
  type Piece,
  piecesOf,
  verdictBuilder,
} from '../checkers/linearizable/linearizable.ts';
import { Search } from '../checkers/linearizable/search.ts';
import { noCalls } from '../checkers/models/calls.ts';
import { createModel } from '../checkers/models/index.ts';
import { modelByKey } from '../checkers/models/initial-values.ts';
import { startPool } from '../harness/run/worker-pool.ts';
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

export type CheckReply = Omit<ObjectResult, 'order'>;

/** The number of configurations to visit on this thread before starting workers, which takes about 100 ms. */
const inlineBudget = 1_000_000;

/**
 * Objects with at most `smallEventsMax` events are always tried on this thread with `smallBudget` first, because sending them
 * costs more than checking them.
 */
const smallEventsMax = 400;
const smallBudget = 2_000;

/** The fraction of Node's heap that the history and its check may use. */
const heapShareMax = 0.9;

/** Memory is checked after this many finished objects, and whenever a search reports its progress. */
const objectsPerMemoryCheck = 1 << 12;

/** The interval at which the time limit is polled. */
const deadlinePollMs = 50;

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
    const progress = trackProgress(0, options);
    return checkLinearizable(history, {
      ...options,
      onProgress: (done, total) => progress.report(done, total),
    });
  }
  const objects = objectsToCheck(history, options);
  const modelOf = modelByKey(model, objects.keys);
  const search = new Search();
  const progress = trackProgress(objects.events, options);
  const findings = verdictBuilder(history, options);
  const queue: QueuedPiece[] = [];
  let pieceIndex = 0;
  let explored = 0;
  const record = (index: number, piece: Piece, result: ObjectResult): void => {
    findings.add(index, piece, result);
    progress.finishObject(piece.calls.events.length);
  };
  for (let object = 0; object < objects.keys.length; object++) {
    if (objects.hasNoCalls(object)) continue;
    const pieces = piecesOf(objects, object, modelOf);
    const isSinglePiece = pieces.length === 1;
    const isOnlyPiece = isSinglePiece && objects.keys.length === 1;
    for (const piece of pieces) {
      const index = pieceIndex++;
      const { calls, decision } = piece;
      const budget = options.budget ?? budgetFor(calls);
      const isSmall = calls.events.length <= smallEventsMax;
      const inlineLimit = isOnlyPiece
        ? budget
        : Math.min(budget, explored <= inlineBudget ? inlineBudget : smallBudget);
      // A piece that its model has already decided needs no search.
      const result =
        decision !== undefined || explored <= inlineBudget || isSmall
          ? checkPiece(search, piece, inlineLimit, progress.shouldContinue)
          : undefined;
      explored += result?.explored ?? 0;
      const needsWorker =
        result === undefined || (result.outcome === 'undecided' && inlineLimit < budget && !progress.isOverdue());
      if (!needsWorker) record(index, piece, result);
      else {
        // Rebuild a single-piece object on demand, because keeping all of them would take too much memory.
        const build = isSinglePiece ? () => piecesOf(objects, object, modelOf)[0]! : () => piece;
        queue.push({ pieceIndex: index, key: piece.key, calls: calls.length, build });
      }
    }
  }
  await checkOnWorkers(queue, options, progress, record);
  return findings.verdict(objects, search);
}

/** A piece that is queued for the workers. `pieceIndex` is its index among all pieces. */
interface QueuedPiece {
  readonly pieceIndex: number;
  readonly key: Value;
  readonly calls: number;
  build(): Piece;
}

async function checkOnWorkers(
  queue: QueuedPiece[],
  { model, budget, workers }: LinearizableOptions & { readonly workers: number },
  progress: Progress,
  record: (pieceIndex: number, piece: Piece, result: ObjectResult) => void,
): Promise<void> {
  if (queue.length === 0) return;
  // Workers pop the largest pieces first, so that no large piece runs alone at the end.
  queue.sort((one, other) => one.calls - other.calls);
  const size = Math.min(workers, queue.length);
  const pool = startPool<CheckJob, CheckReply>(new URL('./worker.js', import.meta.url), size);
  const inFlight = new Set<QueuedPiece>();
  let timer: NodeJS.Timeout | undefined;
  const timedOut = new Promise<void>((resolve) => {
    timer = setInterval(() => progress.isOverdue() && resolve(), deadlinePollMs);
  });
  const work = async (): Promise<void> => {
    for (let next = queue.pop(); next !== undefined && !progress.isOverdue(); next = queue.pop()) {
      inFlight.add(next);
      const piece = next.build();
      const { model: pieceModel, calls } = piece;
      const pieceBudget = budget ?? budgetFor(calls);
      const options = packOptions(pieceModel.options ?? {});
      const reply = await pool.run({ model: pieceModel.name, options, calls: packCalls(calls), budget: pieceBudget });
      const order = (search: Search) => checkBySearch(search, pieceModel, calls, pieceBudget).order?.(search);
      inFlight.delete(next);
      record(next.pieceIndex, piece, { ...reply, order });
    }
  };
  try {
    await Promise.race([Promise.all(Array.from({ length: size }, work)), timedOut]);
  } finally {
    clearInterval(timer);
    await pool.close();
  }
  for (const { pieceIndex, key } of [...inFlight, ...queue]) {
    const piece = { key, model, calls: noCalls, decision: undefined };
    record(pieceIndex, piece, { outcome: 'undecided', limit: 'there was no time left', explored: 0 });
  }
}

type Progress = ReturnType<typeof trackProgress>;

/** Tracks the number of events checked. Throws GivenUp if memory runs low. */
function trackProgress(total: number, options: LinearizableOptions) {
  let done = 0;
  let objects = 0;
  const shouldContinue = (eventsChecked: number): boolean => {
    report(done + eventsChecked, total);
    return !isOverdue();
  };
  return { shouldContinue, report, isOverdue, finishObject };

  function report(done: number, total: number): void {
    assertHeapBelow(heapShareMax, 'the history and its check use more than 90%', 'used');
    options.onProgress?.(done, total);
  }

  function isOverdue(): boolean {
    return options.isOverdue?.() === true;
  }

  function finishObject(events: number): void {
    done += events;
    if (++objects % objectsPerMemoryCheck === 0) report(done, total);
    else options.onProgress?.(done, total);
  }
}
