import type { History } from '../../history/history.ts';
import { formatValue, type Value } from '../../history/value.ts';
import type { Checker, Validity } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { explanationOf } from '../explained.ts';
import { type Calls, splitCalls } from '../models/calls.ts';
import { modelByKey } from '../models/initial-values.ts';
import type { Decision, Model } from '../models/model.ts';
import { type Objects, objectsOf } from '../models/objects.ts';
import { checkBySearch, checkObject, type ObjectResult } from './check-object.ts';
import type { KeyFailure, LinearizableVerdict, Linearization } from './evidence.ts';
import { BoundedSearch } from './evidence-budget.ts';
import { explain, unexplained } from './explain.ts';
import { registerFastPath } from './fast-path.ts';
import { lazyFailure } from './lazy-evidence.ts';
import { linearizationOf } from './linearization.ts';
import { Search } from './search.ts';

/** Options for the linearizability checker. */
export interface LinearizableOptions {
  /** The sequential specification of each object. */
  readonly model: Model;
  /** Whether a cas that failed with `precondition-failed` counts as observing a different value. Default: false. */
  readonly observeFailedCas?: boolean;
  /**
   * The maximum number of configurations to explore per object. A million take about a quarter of a second. Default:
   * 4,000,000 plus 250 per call.
   */
  readonly budget?: number;
  /**
   * Whether to include a linearization of each linearizable object in the verdict. This costs a second search, which
   * keeps every step in memory. Default: false.
   */
  readonly linearization?: boolean;
  /**
   * Whether to search for counterexamples. If false, each failure names only the object and its impossible op. Either
   * way, at most ten failures are listed. With `explanation`, a failure that has a `conflict` may have an empty
   * `minimal`. `story` is a deprecated alias of `explanation`. Default: true.
   */
  readonly evidence?: boolean | 'explanation' | 'story';
  /** Called periodically with the number of events (invocations and returns) checked so far, and the total. */
  readonly onProgress?: (done: number, total: number) => void;
  /** Polled periodically. Once it returns true, searches stop and their objects are reported as undecided. */
  readonly isOverdue?: () => boolean;
}

/** Budgets count configurations rather than time, so that the verdict does not depend on the machine. */
const baseBudget = 4_000_000;
const budgetPerCall = 250;

/** The total budget for evidence, in configurations and events. Each failure gets half as much as the previous one. */
const evidenceBudget = 8_000_000;

/** The maximum number of failures to explain. */
const failuresMax = 10;

/** An object, or a part of one that can be checked independently. */
export interface Piece {
  readonly key: Value;
  readonly model: Model;
  readonly calls: Calls;
  /** The model's decision, if it reached one without a search. */
  readonly decision: Decision | undefined;
}

/**
 * Creates a checker for linearizability (Herlihy and Wing 1990): every op on an object must appear to take effect
 * atomically at some point between its invocation and its completion.
 *
 * The check throws a ModelMismatch if the model does not support an op. It takes linear time if few calls overlap, or
 * near-linear time if the model can decide without a search. In the worst case it is exponential in the number of
 * concurrent calls, up to `budget`.
 */
export function linearizable(options: LinearizableOptions): Checker {
  return { name: 'linearizable', check: (history) => checkLinearizable(history, options) };
}

/** Checks a history for linearizability. See `linearizable`. */
export function checkLinearizable(history: History, options: LinearizableOptions): LinearizableVerdict {
  const { onProgress, isOverdue } = options;
  const objects = objectsToCheck(history, options);
  const search = new Search();
  let eventsChecked = 0;
  const shouldContinue = (eventsDone: number): boolean => {
    onProgress?.(eventsChecked + eventsDone, objects.events);
    return isOverdue?.() !== true;
  };
  const builder = verdictBuilder(history, options);
  const modelOf = modelByKey(options.model, objects.keys);
  for (let object = 0; object < objects.keys.length; object++) {
    if (objects.hasNoCalls(object)) continue;
    for (const piece of piecesOf(objects, object, modelOf)) {
      const result = checkPiece(search, piece, options.budget ?? budgetFor(piece.calls), shouldContinue);
      builder.add(object, piece, result);
      eventsChecked += piece.calls.events.length;
    }
  }
  return builder.verdict(objects, search);
}

/** Splits a history into objects. Unless linearizations are requested, omits the calls that the fast path accepts. */
export function objectsToCheck(
  history: History,
  { model, observeFailedCas = false, linearization = false }: LinearizableOptions,
): Objects {
  const accepted = observeFailedCas || linearization ? undefined : registerFastPath(history, model);
  return objectsOf(history, observeFailedCas, accepted);
}

export const budgetFor = (calls: Calls): number => baseBudget + budgetPerCall * calls.length;

/** Splits an object into independent parts, unless the model can decide it whole. */
export function piecesOf(objects: Objects, object: number, modelOf: (key: Value) => Model): Piece[] {
  const key = objects.keys[object]!;
  const model = modelOf(key);
  const calls = objects.callsOn(object);
  const decision = model.decide?.(calls);
  const parts = decision === undefined ? model.parts?.(calls) : undefined;
  if (parts === undefined) return [{ key, model, calls, decision }];
  return splitCalls(calls, parts).map((part) => ({ key, model, calls: part, decision: model.decide?.(part) }));
}

/** Checks a piece using its model's decision if there is one, and by search otherwise. */
export const checkPiece = (
  search: Search,
  { model, calls, decision }: Piece,
  budget: number,
  shouldContinue: (eventsDone: number) => boolean,
): ObjectResult =>
  decision === undefined
    ? checkBySearch(search, model, calls, budget, shouldContinue)
    : checkObject(search, model, calls, budget, shouldContinue, decision);

/** The result for a piece, and the piece's position for ordering the output. */
interface Finding {
  readonly index: number;
  readonly piece: Piece;
  readonly result: ObjectResult;
}

/**
 * Accumulates results into a verdict. To bound memory, it retains calls only for the first few failing objects, and for
 * linearizable ones only if linearizations were requested.
 */
export function verdictBuilder(history: History, options: LinearizableOptions) {
  /** The earliest failures, sorted by the line at which each became certain. */
  const failing: (Finding & { readonly failedLine: number })[] = [];
  let failedCount = 0;
  const undecidedPieces: { readonly index: number; readonly key: Value; readonly reason: string }[] = [];
  const linearizable: Finding[] = [];
  return { add, verdict };

  /** Records a result. Results may arrive in any order. */
  function add(index: number, piece: Piece, result: ObjectResult): void {
    if (result.outcome === 'undecided') {
      undecidedPieces.push({ index, key: piece.key, reason: whyUndecided(history, piece, result) });
    } else if (result.outcome === 'linearizable') {
      if (options.linearization === true) linearizable.push({ index, piece, result });
    } else {
      failedCount++;
      const failedLine = failedAt(piece.calls, result);
      if (failing.length === failuresMax && failedLine > failing.at(-1)!.failedLine) return;
      failing.push({ index, piece, result, failedLine });
      failing.sort((a, b) => a.failedLine - b.failedLine || a.index - b.index);
      failing.length = Math.min(failing.length, failuresMax);
    }
  }

  function verdict({ keys, ops }: Objects, search: Search): LinearizableVerdict {
    const failures = failing.map(({ piece, result: { call, core } }, index) => {
      const failing = { ...piece, history, call, core };
      if (options.evidence === false) return unexplained(failing);
      const explained = (): KeyFailure =>
        explain(
          new BoundedSearch(search, evidenceBudget / 2 ** (index + 1), options.isOverdue),
          failing,
          typeof options.evidence === 'string',
        );
      // The verdict's reason quotes the first failure, so that one is computed eagerly.
      return index === 0 ? explained() : lazyFailure(explained);
    });
    const undecided = undecidedPieces.sort(byIndex).map(({ key, reason }) => ({ key, reason }));
    const valid: Validity = failedCount > 0 ? false : undecided.length > 0 ? 'unknown' : true;
    const orders = options.linearization === true ? linearizationsOf(search, linearizable.sort(byIndex)) : undefined;
    const orderFields = orders === undefined ? {} : { linearizations: orders };
    const remainder = failedCount > failures.length ? { failureCount: failedCount } : {};
    const verdict = { keys: keys.length, ops, failures, ...remainder, undecided, ...orderFields };
    return valid === true
      ? { valid, ...verdict }
      : { valid, reason: reasonOf(failures, failedCount, undecided), ...verdict };
  }
}

const byIndex = (a: { readonly index: number }, b: { readonly index: number }): number => a.index - b.index;

/** Returns the line at which the violation became certain. */
function failedAt(calls: Calls, { call, core }: ObjectResult): number {
  if (call !== undefined) return calls.completion[call]!;
  return core!.reduce((last, each) => Math.max(last, calls.completion[each]!), -1);
}

function linearizationsOf(search: Search, findings: readonly Finding[]): Linearization[] {
  return findings.flatMap(({ piece: { key, model, calls }, result }) => {
    const order = result.order?.(search);
    return order === undefined ? [] : [linearizationOf(key, model, calls, order)];
  });
}

function reasonOf(
  failures: LinearizableVerdict['failures'],
  failedCount: number,
  undecided: readonly { reason: string }[],
): string {
  const [first] = failures;
  if (first === undefined) {
    const remainder = undecided.length > 1 ? `, and ${undecided.length - 1} more` : '';
    return `${undecided[0]!.reason}${remainder}`;
  }
  const otherFailures = failedCount > 1 ? ` (and ${failedCount - 1} more)` : '';
  return `${describeKey(first.key)}${otherFailures} is not linearizable: ${explanationOf(first).at(-1)!}`;
}

/** Describes what made the search hard, and when: `key 7 undecided: 14 concurrent unknown writes at 12.4 s`. */
function whyUndecided(
  history: History,
  { key, calls }: Piece,
  { stoppedAt, pending, crashed, limit }: ObjectResult,
): string {
  if (stoppedAt === undefined) return `${describeKey(key)} undecided: ${limit!}`;
  const line = calls.completion[stoppedAt]!;
  const timeText = formatWhen(history, line);
  const fs = new Set(crashed!.map((call) => calls.f[call]!));
  const [f] = fs;
  const ops = fs.size === 1 ? (f === 'cas' ? 'cas ops' : `${f}s`) : 'ops';
  const unknownText = crashed!.length > 0 ? ` and ${crashed!.length} unknown ${ops}` : '';
  const concurrency =
    crashed!.length > pending!
      ? `${crashed!.length} concurrent unknown ${ops}`
      : `${pending!} concurrent ops${unknownText}`;
  return `${describeKey(key)} undecided: ${concurrency} ${timeText}; ${limit!}`;
}

const describeKey = (key: Value): string => (key === null ? 'the object' : `key ${formatValue(key)}`);
