/** Checks one run against the serial runs of its pair. A run that equals any of them passes, so the cheapest come first. */

import { siteNamesOf } from '../../harness/recording/site-names.ts';
import type { GapCode } from '../model/gaps.ts';
import type { RaceFinding, RaceOrder } from '../model/results.ts';
import type { Statement } from '../model/trial.ts';
import { allowances } from '../serial/allowances/allowances.ts';
import type { UsualReplies } from '../serial/allowances/hidden-refusals.ts';
import { type Anomaly, checkConcurrent, checkOnce, checkRepeated, checkRetried } from '../serial/compare.ts';
import { type DataRules, ignoring } from '../serial/generated-values.ts';
import { isAboutData } from '../serial/outcome.ts';
import { allowedDifference, allowedReply, allowedWrite } from './allowed-differences.ts';
import { hiddenRefusalNote, notificationNotes, withComplaintsRefused } from './declaration-hints.ts';
import { checkInterruptedJob, checkSecondCopy, withSkippedJob } from './jobs/job-checks.ts';
import type { Pair } from './pairs.ts';
import type { RecordedTest } from './recorded-test.ts';
import type { SerialRuns, Variation } from './serial-runs.ts';
import type { Run } from './trials.ts';

/** A run, and the terms on which it is compared. */
export interface Question {
  readonly run: Run;
  readonly order: RaceOrder;
  readonly variations: readonly Variation[];
  readonly rules: DataRules;
}

export interface Deviation extends Anomaly {
  /** The counters of attempts that were left out. */
  readonly counted: readonly string[];
  /** Further details for the finding. */
  readonly notes: RaceFinding['details'];
}

const concernsData = (anomaly: Anomaly | undefined): boolean => anomaly !== undefined && isAboutData(anomaly);

/** Returns the indexes of the replies that an allowance has replaced with refusals. */
const newlyRefusedIn = ({ replies }: Run, original: Run): readonly number[] =>
  replies.flatMap((reply, index) => (reply === original.replies[index] ? [] : index));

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
  // If the site does not match the rows, as after masking, they cannot be distinguished.
  const isHarmless = effectsIn(serial) > 0 && effectsIn(run) <= effectsIn(serial);
  return isHarmless ? undefined : checkRepeated(run, serial, rules, repeated.writes);
}

export class SerialCheck {
  readonly #test: RecordedTest;
  readonly #pair: Pair;
  readonly #serial: SerialRuns;

  constructor(test: RecordedTest, pair: Pair, serial: SerialRuns) {
    this.#test = test;
    this.#pair = pair;
    this.#serial = serial;
  }

  /** Resolves with undefined if the run equals a serial run. */
  async exactly(question: Question): Promise<Anomaly | undefined> {
    const { anomaly, serial } = await this.#compareWithSerial(question);
    if (!concernsData(anomaly)) this.#noteExcuses(question, serial);
    return anomaly;
  }

  /** Also resolves with the serial runs that were needed. */
  async #compareWithSerial({
    run,
    order,
    variations,
    rules,
  }: Question): Promise<{ readonly anomaly: Anomaly | undefined; readonly serial: readonly Run[] }> {
    const serial = new Set<Run>();
    let anomaly: Anomaly | undefined;
    for (const variation of variations) {
      for (const group of this.ordersFor(run)) {
        for (const each of group) serial.add(await this.#serial.inOrder(each, variation));
        anomaly = this.#anomalyOf(run, order, [...serial], rules);
        if (anomaly === undefined) return { anomaly, serial: [...serial] };
      }
    }
    return { anomaly, serial: [...serial] };
  }

  /** Whether a run would have the data of a serial run if it had other replies. */
  async #hasSerialData(question: Question, run: Run): Promise<boolean> {
    return !concernsData((await this.#compareWithSerial({ ...question, run })).anomaly);
  }

  /** Adds gaps for the missing keys and the refusals without which a run would equal none of these serial runs. */
  #noteExcuses({ run, order, rules }: Question, serial: readonly Run[]): void {
    const { gaps } = this.#test;
    const pair = this.#pair;
    const { form, fault, expectsOnce } = pair;
    const runs = [run, ...serial];
    const briefKeys = [...allowances.expiringKeys.rule(runs)];
    gaps.allow(
      'short-lived-keys',
      briefKeys,
      allowedWrite(
        pair,
        runs.flatMap(({ changes }) => changes),
        briefKeys,
      ),
    );
    const strict = allowances.cachedKeys.rule(rules, runs);
    const { differences = [] } = (strict && this.#anomalyOf(run, order, serial, strict)) ?? {};
    const isCache = (table: string): boolean => strict!.keptKeys.includes(table) && !rules.keptKeys.includes(table);
    const missing = differences.filter(({ table }) => isCache(table));
    gaps.allow(
      'missing-keys',
      missing.map(({ table }) => table),
      allowedDifference(pair, missing),
    );
    if (!['twice', 'pair', 'webhook'].includes(form) || fault !== undefined || expectsOnce) return;
    for (const index of allowances.retryRequests.rule(run, serial)) this.#noteRefusal('retry-requested', run, index);
  }

  #noteRefusal(code: GapCode, { replies }: Run, index: number): void {
    const reply = replies[index]!;
    this.#test.gaps.allow(code, [`${this.#nameOf(index)} (${reply.status})`], allowedReply(this.#pair, reply));
  }

  #nameOf(index: number): string {
    return (index === 0 ? this.#pair.first : this.#pair.second).name;
  }

  /** Like `exactly`, but allows counted attempts and spare sessions. A refusal without such a status only differs in its reply. */
  async withAllowances(given: Question): Promise<Deviation | undefined> {
    const exact = await this.exactly(given);
    const { form, fault, expectsOnce } = this.#pair;
    if (exact !== undefined && fault !== undefined)
      return { ...exact, counted: [], notes: notificationNotes(given.run, exact, fault) };
    if (!concernsData(exact) || form === 'job' || form === 'lost-response' || expectsOnce)
      return exact && { ...exact, counted: [], notes: [] };
    const skipped = withSkippedJob(this.#pair, given.run);
    if (skipped !== undefined && (await this.#hasSerialData(given, skipped))) {
      const jobs = newlyRefusedIn(skipped, given.run).map((index) => this.#nameOf(index));
      this.#test.gaps.allow('skipped-runs', jobs, allowedDifference(this.#pair, exact!.differences));
      return undefined;
    }
    const usual = await this.#usualReplies();
    const refused = usual && allowances.hiddenRefusals.rule(given.run, usual);
    const counted = await this.#countedAttempts(refused ?? given.run, given.rules);
    this.#test.gaps.allow('counted-attempts', counted, allowedWrite(this.#pair, given.run.changes, counted));
    const question = { ...given, rules: ignoring(given.rules, counted) };
    const anomaly = await this.#allowingSessions(question);
    if (anomaly === undefined) return undefined;
    const explains = async (run: Run | undefined): Promise<boolean> =>
      run !== undefined && isAboutData(anomaly) && (await this.#hasSerialData(question, run));
    if (await explains(refused)) {
      for (const index of newlyRefusedIn(refused!, given.run)) this.#noteRefusal('hidden-refusals', given.run, index);
      return { kind: 'reply', nearest: anomaly.nearest, differences: [], counted, notes: [hiddenRefusalNote] };
    }
    const mayBeRefusal = await explains(usual && withComplaintsRefused(given.run, usual));
    return { ...anomaly, counted, notes: mayBeRefusal ? [hiddenRefusalNote] : [] };
  }

  /** The retry after a crash has no usual reply. */
  async #usualReplies(): Promise<readonly UsualReplies[] | undefined> {
    const { form, first, second } = this.#pair;
    if (form === 'crash') return undefined;
    const [forward, backward] = [await this.#serial.inOrder([0, 1]), await this.#serial.inOrder([1, 0])];
    return [
      { asFirst: [forward.replies[0]!, first.reply], asSecond: backward.replies[0]! },
      { asFirst: [backward.replies[1]!, second.reply], asSecond: forward.replies[1]! },
    ];
  }

  /** Returns the counters that have counted both requests, although one has failed. */
  async #countedAttempts(run: Run, rules: DataRules): Promise<readonly string[]> {
    const { attemptCounters } = this.#test;
    if (attemptCounters.length === 0 || run.replies.every((reply) => reply?.kind === 'ok')) return [];
    const both = await this.#serial.inOrder([0, 1]);
    const fewer = this.#pair.form === 'pair' ? { ...both, changes: [] } : await this.#serial.inOrder([0]);
    return allowances.countedAttempts.rule(attemptCounters, { run, both, fewer }, rules);
  }

  /** Between different requests, a spare session may be one that the other should have ended. */
  async #allowingSessions(question: Question): Promise<Anomaly | undefined> {
    const anomaly = await this.exactly(question);
    const { sessionTables, gaps } = this.#test;
    const { form, first, second } = this.#pair;
    if (!concernsData(anomaly) || sessionTables.length === 0 || first.name !== second.name) return anomaly;
    const rest = await this.exactly({ ...question, rules: ignoring(question.rules, sessionTables) });
    if (concernsData(rest)) return anomaly;
    const twice = await this.#serial.inOrder([0, 1]);
    const ofSecond = twice.statements.filter((each) => each.during === 1 && !each.isAfterReply && !each.isFromWorker);
    const runs = {
      run: question.run,
      isInterrupted: form === 'crash',
      nearest: anomaly!.nearest,
      twice,
      usedBySecond: ofSecond.flatMap(({ reads, writes }) => [...reads, ...writes]),
      once: await this.#serial.inOrder([0]),
    };
    if (!allowances.spareSessions.rule(sessionTables, runs, question.rules)) return anomaly;
    const spare = anomaly!.differences.filter(({ table }) => sessionTables.includes(table));
    gaps.allow('spare-sessions', sessionTables, allowedDifference(this.#pair, spare));
    return rest;
  }

  /** Returns the serial orders that may explain a run, in groups that are run only as far as needed. */
  ordersFor({ replies }: Run): readonly (readonly number[])[][] {
    const { form, first, fault, expectsOnce } = this.#pair;
    // A scheduler need not make up for a run that a fault has prevented.
    if (fault !== undefined) return first.job!.isPeriodic ? [[[0]], [[]]] : [[[0]]];
    if (form === 'late-webhook') return [[[1]]];
    if (form === 'job' || form === 'lost-response' || expectsOnce) return [[[0]]];
    if (this.#pair.form === 'crash') return [[[0], [0, 1]]];
    const alone = [0, 1].filter((index) => replies[1 - index]?.kind !== 'ok');
    return [
      [
        [0, 1],
        [1, 0],
      ],
      ...alone.map((index) => [[index]]),
    ];
  }

  #compare(run: Run, serial: readonly Run[], rules: DataRules): Anomaly | undefined {
    const { form, first, fault, expectsOnce } = this.#pair;
    const { gaps, trials } = this.#test;
    const { notifications } = trials.test;
    if (fault !== undefined) return checkInterruptedJob(this.#pair, run, serial, { rules, gaps, notifications });
    if (expectsOnce && first.job) return checkSecondCopy(this.#pair, run, serial[0]!, rules, gaps);
    if (expectsOnce) return checkOnce(run, serial, rules);
    return (form === 'crash' ? checkRetried : checkConcurrent)(run, serial, rules);
  }

  #anomalyOf(run: Run, { holds }: RaceOrder, serial: readonly Run[], rules: DataRules): Anomaly | undefined {
    if (this.#pair.form === 'lost-response') return repetitionIn(run, serial[0] as Run, holds[0]?.site, rules);
    const { form, fault } = this.#pair;
    const isCrash = form === 'crash' || form === 'pause';
    const anomaly = this.#compare(run, serial, rules);
    if (anomaly?.kind === 'state' || anomaly?.kind === 'crash') return anomaly;
    const sameData = { nearest: serial[0] as Run, differences: [] };
    if (run.brokenRules !== undefined) return { kind: isCrash ? 'crash' : 'state', ...sameData };
    const hasNewExit = fault === undefined && run.exit !== undefined && serial.every(({ exit }) => exit === undefined);
    return hasNewExit ? { kind: 'error', ...sameData } : anomaly;
  }
}
