/** Finds the cause of a difference by moving the hold or the crash that shows it. */

import { CauseDraft } from '../../application/causes/cause-draft.ts';
import { type Conflict, confirmedConflict } from '../../application/causes/conflict.ts';
import { causeOfConflict } from '../../application/causes/conflict-cause.ts';
import { causeOfInterruption } from '../../application/causes/fault-cause.ts';
import {
  hasFailed,
  haveSameSender,
  isCommit,
  isRead,
  isWrite,
  mayConflict,
  ranked,
  Statements,
  touches,
} from '../../application/causes/statements.ts';
import type { ApplicationStep, Cause, ChangedRun } from '../../harness/explanations/application-trace.ts';
import type { HoldPoint, RaceFinding } from '../model/results.ts';
import { isAboutData } from '../serial/outcome.ts';
import type { Suspect } from './comparison.ts';

type Step = ApplicationStep;

export interface RaceExperiments {
  /** Runs the order with this in place of its first hold. */
  withHold(hold: HoldPoint): Promise<ChangedRun>;
  /** The statements at which the request makes writes permanent. */
  readonly commits: readonly HoldPoint[];
  readonly backgroundSites: readonly string[];
}

const earlierCrashesMax = 3;
const noEvidence = 'No experiment confirmed which statements cause it.';

export class RaceCause {
  readonly #label: Pick<RaceFinding, 'form' | 'requests' | 'jobs'>;
  readonly #suspect: Suspect;
  readonly #experiments: RaceExperiments;
  readonly #failing: Statements;
  readonly #tables: readonly string[];

  constructor(label: Pick<RaceFinding, 'form' | 'requests' | 'jobs'>, suspect: Suspect, experiments: RaceExperiments) {
    this.#label = label;
    this.#suspect = suspect;
    this.#experiments = experiments;
    this.#failing = new Statements(suspect.run.steps);
    this.#tables = suspect.differences.map(({ table }) => table);
  }

  /** Resolves with undefined if the requests were not interleaved. */
  async find(): Promise<Cause | undefined> {
    const cause = await this.#find();
    const { form, jobs } = this.#label;
    const ofJobs = jobs && (form === 'twice' ? 'job-on-two-workers' : 'job-with-stale-data');
    const anchor = form === 'webhook' ? 'repeated-webhook' : ofJobs;
    return cause && anchor ? { fixes: `docs/guides/fixes.md#${anchor}`, ...cause } : cause;
  }

  async #find(): Promise<Cause | undefined> {
    const held = this.#failing.steps.find(({ kind }) => kind === 'hold');
    const [hold] = this.#suspect.order.holds;
    if (held === undefined || hold === undefined) return undefined;
    if (this.#label.form === 'crash') return this.#ofCrash(held, hold);
    if (this.#label.form === 'lost-response') return this.#ofLostResponse(held, hold);
    if (hold.isInside) return this.#ofOverlap(held, hold);
    if (hold.startsLockstep) return this.#ofLockstep(held, hold);
    const earlier = this.#label.form === 'job' ? undefined : await this.#moveHoldBack(held);
    const conflict =
      earlier && isRead(earlier.early) ? earlier : ((await this.#moveHoldForward(held, hold)) ?? earlier);
    if (conflict === undefined || this.#mayOnlyAlign(conflict)) return this.#unconfirmed(held);
    return causeOfConflict(conflict, this.#names);
  }

  /** A wait for a lock on other data lets both requests go on at the same moment. Their race may then be at any later statement. */
  #mayOnlyAlign({ early, late }: Conflict): boolean {
    const isAboutOtherData = isAboutData(this.#suspect) && ![early, late].some((each) => touches(each, this.#tables));
    const isBisected = isRead(early) && early.request === this.#suspect.order.first;
    return isAboutOtherData && !isBisected && this.#failing.all.some(({ waitedForLock }) => waitedForLock);
  }

  get #names(): readonly string[] | undefined {
    const { jobs } = this.#label;
    if (jobs !== undefined) return jobs.length === 1 ? ['the job', 'the request'] : ['job 1', 'job 2'];
    return this.#label.requests.length === 1 ? ['the request', 'the retry'] : undefined;
  }

  /**
   * Bisects the held request's earlier statements for the one that decides: the failure disappears if the request waits just
   * before it, and remains if the request waits just after it.
   */
  async #moveHoldBack(held: Step): Promise<Conflict | undefined> {
    const failing = this.#failing;
    const { first } = this.#suspect.order;
    const others = failing.all.filter((each) => each.request === 1 - first && !isCommit(each));
    const partnersOf = (step: Step): readonly Step[] => others.filter((other) => mayConflict(step, other));
    const candidates = failing.before(held).filter((each) => each.request === first && partnersOf(each).length > 0);
    const holdAt = (step: Step): HoldPoint => ({ site: step.site!, skip: failing.repeatOf(step) });
    const confirm = async (step: Step, before: ChangedRun): Promise<Conflict | undefined> =>
      this.#confirm(
        before,
        await this.#experiments.withHold({ ...holdAt(step), isResponse: true }),
        [step],
        partnersOf,
      );
    let swapped: ChangedRun | undefined;
    let [passes, fails] = [-1, candidates.length];
    // The last read of the data that differs usually decides, and two runs then suffice.
    const likely = candidates.findLast((each) => isRead(each) && touches(each, this.#tables));
    if (likely !== undefined) {
      const run = await this.#experiments.withHold(holdAt(likely));
      const conflict = run.hasPassed && (await confirm(likely, run));
      if (conflict) return conflict;
      if (run.hasPassed) [passes, swapped] = [candidates.indexOf(likely), run];
      else fails = candidates.indexOf(likely);
    }
    while (fails - passes > 1) {
      const middle = (passes + fails) >> 1;
      const run = await this.#experiments.withHold(holdAt(candidates[middle]!));
      if (run.hasPassed) [passes, swapped] = [middle, run];
      else fails = middle;
    }
    const early = candidates[passes];
    return early === undefined || early === likely || swapped === undefined ? undefined : confirm(early, swapped);
  }

  /** Lets the held write take effect before the request waits, and looks for the statement whose result changes. */
  async #moveHoldForward(held: Step, hold: HoldPoint): Promise<Conflict | undefined> {
    const failing = this.#failing;
    const release = failing.steps.find(({ kind }) => kind === 'release');
    const delivered = release && failing.after(release)[0];
    if (release === undefined || delivered === undefined || hold.isResponse) return undefined;
    const writes = failing
      .transactionOf(delivered)
      .filter((each) => isWrite(each) && failing.commitOf(each) === delivered);
    const partnersOf = (step: Step): readonly Step[] => writes.filter((write) => mayConflict(step, write));
    const meanwhile = failing
      .after(held)
      .filter((each) => each.atMs < release.atMs && !isCommit(each) && partnersOf(each).length > 0)
      .filter(({ site = '' }) => !this.#experiments.backgroundSites.includes(site));
    if (meanwhile.length === 0) return undefined;
    const swapped = await this.#experiments.withHold({ ...hold, isResponse: true });
    if (!swapped.hasPassed) return undefined;
    const candidates = ranked(meanwhile, (each) => Number(touches(each, this.#tables)));
    return this.#confirm(swapped, await this.#experiments.withHold(hold), candidates, partnersOf);
  }

  #confirm(
    swapped: ChangedRun,
    control: ChangedRun,
    candidates: readonly Step[],
    partnersOf: (step: Step) => readonly Step[],
  ): Conflict | undefined {
    if (!control.hasFailed) return undefined;
    const experiment = {
      failing: this.#failing,
      swapped: new Statements(swapped.steps),
      control: new Statements(control.steps),
      places: this.#suspect.places,
    };
    const conflicts = candidates
      .filter((early) => !this.#decidesOnlyReply(early, experiment.swapped))
      .flatMap((early) => confirmedConflict(experiment, early, partnersOf(early)) ?? []);
    const isRefusedIfLater = ({ early }: Conflict): boolean =>
      !hasFailed(early) && hasFailed(experiment.swapped.counterpartOf(early, this.#failing)!);
    // The experiment moves a whole transaction, in which many inserts succeed in either order.
    const [first] = conflicts;
    if (first === undefined || isRead(first.early)) return first;
    return conflicts.find((each) => isRead(each.early) || isRefusedIfLater(each)) ?? first;
  }

  /** A read cannot cause a difference in the data if its request neither writes nor commits afterwards, in either order. */
  #decidesOnlyReply(step: Step, swapped: Statements): boolean {
    if (!isAboutData(this.#suspect) || this.#tables.length === 0 || !isRead(step)) return false;
    const mayWriteAfter = (run: Statements, read: Step | undefined): boolean =>
      read?.request === undefined ||
      run
        .after(read)
        .some((each) => (isWrite(each) || isCommit(each)) && (each.request ?? read.request) === read.request);
    return !mayWriteAfter(this.#failing, step) && !mayWriteAfter(swapped, swapped.counterpartOf(step, this.#failing));
  }

  /** The experiment has the same order, except that the first statement ends before the second begins. */
  async #ofOverlap(held: Step, hold: HoldPoint): Promise<Cause> {
    const failing = this.#failing;
    // Each statement is held before it starts. A third hold shows that the first has waited in the database.
    const [, otherHeld, waiting] = failing.steps.filter(({ kind }) => kind === 'hold');
    if (otherHeld === undefined || waiting === undefined) return this.#unconfirmed(held);
    const [first, second] = [held, otherHeld].map((step) =>
      failing.after(step).find(({ node, connection }) => node === step.node && connection === step.connection),
    );
    if (first === undefined || second === undefined) return this.#unconfirmed(held);
    const { withHold } = this.#experiments;
    const isConfirmed = (await withHold({ ...hold, isResponse: true })).hasPassed && (await withHold(hold)).hasFailed;
    const draft = new CauseDraft(failing, [first, second], { names: this.#names, places: this.#suspect.places });
    const [a, b] = [draft.refer(first), draft.refer(second)];
    const overlap = `${b} starts while ${a} is still running in ${first.to}`;
    if (!isConfirmed)
      return draft.finish({
        isConfirmed,
        summary: `The difference appears in a run in which ${overlap}.`,
        evidence: noEvidence,
      });
    const summary = `Cause: ${overlap}. A single statement can race too, as can its functions and triggers.`;
    const evidence = `Confirmed: if ${a} ends before ${b} starts, the failure disappears.`;
    return draft.finish({ isConfirmed, summary, evidence }, [[first, second]]);
  }

  /** The experiment lets the first request make its last write before the other starts. */
  async #ofLockstep(held: Step, hold: HoldPoint): Promise<Cause> {
    const failing = this.#failing;
    const { first } = this.#suspect.order;
    const { withHold } = this.#experiments;
    const own = failing.all.filter(({ request }) => request === first);
    const last = own.findLast(({ writes = [] }) => writes.length > 0);
    const swapped = last && (await withHold({ site: last.site!, skip: failing.repeatOf(last), isResponse: true }));
    const partnersOf = (step: Step): readonly Step[] => own.filter((each) => isWrite(each) && mayConflict(step, each));
    const others = failing.all.filter((each) => each.request === 1 - first && partnersOf(each).length > 0);
    const candidates = ranked(others, (each) => Number(touches(each, this.#tables)));
    const conflict = swapped?.hasPassed && this.#confirm(swapped, await withHold(hold), candidates, partnersOf);
    if (conflict) return causeOfConflict(conflict, this.#names);
    const shown = failing.all.filter((each) => touches(each, this.#tables));
    return new CauseDraft(failing, shown.length > 0 ? shown : [held], {
      names: this.#names,
      places: this.#suspect.places,
    }).finish({
      isConfirmed: false,
      summary: 'The difference appears if the two requests take turns with their statements.',
      evidence: noEvidence,
    });
  }

  async #ofCrash(held: Step, hold: HoldPoint): Promise<Cause> {
    const failing = this.#failing;
    const { commits, withHold } = this.#experiments;
    const crash = failing.steps.find(({ kind }) => kind === 'crash')!;
    const stepAt = ({ site, skip }: HoldPoint): Step | undefined =>
      failing.before(held).filter((each) => each.site === site)[skip];
    const position = commits.findIndex(({ site, skip }) => site === hold.site && skip === hold.skip);
    const earlier = commits.slice(0, Math.max(0, position)).filter(stepAt).slice(-earlierCrashesMax).reverse();
    if (earlier.length === 0) return this.#unconfirmed(held);
    let harmless: HoldPoint | undefined;
    for (const point of earlier) harmless ??= (await withHold(point)).hasPassed ? point : undefined;
    const done = stepAt(harmless ?? earlier[0]!)!;
    const isOneRequest = haveSameSender(done, held);
    // The crash must follow the write that the evidence names.
    const last = isOneRequest ? commits.at(-1)! : hold;
    const passesIfLater = (await withHold({ ...last, isResponse: true })).hasPassed;
    const passesIfEarlier = harmless !== undefined;
    return causeOfInterruption(
      {
        failing,
        crash,
        done,
        missing: held,
        isRetried: true,
        isOneRequest,
        passesIfEarlier,
        passesIfLater,
        tables: this.#tables,
        places: this.#suspect.places,
      },
      this.#names,
    );
  }

  /** The serial run is the experiment: it differs only in that the response arrives. */
  #ofLostResponse(held: Step, { site, skip }: HoldPoint): Cause {
    const failing = this.#failing;
    const resets = failing.steps.filter(({ kind }) => kind === 'fault');
    const calls = failing.all.filter((each) => each.site === site).slice(skip, skip + resets.length + 1);
    if (calls.length < 2) return this.#unconfirmed(held);
    const draft = new CauseDraft(failing, [...calls, ...resets], { names: this.#names });
    const lost = draft.refer(...calls.slice(0, resets.length));
    const loss = resets.length === 1 ? `the response to ${lost} is lost` : `the responses to ${lost} are lost`;
    return draft.finish({
      isConfirmed: true,
      summary: `Cause: ${loss}, and the application repeats the call ${draft.refer(...calls.slice(1))}. A repeated call takes effect again unless its idempotency key stays the same.`,
      evidence: 'Confirmed: in a run without the loss, there are fewer such calls, and the failure disappears.',
    });
  }

  /** Shows the hold, and the statements around it that use the tables that differ. */
  #unconfirmed(held: Step): Cause {
    const failing = this.#failing;
    const tables = [...this.#tables, ...(held.writes ?? [])];
    const crash = failing.steps.find(({ kind }) => kind === 'crash');
    const read = failing.before(held).findLast((each) => each.request === held.request && touches(each, tables));
    const writes = failing.after(held).filter((each) => isWrite(each) && touches(each, tables));
    const firstOfEach = [0, 1, undefined].map((index) => writes.find(({ request }) => request === index));
    const draft = new CauseDraft(failing, [held, crash, read, ...firstOfEach], {
      names: this.#names,
      places: this.#suspect.places,
      ...(crash && { interruption: crash }),
    });
    const place = `${held.isResponse ? 'the response to ' : ''}${draft.refer(held)}`;
    return draft.finish({
      isConfirmed: false,
      summary: `The difference appears if ${crash ? `${crash.node} is killed before ${place}` : `${place} is delayed`}.`,
      evidence: noEvidence,
    });
  }
}
