/** Decides one object by bracketing the answer between two approximate searches of increasing width. */
import { type Problem, UNCONSTRAINED } from '../models/automaton.ts';
import type { Rules } from '../models/search-rules.ts';
import type { Search, SearchOptions, SearchResult } from './search.ts';

/** An object with at most `smallEventsMax` events first gets an exact search within `smallBudget`, which usually suffices. */
const smallEventsMax = 400;
const smallBudget = 2_000;

/** The initial beam width, and its growth factor per attempt. */
const firstWidth = 4;
const widthFactor = 8;

/** The exact search's budget in each attempt, per unit of width. */
const exactPerWidth = 4_000;

/** The joining search's budget in the first attempt. It needs a limit because little joins if there are many states. */
const joinedBudgetBase = 250_000;
const joinedPerEvent = 64;

export interface DecidingResult extends SearchResult {
  /** The options of the deciding search. Rerunning it with `trace` reproduces the result. */
  readonly searchOptions: Partial<SearchOptions>;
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
  shouldContinue?: SearchOptions['shouldContinue'],
): DecidingResult {
  const options = { rules, ...(shouldContinue === undefined ? {} : { shouldContinue }) };
  if (!rules.bracket) return { ...search.run(problem, { ...options, budget }), searchOptions: {} };
  const anyCrashed = hasCrashed(problem);
  let remaining = budget;
  let explored = 0;
  let mayJoin = true;
  const attempt = (overrides: Partial<SearchOptions>): DecidingResult => {
    const result = search.run(problem, { ...options, budget: remaining, ...overrides });
    remaining -= result.explored;
    explored += result.explored;
    return { ...result, explored, searchOptions: overrides };
  };
  if (problem.events.length <= smallEventsMax) {
    const quick = attempt({ budget: Math.min(remaining, smallBudget) });
    if (quick.outcome !== 'exhausted' || isOutOfResources(quick, remaining)) return quick;
  }
  if (anyCrashed && problem.hasManyStates) {
    // An op that timed out usually takes effect soon or never, and this keeps the cost of each event constant.
    const recent = attempt({
      budget: remaining / 2,
      width: firstWidth,
      excess: 'dropped',
      retries: 6,
      prefersRecent: true,
    });
    if (recent.outcome === 'linearizable' || isOutOfResources(recent, remaining)) return recent;
  }
  const first = attempt({ width: firstWidth, excess: 'dropped', retries: 3 });
  if (first.outcome !== 'impossible' || !first.narrowed) return first;
  for (let width = firstWidth; ; width *= widthFactor) {
    if (anyCrashed) {
      const exact = attempt({ budget: Math.min(remaining, width * exactPerWidth) });
      if (exact.outcome !== 'exhausted' || isOutOfResources(exact, remaining)) return exact;
    }
    if (mayJoin) {
      const joinedBudget = (joinedBudgetBase + problem.events.length * joinedPerEvent) * (width / firstWidth);
      const joined = attempt({
        budget: Math.min(remaining, joinedBudget),
        width,
        excess: 'joined',
        crashedRepeat: true,
      });
      if (joined.outcome === 'impossible') return joined;
      if (isOutOfResources(joined, remaining)) return joined;
      if (joined.outcome === 'linearizable') mayJoin = joined.narrowed;
    }
    const beam = attempt({ width: width * widthFactor, excess: 'dropped', retries: 5 });
    if (beam.outcome !== 'impossible' || !beam.narrowed) return beam;
  }
}

/** Whether the budget or the time has run out. */
const isOutOfResources = ({ exhausted }: SearchResult, remaining: number): boolean =>
  remaining <= 0 || exhausted === 'time';

function hasCrashed({ op, events }: Problem): boolean {
  const returned = new Uint8Array(op.length);
  for (const event of events) if ((event & 1) === 1) returned[event >>> 1] = 1;
  return op.some((opId, call) => opId !== UNCONSTRAINED && returned[call] === 0);
}
