/** Runs the experiments of two requests. Each serial order is run once, and only when a comparison needs it. */

import type { Reply } from '../../application/http/http-messages.ts';
import { overlaps, resourcesOf, withoutWritesTo } from '../../application/statements/access.ts';
import { getOrInsert } from '../../checkers/group-by.ts';
import { displayList } from '../../history/display.ts';
import { writtenTablesOf } from '../model/statement-interior.ts';
import type { Experiment, Script, SerialScript, Statement } from '../model/trial.ts';
import { allowances } from '../serial/allowances/allowances.ts';
import { includesRow } from '../serial/background-rows.ts';
import { withReplies } from '../serial/compare.ts';
import { differencesOf } from '../serial/differences.ts';
import { type DataRules, ignoring, matcherOf } from '../serial/generated-values.ts';
import { type Outcome, placesOf } from '../serial/outcome.ts';
import { allowedWrite } from './allowed-differences.ts';
import { noteBlindSpots, noteUncomparedWrites } from './blind-spots.ts';
import type { Course } from './equivalent-orders.ts';
import { rulesFor } from './jobs/bookkeeping.ts';
import { mayUseNewId, namesNewRow } from './new-ids.ts';
import type { Pair } from './pairs.ts';
import {
  deviationOf,
  hasSameReplyKinds,
  sendsSameStatements,
  showsRecordedCourse,
  takeSameCourse,
} from './recorded-behaviour.ts';
import type { RecordedTest } from './recorded-test.ts';
import { needsColdRuns, tablesOf } from './test-requests.ts';
import { type Boot, type Run, Untestable } from './trials.ts';

export type Variation = Partial<Pick<Experiment, 'copies' | 'isPatient' | 'isTraced' | 'sequenceMove' | 'probes'>> &
  Pick<SerialScript, 'jobs' | 'waits'>;

const stallMsMin = 200;
const placesShownMax = 3;

/** The statuses with which applications refuse a wrong signature. */
const signatureStatuses = [400, 401, 403, 406, 422];

export const mayRefuseSignature = (reply: Reply | null | undefined): boolean =>
  signatureStatuses.includes(reply?.status ?? 0);

/** The way in which the experiments of a pair get to their requests. */
type Approach = Pick<Experiment, 'setUp' | 'second' | 'sequenceMove'>;

interface SerialRun {
  readonly run: Run;
  readonly script: SerialScript;
  readonly variation: Variation;
  repeated?: Promise<Run>;
}

/** In a race, the rest of the held request also follows a reply. */
export const hasWorkAfterReply = ({ statements }: Run): boolean =>
  statements.some((each) => each.during !== undefined && (each.isAfterReply || each.isFromWorker));

export class SerialRuns {
  /** Whether a serial run has had background work, whose timing may matter. */
  hasJobs = false;
  #rules: DataRules;
  readonly #test: RecordedTest;
  readonly #pair: Pair;
  readonly #runs = new Map<string, Promise<Run>>();
  /** The origin of each result of `inOrder`. */
  readonly #origins = new WeakMap<Outcome, SerialRun>();
  #approach: Approach = { setUp: [], sequenceMove: 'far' };
  #prepared: Promise<void> | undefined;
  #repeated: Promise<void> | undefined;

  constructor(test: RecordedTest, pair: Pair) {
    this.#rules = rulesFor(test, pair);
    this.#test = test;
    this.#pair = pair;
  }

  /** The test's rules, and what repeated runs have added. */
  get rules(): DataRules {
    return this.#rules;
  }

  /** Throws an Untestable unless the requests behave as in the recording if they are sent in the test's order. */
  prepare(): Promise<void> {
    this.#prepared ??= this.#chooseApproach().then(async () =>
      noteUncomparedWrites(this.#test, this.#pair, this.#test.rules, await this.inOrder(this.#usualOrder)),
    );
    return this.#prepared;
  }

  /** Learns which values are generated. Throws an Untestable if the serial runs differ in anything else. */
  repeat(): Promise<void> {
    this.#repeated ??= this.#repeatWithOtherSeed();
    return this.#repeated;
  }

  /**
   * Repeats one serial run with another seed, and learns which of its values are generated. Resolves with false if that had
   * already been done.
   *
   * @param extraSeed Numbers a further repetition, from 0.
   */
  async learnFrom(outcome: Outcome, extraSeed?: number): Promise<boolean> {
    const origin = this.#origins.get(outcome);
    if (origin === undefined) return false;
    const isNew = origin.repeated === undefined || extraSeed !== undefined;
    await (extraSeed === undefined ? this.#repetitionOf(origin) : this.#learn(origin, { extraSeed }));
    return isNew;
  }

  async inOrder(
    order: readonly number[],
    { copies = 1, isPatient = false, jobs, waits }: Variation = {},
  ): Promise<Run> {
    const { first, second } = this.#pair;
    if (first === second && first.job === undefined && copies === 1 && order[0] === 1) {
      const run = await this.inOrder(
        order.map((index) => 1 - index),
        { isPatient, jobs, waits },
      );
      const mirrored = { ...run, replies: run.replies.toReversed() };
      this.#origins.set(mirrored, this.#origins.get(run)!);
      return mirrored;
    }
    const script = { type: 'serial', order, jobs: order.length > 1 ? jobs : undefined, waits } as const;
    const variation = { copies, isPatient };
    return getOrInsert(this.#runs, JSON.stringify([script, variation, this.#approach.sequenceMove]), async () => {
      const run = await this.perform(script, 'main', variation);
      this.hasJobs ||= hasWorkAfterReply(run);
      this.#origins.set(run, { run, script, variation });
      return run;
    });
  }

  /** Returns the statements that a request sends if it runs first. Its polls are kept, since it may share code with them. */
  async statementsOf(index: number): Promise<readonly Statement[]> {
    const first = this.#pair.form === 'pair' ? index : 0;
    const { statements } = await this.inOrder([first, 1 - first]);
    const { sites } = this.#test.background;
    const [own, other] = index === 0 ? [this.#pair.first, this.#pair.second] : [this.#pair.second, this.#pair.first];
    if (own.job !== undefined) return statements.filter(({ during, isOfJob }) => isOfJob && during === first);
    // A write that changes nothing by itself can still undo that of the other request.
    const touches =
      own.changes.length === 0 ? [] : own.touches.filter((table) => !tablesOf(other.changes).includes(table));
    // Beside a job, the run has also waited for the request's own jobs.
    const isLaterWork = (site: string): boolean => other.job !== undefined || sites.includes(site);
    return statements
      .filter(({ during, isAfterReply, site }) => during === first && !(isAfterReply && isLaterWork(site)))
      .map((statement) => withoutWritesTo(statement, touches));
  }

  /** Needs no runs beyond those of `statementsOf`. */
  async courseOf(index: number): Promise<Course> {
    const sentAs = async (place: number): Promise<readonly Statement[]> => {
      const order = this.#pair.form === 'pair' && index !== place ? [1, 0] : [0, 1];
      return (await this.inOrder(order)).statements.filter(({ during }) => during === order[place]);
    };
    return { asFirst: await sentAs(0), asSecond: await sentAs(1) };
  }

  perform(script: Script, boot: Boot, variation: Omit<Variation, 'jobs' | 'waits'> = {}): Promise<Run> {
    const { form, first, second, copies, fault, sharesTrigger, pendingWork } = this.#pair;
    const { position, name } = form === 'late-webhook' ? second : (first.job?.trigger ?? first);
    const jobs = (fault === undefined ? [first, second] : [first]).flatMap(({ job }) => job ?? []);
    const experiment: Experiment = {
      position,
      name,
      pendingWork,
      ...(form === 'late-webhook' && { repeated: first.position }),
      ...(jobs.length > 0 && { jobs: jobs.map(({ trigger: _, ...job }) => job), fault, sharesTrigger }),
      ...this.#approach,
      script,
      copies: 1,
      writtenTables: writtenTablesOf([...first.changes, ...second.changes]),
      background: this.#test.background,
      stallMs: Math.round(stallMsMin + 2 * Math.max(first.durationMs, second.durationMs)),
      hasFollowUps: [...first.statements, ...second.statements].some((each) => each.isAfterReply && !each.isFromWorker),
      isCold: needsColdRuns(this.#test.requests),
      ...variation,
      ...(copies && { copies }),
    };
    return this.#test.trials.perform(experiment, boot);
  }

  /** The serial order that shows whether the pair behaves as recorded. */
  get #usualOrder(): readonly number[] {
    const { form, fault } = this.#pair;
    if (form === 'late-webhook') return [1];
    return fault === undefined ? [0, 1] : [0];
  }

  async #chooseApproach(): Promise<void> {
    const { form, first, second, replay, setUps } = this.#pair;
    this.#rules = allowances.generatedValues.rule(this.#rules, [first.replies, second.replies], false);
    let deviation: string | undefined;
    for (const setUp of setUps) {
      deviation = await this.#tryApproach({ setUp, second: replay });
      if (deviation === undefined) return;
      // With moved sequences, no other approach could give that row its recorded id.
      const hasOtherIds = form === 'pair' && first.job === undefined && this.#approach.sequenceMove === 'far';
      if (hasOtherIds && namesNewRow(first, second, this.#test)) throw new Untestable('dependent-requests');
    }
    if (first.job !== undefined) throw new Untestable('job-apart');
    if (form === 'pair') {
      const { replies } = await this.inOrder([0, 1]);
      if (mayRefuseSignature(replies[1]) && (await this.#letsTestMakeSecond())) return;
      if (mayUseNewId(first, second, this.#test)) throw new Untestable('dependent-requests');
    }
    throw new Untestable('behaves-differently', deviation);
  }

  /** Forgets the runs of another approach. */
  #use(approach: Omit<Approach, 'sequenceMove'>): void {
    const isSame = (['setUp', 'second'] as const).every((key) => approach[key] === this.#approach[key]);
    if (!isSame) this.#runs.clear();
    this.#approach = { ...approach, sequenceMove: 'far' };
  }

  /** A replayed request has the values of the current run, which break its signature. */
  async #letsTestMakeSecond(): Promise<boolean> {
    const {
      first,
      second: { position, name },
    } = this.#pair;
    const firstResponse = first.response ?? { status: first.reply.status ?? 200, headers: [], body: '' };
    try {
      return (await this.#tryApproach({ setUp: [], second: { position, name, firstResponse } })) === undefined;
    } catch (error) {
      if (error instanceof Untestable) return false;
      throw error;
    }
  }

  /** Resolves with a clause if a request does not behave as recorded. */
  async #tryApproach(approach: Omit<Approach, 'sequenceMove'>): Promise<string | undefined> {
    const { form, first, second } = this.#pair;
    this.#use(approach);
    if (!(await this.#toleratesMovedSequences())) this.#approach = { ...approach, sequenceMove: 'none' };
    const run = await this.inOrder(this.#usualOrder);
    if (first.job !== undefined) return this.#deviationBesideJob(run);
    const ofFirst = form === 'late-webhook' ? deviationOf(second, 1, run) : deviationOf(first, 0, run);
    if (ofFirst !== undefined) return `the first request ${ofFirst} when the test was repeated`;
    const ofSecond = form === 'pair' ? deviationOf(second, 1, run) : undefined;
    return ofSecond && `the second request ${ofSecond} when it was moved up to the first`;
  }

  /** The test may have sent the second request before the job ran, or after it. */
  async #deviationBesideJob(run: Run): Promise<string | undefined> {
    const { first, second, replay } = this.#pair;
    const hasWorked = first !== second || overlaps(tablesOf(run.changes), first.writes);
    if (!hasWorked || deviationOf(first, 0, run) !== undefined) throw new Untestable('job-varies');
    if (second.job === undefined && (await this.inOrder([1, 0])).replies[1]?.status === undefined)
      return 'waits for the connection of the job';
    if (replay === undefined && !first.job!.precedesTrigger) return undefined;
    return deviationOf(second, 1, run) && deviationOf(second, 1, await this.inOrder([1, 0]));
  }

  /** A large id may overflow a column, or be cut off. Each kind of request is compared once with the usual ids. */
  async #toleratesMovedSequences(): Promise<boolean> {
    const { first, second } = this.#pair;
    const { toleratesMove } = this.#test;
    const known = [first, second]
      .filter(({ isWriting }) => isWriting)
      .map(({ signature }) => toleratesMove.get(signature));
    if (!known.includes(undefined)) return !known.includes(false);
    const moved = await this.inOrder(this.#usualOrder);
    const isTolerated =
      moved.context.issued.length === 0 ||
      (first === second &&
        showsRecordedCourse(first, moved) &&
        sendsSameStatements(first.statements, moved, this.#test.background)) ||
      (await this.#equalsRunWithUsualIds(moved));
    if (first === second) toleratesMove.set(first.signature, isTolerated);
    return isTolerated;
  }

  /** Other statements can leave the same rows, but have other races. */
  async #equalsRunWithUsualIds(moved: Run): Promise<boolean> {
    const usual = await this.perform({ type: 'serial', order: this.#usualOrder }, 'main', { sequenceMove: 'none' });
    return this.#takeSameCourse(moved, usual) && sendsSameStatements(usual.statements, moved, this.#test.background);
  }

  #takeSameCourse(one: Run, other: Run): boolean {
    const isIgnored = matcherOf(this.#rules.ignored);
    return takeSameCourse(
      [one, other],
      (change) => !isIgnored(change.table) && !this.#rules.background.some((rows) => includesRow(rows, change)),
    );
  }

  #noteBackground(one: Run, other: Run): void {
    const { writes } = resourcesOf([...this.#test.requests, this.#pair.first, this.#pair.second]);
    const tables = allowances.backgroundData.rule(one, other, this.rules, (table) => overlaps([table], writes));
    this.#rules = ignoring(this.#rules, tables);
    for (const table of tables) this.#test.backgroundPlaces.add(table);
    this.#test.gaps.allow(
      'background-data',
      tables,
      allowedWrite(this.#pair, [...one.changes, ...other.changes], tables),
    );
  }

  #repetitionOf(origin: SerialRun): Promise<Run> {
    origin.repeated ??= this.#learn(origin, 'other');
    return origin.repeated;
  }

  async #learn({ run, script, variation }: SerialRun, boot: Boot): Promise<Run> {
    const repeat = (sequenceMove: Approach['sequenceMove']): Promise<Run> =>
      this.perform({ ...script, isSlow: true }, boot, { ...variation, sequenceMove });
    const isMoved = this.#approach.sequenceMove === 'far';
    let again = await repeat(isMoved ? 'far' : 'near');
    // The application may treat a particular id specially, such as that of its first user.
    if (!isMoved && !this.#takeSameCourse(run, again)) again = await repeat('none');
    if (!hasSameReplyKinds(run, again)) return again;
    const runs = [withReplies(run), withReplies(again)] as const;
    const learned = allowances.generatedValues.rule(this.#rules, [runs], true);
    this.#rules =
      learned.balances.length > 0 ? learned : { ...learned, balances: allowances.randomTotals.rule(runs, learned) };
    noteBlindSpots(this.#test.gaps, this.#rules);
    noteUncomparedWrites(this.#test, this.#pair, this.#rules, run);
    return again;
  }

  async #repeatWithOtherSeed(): Promise<void> {
    const { form, first, second } = this.#pair;
    for (const order of [this.#usualOrder, ...(form === 'pair' ? [[1, 0]] : [])]) {
      const once = await this.inOrder(order);
      const again = await this.#repetitionOf(this.#origins.get(once)!);
      if (!hasSameReplyKinds(once, again))
        throw new Untestable('runs-differ', 'the serial runs do not repeat: the replies differ');
      this.#noteBackground(again, once);
      const places = placesOf(differencesOf(again, once, this.rules));
      if (places.length > 0)
        throw new Untestable(
          'runs-differ',
          `the serial runs do not repeat: they differ in ${displayList(places.slice(0, placesShownMax))}`,
        );
      const inReplies = allowances.varyingReplies.rule(again, once, this.rules);
      if (inReplies.length === 0) continue;
      this.#rules = ignoring(this.#rules, inReplies);
      const use = allowedWrite(this.#pair, withReplies(once).changes, inReplies);
      this.#test.gaps.allow('varying-replies', [first.name, second.name], use);
    }
  }
}
