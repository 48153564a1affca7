/**
 * Divides the cost of a search between its strategies by their weights, with start-time fair queuing (Goyal et al., SIGCOMM 1996). One
 * restart of a JVM can cost as much as ten plain runs, so strategies that only took turns would leave the cheap runs no time.
 */

import { groupBy } from '../../checkers/group-by.ts';
import { episodesOf } from '../../harness/schedule/episodes/episode-syntax.ts';
import type { Candidate, Entry } from '../corpus/entry.ts';
import type { JobReport } from '../runs/job.ts';
import { type CostModel, sizeOfEpisodes } from './cost-model.ts';
import type { Strategy, StrategySummary } from './strategy.ts';

/** A strategy may owe this many plain runs. Otherwise its first run could take all the time of a short search. */
const debtMax = 8;

/** Without a cost model, no run is trimmed, so the average one costs more than a plain run. */
const plainRunsPerUntrimmedRun = 2;

interface Account {
  readonly strategy: Strategy;
  /** The cost of its runs, divided by its weight. The lowest has the next turn. */
  virtualTime: number;
  /** A costly run for which it is saving up. */
  waiting?: Turn | undefined;
  readonly totals: { runs: number; newFeatures: number; aimedFaults: number };
}

/** A run that has been charged to its strategy. */
export interface Turn {
  readonly candidate: Candidate;
  readonly account: Account;
  /** Its estimated cost after the boot, in plain runs. */
  readonly estimate: number;
}

const aimedFaultsOf = ({ sites = [], callHits = [] }: JobReport): number =>
  sites.reduce((sum, { faults }) => sum + faults.length, callHits.length);

export class Scheduler {
  readonly #accounts: readonly Account[];
  readonly #costs: () => CostModel | undefined;
  /** The virtual time of the latest turn. */
  #now = 0;

  /**
   * @param strategies The first wins a tie. One of them must always have a run to offer.
   * @param costs Without a model, all runs without episodes count the same.
   */
  constructor(strategies: readonly Strategy[], costs: () => CostModel | undefined = () => undefined) {
    this.#costs = costs;
    this.#accounts = strategies.map((strategy) => ({
      strategy,
      virtualTime: strategy.delay ?? 0,
      totals: { runs: 0, newFeatures: 0, aimedFaults: 0 },
    }));
  }

  get summary(): readonly StrategySummary[] {
    return [...groupBy(this.#accounts, ({ strategy }) => strategy.name)].map(([strategy, accounts]) => {
      const sum = (field: keyof Account['totals']): number =>
        accounts.reduce((all, { totals }) => all + totals[field], 0);
      const { whyUnavailable } = accounts[0]!.strategy;
      const counts = { runs: sum('runs'), newFeatures: sum('newFeatures'), aimedFaults: sum('aimedFaults') };
      return { strategy, ...counts, ...(whyUnavailable && { whyUnavailable }) };
    });
  }

  /** Returns the next turn of the strategies that are not isolated. */
  next(): Turn {
    const accounts = this.#accounts.filter(({ strategy }) => !strategy.isIsolated);
    const idle = new Set(accounts.filter(({ strategy }) => strategy.whyUnavailable !== undefined));
    for (;;) {
      const active = accounts.filter((each) => !idle.has(each));
      const account = active.reduce((first, each) => (each.virtualTime < first.virtualTime ? each : first));
      const startsAt = account.virtualTime;
      const turn = this.#takeFrom(account);
      if (turn === undefined) {
        if (account.waiting === undefined) idle.add(account);
        continue;
      }
      this.#now = Math.max(this.#now, startsAt);
      // A strategy saves nothing while it has no run.
      for (const each of idle) each.virtualTime = Math.max(each.virtualTime, this.#now);
      return turn;
    }
  }

  /** Returns the turns with which the isolated strategies catch up with the others. */
  dueIsolatedTurns(): readonly Turn[] {
    const turns: Turn[] = [];
    for (const account of this.#accounts.filter(({ strategy }) => strategy.isIsolated)) {
      while (account.virtualTime < this.#now) {
        const turn = account.strategy.whyUnavailable === undefined ? this.#takeFrom(account) : undefined;
        if (turn !== undefined) turns.push(turn);
        else if (account.waiting === undefined || account.strategy.whyUnavailable) account.virtualTime = this.#now;
      }
    }
    return turns;
  }

  /** Gives a strategy a run out of turn, free of charge. */
  grant(strategy: Strategy, candidate: Candidate): Turn {
    return { candidate, account: this.#accounts.find((each) => each.strategy === strategy)!, estimate: 1 };
  }

  /** Replaces the estimate with the counted cost, and lets the strategies continue from the run. */
  record({ candidate, account, estimate }: Turn, entry: Entry): void {
    const { report, newFeatures } = entry;
    const costs = this.#costs();
    if (costs !== undefined && report.cost !== undefined)
      this.#charge(account, 1 + costs.countedExtraCostOf(report.cost) / costs.plainCost - estimate);
    account.totals.runs += report.runs;
    account.totals.newFeatures += newFeatures.size;
    account.totals.aimedFaults += aimedFaultsOf(report);
    const { onResult, sharesDiscoveries = onResult === undefined && !account.strategy.isIsolated } = candidate;
    onResult?.(entry);
    if (sharesDiscoveries && newFeatures.size > 0)
      for (const { strategy } of this.#accounts) strategy.onNovelRun?.(entry);
  }

  /** Returns undefined if the strategy has no run, or must first save up for it. */
  #takeFrom(account: Account): Turn | undefined {
    const { waiting, strategy } = account;
    if (waiting !== undefined) {
      account.waiting = undefined;
      this.#charge(account, debtMax);
      return waiting;
    }
    const candidate = strategy.propose();
    if (candidate === undefined) return undefined;
    const { boot, estimate } = this.#costOf(candidate);
    const [turn, cost] = [{ candidate, account, estimate }, boot + estimate];
    if (cost > debtMax) account.waiting = turn;
    this.#charge(account, cost > debtMax ? cost - debtMax : cost);
    return cost > debtMax ? undefined : turn;
  }

  #costOf({ spec }: Candidate): { readonly boot: number; readonly estimate: number } {
    const size = Math.max(1, sizeOfEpisodes(episodesOf(spec)));
    const costs = this.#costs();
    if (costs === undefined) return { boot: 0, estimate: Math.max(1, size / plainRunsPerUntrimmedRun) };
    const boot = costs.ownBootCostOf(spec) / costs.plainCost;
    return { boot, estimate: Math.max(size, 1 + costs.extraCostOf(spec) / costs.plainCost - boot) };
  }

  #charge(account: Account, cost: number): void {
    account.virtualTime += cost / account.strategy.weight;
  }
}
