/** The search for races: it records the tests, and then tries the likeliest orders of all pairs before the others. */

import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import { isEveryRow, placesOfRows } from '../../checkers/serial/background-rows.ts';
import { Gaps, type RaceGap, warningsOf } from '../../harness/races/gaps.ts';
import { describePair } from '../../harness/races/names.ts';
import { describeSource } from '../../harness/races/request-source.ts';
import type {
  RaceCounts,
  RaceFinding,
  RacePair,
  RaceSearchResults,
  RaceSettings,
} from '../../harness/races/results.ts';
import { namesRequests } from '../../harness/races/verdict.ts';
import { capitalize, displayList, plural } from '../../history/display.ts';
import { Findings } from './findings.ts';
import { routeCountsOf } from './harvested-routes.ts';
import { type Stage, stages } from './orders.ts';
import { PairCheck } from './pair-check.ts';
import { PairChooser, ranks } from './pairs.ts';
import { type RecordedTest, recordTest } from './recorded-test.ts';
import { SerialRuns } from './serial-runs.ts';
import type { TestRequest } from './test-requests.ts';
import { type RacedTest, type RunSpec, Trials } from './trials.ts';

export interface RaceSearchOptions extends RaceSettings {
  readonly tests: readonly RacedTest[];
  /** The names of the scenarios that cannot be used. */
  readonly skippedScenarios: readonly string[];
  readonly run: RunSpec;
  /** The number of runs that may be in progress at once. */
  readonly width: number;
  /** The time after the recordings in which new orders are started. */
  readonly forMs: number;
  /** The number of stages that each pair gets. Default: all. */
  readonly stagesMax?: number | undefined;
  /** Whether differences in the replies decide the verdict, so that all must be confirmed even if the time is over. */
  readonly isStrict: boolean;
  nowMs(): number;
  onFinding(finding: RaceFinding): void;
}

type Task = () => Promise<unknown>;

async function inParallel(tasks: readonly Task[], width: number): Promise<void> {
  const queue = tasks.values();
  const work = async (): Promise<void> => {
    for (const task of queue) await task();
  };
  await Promise.all(Array.from({ length: width }, work));
}

const sumOf = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** A crash costs a restart, so crashes come late. A short search still tries one after each of these numbers of pairs. */
const pairsBeforeCrashes = [6, 18, 54, 162];

/** The number of pairs whose replies are still confirmed after the time limit. */
const lateConfirmationsMax = 3;

/** The number of pairs whose minor differences are still explained after the time limit. */
const lateExplanationsMax = 3;

function ranked(checks: readonly PairCheck[]): readonly PairCheck[] {
  const sorted = checks.toSorted((a, b) => ranks[a.pair.rank] - ranks[b.pair.rank]);
  // Explaining one crash of a large application costs as much as racing many routes.
  const turns = pairsBeforeCrashes.filter((count) => count >= sorted.length / 10);
  const crashes = sorted.filter(({ pair }) => pair.form === 'crash');
  return [...new Set(sorted.flatMap((check, i) => (turns.includes(i + 1) ? [check, ...crashes.splice(0, 1)] : check)))];
}

export class RaceSearch {
  readonly #options: RaceSearchOptions;
  readonly #findings: Findings;
  readonly #chooser: PairChooser;
  readonly #tests: RecordedTest[] = [];
  readonly #checks: PairCheck[] = [];
  readonly #problems: string[] = [];
  #runs = 0;

  constructor(options: RaceSearchOptions) {
    this.#options = options;
    this.#chooser = new PairChooser(options.only !== undefined);
    this.#findings = new Findings(options, options.onFinding);
  }

  get #pairs(): readonly RacePair[] {
    return this.#checks.filter(({ isImpossible }) => !isImpossible).map(({ result }) => result);
  }

  get counts(): RaceCounts {
    const requests = this.#tests.flatMap((test) => test.requests);
    const pairs = this.#pairs;
    const [pairsNotTested = 0, pairsLeftOut = 0] = ['not-tested', 'left-out'].map(
      (each) => pairs.filter(({ status }) => status === each).length,
    );
    const raced = this.#checks
      .filter(
        ({ result: { status, requests } }) => requests.length === 2 && status !== 'not-tested' && status !== 'left-out',
      )
      .flatMap(({ pair }) => [pair.first, pair.second]);
    return {
      requests: requests.length,
      writingRequests: requests.filter(({ isWriting }) => isWriting).length,
      distinctRequests: this.#chooser.distinctRequests,
      requestsRaced: new Set(raced.flatMap(({ isWriting, signature }) => (isWriting ? signature : []))).size,
      ...routeCountsOf(this.#tests),
      pairs: pairs.length,
      pairsTested: pairs.length - pairsNotTested - pairsLeftOut,
      pairsNotTested,
      pairsLeftOut,
      orders: sumOf(pairs.map(({ orders }) => orders)),
      ordersLeftOut: sumOf(pairs.map(({ ordersLeftOut }) => ordersLeftOut)),
      runs: this.#runs,
    };
  }

  /** The results so far. */
  get results(): RaceSearchResults {
    const gaps = this.#gaps();
    const backgroundPlaces = this.#tests.flatMap((test) => [
      ...test.rules.background.filter(isEveryRow).flatMap(placesOfRows),
      ...test.backgroundPlaces,
    ]);
    return {
      findings: this.#findings.all,
      accepted: this.#findings.accepted,
      pairs: this.#pairs,
      counts: this.counts,
      problems: this.#problems,
      gaps,
      warnings: warningsOf(gaps),
      backgroundPlaces: [...new Set(backgroundPlaces)],
    };
  }

  async run(): Promise<void> {
    const { width, forMs, nowMs, isStrict, isAccepting, stagesMax } = this.#options;
    await this.#record();
    const deadlineMs = nowMs() + forMs;
    const isOver = (): boolean => nowMs() >= deadlineMs;
    const checks = ranked(this.#checks);
    const groups = [...groupBy(checks, ({ pair }) => ranks[pair.rank] <= ranks.crash).values()];
    const tasksOf = (stage: Stage, group: readonly PairCheck[]): readonly Task[] => [
      ...group.map((check) => () => check.runStage(stage, isOver)),
      ...group.map((check) => () => check.reportPostponed(isOver)),
    ];
    const tasks = stages.slice(0, stagesMax).flatMap((stage) => groups.flatMap((group) => tasksOf(stage, group)));
    await inParallel(tasks, width);
    const ofData = checks.filter(({ hasPostponedData }) => hasPostponedData);
    const ofReplies = checks
      .filter(({ hasPostponed, hasPostponedData }) => hasPostponed && !hasPostponedData)
      .slice(0, isStrict || isAccepting ? undefined : lateConfirmationsMax);
    await inParallel(
      [...ofData, ...ofReplies].map((check, index) => () => check.reportLate(index < lateExplanationsMax)),
      width,
    );
  }

  async #record(): Promise<void> {
    const { tests, run, ignore, width } = this.#options;
    const counted: RunSpec = (spec) => run(spec).finally(() => this.#runs++);
    const recorded: (RecordedTest | string)[] = [];
    const tasks = tests.map((test, index) => async () => {
      recorded[index] = await recordTest(new Trials(test, counted), ignore);
    });
    await inParallel(tasks, width);
    for (const test of recorded) {
      if (typeof test === 'string') this.#problems.push(test);
      else this.#addChecks(test);
    }
    const { requests, writingRequests } = this.counts;
    if (requests === 0 || writingRequests > 0) return;
    const sources = this.#tests.map(({ trials }) => trials.source);
    const subject = capitalize(displayList(sources.map(describeSource)));
    const hasOnlyScenarios = sources.every(({ kind }) => kind === 'scenario');
    const advice = hasOnlyScenarios ? " To use tests of your own, add --test 'COMMAND'." : '';
    this.#problems.push(
      `${subject} sent ${plural(requests, 'request')}, but none changed data in the target's databases.${advice}`,
    );
  }

  #addChecks(test: RecordedTest): void {
    const { only } = this.#options;
    const ofSingleRequests = new Map<TestRequest, SerialRuns>();
    this.#tests.push(test);
    if (test.problem !== undefined) this.#problems.push(test.problem);
    for (const place of test.attemptCounters) this.#findings.attemptCounters.add(place);
    for (const pair of this.#chooser.pairsOf(test)) {
      const create = (): SerialRuns => new SerialRuns(test, pair);
      const serial = pair.form === 'pair' ? create() : getOrInsert(ofSingleRequests, pair.first, create);
      const check = new PairCheck(test, pair, serial, this.#findings);
      check.earlier = only?.find(
        ({ form, requests }) => form === pair.form && namesRequests(requests, check.label.requests),
      );
      if (only === undefined || check.earlier !== undefined) this.#checks.push(check);
    }
  }

  #gaps(): readonly RaceGap[] {
    const { ignore, skippedScenarios, stagesMax = stages.length } = this.#options;
    const gaps = new Gaps([this.#chooser, ...this.#tests].flatMap((each) => each.gaps.all));
    gaps.add('ignored', ignore).add('scenario-skipped', skippedScenarios);
    for (const { backgroundPlaces } of this.#tests) gaps.add('background-data', backgroundPlaces);
    for (const [name, similar] of groupBy(
      this.#tests.flatMap(({ requests }) => requests),
      ({ name }) => name,
    )) {
      if (
        similar.every(
          ({ isWriting, position, exclusion }) => !isWriting && position[1] === 0 && exclusion === undefined,
        )
      )
        gaps.add('no-change', [name]);
    }
    for (const check of this.#checks) {
      const { result, misses, hasVanishedDifference, hasPostponed, hasPostponedData } = check;
      const { code, reason, status } = result;
      const subjects = [describePair(result)];
      if (code !== undefined) gaps.add(code, subjects, reason);
      for (const miss of misses) gaps.add(miss, subjects);
      for (const limit of check.limitsWithin(stagesMax)) gaps.add(limit, subjects);
      if (hasPostponedData)
        gaps.add(
          'time-limit',
          subjects,
          'the search ended before a difference in the data of these pairs was confirmed',
        );
      else if (hasPostponed) gaps.add('replies-unconfirmed', subjects);
      if (hasVanishedDifference && status === 'passed') gaps.add('not-confirmed', subjects);
    }
    return gaps.all;
  }
}
