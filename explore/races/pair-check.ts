/** Works through the orders of one pair, and keeps its result. */

import type { Cause } from '../../harness/causes/application-trace.ts';
import type { HoldPoint, RaceFinding, RacePair } from '../../harness/races/results.ts';
import { commandWorkload } from '../../harness/scenarios/scenario.ts';
import { registerSecret } from '../../harness/secrets/secrets.ts';
import { Comparison, type Suspect } from './comparison.ts';
import { type Findings, isAboutData, type PairLabel } from './findings.ts';
import { credentialsIn } from './issued-credentials.ts';
import {
  commitsOf,
  interruptionsOf,
  jobHoldsOf,
  ordersOf,
  type Stage,
  type StagedOrder,
  stages,
  standInResponsesOf,
} from './orders.ts';
import type { Pair } from './pairs.ts';
import { RaceCause } from './race-cause.ts';
import type { RecordedTest } from './recorded-test.ts';
import type { SerialRuns } from './serial-runs.ts';
import { ImpossiblePair, Untestable } from './trials.ts';

export class PairCheck {
  readonly pair: Pair;
  readonly label: PairLabel;
  /** The earlier finding that is being checked again. Its order comes first, and the check ends if it recurs. */
  earlier: Pick<RaceFinding, 'kind' | 'order'> | undefined;
  /** Whether a difference was gone at the end of its cold run. */
  hasVanishedDifference = false;
  /** Whether it has turned out that no client could send both requests at once. */
  isImpossible = false;
  readonly #test: RecordedTest;
  readonly #serial: SerialRuns;
  readonly #comparison: Comparison;
  readonly #findings: Findings;
  /** Undefined until the serial runs have shown the statements. */
  #orders: StagedOrder[] | undefined;
  #testedOrders = 0;
  #missedOrders = 0;
  /** Differences in the replies wait, because a difference in the data usually has the same cause. */
  readonly #postponed: Suspect[] = [];
  #hasDataDifference = false;
  /** An accepted difference does not count, because nobody will fix its cause. */
  #hasDataFinding = false;
  #status: 'finding' | 'accepted' | undefined;
  #obstacle: string | undefined;
  #work: Promise<void> = Promise.resolve();

  constructor(test: RecordedTest, pair: Pair, serial: SerialRuns, findings: Findings) {
    const { form, first, second } = pair;
    const requests = form === 'twice' || form === 'pair' ? [first, second] : [first];
    const { workload } = test.trials.test.spec;
    this.pair = pair;
    this.label = {
      requests: requests.map(({ name }) => name),
      form,
      ...(workload !== commandWorkload && { scenario: workload }),
      requestNumbers: requests.map(({ index }) => index + 1),
    };
    this.#test = test;
    this.#serial = serial;
    this.#comparison = new Comparison(test, form, serial);
    this.#findings = findings;
  }

  get hasPostponed(): boolean {
    return this.#postponed.some((suspect) => this.#isDistinct(suspect)) && this.#obstacle === undefined;
  }

  get result(): RacePair {
    const hasMissedAll = this.#orders?.length === 0 && this.#testedOrders === 0;
    const isDoubtful =
      this.hasVanishedDifference && this.earlier !== undefined && this.#test.trials.test.spec.runtime !== 'sim';
    const doubt = isDoubtful ? 'a difference appeared in one run, but not in its repetition' : undefined;
    const reason = this.#obstacle ?? doubt ?? (hasMissedAll ? 'no statement could be held' : undefined);
    const status = this.#status ?? (reason ? 'not-tested' : this.#testedOrders > 0 ? 'passed' : 'left-out');
    const ordersLeftOut = reason ? 0 : (this.#orders?.length ?? 0) + this.#postponed.length;
    return {
      ...this.label,
      status,
      ...(reason && { reason }),
      orders: this.#testedOrders,
      ordersLeftOut,
      ...(this.#missedOrders > 0 && { ordersMissed: this.#missedOrders }),
    };
  }

  /** An order that has shown a difference is completed even if the time is over. */
  runStage(stage: Stage, isOver: () => boolean): Promise<void> {
    return this.#inTurn(async () => {
      if (isOver()) return;
      this.#orders ??= await this.#plan();
      const orders = this.#orders;
      for (const order of orders.filter((each) => stages.indexOf(each.stage) <= stages.indexOf(stage))) {
        // Other pairs are more likely to show a new cause.
        if (stage === stages[0] && this.#hasDataDifference) return;
        if (isOver() || !orders.includes(order)) return;
        const outcome = await this.#comparison.attempt(order);
        if (typeof outcome === 'object') await this.#handle(outcome);
        if (outcome !== 'missed') this.#testedOrders++;
        // A fix may well have removed the statement of the earlier finding.
        else if (order.holds !== this.earlier?.order.holds) this.#missedOrders++;
        orders.splice(orders.indexOf(order), 1);
      }
    });
  }

  reportPostponed(isOver: () => boolean): Promise<void> {
    return this.#inTurn(async () => {
      if (isOver()) return;
      for (const suspect of this.#postponed.splice(0)) if (this.#isDistinct(suspect)) await this.#report(suspect);
    });
  }

  #isDistinct({ kind }: Suspect): boolean {
    return kind === 'error' || !this.#hasDataFinding;
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    this.#work = this.#work
      .then(() => (this.#obstacle === undefined ? work() : undefined))
      .catch((error) => {
        if (!(error instanceof Untestable)) throw error;
        this.#obstacle = error.message;
        this.isImpossible = error instanceof ImpossiblePair;
      });
    return this.#work;
  }

  async #plan(): Promise<StagedOrder[]> {
    const hasCopies = this.#test.trials.test.withTwoCopies !== undefined;
    if (this.earlier?.order.copies === 2 && !hasCopies)
      throw new Untestable('the finding needs two copies of the application');
    await this.#serial.prepare();
    const orders = [
      ...(this.earlier === undefined ? [] : [{ ...this.earlier.order, stage: 'first-writes' } as const]),
      ...(await (this.label.requests.length === 1 ? this.#interruptions() : this.#interleavings())),
    ];
    return orders.filter(({ copies }) => copies === 1 || hasCopies);
  }

  async #interruptions(): Promise<readonly StagedOrder[]> {
    const statements = (await this.#serial.statementsOf(0)).filter(
      ({ site }) => !this.#test.background.sites.includes(site),
    );
    const { form, first } = this.pair;
    const orderOf = (...holds: HoldPoint[]): StagedOrder => ({ stage: 'first-writes', first: 0, copies: 1, holds });
    if (form === 'lost-response') {
      // Stripe's client for Node.js hides one reset by a safe retry, so the application's own retry needs two.
      return standInResponsesOf(statements, first.changes).flatMap((hold) => [
        orderOf(hold),
        orderOf(hold, { ...hold, skip: 0 }),
      ]);
    }
    const points = form === 'job' ? jobHoldsOf(statements) : interruptionsOf(statements);
    return (points.length > 0 ? points : commitsOf(statements).slice(0, 1)).map((hold) => orderOf(hold));
  }

  async #interleavings(): Promise<readonly StagedOrder[]> {
    const orders: StagedOrder[] = [];
    for (const first of this.pair.form === 'pair' ? [0, 1] : [0]) {
      const { brokenRules } = await this.#serial.inOrder([first, 1 - first]);
      if (brokenRules !== undefined) orders.unshift({ stage: 'first-writes', first, copies: 1, holds: [] });
      orders.push(
        ...ordersOf(first, await this.#serial.statementsOf(first), await this.#serial.statementsOf(1 - first)),
      );
    }
    return orders;
  }

  async #handle(suspect: Suspect): Promise<void> {
    if (isAboutData(suspect) || suspect.kind === this.earlier?.kind) await this.#report(suspect);
    else if (!this.#postponed.some(({ kind }) => kind === suspect.kind)) this.#postponed.push(suspect);
  }

  async #report(suspect: Suspect): Promise<void> {
    const status = await this.#findings.add(this.label, suspect, () => this.#confirm(suspect));
    if (status === undefined) {
      this.hasVanishedDifference = true;
      return;
    }
    if (this.#status !== 'finding') this.#status = status;
    if (status === 'finding' && suspect.kind === this.earlier?.kind) this.#orders?.splice(0);
    if (!isAboutData(suspect)) return;
    const isAccepted = status === 'accepted' || this.#findings.willBeAccepted;
    this.#hasDataDifference = true;
    this.#hasDataFinding ||= !isAccepted;
    const hidden = isAccepted ? await this.#comparison.behindAccepted(suspect) : undefined;
    if (hidden !== undefined && !isAboutData(hidden)) await this.#handle(hidden);
  }

  /** Also registers the credentials in the replies that the finding will show, and finds its cause. */
  async #confirm(suspect: Suspect): Promise<Suspect | undefined> {
    const confirmed = await this.#comparison.confirm(suspect);
    for (const [index, { name }] of [this.pair.first, this.pair.second].entries()) {
      const replies = [confirmed?.run, confirmed?.nearest].flatMap((run) => run?.replies[index] ?? []);
      for (const value of replies.flatMap((reply) => credentialsIn(reply, name, this.#test.requests)))
        registerSecret(value);
    }
    // The finding must survive an interrupt during the experiments.
    return confirmed && { ...confirmed, cause: await this.#causeOf(confirmed).catch(() => undefined) };
  }

  async #causeOf(confirmed: Suspect): Promise<Cause | undefined> {
    const backgroundSites = this.#test.background.sites;
    const commits = commitsOf(await this.#serial.statementsOf(0)).filter(({ site }) => !backgroundSites.includes(site));
    const withHold = (hold: HoldPoint) => this.#comparison.withHold(confirmed, hold);
    return new RaceCause(this.label, confirmed, { withHold, commits, backgroundSites }).find();
  }
}
