/** Runs the orders of one pair, and decides which of their differences from the serial runs are real. */

import { type Cause, type ChangedRun, inconclusive } from '../../harness/explanations/application-trace.ts';
import { maskOutput } from '../../harness/secrets/secrets.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { HoldPoint, LaterFailure, RaceOrder } from '../model/results.ts';
import type { Script } from '../model/trial.ts';
import { allowances } from '../serial/allowances/allowances.ts';
import { withReplies } from '../serial/compare.ts';
import { sharesDifference } from '../serial/differences.ts';
import { type DataRules, ignoring } from '../serial/generated-values.ts';
import { withoutOrder } from '../serial/learning.ts';
import { isAboutData, placesOf, replyTable } from '../serial/outcome.ts';
import { allowedWrite } from './allowed-differences.ts';
import { withoutBlindSpots } from './blind-spots.ts';
import { differingCallsOf } from './differing-calls.ts';
import { laterFailureOf, type ProbedRun } from './later-failure.ts';
import type { Pair } from './pairs.ts';
import { probesOf } from './probes.ts';
import type { RecordedTest } from './recorded-test.ts';
import { type Deviation, type Question, SerialCheck } from './serial-check.ts';
import { hasWorkAfterReply, mayRefuseSignature, type SerialRuns, type Variation } from './serial-runs.ts';
import { type Boot, type Run, Untestable } from './trials.ts';

/** A run that no serial run explains. */
export interface Suspect extends Deviation {
  readonly run: Run;
  readonly order: RaceOrder;
  readonly places: readonly string[];
  /** The outside calls that differ. Absent if none does. */
  readonly calls?: readonly string[];
  readonly rules: DataRules;
  /** The places that are not compared when the order is repeated: those of counted attempts, and of an accepted difference. */
  readonly excused: readonly string[];
  /** Absent until the difference is confirmed. */
  readonly cause?: Cause | undefined;
  readonly laterFailure?: LaterFailure | undefined;
}

/** A key that a crash leaves behind, such as a lock, does no lasting harm if it expires within this time. */
const healingMs = 65_000;

/** Two items in random order have the same order in all of this many further seeds once in 256 times. */
const orderSeeds = 8;

export class Comparison {
  /** The places in which a run differed, although they are not compared. */
  readonly hiddenPlaces = new Set<string>();
  /** Whether a run has suggested that the requests share a connection. */
  hasShutOut = false;
  /** The orders in which the second request has waited for a lock before it changed anything. */
  readonly lockedOutIn = new Set<RaceOrder>();
  /** Whether a run has suggested that one copy of the application serves only one of the requests at a time. */
  hasQueued = false;
  readonly #test: RecordedTest;
  readonly #pair: Pair;
  readonly #serial: SerialRuns;
  readonly #check: SerialCheck;
  /** The run that shows what the application writes whenever it starts. */
  #restart: Promise<Run> | undefined;
  #startUpPlaces: readonly string[] = [];

  constructor(test: RecordedTest, pair: Pair, serial: SerialRuns) {
    this.#test = test;
    this.#pair = pair;
    this.#serial = serial;
    this.#check = new SerialCheck(test, pair, serial);
  }

  get #crashesRequest(): boolean {
    return this.#pair.form === 'crash' && this.#pair.fault === undefined;
  }

  /** Resolves with `missed` if the request never came to the order's first hold, and with `serial` if two did not overlap. */
  async attempt(order: RaceOrder): Promise<Suspect | 'passed' | 'missed' | 'serial'> {
    const run = await this.#perform(order, 'main');
    if (order.holds.length > 0 && run.holdsReached === 0) return 'missed';
    if (this.#pair.expectsOnce && order.holds.length === 0 && run.replies.some(mayRefuseSignature))
      this.#test.gaps.add('refused-delivery', [this.#pair.first.name]);
    this.hasShutOut ||= run.wasShutOut;
    this.hasQueued ||= run.wasQueued === true && order.copies === 1;
    if (run.wasLockedOut) this.lockedOutIn.add(order);
    const briefKeys = [...allowances.expiringKeys.rule([run])];
    this.#test.gaps.allow('short-lived-keys', briefKeys, allowedWrite(this.#pair, run.changes, briefKeys));
    const suspect = await this.#examine(run, order);
    if (this.#scriptOf(order).type !== 'race') return suspect ?? 'passed';
    if (suspect === undefined || !isAboutData(suspect)) await this.#noteHiddenPlaces(run, order);
    return suspect ?? (run.hasOverlapped ? 'passed' : 'serial');
  }

  /** Returns a difference in the replies that an accepted difference in the data would hide. Bodies usually just show that data. */
  async behindAccepted({ run, order, places }: Suspect): Promise<Suspect | undefined> {
    const rest = await this.#suspectOf(run, order, [...places, `${replyTable}.body`]);
    return rest?.differences.every(({ table }) => table === replyTable) ? rest : undefined;
  }

  /**
   * Repeats the order after another boot with another seed, and waits for slow background work. Resolves with undefined if the
   * result then equals a serial one. Throws an Untestable if it differs in another way.
   */
  async confirm(suspect: Suspect): Promise<Suspect | undefined> {
    const { order, kind, differences, excused } = suspect;
    const isPatient = this.#mayHeal(suspect);
    const run = await this.#repeatInAnotherBoot(suspect, { isPatient, isTraced: true });
    if (order.holds.length > 0 && run.holdsReached === 0)
      throw new Untestable(
        'runs-differ',
        'a difference appeared, but the request sent other statements after another boot',
      );
    const mayChangeLate =
      isPatient && (this.#pair.first.job !== undefined || run.hasLateWork || this.#test.background.sites.length > 0);
    const patient = { copies: order.copies, isPatient: true };
    const check = () => this.#suspectOf(run, order, excused, mayChangeLate ? [patient] : []);
    const hasNewPlace = ({ places }: Suspect): boolean => places.some((place) => !suspect.places.includes(place));
    let again = await check();
    // Late work may have written values whose variation is not known yet.
    if (again && hasNewPlace(again) && (await this.#serial.learnFrom(again.nearest))) again = await check();
    // A serial run that lacks a late row is nearer than one with other values in that row.
    if (again && hasNewPlace(again) && mayChangeLate) {
      const [serialOrder] = this.#check.ordersFor(run).flat();
      if (await this.#serial.learnFrom(await this.#serial.inOrder(serialOrder!, patient))) again = await check();
    }
    for (let seed = 0; again !== undefined && seed < orderSeeds && (await this.#differsOnlyInOrder(again)); seed++) {
      await this.#serial.learnFrom(again.nearest, seed);
      again = await check();
    }
    if (again === undefined || (again.kind !== kind && !isAboutData(again))) return undefined;
    if (again.kind === kind && (differences.length === 0 || sharesDifference(suspect, again, this.#serial.rules)))
      return again;
    throw new Untestable('runs-differ', `the runs do not repeat: they differ in ${again.places[0] ?? 'the replies'}`);
  }

  /** The clocks of `confirming` may be so far ahead that a signature or a harvested row with a fixed time has expired. */
  async #repeatInAnotherBoot(suspect: Suspect, variation: Variation): Promise<Run> {
    const {
      order,
      run: { replies },
    } = suspect;
    const run = await this.#perform(order, 'confirming', variation);
    const hasNewRefusal = run.replies.some((reply, i) => mayRefuseSignature(reply) && !mayRefuseSignature(replies[i]));
    const isDoubtful =
      hasNewRefusal || (this.#test.trials.confirmsAfterFixedTimes && !(await this.#repeats(suspect, run)));
    return isDoubtful ? this.#perform(order, 'third', variation) : run;
  }

  /** Whether a run has a suspect's statuses, and its difference in exactly the same places. */
  async #repeats(suspect: Suspect, run: Run): Promise<boolean> {
    const outlineOf = ({ kind, places, run: { replies, holdsReached } }: Suspect): string =>
      JSON.stringify([kind, places.toSorted(), replies.map((reply) => reply?.status), holdsReached]);
    const again = await this.#suspectOf(run, suspect.order, suspect.excused);
    return again !== undefined && outlineOf(again) === outlineOf(suspect);
  }

  /** A fault of a job has had hours already, so only missing work gets a further day. No later job takes a message back. */
  #mayHeal({ differences }: Suspect): boolean {
    const { fault, expectsOnce, first } = this.#pair;
    if (fault !== undefined) return !differences.some(({ inserted }) => inserted.actual > inserted.serial);
    return !(expectsOnce && first.job);
  }

  /** Runs a suspect's order with another first hold. Only the simulator records the responses that an explanation needs. */
  async withHold({ order: original, kind, places, excused }: Suspect, hold: HoldPoint): Promise<ChangedRun> {
    if (!capabilitiesOf(this.#test.trials.test.spec.runtime).deterministic) return inconclusive;
    const order = { ...original, holds: original.holds.with(0, hold) };
    try {
      const run = await this.#perform(order, 'main', { isTraced: true });
      if (run.holdsReached === 0) return inconclusive;
      const again = await this.#suspectOf(run, order, excused);
      const hasPassed = again === undefined || (isAboutData({ kind }) && again.kind === 'reply');
      const hasFailed =
        again?.kind === kind && (places.length === 0 || again.places.some((place) => places.includes(place)));
      return { hasPassed, hasFailed, steps: run.steps };
    } catch (error) {
      if (error instanceof Untestable) return inconclusive;
      throw error;
    }
  }

  /** Repeats a suspect's order, and then sends the recorded requests that use the data that differs. */
  laterFailureOf({ run, order, kind, differences, places, excused }: Suspect): Promise<LaterFailure | undefined> {
    const { copies } = order;
    const variation = { copies, isPatient: run.hasLateWork || kind === 'crash' };
    const race: ProbedRun = async (probes) => {
      const again = await this.#perform(order, 'main', { ...variation, probes });
      const suspect = await this.#suspectOf(again, order, excused);
      const isSame = suspect?.kind === kind && suspect.places.every((place) => places.includes(place));
      return isSame ? again.probeResults! : [];
    };
    const isSymmetric = this.#pair.form === 'twice' && copies === 1;
    const all = this.#check.ordersFor(run).flat();
    const orders = isSymmetric ? all.filter((each, i) => each.length !== all[i - 1]?.length) : all;
    const serialOrders = orders.map(
      (each): ProbedRun =>
        async (probes) =>
          (await this.#serial.perform({ type: 'serial', order: each }, 'main', { ...variation, probes })).probeResults!,
    );
    const tables = differences.map(({ table }) => table);
    return laterFailureOf(probesOf(this.#test, this.#pair, tables), race, serialOrders);
  }

  #scriptOf({ first, holds }: RaceOrder): Script {
    const { form } = this.#pair;
    if (form === 'late-webhook') return { type: 'serial', order: [1, 0], jobs: 'between' };
    if (holds.length === 0) return { type: 'serial', order: [first, 1 - first], waits: form === 'webhook' };
    return { type: form === 'twice' || form === 'pair' || form === 'webhook' ? 'race' : form, first, holds };
  }

  async #perform(order: RaceOrder, boot: Boot, variation: Variation = {}): Promise<Run> {
    const run = await this.#serial.perform(this.#scriptOf(order), boot, { ...variation, copies: order.copies });
    return this.#crashesRequest ? { ...run, context: { ...run.context, delayMs: healingMs } } : run;
  }

  /** Gathers evidence about generated values only as long as a difference remains. */
  async #examine(run: Run, order: RaceOrder): Promise<Suspect | undefined> {
    if ((await this.#check.exactly({ ...this.#questionOf(run, order), variations: [{}] })) === undefined)
      return undefined;
    if (run.brokenRules !== undefined) return this.#suspectOf(run, order);
    await this.#serial.repeat();
    let suspect = await this.#suspectOf(run, order);
    while (suspect !== undefined && suspect.differences.length > 0 && (await this.#serial.learnFrom(suspect.nearest)))
      suspect = await this.#suspectOf(run, order);
    if (suspect?.kind !== 'crash' || !this.#crashesRequest) return suspect;
    await this.#learnFromRestart(run);
    return this.#suspectOf(run, order);
  }

  async #learnFromRestart(run: Run): Promise<void> {
    const isLoggedOut = ({ replies }: Run): boolean => replies.some((reply) => reply?.status === 401);
    if (isLoggedOut(run) && !isLoggedOut(await this.#serial.inOrder([0, 1]))) throw new Untestable('session-lost');
    this.#restart ??= this.#serial.perform({ type: 'restart' }, 'main', { isPatient: true });
    const restart = await this.#restart;
    this.#startUpPlaces = allowances.restartData.rule(restart, this.#serial.rules);
    const use = allowedWrite(this.#pair, restart.changes, this.#startUpPlaces);
    this.#test.gaps.allow('restart-data', this.#startUpPlaces, use);
  }

  async #noteHiddenPlaces(run: Run, order: RaceOrder): Promise<void> {
    const question = this.#questionOf(run, order);
    const rules = withoutBlindSpots(question.rules, [this.#pair.first, this.#pair.second]);
    const anomaly = rules && (await this.#check.withAllowances({ ...question, rules }));
    if (anomaly === undefined || !isAboutData(anomaly)) return;
    for (const place of placesOf(anomaly.differences)) this.hiddenPlaces.add(place);
  }

  async #differsOnlyInOrder({ run, order, nearest, kind, excused }: Suspect): Promise<boolean> {
    const question = this.#questionOf(run, order, excused);
    const rules = withoutOrder(question.rules, [run, nearest].map(withReplies));
    return (
      rules.unordered.size > question.rules.unordered.size &&
      (await this.#check.withAllowances({ ...question, rules }))?.kind !== kind
    );
  }

  /** Each copy may have its own cache, and a job may run before or after the next request. */
  #questionOf(run: Run, order: RaceOrder, excused: readonly string[] = []): Question {
    const { copies } = order;
    // The runs of a pair with a job always wait for other jobs.
    const timings = this.#pair.first.job ? (['last'] as const) : (['between', 'last'] as const);
    const hasJobs = (this.#serial.hasJobs || run.hasLateWork) && hasWorkAfterReply(run);
    const variations = [
      {},
      { copies },
      ...(this.#pair.form === 'webhook' && order.holds.length === 0 ? [{ waits: true }] : []),
      ...(hasJobs ? timings.map((jobs) => ({ copies, jobs })) : []),
    ];
    return { run, order, variations, rules: ignoring(this.#serial.rules, [...this.#startUpPlaces, ...excused]) };
  }

  async #suspectOf(
    run: Run,
    order: RaceOrder,
    excused: readonly string[] = [],
    further: readonly Variation[] = [],
  ): Promise<Suspect | undefined> {
    const question = this.#questionOf(run, order, excused);
    const deviation = await this.#check.withAllowances({
      ...question,
      // Periodic jobs go on working while time is skipped, so only runs of the same length are comparable.
      variations:
        this.#pair.first.job && further.length > 0
          ? question.variations.map((each) => ({ ...each, ...further[0] }))
          : [...question.variations, ...further],
    });
    if (deviation === undefined) return undefined;
    const ruleNames = run.brokenRules?.names.map((name) => `rule ${name}`) ?? [];
    const places = [...placesOf(deviation.differences), ...ruleNames];
    const calls = differingCallsOf(run, deviation).map(maskOutput);
    return {
      ...deviation,
      run,
      order,
      rules: question.rules,
      places,
      ...(calls.length > 0 && { calls }),
      excused: [...excused, ...deviation.counted],
    };
  }
}
