/** Compares the runs of one pair with its serial runs. A run that equals any of them passes, so the cheapest come first. */

import { getOrInsert } from '../../checkers/group-by.ts';
import { type Anomaly, checkConcurrent, checkRepeated, checkRetried } from '../../checkers/serial/compare.ts';
import { sharesDifference } from '../../checkers/serial/differences.ts';
import type { DataRules } from '../../checkers/serial/generated-values.ts';
import { changedPlacesOf } from '../../checkers/serial/learning.ts';
import { placesOf } from '../../checkers/serial/outcome.ts';
import type { Cause } from '../../harness/causes/application-trace.ts';
import { type ChangedRun, inconclusive } from '../../harness/causes/intervention.ts';
import type { HoldPoint, RaceFinding, RaceForm, RaceOrder } from '../../harness/races/results.ts';
import type { Script, Statement } from '../../harness/races/trial.ts';
import { siteNamesOf } from '../../harness/recording/site-names.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { isAboutData } from './findings.ts';
import type { RecordedTest } from './recorded-test.ts';
import type { SerialRuns, Variation } from './serial-runs.ts';
import { type Run, Untestable } from './trials.ts';

/** A run that no serial run explains. */
export interface Suspect extends Anomaly {
  readonly run: Run;
  readonly order: RaceOrder;
  readonly places: readonly string[];
  readonly rules: DataRules;
  /** The places of an accepted difference in the same run, which are not compared. */
  readonly acceptedPlaces: readonly string[];
  /** Further details for the finding. */
  readonly notes: RaceFinding['details'];
  /** Absent until the difference is confirmed. */
  readonly cause?: Cause | undefined;
}

/** The run of each test that shows what the application writes whenever it starts. */
const restarts = new WeakMap<RecordedTest, Promise<Run>>();

/** Further calls of other kinds, such as a refund, may be the right reaction to a lost response. */
function repetitionIn(run: Run, serial: Run, site: string | undefined, rules: DataRules): Anomaly | undefined {
  const callsOf = ({ statements }: Run): readonly Statement[] => statements.filter((each) => each.site === site);
  const repeated = callsOf(run)[callsOf(serial).length];
  if (repeated === undefined) return undefined;
  // A repetition with the same idempotency key has no row, so the further rows may all belong to other calls.
  const effectsIn = ({ changes }: Run): number =>
    changes.filter(
      ({ table, after }) =>
        repeated.writes.includes(table) && siteNamesOf({ text: `${after?.method} ${after?.path}` })[0] === site,
    ).length;
  // If the site does not match the rows, as after masking, they cannot be told apart.
  const isHarmless = effectsIn(serial) > 0 && effectsIn(run) <= effectsIn(serial);
  return isHarmless ? undefined : checkRepeated(run, serial, rules, repeated.writes);
}

export class Comparison {
  readonly #test: RecordedTest;
  readonly #form: RaceForm;
  readonly #serial: SerialRuns;
  #startUpPlaces: readonly string[] = [];

  constructor(test: RecordedTest, form: RaceForm, serial: SerialRuns) {
    this.#test = test;
    this.#form = form;
    this.#serial = serial;
  }

  /** Resolves with `missed` if the request never came to the order's first hold. */
  async attempt(order: RaceOrder): Promise<Suspect | 'passed' | 'missed'> {
    const run = await this.#serial.perform(this.#scriptOf(order), 'main', { copies: order.copies });
    if (order.holds.length > 0 && run.holdsReached === 0) return 'missed';
    if ((await this.#check(run, order, [{}])) === undefined) return 'passed';
    if (run.brokenRules === undefined) await this.#serial.repeat();
    let suspect = await this.#check(run, order, this.#variationsFor(order, run));
    if (suspect?.kind === 'crash') {
      const isLoggedOut = ({ replies }: Run): boolean => replies.some((reply) => reply?.status === 401);
      if (isLoggedOut(run) && !isLoggedOut(await this.#serial.inOrder([0, 1])))
        throw new Untestable('the retry gets 401, as it would if sessions did not survive a restart');
      const restart = await getOrInsert(restarts, this.#test, () =>
        this.#serial.perform({ type: 'restart' }, 'main', { isPatient: true }),
      );
      this.#startUpPlaces = changedPlacesOf(restart.changes, this.#serial.rules);
      for (const place of this.#startUpPlaces) this.#test.unstablePlaces.add(place);
      suspect = await this.#check(run, order, this.#variationsFor(order, run));
    }
    return suspect ?? 'passed';
  }

  /** Returns a success or an error that an accepted difference in the data would hide. Bodies usually just show that data. */
  async behindAccepted({ run, order, places }: Suspect): Promise<Suspect | undefined> {
    const rest = await this.#check(run, order, this.#variationsFor(order, run), places);
    return rest?.places.length === 0 ? rest : undefined;
  }

  /**
   * Repeats the order from a cold start with another seed, and waits for slow background work. Resolves with undefined if the
   * result then equals a serial one. Throws an Untestable if it differs in another way.
   */
  async confirm({ order, kind, differences, rules, acceptedPlaces }: Suspect): Promise<Suspect | undefined> {
    const { copies, holds } = order;
    const run = await this.#serial.perform(this.#scriptOf(order), 'cold', { copies, isPatient: true, isTraced: true });
    if (holds.length > 0 && run.holdsReached === 0)
      throw new Untestable('a difference appeared, but the request sent other statements after a cold start');
    const mayChangeLate = run.hasLateWork || this.#test.background.sites.length > 0;
    const variations = [...this.#variationsFor(order, run), ...(mayChangeLate ? [{ copies, isPatient: true }] : [])];
    const again = await this.#check(run, order, variations, acceptedPlaces);
    if (again === undefined || (again.kind !== kind && (again.kind === 'reply' || again.kind === 'error')))
      return undefined;
    if (again.kind === kind && (differences.length === 0 || sharesDifference(differences, again.differences, rules)))
      return again;
    throw new Untestable(`the runs do not repeat: they differ in ${again.places[0] ?? 'the replies'}`);
  }

  /** Runs a suspect's order with another first hold. Only the simulator records the responses that an explanation needs. */
  async withHold({ order: original, kind, places, acceptedPlaces }: Suspect, hold: HoldPoint): Promise<ChangedRun> {
    if (!capabilitiesOf(this.#test.trials.test.spec.runtime).deterministic) return inconclusive;
    const order = { ...original, holds: original.holds.with(0, hold) };
    try {
      const run = await this.#serial.perform(this.#scriptOf(order), 'main', { copies: order.copies, isTraced: true });
      if (run.holdsReached === 0) return inconclusive;
      const again = await this.#check(run, order, this.#variationsFor(order, run), acceptedPlaces);
      const hasPassed = again === undefined || (isAboutData({ kind }) && again.kind === 'reply');
      const hasFailed =
        again?.kind === kind && (places.length === 0 || again.places.some((place) => places.includes(place)));
      return { hasPassed, hasFailed, steps: run.steps };
    } catch (error) {
      if (error instanceof Untestable) return inconclusive;
      throw error;
    }
  }

  #scriptOf({ first, holds }: RaceOrder): Script {
    if (holds.length === 0) return { type: 'serial', order: [first, 1 - first] };
    return { type: this.#form === 'twice' || this.#form === 'pair' ? 'race' : this.#form, first, holds };
  }

  /** Each copy may have its own cache, and a job may run before or after the next request. */
  #variationsFor({ copies }: RaceOrder, { statements }: Run): readonly Variation[] {
    const hasJobs = statements.some((each) => each.during !== undefined && (each.isAfterReply || each.isFromWorker));
    return [{}, { copies }, ...(hasJobs ? (['between', 'last'] as const).map((jobs) => ({ copies, jobs })) : [])];
  }

  /** Returns the serial orders that may explain a run, in groups that are run only as far as needed. */
  #ordersFor({ replies }: Run): readonly (readonly number[])[][] {
    if (this.#form === 'job' || this.#form === 'lost-response') return [[[0]]];
    if (this.#form === 'crash') return [[[0], [0, 1]]];
    const alone = [0, 1].filter((index) => replies[1 - index]?.kind !== 'ok');
    return [
      [
        [0, 1],
        [1, 0],
      ],
      ...alone.map((index) => [[index]]),
    ];
  }

  async #check(
    run: Run,
    order: RaceOrder,
    variations: readonly Variation[],
    acceptedPlaces: readonly string[] = [],
  ): Promise<Suspect | undefined> {
    const ignored = [...this.#serial.rules.ignored, ...this.#startUpPlaces, ...acceptedPlaces];
    const rules = { ...this.#serial.rules, ignored };
    const serial = new Set<Run>();
    let anomaly: Anomaly | undefined;
    for (const variation of variations) {
      for (const group of this.#ordersFor(run)) {
        for (const each of group) serial.add(await this.#serial.inOrder(each, variation));
        anomaly = this.#anomalyOf(run, order, [...serial], rules);
        if (anomaly === undefined) return undefined;
      }
    }
    const ruleNames = run.brokenRules?.names.map((name) => `rule ${name}`) ?? [];
    const places = [...placesOf(anomaly?.differences ?? []), ...ruleNames];
    return anomaly && { ...anomaly, run, order, rules, places, acceptedPlaces, notes: [] };
  }

  #anomalyOf(run: Run, { holds }: RaceOrder, serial: readonly Run[], rules: DataRules): Anomaly | undefined {
    if (this.#form === 'lost-response') return repetitionIn(run, serial[0] as Run, holds[0]?.site, rules);
    const isCrash = this.#form === 'crash';
    const anomaly = (isCrash ? checkRetried : checkConcurrent)(run, serial, rules);
    if (anomaly?.kind === 'state' || anomaly?.kind === 'crash') return anomaly;
    const sameData = { nearest: serial[0] as Run, differences: [] };
    if (run.brokenRules !== undefined) return { kind: isCrash ? 'crash' : 'state', ...sameData };
    const hasNewExit = run.exit !== undefined && serial.every(({ exit }) => exit === undefined);
    return hasNewExit ? { kind: 'error', ...sameData } : anomaly;
  }
}
