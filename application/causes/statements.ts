/** Answers questions about the statements of one run. */

import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import type { DecodedRequest, RedisRequest } from '../../harness/recording/decoded-request.ts';
import { type SqlEffect, sqlEffectOf } from '../sql/sql-effect.ts';
import { conflicts, overlaps } from '../statements/access.ts';

type Step = ApplicationStep;

export const isCommit = ({ verb }: Step): boolean => verb === 'commit';
export const hasFailed = ({ result }: Step): boolean => result?.error !== undefined;

/** Whether the statement tries to change data itself. A commit only repeats the writes of its transaction. */
export const isWrite = (step: Step): boolean => (step.writes?.length ?? 0) > 0 && !isCommit(step);
export const isRead = ({ reads = [], writes = [] }: Step): boolean => reads.length > 0 && writes.length === 0;
export const hasEffect = (step: Step): boolean =>
  step.response !== undefined && !hasFailed(step) && step.result?.affectedRows !== 0 && !step.result?.isRolledBack;

export const tablesOf = ({ reads = [], writes = [] }: Step): readonly string[] => [...new Set([...writes, ...reads])];
export const touches = (step: Step, tables: readonly string[]): boolean => overlaps(tablesOf(step), tables);

/** Whether the two use the same table or pattern of keys, and one of them writes to it. */
export const mayConflict = (a: Step, b: Step): boolean =>
  a.to === b.to &&
  conflicts({ reads: a.reads ?? [], writes: a.writes ?? [] }, { reads: b.reads ?? [], writes: b.writes ?? [] });

/** The time by which a statement had been executed. */
export const endOf = ({ respondedMs = Number.POSITIVE_INFINITY }: Step): number => respondedMs;
/** A time before which it had not been executed. */
export const startOf = ({ sentMs, atMs }: Step): number => sentMs ?? atMs;

/** Whether one request is known to have sent both, or else one transaction. A misused pool mixes requests in a transaction. */
export const haveSameSender = (a: Step, b: Step): boolean =>
  a.request !== undefined && b.request !== undefined
    ? a.request === b.request && a.node === b.node
    : a.transaction !== undefined && a.transaction === b.transaction;

/** Whether the two are likely to have the same sender. No sentence may rely on that. */
export const areRelated = (a: Step, b: Step): boolean =>
  haveSameSender(a, b) ||
  ((a.request ?? b.request) === undefined && a.node === b.node && (a.to !== b.to || a.connection === b.connection));

const effects = new WeakMap<Step, { readonly effect: SqlEffect | undefined }>();

/** A plain GET or SET of Redis is like a statement about the column `value` of one row. */
function redisEffectOf({ command, parameters: [key, value, ...options] }: RedisRequest): SqlEffect | undefined {
  const isConditional = options.some((option) => String(option).toLowerCase() === 'nx');
  if (!/^[gs]et$/i.test(command) || typeof key !== 'string' || isConditional) return undefined;
  return {
    verb: value === undefined ? 'select' : 'update',
    isKeyComplete: true,
    key: new Map([['key', key]]),
    assigned: new Map(
      value === undefined ? [] : [['value', typeof value === 'string' ? value : JSON.stringify(value)]],
    ),
  };
}

function effectOfRequest(request: DecodedRequest | undefined): SqlEffect | undefined {
  if (request === undefined || request.protocol === 'http') return undefined;
  return 'command' in request ? redisEffectOf(request) : sqlEffectOf(request);
}

export const effectOf = (step: Step): SqlEffect | undefined =>
  getOrInsert(effects, step, () => ({ effect: effectOfRequest(step.decoded) })).effect;

const parametersOf = ({ decoded }: Step): string =>
  JSON.stringify(decoded && 'parameters' in decoded && decoded.parameters);

/** Also compares the parameters that the text masks or shortens. */
export const areIdentical = (a: Step, b: Step): boolean => a.text === b.text && parametersOf(a) === parametersOf(b);

/** Compares the conditions of two statements about one table. */
export function compareRows(a: Step, b: Step): 'same' | 'different' | 'unknown' {
  const [one, other] = [effectOf(a), effectOf(b)];
  if (!one || !other || new Set([...tablesOf(a), ...tablesOf(b)]).size !== 1) return 'unknown';
  const shared = [...one.key.keys()].filter((column) => other.key.has(column));
  const differing = shared.filter((column) => one.key.get(column) !== other.key.get(column));
  // One row has different versions at different times, and MySQL's usual collations ignore case.
  const excludes = (column: string): boolean =>
    !one.assigned.has(column) &&
    !other.assigned.has(column) &&
    one.key.get(column)!.toLowerCase() !== other.key.get(column)!.toLowerCase();
  if (differing.some(excludes)) return 'different';
  const isWhole = ({ key, isKeyComplete, verb }: SqlEffect): boolean =>
    isKeyComplete && key.size === shared.length && verb !== 'insert' && verb !== 'upsert';
  return differing.length === 0 && isWhole(one) && isWhole(other) ? 'same' : 'unknown';
}

/** Returns the items by falling score. Equal ones keep their order. */
export const ranked = <Item>(items: readonly Item[], scoreOf: (item: Item) => number): readonly Item[] =>
  items
    .map((item) => ({ item, score: scoreOf(item) }))
    .sort((a, b) => b.score - a.score)
    .map(({ item }) => item);

/** A proxy may give the same request to another node in the next run. */
const seriesOf = ({ request, node, site, isOfJob }: Step): string => `${request} ${isOfJob ?? request ?? node} ${site}`;

export class Statements {
  readonly steps: readonly Step[];
  readonly all: readonly Step[];
  readonly #transactions: ReadonlyMap<number | undefined, readonly Step[]>;
  /** By transaction. It includes rollbacks to a savepoint. */
  readonly #lastRollbacksMs: ReadonlyMap<number | undefined, number>;
  readonly #sentAt: ReadonlyMap<number | undefined, readonly Step[]>;
  readonly #series: ReadonlyMap<string, readonly Step[]>;

  constructor(steps: readonly Step[]) {
    this.steps = steps;
    this.all = steps.filter(({ kind }) => kind === 'statement');
    this.#transactions = groupBy(this.all, ({ transaction }) => transaction);
    const rollbacks = this.all.filter(({ ends, result }) => ends === 'rollback' || result?.isRolledBack);
    this.#lastRollbacksMs = new Map(rollbacks.map(({ transaction, atMs }) => [transaction, atMs]));
    this.#sentAt = groupBy(this.all, ({ sentMs }) => sentMs);
    this.#series = groupBy(
      this.all.toSorted((a, b) => startOf(a) - startOf(b)),
      seriesOf,
    );
  }

  /** Returns the statements of the step's transaction, or else only the step. */
  transactionOf(step: Step): readonly Step[] {
    return (step.transaction !== undefined && this.#transactions.get(step.transaction)) || [step];
  }

  /** Returns the statement that made a write permanent, which may be the write itself. */
  commitOf(write: Step): Step | undefined {
    const last = this.transactionOf(write).at(-1)!;
    const isUndone =
      write.transaction !== undefined && (this.#lastRollbacksMs.get(write.transaction) ?? -1) > write.atMs;
    const isEnd = write.transaction === undefined || last.ends === 'commit';
    return isEnd && !isUndone && hasEffect(write) && hasEffect(last) ? last : undefined;
  }

  before(step: Step): readonly Step[] {
    return this.steps.slice(0, this.steps.indexOf(step)).filter(({ kind }) => kind === 'statement');
  }

  after(step: Step): readonly Step[] {
    return this.steps.slice(this.steps.indexOf(step) + 1).filter(({ kind }) => kind === 'statement');
  }

  /** Returns the number of earlier statements that have the same site, and the same request or else node. */
  repeatOf(step: Step): number {
    return this.#series.get(seriesOf(step))?.indexOf(step) ?? -1;
  }

  /** Returns the statement that has the same place in this run as `step` has in `run`. */
  counterpartOf(step: Step, run: Statements): Step | undefined {
    return this.#identicalTo(step) ?? this.#series.get(seriesOf(step))?.[run.repeatOf(step)];
  }

  /** Whether both runs have sent the same statements before a time. */
  agreesWith(other: Statements, beforeMs: number): boolean {
    const sentIn = ({ all }: Statements): string =>
      all
        .filter((step) => startOf(step) < beforeMs)
        .map(({ node, text }) => `${node} ${text}`)
        .sort()
        .join('\n');
    return sentIn(this) === sentIn(other);
  }

  /** Returns this run with the callers that only another one knows, because it has the responses that a fault has lost here. */
  withCallersFrom(other: Statements): Statements {
    const completed = (step: Step): Step => {
      const { request, frames } = other.#identicalTo(step) ?? {};
      return request === undefined && frames === undefined
        ? step
        : { ...(request !== undefined && { request }), ...(frames && { frames }), ...step };
    };
    return new Statements(this.steps.map(completed));
  }

  /** Up to an intervention, two runs send the same statements at the same times. */
  #identicalTo(step: Step): Step | undefined {
    const isSame = ({ node, connection, text }: Step): boolean =>
      node === step.node && connection === step.connection && text === step.text;
    const [found, ambiguous] = this.#sentAt.get(step.sentMs ?? -1)?.filter(isSame) ?? [];
    return ambiguous === undefined ? found : undefined;
  }

  countOf(site: string | undefined): number {
    return this.all.filter((each) => each.site === site).length;
  }
}
