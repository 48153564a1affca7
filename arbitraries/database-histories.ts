/** Generates histories of a small simulated database at a given isolation level. */
import fc from 'fast-check';
import type { History } from '../history/history.ts';
import { unbiasedArray } from './lists.ts';
import { Database, type Isolation } from './simulated-database.ts';
import {
  chance,
  chronologically,
  delay,
  type Ending,
  endings,
  historyOf,
  intervalsOf,
  type OpInterval,
  type PlanStep,
} from './timeline.ts';
import {
  assignKeysAndValues,
  type MicroOpShape,
  microOpsOf,
  type Transaction,
  type TransactionShape,
  transactionsMaxDefault,
} from './transactions.ts';

/** The ordering guarantee that a level adds to its isolation: none, per-process order, or real-time order. */
type OrderGuarantee = 'none' | 'process' | 'realtime';

const levels = {
  'read-uncommitted': ['dirty', 'none'],
  'strong-session-read-uncommitted': ['dirty', 'process'],
  'strong-read-uncommitted': ['dirty', 'realtime'],
  'read-committed': ['committed', 'none'],
  'strong-session-read-committed': ['committed', 'process'],
  'strong-read-committed': ['committed', 'realtime'],
  'snapshot-isolation': ['snapshot', 'none'],
  'strong-session-snapshot-isolation': ['snapshot', 'process'],
  'strong-snapshot-isolation': ['snapshot', 'realtime'],
  // Repeatable read differs from serializable only for predicate reads, which are not generated.
  'repeatable-read': ['serial', 'none'],
  serializable: ['serial', 'none'],
  'strong-session-serializable': ['serial', 'process'],
  'strict-serializable': ['serial', 'realtime'],
} as const satisfies Readonly<Record<string, readonly [Isolation, OrderGuarantee]>>;

/** An isolation level of the simulated database, named after the consistency model that it satisfies. */
export type IsolationLevel = keyof typeof levels;

/** All isolation levels that `databaseHistories` accepts. */
export const isolationLevels = Object.keys(levels) as readonly IsolationLevel[];

type OutOfTime = 'all' | 'stale-reads' | 'none';

/** Options for `databaseHistories`. */
export interface DatabaseOptions extends TransactionShape {
  /** The isolation level that the database implements. */
  readonly level: IsolationLevel;
  /** The number of concurrent clients. Defaults to 4. */
  readonly clients?: number;
  /** The percentage of transactions that abort spontaneously, without a conflict. Defaults to 10. */
  readonly abortPercent?: number;
  /**
   * The percentage of transactions that get no response. A quarter of those also have no completion in the history.
   * Defaults to 10.
   */
  readonly crashPercent?: number;
  /**
   * Which transactions may take effect before their invocation or after their completion, if the level allows it.
   * Defaults to `all`, which makes each level as weak as its definition permits.
   *
   * - `all`: any transaction.
   * - `stale-reads`: read-only transactions may take effect early, so they see an old but consistent snapshot. Below
   *   snapshot isolation, reads may also see old committed states of individual keys.
   * - `none`: no transaction.
   */
  readonly outOfTime?: OutOfTime;
}

interface Plan {
  readonly client: number;
  readonly wait: number;
  readonly microOps: readonly (MicroOpShape & { readonly delay: number; readonly staleness: number })[];
  readonly commitDelay: number;
  readonly responseDelay: number;
  readonly aborts: boolean;
  readonly ending: Ending;
  /** Ticks that the client waits before it times out, if it gets no response. */
  readonly timeout: number;
  /** Extra ticks before the transaction takes effect, if it gets no response. */
  readonly lateTicks: number;
  /** Offset of the transaction's effect from real time, in ticks. Negative means early. */
  readonly shift: number;
}

const delayMax = 3;
const waitMax = 4;
const timeoutMax = 8;
const lateTicksMax = 40;
const shiftMax = 30;
const stalenessMax = 3;

/**
 * Generates histories of a small database at the given isolation level, as its clients observe them. Each entry is an
 * invocation (`f` is `txn`) or a completion: `ok`, `fail` (aborted), or `info` (the transaction may take effect at any
 * later time, or never).
 *
 * Each level exhibits every anomaly that it allows and no others, so a checker that rejects a history at that level, or
 * at a weaker one, has a bug.
 *
 * Shrinks toward a few short, sequential transactions, and drops aborts, crashes, and stale reads that are irrelevant
 * to the failure. The remaining transactions are renumbered, so a shrunk history is still valid at its level. The cost
 * of generating a history is proportional to the total length of its reads.
 */
export function databaseHistories(options: DatabaseOptions): fc.Arbitrary<History> {
  const clients = options.clients ?? 4;
  const { transactionsMax = transactionsMaxDefault } = options;
  return unbiasedArray(planArbitrary(options, clients), transactionsMax).map((allPlans) =>
    execute(allPlans, options, clients),
  );
}

function planArbitrary(options: DatabaseOptions, clients: number): fc.Arbitrary<Plan> {
  const { abortPercent = 10, crashPercent = 10 } = options;
  const microOpTiming = fc.record({ delay: delay(delayMax), staleness: delay(stalenessMax) });
  return fc
    .record({
      client: fc.nat({ max: clients - 1 }),
      wait: delay(waitMax),
      microOps: microOpsOf(options),
      timings: fc.array(microOpTiming, { minLength: 1, maxLength: 4, size: 'max' }),
      commitDelay: delay(delayMax),
      responseDelay: delay(delayMax),
      aborts: chance(abortPercent),
      ending: endings(crashPercent),
      timeout: fc.nat({ max: timeoutMax }),
      lateTicks: delay(lateTicksMax),
      shift: fc.tuple(delay(shiftMax), fc.boolean()).map(([ticks, isLater]) => (isLater ? ticks : -ticks)),
    })
    .map(({ microOps, timings, ...plan }) => ({
      ...plan,
      microOps: microOps.map((microOp, i) => ({ ...microOp, ...timings[i % timings.length]! })),
    }));
}

function execute(allPlans: readonly Plan[], options: DatabaseOptions, clients: number): History {
  const [isolation, orderGuarantee] = levels[options.level];
  const outOfTime = options.outOfTime ?? 'all';
  const requests = assignKeysAndValues(
    allPlans.map(({ microOps }) => microOps),
    options,
  );
  const timings = allPlans.map((plan) => ({ ...plan, duration: durationOf(plan) }));
  const intervals = intervalsOf(timings, clients);
  const database = new Database(isolation, options.workload, requests);
  const outcomes: (Transaction | undefined)[] = [];
  for (const { plan, part } of chronologically(scheduleSteps(allPlans, intervals, orderGuarantee, outOfTime))) {
    const { microOps, aborts } = allPlans[plan]!;
    const microOp = microOps[part - 1];
    if (part === 0) database.begin(plan);
    else if (microOp === undefined) outcomes[plan] = database.end(plan, !aborts);
    else database.perform(plan, part - 1, outOfTime === 'none' ? 0 : microOp.staleness);
  }
  return historyOf(
    timings,
    intervals,
    requests.map((transaction, plan) => {
      const outcome = outcomes[plan];
      const completion =
        outcome === undefined
          ? ({ type: 'fail', value: transaction } as const)
          : ({ type: 'ok', value: outcome } as const);
      return { f: 'txn', input: transaction, completion };
    }),
  );
}

const executionTicks = ({ microOps, commitDelay }: Plan): number =>
  microOps.reduce((sum, microOp) => sum + microOp.delay, commitDelay);

const durationOf = (plan: Plan): number =>
  plan.ending === 'answer' ? executionTicks(plan) + plan.responseDelay : plan.timeout;

/**
 * Schedules the database's work. Part 0 of a plan begins the transaction and the last part ends it. An unshifted
 * transaction runs between its invocation and its completion, which preserves real-time order and therefore process
 * order.
 */
function scheduleSteps(
  allPlans: readonly Plan[],
  intervals: readonly OpInterval[],
  orderGuarantee: OrderGuarantee,
  outOfTime: OutOfTime,
): PlanStep[] {
  const sessionEnd = new Map<number, number>();
  return allPlans.flatMap((plan, planIndex) => {
    const { process, invoked } = intervals[planIndex]!;
    const lateTicks = plan.ending === 'answer' ? 0 : plan.lateTicks;
    const shift = orderGuarantee === 'realtime' ? 0 : shiftOf(plan, outOfTime);
    const earliest =
      orderGuarantee === 'process' ? (sessionEnd.get(process) ?? Number.NEGATIVE_INFINITY) : Number.NEGATIVE_INFINITY;
    let tick = Math.max(invoked + lateTicks + shift, earliest);
    const steps = [{ tick, plan: planIndex, part: 0 }];
    for (const microOp of plan.microOps) {
      tick += microOp.delay;
      steps.push({ tick, plan: planIndex, part: steps.length });
    }
    tick += plan.commitDelay;
    sessionEnd.set(process, tick);
    return [...steps, { tick, plan: planIndex, part: steps.length }];
  });
}

function shiftOf({ shift, microOps }: Plan, outOfTime: OutOfTime): number {
  if (outOfTime === 'all') return shift;
  const onlyReads = microOps.every(({ writes }) => !writes);
  return outOfTime === 'stale-reads' && onlyReads ? -Math.abs(shift) : 0;
}
