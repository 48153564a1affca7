/**
 * Waits for a system to converge after the heal. Earlier final reads could see state that is about to be discarded,
 * because a partitioned primary keeps serving until it learns that it was replaced.
 */
import { type Checker, checkSafely } from '../../checkers/checker.ts';
import { addTo } from '../../checkers/group-by.ts';
import { History } from '../../history/history.ts';
import type { Op, Process } from '../../history/op.ts';
import { type Value, valueKey } from '../../history/value.ts';
import * as gen from '../generators/combinators.ts';
import type { Context, Generator } from '../generators/generator.ts';

/** The value of a `settle` op. The op completes when the system has converged, or fails after `withinMs`. */
export interface Settle {
  readonly f: 'settle';
  readonly withinMs: number;
  /** The number of the episode that it ends, from 1. Such an op never fails. */
  readonly episode?: number;
  /** Present in the completion of an episode's check, if the target can report that it has settled. */
  readonly outcome?: 'settled' | 'unsettled' | 'diverged';
}

/** Asks the runtime to wait for convergence. Emits no op unless the nodes are known to diverge. */
export function untilConverged(withinMs: number): Generator {
  const value: Settle = { f: 'settle', withinMs };
  const settleOp = gen.once({ process: 'nemesis', f: 'settle', value: { ...value } });
  return gen.ignoringEvents((context) => (context.view.hasConverged?.() === false ? settleOp.op(context) : null));
}

/** The phase that is recorded if the final reads still disagree at the deadline. */
export const notConverged = 'not-converged';

/**
 * Adds early rounds to the first pause. Two stale rounds may then agree, so they can end a run only as valid. Otherwise the regular
 * rounds decide, at their usual times.
 */
export interface Haste {
  /** The next pause. It doubles after each round. */
  readonly pauseMs: number;
  /** If one of them does not accept the history after two rounds have agreed, there are no further early rounds. */
  readonly checkers: readonly Checker[];
}

/** Generators are immutable, so the events of a run are keyed by its cluster. */
const pastEvents = new WeakMap<object, Op[]>();

/** Keeps the events of the whole run, which rounds with `Haste` need. */
export const keepingEvents = (generator: Generator): Generator => ({
  quietUntil: generator.quietUntil,
  op(context) {
    const emission = generator.op(context);
    return emission && gen.rewrap(emission, keepingEvents);
  },
  update(context, event) {
    addTo(pastEvents, context.view, event);
    return keepingEvents(generator.update(context, event));
  },
});

function isValidSoFar({ view }: Context, { checkers }: Haste): boolean {
  const history = History.from(pastEvents.get(view)!);
  return checkers.every((checker) => checkSafely(checker, history).valid === true);
}

/**
 * Repeats the reads until all nodes agree and two consecutive rounds match. The last round is the one that is checked.
 * Rounds are `pauseMs` apart, because a partitioned primary may serve for many seconds before it learns that it was
 * replaced.
 */
export function untilRoundsAgree(reads: Generator, withinMs: number, pauseMs = withinMs / 2, haste?: Haste): Generator {
  const after = (ms: number): Generator =>
    gen.sequence(gen.once({ type: 'sleep', process: 'nemesis', f: 'sleep', value: ms }), gen.synchronize(reads));

  const regular = (waitMs: number, before: Round, endNs: number): Generator =>
    afterRound(after(waitMs), (round, { time }) => {
      if (agree(round, before)) return gen.nothing;
      // The checkers compare the last two rounds, so those must be a whole pause apart.
      if (time < endNs || waitMs !== pauseMs) return regular(pauseMs, round, endNs);
      return agreeWhereAnswered(round, before) ? gen.nothing : gen.phase(notConverged);
    });

  const early = (current: Haste, first: Round, before: Round, endNs: number): Generator => {
    const leftMsAfter = ({ endedNs }: Round): number =>
      Math.max(0, pauseMs - Math.floor((endedNs - first.endedNs) / 1e6));
    if (current.pauseMs >= leftMsAfter(before)) return regular(leftMsAfter(before), first, endNs);
    return afterRound(after(current.pauseMs), (round, context) => {
      if (!round.isAnswered || !agree(round, before))
        return early({ ...current, pauseMs: 2 * current.pauseMs }, first, round, endNs);
      return isValidSoFar(context, current) ? gen.nothing : regular(leftMsAfter(round), first, endNs);
    });
  };

  return gen.deferred(({ time }) => {
    const endNs = time + withinMs * 1e6;
    return afterRound(reads, (first) => {
      if (haste !== undefined) return early(haste, first, first, endNs);
      return first.endedNs >= endNs ? gen.phase(notConverged) : regular(pauseMs, first, endNs);
    });
  });
}

/** The limits of a wait for work that the system does in the background, in milliseconds. */
export interface BacklogLimits {
  /** How long an empty backlog is watched, because work may be repeated late. */
  readonly quietMs: number;
  /** How long a backlog may go without shrinking before its work counts as lost. */
  readonly stallMs: number;
  readonly withinMs: number;
}

/** Repeats the reads as long as the backlog shrinks. Records `notConverged` if one remains at the time limit. */
export function whileBacklogShrinks(
  reads: Generator,
  backlog: (context: Context) => number,
  { quietMs, stallMs, withinMs }: BacklogLimits,
): Generator {
  const round = (lowest: number, lowestSinceMs: number, endMs: number): Generator => {
    const next = (context: Context): Generator => {
      const [count, nowMs] = [backlog(context), context.time / 1e6];
      const sinceMs = count < lowest ? nowMs : lowestSinceMs;
      if (nowMs - sinceMs >= (count === 0 ? quietMs : stallMs)) return gen.nothing;
      if (nowMs >= endMs) return count === 0 ? gen.nothing : gen.phase(notConverged);
      return gen.phases(gen.nemesis(gen.sleep(quietMs / 2)), round(Math.min(count, lowest), sinceMs, endMs));
    };
    return gen.phases(reads, gen.deferred(next));
  };
  return gen.deferred(({ time }) => round(Number.POSITIVE_INFINITY, 0, time / 1e6 + withinMs));
}

/** A linked list of invocations and completions, newest first. */
type Events = { readonly event: Op; readonly earlier: Events } | null;

interface Round {
  /** The result of each request that was answered. Undefined if the nodes disagreed. */
  readonly results: ReadonlyMap<string, string> | undefined;
  /** Whether each object that was read has had a successful read. */
  readonly isAnswered: boolean;
  readonly endedNs: number;
}

const agree = ({ results }: Round, other: Round): boolean =>
  results !== undefined &&
  results.size === other.results?.size &&
  [...results].every(([request, text]) => other.results?.get(request) === text);

/** Whether two rounds differ only in which of their reads have failed, and have a result in common. */
function agreeWhereAnswered({ results }: Round, other: Round): boolean {
  const common = [...(results ?? [])].filter(([request]) => other.results?.has(request));
  return common.length > 0 && common.every(([request, text]) => other.results?.get(request) === text);
}

/** Runs a round of reads, and then the generator that `next` builds from its result. */
const afterRound = (
  current: Generator,
  next: (round: Round, context: Context) => Generator,
  events: Events = null,
): Generator => ({
  op(context) {
    const emission = current.op(context);
    if (emission !== null) return gen.rewrap(emission, (rest) => afterRound(rest, next, events));
    if (context.freeCount < context.threads.length) return ['pending', this];
    const round = { results: serializeRound(events), isAnswered: isAnswered(events), endedNs: context.time };
    return next(round, context).op(context);
  },
  update: (context, event) =>
    afterRound(current.update(context, event), next, event.process === 'nemesis' ? events : { event, earlier: events }),
});

function isAnswered(events: Events): boolean {
  const [requested, answered] = [new Set<string>(), new Set<string>()];
  for (let link = events; link !== null; link = link.earlier) {
    const { type, key = null } = link.event;
    (type === 'ok' ? answered : requested).add(valueKey(key));
  }
  return [...requested].every((key) => answered.has(key));
}

/** Serializes each result in a round of final reads. Returns undefined if two identical reads disagree. */
function serializeRound(events: Events): Round['results'] {
  const completions = new Map<Process, Op>();
  const serialized = new Map<string, string>();
  for (let link = events; link !== null; link = link.earlier) {
    const { event } = link;
    if (event.type !== 'invoke') {
      completions.set(event.process, event);
      continue;
    }
    const completion = completions.get(event.process);
    completions.delete(event.process);
    if (completion?.type !== 'ok') continue;
    const request = `${event.f} ${valueKey(event.key ?? null)} ${unorderedKey(event.value)}`;
    const text = unorderedKey(completion.value);
    if ((serialized.get(request) ?? text) !== text) return undefined;
    serialized.set(request, text);
  }
  return serialized;
}

/** Serializes a value without regard to order, because set elements and a transaction's reads are unordered. */
const unorderedKey = (value: Value): string =>
  Array.isArray(value)
    ? value
        .map((part: Value) => valueKey(part))
        .sort()
        .join(' ')
    : valueKey(value);
