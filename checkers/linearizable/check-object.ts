/** Checks one object, with the model's polynomial algorithm if it applies and by search otherwise. */
import type { Calls } from '../models/calls.ts';
import type { Decision, Linearizer, Model } from '../models/model.ts';
import { allRules } from '../models/search-rules.ts';
import { decide } from './decide.ts';
import { type ExhaustedResource, Search } from './search.ts';

export interface ObjectResult {
  readonly outcome: 'linearizable' | 'impossible' | 'undecided';
  /** The number of configurations explored. */
  readonly explored: number;
  /** If impossible: the call at whose return no configuration survived, when known. */
  readonly call?: number;
  /** If impossible and decided without a search: calls that are not linearizable on their own. */
  readonly core?: readonly number[];
  /**
   * If undecided: a description of the limit that was reached. When known, `stoppedAt` is the call at which the search
   * stopped, `pending` is the number of calls pending then, and `crashed` lists the crashed calls that still mattered.
   */
  readonly limit?: string;
  readonly stoppedAt?: number;
  readonly pending?: number;
  readonly crashed?: readonly number[];
  /** If linearizable: computes a linearization, omitting unconstrained calls. This can cost as much as the check. */
  readonly order?: (search: Search) => ArrayLike<number> | undefined;
}

/**
 * Checks the calls using the model's `decision` if there is one, and by search otherwise. `shouldContinue` is called periodically
 * with the number of events processed, and can return false to stop the search.
 */
export function checkObject(
  search: Search,
  model: Model,
  calls: Calls,
  budget: number,
  shouldContinue?: (eventsDone: number) => boolean,
  decision: Decision | undefined = model.decide?.(calls),
): ObjectResult {
  if (decision?.linearizable === false) {
    const { core, call } = decision;
    return { outcome: 'impossible', explored: 0, core, ...(call === undefined ? {} : { call }) };
  }
  if (decision?.linearizable === true) {
    return {
      outcome: 'linearizable',
      explored: 0,
      order: (nextSearch) => decision.order?.() ?? checkBySearch(nextSearch, model, calls, budget).order?.(nextSearch),
    };
  }
  return checkBySearch(search, model, calls, budget, shouldContinue);
}

/** Returns a function that checks objects with shared buffers, and yields undefined unless they are linearizable. */
export function linearizer(): Linearizer {
  const search = new Search();
  return (model, calls, budget, shouldContinue) => {
    const { outcome, order } = checkObject(search, model, calls, budget, shouldContinue);
    return outcome === 'linearizable' ? { order: () => order?.(search) } : undefined;
  };
}

/** Checks the calls by search, without consulting the model's `decide`. */
export function checkBySearch(
  search: Search,
  model: Model,
  calls: Calls,
  budget: number,
  shouldContinue?: (eventsDone: number) => boolean,
): ObjectResult {
  const problem = model.compile(calls);
  const { outcome, explored, call, pending, crashed, exhausted, searchOptions } = decide(
    search,
    problem,
    budget,
    allRules,
    shouldContinue,
  );
  if (outcome === 'impossible') return { outcome, explored, call };
  if (outcome === 'exhausted')
    return {
      outcome: 'undecided',
      explored,
      limit: describeLimit(exhausted, budget),
      stoppedAt: call,
      pending,
      crashed,
    };
  const options = { budget, rules: allRules, ...searchOptions, trace: true };
  return { outcome, explored, order: (nextSearch) => nextSearch.run(problem, options).configurations(1)[0]?.order };
}

function describeLimit(exhausted: ExhaustedResource | undefined, budget: number): string {
  if (exhausted === 'time') return 'there was no time left';
  if (exhausted === 'memory') return 'the search reached its memory limit';
  return `the budget of ${budget} configurations is exhausted`;
}
