/** Works through the orders of one pair, and keeps its result. Calls of its methods must not overlap. */

import { type Cause, inconclusive } from '../../harness/explanations/application-trace.ts';
import { registerCredentials } from '../../harness/secrets/known-credentials.ts';
import { displayList } from '../../history/display.ts';
import { forms } from '../model/forms.ts';
import { gapKinds } from '../model/gaps.ts';
import type { HoldPoint, RaceFinding, RaceJob, RacePair } from '../model/results.ts';
import { symptoms, type Weight } from '../model/symptoms.ts';
import { isAboutData } from '../serial/outcome.ts';
import { Comparison, type Suspect } from './comparison.ts';
import type { Findings, PairLabel } from './findings.ts';
import { credentialsIn } from './issued-credentials.ts';
import { causeOfJobFault, causeOfRepetition } from './jobs/repetition-cause.ts';
import type { Turn } from './ordered-tasks.ts';
import { commitsOf, postponedBehindLock, type Stage, type StagedOrder, stages, withTwoCopiesFirst } from './orders.ts';
import type { Pair } from './pairs.ts';
import { plannedOrdersOf } from './planned-orders.ts';
import { RaceCause } from './race-cause.ts';
import type { RecordedTest } from './recorded-test.ts';
import type { SerialRuns } from './serial-runs.ts';
import { symptomOf } from './symptom-of.ts';
import type { JobFacts } from './test-requests.ts';
import { Untestable } from './trials.ts';

const noTimeForCause = 'The time limit left no experiment for its cause. Replay the finding to get one.';

const keyOf = ({ kind, places }: Suspect): string => `${kind} ${places}`;

const labelOfJob = ({ name, kind, trigger, precedesTrigger }: JobFacts): RaceJob => ({
  name,
  kind,
  trigger: trigger.name,
  ...(precedesTrigger && { precedesTrigger }),
});

export class PairCheck {
  readonly pair: Pair;
  readonly label: PairLabel;
  /** The earlier finding that is being checked again. Its order comes first, and the check ends if it recurs. */
  earlier: Pick<RaceFinding, 'kind' | 'order'> | undefined;
  /** Whether a difference was gone at the end of its confirming run. */
  hasVanishedDifference = false;
  /** The reasons why some of its orders could not be run. */
  readonly misses = new Set<'hold-missed' | 'inside-statement'>();
  /** The number of stages that the time limit has not cut short. */
  stagesDone = 0;
  /** The number of orders that it has run, whatever their outcome. */
  ordersDone = 0;
  /** The checks of a single request share these, and with them what they learn about generated values. */
  readonly serial: SerialRuns;
  readonly #test: RecordedTest;
  readonly #comparison: Comparison;
  readonly #findings: Findings;
  /** Undefined until the serial runs have shown the statements. */
  #orders: StagedOrder[] | undefined;
  #testedOrders = 0;
  #missedOrders = 0;
  /** Minor differences wait, because a more serious one often has the same cause, and other pairs have not been tried. */
  readonly #postponed: Suspect[] = [];
  readonly #reported = new Set<string>();
  /** An accepted difference does not count, because nobody will fix its cause. */
  #hasDataFinding = false;
  /** Whether it has a finding beside which the other orders of the first stage can wait. */
  #hasMainFinding = false;
  #hasStoredHold = false;
  #explains = true;
  #status: 'finding' | 'accepted' | undefined;
  #obstacle: Untestable | undefined;

  constructor(
    test: RecordedTest,
    pair: Pair,
    serial: SerialRuns,
    findings: Findings,
    changedRequests: readonly string[] = [],
  ) {
    const { form, first, second } = pair;
    const requests = [first, second].slice(0, forms[form].participants);
    const jobs = requests.flatMap(({ job }) => (job ? labelOfJob(job) : []));
    const { source } = test.trials;
    this.pair = pair;
    this.label = {
      requests: requests.map(({ name }) => name),
      form,
      ...(jobs.length > 0 && { jobs }),
      ...(source.kind === 'scenario' && { scenario: source.name }),
      ...(first.origin && { tests: [...new Set(requests.map(({ origin }) => origin!.test))] }),
      ...(source.kind === 'har' && { recording: source.file }),
      requestNumbers: requests.map(({ index }) => index + 1),
      ...(changedRequests.length > 0 && { changedRequests }),
    };
    this.#test = test;
    this.serial = serial;
    this.#comparison = new Comparison(test, pair, serial);
    this.#findings = findings;
  }

  get isPlanned(): boolean {
    return this.#orders !== undefined || this.#obstacle !== undefined;
  }

  get hasDataFinding(): boolean {
    return this.#hasDataFinding;
  }

  get hasPostponed(): boolean {
    return this.#postponed.some((suspect) => this.#isDistinct(suspect));
  }

  get hasPostponedData(): boolean {
    return this.#postponed.some(isAboutData);
  }

  /** Whether it has turned out that no client could send both requests at once, or that a job never meets the other. */
  get isImpossible(): boolean {
    return (
      this.#obstacle?.code === 'dependent-requests' ||
      (this.#obstacle?.code === 'job-apart' && this.#orders === undefined)
    );
  }

  /** The reason why the orders that have passed do not count. */
  get #doubt(): Pick<Untestable, 'code' | 'message'> | undefined {
    const hidden = [...this.#comparison.hiddenPlaces];
    if (hidden.length > 0 && !this.#hasDataFinding)
      return {
        code: 'hidden-difference',
        message: `a difference appeared in ${displayList(hidden)}, which also varies without a race`,
      };
    if (this.hasVanishedDifference && this.earlier !== undefined && this.#test.trials.test.spec.runtime !== 'sim')
      return { code: 'not-confirmed', message: 'a difference appeared in one run, but not in its repetition' };
    if (this.#orders?.length !== 0 || this.#testedOrders > 0) return undefined;
    const [code = this.label.requests.length === 1 ? 'hold-missed' : 'no-overlap'] = this.misses;
    return { code, message: gapKinds[code].reason };
  }

  get result(): RacePair {
    const { code, message: reason } = this.#obstacle ?? this.#doubt ?? {};
    const hasPassed = this.#testedOrders > 0 && !this.hasPostponedData;
    const status = this.#status ?? (reason ? 'not-tested' : hasPassed ? 'passed' : 'left-out');
    const ordersLeftOut = reason
      ? 0
      : (this.#orders?.filter((order) => this.#isNeeded(order)).length ?? 0) + this.#postponed.length;
    return {
      ...this.label,
      status,
      ...(code && reason && { code, reason }),
      orders: this.#testedOrders,
      ordersLeftOut,
      ...(this.#missedOrders > 0 && { ordersMissed: this.#missedOrders }),
      ...(this.#hasStoredHold && { hasStoredHold: true }),
    };
  }

  /** Counts the known orders that remain for a search with this many stages. */
  ordersLeftWithin(stageCount: number): number {
    if (this.#obstacle !== undefined || (stageCount === 1 && this.#hasMainFinding)) return 0;
    return this.#orders?.filter((each) => stages.indexOf(each.stage) < stageCount && this.#isNeeded(each)).length ?? 0;
  }

  /** Returns the limits that have left out some of its orders. */
  limitsWithin(stageCount: number): readonly ('time-limit' | 'stage-limit')[] {
    const { status, ordersLeftOut } = this.result;
    if (ordersLeftOut === 0) return status === 'left-out' ? ['time-limit'] : [];
    const due = this.ordersLeftWithin(stageCount) + this.#postponed.length;
    return [...(due > 0 ? ['time-limit' as const] : []), ...(ordersLeftOut > due ? ['stage-limit' as const] : [])];
  }

  /** Runs the serial orders, and derives the other orders from their statements. */
  async plan(): Promise<void> {
    if (this.isPlanned) return;
    try {
      this.#orders = await this.#plan();
    } catch (error) {
      this.#noteObstacle(error);
    }
  }

  /** An order that has shown a difference is completed even if the time is over. */
  async runStage(stage: Stage, isOver: () => boolean, turn: Turn<Pair>): Promise<void> {
    if (isOver()) return;
    await this.plan();
    if (this.#obstacle === undefined)
      await this.#runOrders(stage, isOver, turn).catch((error) => this.#noteObstacle(error));
    const stageCount = stages.indexOf(stage) + 1;
    if (this.ordersLeftWithin(stageCount) === 0) this.stagesDone = stageCount;
  }

  async reportPostponed(isOver: () => boolean, turn: Turn<Pair>): Promise<void> {
    if (isOver()) return;
    this.#postponed.sort((a, b) => Number(isAboutData(b)) - Number(isAboutData(a)));
    while (this.#postponed.length > 0) {
      const suspect = this.#postponed.shift()!;
      if (this.#isDistinct(suspect)) await this.#report(suspect, turn).catch((error) => this.#noteObstacle(error));
    }
  }

  /** Confirms the postponed differences after the time limit. */
  reportLate(explains: boolean, turn: Turn<Pair>): Promise<void> {
    this.#explains = explains;
    return this.reportPostponed(() => false, turn);
  }

  async #runOrders(stage: Stage, isOver: () => boolean, turn: Turn<Pair>): Promise<void> {
    const orders = this.#orders!;
    const next = (): StagedOrder | undefined =>
      orders.find((each) => stages.indexOf(each.stage) <= stages.indexOf(stage));
    for (let order = next(); order !== undefined; order = next()) {
      // Other pairs are more likely to show a new cause.
      if (stage === stages[0] && this.#hasMainFinding) return;
      if (isOver()) return;
      const isNeeded = this.#isNeeded(order);
      const hadQueued = this.#comparison.hasQueued;
      const outcome = isNeeded ? await this.#comparison.attempt(order) : 'serial';
      this.#hasStoredHold ||= order.holds === this.earlier?.order.holds && outcome !== 'missed';
      if (typeof outcome === 'object') await this.#handle(outcome, turn);
      if (isNeeded) this.ordersDone++;
      if (outcome !== 'missed' && outcome !== 'serial') this.#testedOrders++;
      // A fix may well have removed the statement of the earlier finding.
      else if (outcome === 'missed' && order.holds !== this.earlier?.order.holds) this.#noteMiss(order);
      orders.splice(orders.indexOf(order), 1);
      if (this.#comparison.lockedOutIn.has(order))
        for (const [index, each] of orders.entries()) orders[index] = postponedBehindLock(each, order);
      if (this.#comparison.hasQueued && !hadQueued) orders.splice(0, orders.length, ...withTwoCopiesFirst(orders));
    }
  }

  #isNeeded({ needsSharedConnection }: StagedOrder): boolean {
    return !needsSharedConnection || this.#comparison.hasShutOut;
  }

  #noteMiss({ holds }: StagedOrder): void {
    this.#missedOrders++;
    this.misses.add(holds[0]?.isInside ? 'inside-statement' : 'hold-missed');
  }

  #isDistinct({ kind }: Suspect): boolean {
    if (isAboutData({ kind })) return true;
    return this.#obstacle === undefined && (kind === 'error' || !this.#hasDataFinding);
  }

  #noteObstacle(error: unknown): void {
    if (!(error instanceof Untestable)) throw error;
    this.#obstacle ??= error;
  }

  async #plan(): Promise<StagedOrder[]> {
    const hasCopies = this.#test.trials.test.withTwoCopies !== undefined && this.pair.copies === undefined;
    if (this.earlier?.order.copies === 2 && !hasCopies) throw new Untestable('one-copy');
    await this.serial.prepare();
    const orders = [
      ...(this.earlier === undefined ? [] : [{ ...this.earlier.order, stage: 'first-writes' } as const]),
      ...(await plannedOrdersOf(this.pair, this.serial, this.#test.background)),
    ];
    // The other orders show whether the requests share a connection.
    return orders
      .filter(({ copies }) => copies === 1 || hasCopies)
      .sort((a, b) => Number(a.needsSharedConnection ?? false) - Number(b.needsSharedConnection ?? false));
  }

  async #handle(suspect: Suspect, turn: Turn<Pair>): Promise<void> {
    if (this.#weightOf(suspect) !== 'minor' || suspect.kind === this.earlier?.kind) await this.#report(suspect, turn);
    // Equal differences in the data are all kept, because the first may not be confirmed.
    else if (isAboutData(suspect) || ![...this.#postponed.map(keyOf), ...this.#reported].includes(keyOf(suspect)))
      this.#postponed.push(suspect);
  }

  async #report(suspect: Suspect, turn: Turn<Pair>): Promise<void> {
    const report = await this.#findings.add(this.label, suspect, turn, () => this.#confirm(suspect));
    if (report === undefined) {
      this.hasVanishedDifference = true;
      return;
    }
    const { status, isNew } = report;
    this.#reported.add(keyOf(suspect));
    if (this.#status !== 'finding') this.#status = status;
    if (status === 'finding' && suspect.kind === this.earlier?.kind) this.#orders?.splice(0);
    if (!isAboutData(suspect)) return;
    const isAccepted = status === 'accepted' || this.#findings.willBeAccepted;
    this.#hasDataFinding ||= !isAccepted;
    // A known cause, such as one in a middleware, says nothing about this route's own code.
    this.#hasMainFinding ||=
      isNew && !isAccepted && (this.label.requests.length === 1 || this.#weightOf(suspect) === 'strong');
    const hidden = isAccepted ? await this.#comparison.behindAccepted(suspect) : undefined;
    if (hidden !== undefined && !isAboutData(hidden)) await this.#handle(hidden, turn);
  }

  /** Also registers the credentials in the replies that the finding will show, and finds its cause. */
  async #confirm(suspect: Suspect): Promise<Suspect | undefined> {
    const confirmed = await this.#comparison.confirm(suspect);
    for (const [index, { name }] of [this.pair.first, this.pair.second].entries()) {
      const replies = [confirmed?.run, confirmed?.nearest].flatMap((run) => run?.replies[index] ?? []);
      registerCredentials(replies.flatMap((reply) => credentialsIn(reply, name, this.#test.requests)));
    }
    if (confirmed === undefined) return undefined;
    // The finding must survive an interrupt during the experiments.
    const cause = await this.#causeOf(confirmed).catch(() => undefined);
    const isOfRequests = this.pair.first.job === undefined && !this.pair.expectsOnce;
    const isProbed = isOfRequests && this.#weightOf(confirmed) !== 'minor' && confirmed.differences.length > 0;
    const laterFailure = isProbed ? await this.#comparison.laterFailureOf(confirmed).catch(() => undefined) : undefined;
    return { ...confirmed, cause, laterFailure };
  }

  #weightOf(suspect: Suspect): Weight {
    return symptoms[symptomOf(this.pair.form, this.pair.first.name, suspect)].weight;
  }

  async #causeOf(confirmed: Suspect): Promise<Cause | undefined> {
    const { first, second, fault, expectsOnce } = this.pair;
    if (fault !== undefined) return causeOfJobFault(confirmed, fault);
    if (expectsOnce && confirmed.order.holds.length === 0) return causeOfRepetition(confirmed, this.pair.form);
    const ofJobs = [first, second].flatMap(({ job }) => job?.sites ?? []);
    const backgroundSites = this.#test.background.sites.filter((site) => !ofJobs.includes(site));
    const commits = commitsOf(await this.serial.statementsOf(0)).filter(({ site }) => !backgroundSites.includes(site));
    const withHold = async (hold: HoldPoint) =>
      this.#explains ? this.#comparison.withHold(confirmed, hold) : inconclusive;
    const cause = await new RaceCause(this.label, confirmed, { withHold, commits, backgroundSites }).find();
    return cause && (this.#explains || cause.isConfirmed ? cause : { ...cause, evidence: noTimeForCause });
  }
}
