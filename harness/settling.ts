/**
 * Waiting for a system to converge after the heal. Final reads that come before show a state that is about to be thrown
 * away: a primary that was cut off still serves until it is told that it is none.
 */
import type { Op, Process } from '../history/op.ts';
import { type Value, valueKey } from '../history/value.ts';
import { once, phase, sequence, synchronize } from './generators/combinators.ts';
import type { Context, Emission, Generator } from './generators/generator.ts';
import { rewrap } from './generators/ops.ts';

/** What the value of a `settle` says: the op is done when the system has converged, or fails after this time. */
export interface Settle {
  readonly f: 'settle';
  readonly withinMs: number;
}

/**
 * Asks the runtime to wait where the nodes are seen to have not converged yet. Else it leaves no line in the history.
 */
export function untilConverged(withinMs: number): Generator {
  const value: Settle = { f: 'settle', withinMs };
  const waiting = once({ process: 'nemesis', f: 'settle', value: { ...value } });
  return {
    op: (context) => (context.view.hasConverged?.() === false ? waiting.op(context) : null),
    update() {
      return this;
    },
  };
}

/** The phase that says that reads still differed when the time was over. */
export const notConverged = 'not-converged';

/**
 * All of the reads again and again, until two rounds show the same, and no two nodes show different things. The last
 * round is checked. Rounds are `pauseMs` apart, because a partitioned primary may serve for many seconds before it learns
 * that it was replaced.
 */
export function untilRoundsAgree(reads: Generator, withinMs: number, pauseMs = withinMs / 2): Generator {
  return new Rounds({
    reads,
    current: reads,
    withinNs: withinMs * 1e6,
    pauseMs,
    endNs: undefined,
    events: null,
    before: undefined,
  });
}

/** Invocations and answers, the latest first. */
type Events = { readonly event: Op; readonly earlier: Events } | null;

interface State {
  /** A round as it begins. */
  readonly reads: Generator;
  /** What is left of this one. */
  readonly current: Generator;
  readonly withinNs: number;
  readonly pauseMs: number;
  readonly endNs: number | undefined;
  readonly events: Events;
  /** What the round before showed; undefined where nodes differed, and at first. */
  readonly before: string | undefined;
}

class Rounds implements Generator {
  readonly #state: State;

  constructor(state: State) {
    this.#state = state;
  }

  op(context: Context): Emission {
    const { current, reads, withinNs, pauseMs, endNs = context.time + withinNs, events, before } = this.#state;
    const emission = current.op(context);
    if (emission !== null) return rewrap(emission, (rest) => this.#with({ current: rest, endNs }));
    if (context.freeCount < context.threads.length) return ['pending', this];
    const shown = shownIn(events);
    if (shown !== undefined && shown === before) return null;
    if (context.time >= endNs) return phase(notConverged).op(context);
    const pause = once({ type: 'sleep', process: 'nemesis', f: 'sleep', value: pauseMs });
    const next = sequence(pause, synchronize(reads));
    return this.#with({ current: next, endNs, events: null, before: shown }).op(context);
  }

  update(context: Context, event: Op): Generator {
    const current = this.#state.current.update(context, event);
    if (event.process === 'nemesis') return this.#with({ current });
    return this.#with({ current, events: { event, earlier: this.#state.events } });
  }

  #with(changes: Partial<State>): Rounds {
    return new Rounds({ ...this.#state, ...changes });
  }
}

/** What a round showed, as text; undefined where one question had two answers. */
function shownIn(events: Events): string | undefined {
  const answers = new Map<Process, Op>();
  const shown = new Map<string, string>();
  for (let at = events; at !== null; at = at.earlier) {
    const { event } = at;
    if (event.type !== 'invoke') {
      answers.set(event.process, event);
      continue;
    }
    const answer = answers.get(event.process);
    answers.delete(event.process);
    if (answer?.type !== 'ok') continue;
    const question = `${event.f} ${valueKey(event.key ?? null)} ${inAnyOrder(event.value)}`;
    const text = inAnyOrder(answer.value);
    if ((shown.get(question) ?? text) !== text) return undefined;
    shown.set(question, text);
  }
  return [...shown]
    .map(([question, text]) => `${question}: ${text}`)
    .sort()
    .join('\n');
}

/** The elements of a set, and the reads of a transaction, may come in any order. */
const inAnyOrder = (value: Value): string =>
  Array.isArray(value)
    ? value
        .map((part: Value) => valueKey(part))
        .sort()
        .join(' ')
    : valueKey(value);
