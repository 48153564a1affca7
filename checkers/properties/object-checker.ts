/**
 * Shared support for property checkers. Most of them treat each key as a separate object. A crashed op (`info` or never
 * completed) may take effect at any later time. A failed op had no effect and is omitted.
 */
import { failCode, type History, okCode } from '../../history/history.ts';
import { formatValue, type Json, toJson, type Value, valueKey } from '../../history/value.ts';
import type { Checker, Verdict } from '../checker.ts';
import { type Calls, RETURNED } from '../models/calls.ts';
import { objectsOf } from '../models/objects.ts';
import type { Finding } from './findings.ts';
import { UncheckableOp, Untested } from './uncheckable-ops.ts';

/** The calls on one object, with their history. */
export interface ObjectCalls {
  readonly history: History;
  /** Null if the history has a single object. */
  readonly key: Value;
  readonly calls: Calls;
  /** The failed ops of the whole history. */
  readonly failed: FailedOps;
}

/** An index of failed ops by their request. */
export class FailedOps {
  readonly #history: History;
  #lines: Map<string, number> | undefined;
  #linesOfAnyKey: Map<string, number> | undefined;

  constructor(history: History) {
    this.#history = history;
  }

  /** Returns the invocation line of the first matching op. The first lookup takes linear time. */
  find(f: string, key: Value, value: Value): number | undefined {
    this.#lines ??= this.#index();
    return this.#lines.get(valueKey([f, key, value]));
  }

  /** Like `find`, except that the op may have any key and any outcome. */
  findOnAnyKey(f: string, value: Value): number | undefined {
    const history = this.#history;
    const entryOf = (line: number) => [valueKey([history.f(line), history.value(line)]), line] as const;
    this.#linesOfAnyKey ??= new Map(Array.from(history.clientInvocations(), entryOf).reverse());
    return this.#linesOfAnyKey.get(valueKey([f, value]));
  }

  #index(): Map<string, number> {
    const history = this.#history;
    const lines = new Map<string, number>();
    for (const line of history.clientInvocations()) {
      const completion = history.completionOf(line);
      if (completion < 0 || history.types[completion] !== failCode) continue;
      const request = valueKey([history.f(line), history.key(line) ?? null, history.value(line)]);
      if (!lines.has(request)) lines.set(request, line);
    }
    return lines;
  }
}

export interface ObjectVerdict extends Verdict {
  /** At most 10 findings of each kind. */
  readonly findings: readonly Finding[];
  /** Set if the verdict is unknown because the object's state was never observed. */
  readonly untested?: true;
  /** An observation that is suspicious but allowed, as a sentence without a final period. */
  readonly warning?: string;
}

/** An unknown verdict without evidence, because no op succeeded or an op was not understood. */
export interface Undecided extends Verdict {
  readonly valid: 'unknown';
  readonly reason: string;
  /** Set if the object's state was never observed. */
  readonly untested?: true;
}

/** The worst verdict among several objects. Untested objects are ignored unless all are untested. */
export interface KeyedVerdict<V extends Verdict> extends Verdict {
  /** The number of objects. */
  readonly keys: number;
  /** The number of objects with no successful op or no observation of their state. */
  readonly untestedKeys: number;
  /** Up to 10 objects that are not valid, invalid ones first. */
  readonly results: readonly { readonly key: Json; readonly verdict: V | Undecided }[];
}

export type ObjectsVerdict<V extends ObjectVerdict> = V | Undecided | KeyedVerdict<V>;

const resultsMax = 10;

/** Checks each object separately. The verdict is unknown if none was tested. */
export function checkObjects<V extends ObjectVerdict>(
  history: History,
  check: (object: ObjectCalls) => V,
): ObjectsVerdict<V> {
  const { keys, calls, ops } = objectsOf(history);
  const objectsWithOk = keys.flatMap((_, object) => (calls[object]!.fate.includes(RETURNED) ? [object] : []));
  if (objectsWithOk.length === 0) return nothingTested(ops);
  const failed = new FailedOps(history);
  const verdictOn = (object: number) =>
    orUndecided(history, () => check({ history, key: keys[object]!, calls: calls[object]!, failed }));
  if (keys.length === 1) return verdictOn(0);

  const all = objectsWithOk.map((object) => ({ key: keys[object]!, verdict: verdictOn(object) }));
  const tested = all.filter(({ verdict }) => verdict.untested !== true);
  const results = (tested.length > 0 ? tested : all).filter(({ verdict }) => verdict.valid !== true);
  const invalid = results.filter(({ verdict }) => verdict.valid === false);
  const worstResults = invalid.length > 0 ? invalid : results;
  const firstWarning = all.find(({ verdict }) => verdict.warning !== undefined);
  const details = {
    ...(firstWarning && { warning: `On key ${formatValue(firstWarning.key)}, ${firstWarning.verdict.warning}` }),
    keys: keys.length,
    untestedKeys: keys.length - tested.length,
    results: [...new Set([...worstResults, ...results])]
      .slice(0, resultsMax)
      .map(({ key, verdict }) => ({ key: toJson(key), verdict })),
  };
  const [first] = worstResults;
  if (first === undefined) return { valid: true, ...details };
  const more = worstResults.length > 1 ? ` (and ${worstResults.length - 1} more)` : '';
  const reason = `key ${formatValue(first.key)}${more}: ${first.verdict.reason}`;
  return { valid: first.verdict.valid, reason, ...details };
}

/** Creates a checker that applies `check` to each object. */
export const objectChecker = <V extends ObjectVerdict>(name: string, check: (object: ObjectCalls) => V): Checker => ({
  name,
  check: (history) => checkObjects(history, check),
});

/** Checks the ops of all keys together. The verdict is unknown if none succeeded. */
export function checkAllKeys<V extends ObjectVerdict>(history: History, check: (history: History) => V): V | Undecided {
  const invocations = history.clientInvocations();
  const isOk = (line: number): boolean => history.types[history.completionOf(line)] === okCode;
  return invocations.some(isOk) ? orUndecided(history, () => check(history)) : nothingTested(invocations.length);
}

/** Creates a checker that applies `check` to the ops of all keys together. */
export const allKeysChecker = (name: string, check: (history: History) => ObjectVerdict): Checker => ({
  name,
  check: (history) => checkAllKeys(history, check),
});

const nothingTested = (invoked: number): Undecided => ({
  valid: 'unknown',
  reason: `no op succeeded (${invoked} invoked), so nothing was tested`,
  untested: true,
});

function orUndecided<V extends Verdict>(history: History, check: () => V): V | Undecided {
  try {
    return check();
  } catch (error) {
    if (!(error instanceof UncheckableOp)) throw error;
    const linePrefix = error.index === undefined ? '' : `line ${history.line(error.index)}: `;
    const undecided = { valid: 'unknown', reason: `${linePrefix}${error.message}` } as const;
    return error instanceof Untested ? { ...undecided, untested: true } : undecided;
  }
}

/**
 * Builds a verdict from the first reason that is given: a violation, then `unknown`, then `untested`. Otherwise valid.
 */
export function verdictFrom(
  violation: string | undefined,
  { unknown, untested }: { readonly unknown?: string | undefined; readonly untested?: string | undefined } = {},
): Pick<ObjectVerdict, 'valid' | 'reason' | 'untested'> {
  if (violation !== undefined) return { valid: false, reason: violation };
  if (unknown !== undefined) return { valid: 'unknown', reason: unknown };
  return untested === undefined ? { valid: true } : { valid: 'unknown', reason: untested, untested: true };
}

/** Returns the invocation and completion lines of some calls. */
export const linesOfCalls = ({ invocation, completion }: Calls, calls: readonly number[]): number[] =>
  calls.flatMap((call) => [invocation[call]!, completion[call]!]);
