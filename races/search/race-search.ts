/** The search for races: it records the tests, and then tries the likeliest orders of all pairs before the others. */

import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import { capitalize, displayList, plural } from '../../history/display.ts';
import { Gaps, type RaceGap, warningsOf } from '../model/gaps.ts';
import { describePair, isJobName } from '../model/names.ts';
import { emptyOrderState, type OrderReasons, type OrderState } from '../model/order-state.ts';
import { describeSource, type RequestSource } from '../model/request-source.ts';
import type { RaceCounts, RaceFinding, RacePair, RaceSearchResults, RaceSettings } from '../model/results.ts';
import { namesRequests } from '../model/verdict.ts';
import { isEveryRow, placesOfRows } from '../serial/background-rows.ts';
import { agendaOf, type Round } from './agenda.ts';
import { isDerived } from './derived-requests.ts';
import { Findings } from './findings.ts';
import { failedReplaysOf, replaysNothing, routeCountsOf } from './harvested-routes.ts';
import { withJobs } from './jobs/find-jobs.ts';
import { jobCountsOf, noteUntestedJobs } from './jobs/job-counts.ts';
import { runInOrder, type Task } from './ordered-tasks.ts';
import { stages } from './orders.ts';
import { PairCheck } from './pair-check.ts';
import { type Pair, PairChooser } from './pairs.ts';
import { type RecordedTest, recordTest } from './recorded-test.ts';
import { remainingMsOf } from './remaining-time.ts';
import { SearchMemory } from './search-memory.ts';
import { SerialRuns } from './serial-runs.ts';
import type { TestRequest } from './test-requests.ts';
import { type RacedTest, type RunSpec, Trials } from './trials.ts';
import { unusedWebhooksOf } from './webhook-pairs.ts';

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
  /** Default: that of a first search. */
  readonly orderState?: OrderState | undefined;
  /** The commands that distinguish the sources of one kind. */
  readonly commands?: { readonly [Kind in RequestSource['kind']]?: string | undefined };
  /** Called after the recordings, if earlier searches set the order. */
  onOrder?(reasons: OrderReasons): void;
  nowMs(): number;
  onFinding(finding: RaceFinding): void;
}

const sumOf = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** The number of pairs whose replies are still confirmed after the time limit. */
const lateConfirmationsMax = 3;

/** The number of pairs whose minor differences are still explained after the time limit. */
const lateExplanationsMax = 3;

const taskOf = ({ pair, serial }: PairCheck, run: Task<Pair>['run']): Task<Pair> => ({
  subject: pair,
  writes: [serial],
  run,
});

export class RaceSearch {
  readonly #options: RaceSearchOptions;
  readonly #findings: Findings;
  readonly #chooser: PairChooser;
  readonly #tests: RecordedTest[] = [];
  readonly #checks: PairCheck[] = [];
  readonly #problems: string[] = [];
  readonly #memory: SearchMemory;
  readonly #stageCount: number;
  #agenda: readonly Round<PairCheck>[] = [];
  #runs = 0;
  /** The end of the recordings. */
  #startMs: number | undefined;
  /** The sum over all workers. */
  #planningMs = 0;

  constructor(options: RaceSearchOptions) {
    this.#options = options;
    this.#chooser = new PairChooser(options.only !== undefined);
    this.#findings = new Findings(options, options.onFinding);
    this.#memory = new SearchMemory(options.orderState ?? emptyOrderState, options.isAccepting);
    this.#stageCount = options.stagesMax ?? stages.length;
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
      .flatMap(({ pair }) => [pair.first, pair.second])
      .filter((each) => each.job === undefined && !isDerived(each));
    return {
      requests: requests.length,
      writingRequests: requests.filter(({ isWriting }) => isWriting).length,
      distinctRequests: this.#chooser.distinctRequests,
      requestsRaced: new Set(raced.flatMap(({ isWriting, signature }) => (isWriting ? signature : []))).size,
      ...routeCountsOf(this.#tests),
      ...jobCountsOf(this.#tests, pairs),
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
      ...failedReplaysOf(this.#tests),
      gaps,
      warnings: warningsOf(gaps),
      backgroundPlaces: [...new Set(backgroundPlaces)],
    };
  }

  /** An estimate. It is undefined at first, and 0 if only confirmations remain. */
  get remainingMs(): number | undefined {
    if (this.#startMs === undefined) return undefined;
    const { nowMs, forMs, width } = this.#options;
    const planned = this.#checks.filter(({ isPlanned }) => isPlanned);
    return remainingMsOf({
      elapsedMs: nowMs() - this.#startMs,
      planningMs: this.#planningMs / width,
      limitMs: forMs,
      pairsPlanned: planned.length,
      pairsUnplanned: this.#checks.length - planned.length,
      ordersDone: sumOf(planned.map(({ ordersDone }) => ordersDone)),
      ordersLeft: sumOf(planned.map((check) => check.ordersLeftWithin(this.#stageCount))),
    });
  }

  /** The entries that this search adds to `orderState`. */
  get orderUpdate(): OrderState {
    const { isStrict, isAccepting } = this.#options;
    const progress = this.#checks.map((check) => {
      const { pair, result, hasDataFinding, ordersDone } = check;
      const hasFinding = result.status === 'finding' && !isAccepting;
      // A pair that needs more than the whole time limit would otherwise come first forever.
      const hasLed = check === this.#agenda[0]?.checks[0] && ordersDone > 0;
      const stagesDone = Math.max(check.stagesDone, Number(hasLed));
      return { pair, stagesDone, hasFinding, fails: hasFinding && (isStrict || hasDataFinding) };
    });
    return this.#memory.updateFor(progress);
  }

  async run(): Promise<void> {
    const { width, forMs, nowMs, onOrder } = this.#options;
    await this.#record();
    const { reasons } = this.#memory;
    if (reasons !== undefined) onOrder?.(reasons);
    this.#agenda = agendaOf(this.#checks, this.#stageCount, (pair) => this.#memory.priorityOf(pair));
    this.#startMs = nowMs();
    const deadlineMs = this.#startMs + forMs;
    const isOver = (): boolean => nowMs() >= deadlineMs;
    await runInOrder(this.#tasks(isOver), width);
    await runInOrder(this.#lateTasks(), width);
  }

  #tasks(isOver: () => boolean): readonly Task<Pair>[] {
    const signatures = new Set<string>();
    return this.#agenda.flatMap(({ stage, checks }) => [
      ...checks.flatMap((check) => [
        ...(stage === stages[0] ? [this.#planningTask(check, signatures, isOver)] : []),
        taskOf(check, (turn) => check.runStage(stage, isOver, turn)),
      ]),
      ...checks.map((check) => taskOf(check, (turn) => check.reportPostponed(isOver, turn))),
    ]);
  }

  /** The first single request with a signature decides for all later pairs whether it tolerates moved sequences. */
  #planningTask(check: PairCheck, decided: Set<string>, isOver: () => boolean): Task<Pair> {
    const { nowMs } = this.#options;
    const { first, second } = check.pair;
    const keyOf = ({ signature }: TestRequest): string => `${check.label.scenario} ${signature}`;
    const task = taskOf(check, async () => {
      if (isOver()) return;
      const startMs = nowMs();
      await check.plan();
      this.#planningMs += nowMs() - startMs;
    });
    if (first !== second || decided.has(keyOf(first))) return { ...task, reads: [first, second].map(keyOf) };
    decided.add(keyOf(first));
    return { ...task, writes: [...task.writes, keyOf(first)] };
  }

  #lateTasks(): readonly Task<Pair>[] {
    const { isStrict, isAccepting } = this.#options;
    const checks = [...new Set(this.#agenda.flatMap((round) => round.checks))];
    const ofData = checks.filter(({ hasPostponedData }) => hasPostponedData);
    const ofReplies = checks
      .filter(({ hasPostponed, hasPostponedData }) => hasPostponed && !hasPostponedData)
      .slice(0, isStrict || isAccepting ? undefined : lateConfirmationsMax);
    return [...ofData, ...ofReplies].map((check, index) =>
      taskOf(check, (turn) => check.reportLate(index < lateExplanationsMax, turn)),
    );
  }

  async #record(): Promise<void> {
    const { tests, run, ignore, width, commands, only } = this.#options;
    const storedJobs = only?.flatMap(({ requests }) => requests.filter(isJobName)) ?? [];
    const needsJobs =
      only?.some(({ form }) => form === 'webhook' || form === 'late-webhook' || storedJobs.length > 0) ?? true;
    const counted: RunSpec = (spec) => run(spec).finally(() => this.#runs++);
    const recorded: (RecordedTest | string)[] = [];
    const tasks = tests.map((test, index) => ({
      subject: test,
      writes: [],
      async run() {
        const trials = new Trials(test, counted);
        const plain = await recordTest(trials, ignore);
        const hasJobs = typeof plain !== 'string' && needsJobs && trials.canTestJobs && !replaysNothing(plain.requests);
        recorded[index] = hasJobs ? await withJobs(plain, width, storedJobs) : plain;
      },
    }));
    await runInOrder(tasks, width);
    for (const { trials, requests, jobs } of recorded.filter((test) => typeof test !== 'string'))
      this.#memory.addRecording(`${describeSource(trials.source)} ${commands?.[trials.source.kind] ?? ''}`, [
        ...requests,
        ...jobs,
      ]);
    for (const test of recorded) {
      if (typeof test === 'string') this.#problems.push(test);
      else this.#addChecks(test);
    }
    const { requests, writingRequests } = this.counts;
    if (requests === 0 || writingRequests > 0) return;
    if (this.#tests.every((test) => replaysNothing(test.requests))) {
      this.#problems.push('No harvested request behaves in the simulator as in its test.');
      return;
    }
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
      const hasOwnRuns = pair.form === 'pair' || pair.expectsOnce || pair.first.job !== undefined;
      const serial = hasOwnRuns ? create() : getOrInsert(ofSingleRequests, pair.first, create);
      this.#memory.addPair(pair);
      const check = new PairCheck(test, pair, serial, this.#findings, this.#memory.changedRequestsOf(pair));
      check.earlier = only?.find(
        ({ form, requests }) => form === pair.form && namesRequests(requests, check.label.requests),
      );
      if (only === undefined || check.earlier !== undefined) this.#checks.push(check);
    }
  }

  #gaps(): readonly RaceGap[] {
    const { ignore, skippedScenarios } = this.#options;
    const gaps = new Gaps([this.#chooser, ...this.#tests].flatMap((each) => each.gaps.all));
    gaps
      .add('ignored', ignore)
      .add('scenario-skipped', skippedScenarios)
      .add('unused-webhooks', unusedWebhooksOf(this.#tests));
    if (this.#options.only === undefined) noteUntestedJobs(gaps, this.#tests, this.#pairs);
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
      for (const limit of check.limitsWithin(this.#stageCount)) gaps.add(limit, subjects);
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
