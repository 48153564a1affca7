/** A shared limit on work and time for the searches that gather evidence, so that they never hold up a verdict. */
import type { Problem } from '../models/automaton.ts';
import { allRules } from '../models/search-rules.ts';
import type { Search, SearchOptions, SearchResult } from './search.ts';

/** The budget of one query, in configurations. */
const queryBudget = 50_000;

export class BoundedSearch {
  private readonly search: Search;
  private readonly isOverdue: () => boolean;
  private allowance: number;

  /** `allowance` is the total number of configurations and events that all searches may process. */
  constructor(search: Search, allowance: number, isOverdue: () => boolean = () => false) {
    this.search = search;
    this.allowance = allowance;
    this.isOverdue = isOverdue;
  }

  /** The remaining allowance, or 0 after the deadline. */
  get remaining(): number {
    return this.isOverdue() ? 0 : this.allowance;
  }

  /** Runs a search of at most `budget` configurations. Returns undefined if the allowance is spent. */
  run(problem: Problem, options: Partial<SearchOptions> & { readonly budget: number }): SearchResult | undefined {
    const budget = Math.min(options.budget, this.remaining - problem.events.length);
    if (budget <= 0) return undefined;
    const result = this.search.run(problem, {
      rules: allRules,
      shouldContinue: () => !this.isOverdue(),
      ...options,
      budget,
    });
    this.allowance -= result.explored + problem.events.length;
    return result;
  }

  /** Runs one of many small searches. Returns `exhausted` if the allowance is spent. */
  query(problem: Problem, options: Partial<SearchOptions> = {}): SearchResult['outcome'] {
    return this.run(problem, { ...options, budget: queryBudget })?.outcome ?? 'exhausted';
  }
}
