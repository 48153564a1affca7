/** Decides one object by bracketing the answer between two approximate searches of increasing width. */
import { type Problem, UNCONSTRAINED } from '../models/automaton.ts';
import type { Rules } from '../models/search-rules.ts';
import type { Search, SearchOptions, SearchResult } from './search.ts';

/** An object with at most `smallMax` events first gets an exact search within `smallBudget`, which usually suffices. */
const smallMax = 400;
const smallBudget = 2_000;

/** The initial beam width, and its growth factor per attempt. */
const firstWidth = 4;
const widening = 8;

/** The exact search's budget in each attempt, per unit of width. */
const exactPerWidth = 4_000;

/** The joining search's budget in the first attempt. It needs a limit because little joins if there are many states. */
const joinedBudgetBase = 250_000;
const joinedPerEvent = 64;

export interface Decided extends SearchResult {
  /** The options of the deciding search. Rerunning it with `trace` reproduces the result. */
  readonly by: Partial<SearchOptions>;
}

/**
 * Decides whether the calls are linearizable, exploring at most `budget` configurations across all searches.
 *
 * The number of configurations can be exponential, so two approximations run at increasing widths:
 * - A beam search keeps only the best configurations. If it reaches the end, the calls are linearizable.
 * - A joining search merges excess configurations into more permissive ones and lets crashed ops repeat. If it fails,
 *   the calls are not linearizable.
 *
 * An exact search with a small budget runs first if there are few calls, and before each attempt if any op crashed.
 */
export function decide(
  search: Search,
  problem: Problem,
  budget: number,
  rules: Rules,
  shouldContinue?: SearchOptions['goOn'],
): Decided {
  const options = { rules, ...(shouldContinue === undefined ? {} : { goOn: shouldContinue }) };
  if (!rules.bracket) return { ...search.run(problem, { ...options, budget }), by: {} };
  const crashed = hasCrashed(problem);
  let left = budget;
  let explored = 0;
  let joins = true;
  const attempt = (more: Partial<SearchOptions>): Decided => {
    const result = search.run(problem, { ...options, budget: left, ...more });
    left -= result.explored;
    explored += result.explored;
    return { ...result, explored, by: more };
  };
  if (problem.events.length <= smallMax) {
    const small = attempt({ budget: Math.min(left, smallBudget) });
    if (small.outcome !== 'exhausted' || isOutOfResources(small, left)) return small;
  }
  if (crashed && problem.hasManyStates) {
    // An op that timed out usually takes effect soon or never, and this keeps the cost of each event constant.
    const recent = attempt({ budget: left / 2, width: firstWidth, excess: 'dropped', retries: 6, prefersRecent: true });
    if (recent.outcome === 'linearizable' || isOutOfResources(recent, left)) return recent;
  }
  const first = attempt({ width: firstWidth, excess: 'dropped', retries: 3 });
  if (first.outcome !== 'impossible' || !first.narrowed) return first;
  for (let width = firstWidth; ; width *= widening) {
    if (crashed) {
      const whole = attempt({ budget: Math.min(left, width * exactPerWidth) });
      if (whole.outcome !== 'exhausted' || isOutOfResources(whole, left)) return whole;
    }
    if (joins) {
      const share = (joinedBudgetBase + problem.events.length * joinedPerEvent) * (width / firstWidth);
      const joined = attempt({ budget: Math.min(left, share), width, excess: 'joined', crashedRepeat: true });
      if (joined.outcome === 'impossible') return joined;
      if (isOutOfResources(joined, left)) return joined;
      if (joined.outcome === 'linearizable') joins = joined.narrowed;
    }
    const kept = attempt({ width: width * widening, excess: 'dropped', retries: 5 });
    if (kept.outcome !== 'impossible' || !kept.narrowed) return kept;
  }
}

/** Whether the budget or the time has run out. */
const isOutOfResources = ({ lacking }: SearchResult, left: number): boolean => left <= 0 || lacking === 'time';

function hasCrashed({ op, events }: Problem): boolean {
  const returned = new Uint8Array(op.length);
  for (const event of events) if ((event & 1) === 1) returned[event >>> 1] = 1;
  return op.some((number, call) => number !== UNCONSTRAINED && returned[call] === 0);
}
