/**
 * Sends the requests of an experiment, and starts its jobs, in the order of its script.
 *
 * Fault model: a statement or its response waits for at most a few seconds, perhaps inside its database, the node that sent it is killed and the statement is
 * lost, or its connection is reset and the response is lost. All can happen in production, so a verdict holds even if a hold stops another statement than intended.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import type { Reply } from '../../checkers/serial/outcome.ts';
import { type HttpRequest, textOf } from '../../harness/races/http-messages.ts';
import { takesLock } from '../../harness/races/jobs.ts';
import { requestNameOf } from '../../harness/races/names.ts';
import type { HoldPoint } from '../../harness/races/results.ts';
import type { Experiment, Observation, SerialScript, Statement } from '../../harness/races/trial.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import { maskCredentials } from '../../harness/secrets/secrets.ts';
import { descriptorOf } from '../../harness/systems/databases.ts';
import { truncate } from '../../history/display.ts';
import type { Application } from '../user-tests/application.ts';
import type { DataWatch } from './data/data-watch.ts';
import { BackgroundTime } from './jobs/background-time.ts';
import { withoutIdlePolls } from './jobs/idle-polls.ts';
import type { JobRun } from './jobs/job-gate.ts';
import { JobStage } from './jobs/job-stage.ts';
import { daySteps, retrySteps } from './jobs/time-skips.ts';
import { Lockstep } from './lockstep.ts';
import type { TrialSetting } from './setting.ts';
import { StatementOverlap } from './statement-overlap.ts';
import { followUpMs, type SeenStatement, StatementWatch, settling, untilQuiet } from './statement-watch.ts';
import { Timeline } from './timeline.ts';
import { versionOfFiles } from './uncompared-data.ts';

/** A longer hold would run into the usual timeouts of applications. */
const holdMsMax = 2500;
/** A slow run starts in another second, and the first statements of each request take longer. */
const slow = { startMs: 1100, statementMs: 10, statementsMax: 100 };
/** The time that a stand-in gets to execute a call whose response is then lost. */
const serviceMs = 100;
const restart = { attemptsMax: 60, pauseMs: 1000 };
const bodyLengthMax = 2000;
const jobReply: Reply = { kind: 'ok' };
const snapshotIsolation = /\b(?:repeatable\s+read|serializable)\b/i;
const errorLine = /error|exception|panic|\[E\]/i;

/** A request that has been sent, or a job that has been started. The end of a job counts as its reply. */
interface Call {
  readonly job?: JobRun;
  readonly index: number;
  readonly node: string;
  readonly replied: Promise<Reply>;
  hasReplied: boolean;
  held?: SeenStatement | undefined;
  /** Whether one of its statements that use data has been delivered. */
  hasUsedData?: true;
}

/** A hold that waits for its statement. */
interface Trap extends Partial<HoldPoint> {
  readonly call: Call;
  skip: number;
  onReached(): void;
}

/** Steps are masked when they are shown. Masking now could split a credential that is not known yet. */
const bodyText = (text: string): string => truncate(text, bodyLengthMax);

export class ScriptRunner {
  readonly #setting: TrialSetting;
  readonly #experiment: Experiment;
  readonly #application: Application;
  readonly #data: DataWatch;
  readonly #watch: StatementWatch;
  readonly #overlap: StatementOverlap;
  readonly #seen = new Map<Statement, SeenStatement>();
  readonly #backgroundSites: ReadonlySet<string>;
  readonly #calls: Call[] = [];
  readonly #replies: (Reply | null)[] = [null, null];
  #requests: readonly HttpRequest[] = [];
  readonly #time: BackgroundTime;
  readonly #stage: JobStage | undefined;
  /** The node that serves a request which precedes the script. */
  #preparingNode: string | undefined;
  #timeline: Timeline | undefined;
  #endTrace: (() => readonly ProgramStep[]) | undefined;
  #trap: Trap | undefined;
  #holdsReached = 0;
  /** Set if a race had the same order as a serial run, although a statement was held. */
  #wasSerial = false;
  #wasShutOut = false;
  #wasLockedOut = false;
  #lockstep: Lockstep | undefined;
  #statementsToDelay = 0;
  /** The time of the last statement that the idle application does not send. */
  #workedMs = 0;

  constructor(setting: TrialSetting, experiment: Experiment, application: Application, data: DataWatch) {
    this.#data = data;
    this.#setting = setting;
    this.#experiment = experiment;
    this.#application = application;
    this.#backgroundSites = new Set(experiment.background.sites);
    this.#overlap = new StatementOverlap(data.barriers, experiment.writtenTables, experiment.stallMs);
    this.#watch = new StatementWatch(setting);
    const { jobs } = experiment;
    this.#time = new BackgroundTime(setting, experiment.background);
    this.#stage = jobs && new JobStage(setting, experiment, this.#watch, this.#time, (node) => this.#isServing(node));
    this.#watch.listener = {
      intercept: jobs && ((seen) => this.#intercept(seen)),
      arrived: (seen) => this.#arrived(seen),
      delivered: (seen) => this.#delivered(seen),
    };
  }

  /** Waits for the background work of earlier requests. */
  async prepare(): Promise<void> {
    await this.#watch.start();
    await this.#settle();
    const { script } = this.#experiment;
    if (script.type === 'race' && script.holds[0]?.isInside) await this.#overlap.prepare();
    // A job sends its first statement before the script begins.
    if (this.#stage !== undefined) this.#beginTrace();
  }

  /** Sends a request that precedes the script, and waits for these jobs. Resolves with the index of one that has not come. */
  async sendBefore(
    request: HttpRequest,
    send: () => Promise<void>,
    jobs: readonly number[] = [],
  ): Promise<number | undefined> {
    const runs = this.#stage!.gate.runs.filter(({ index }) => jobs.includes(index));
    const serve = async (): Promise<undefined> => {
      this.#preparingNode = this.#application.nodeFor(request).node;
      await send();
      this.#preparingNode = undefined;
    };
    if (runs.length > 0) return (await this.#stage!.trigger(runs, serve))?.index;
    await serve();
    await this.#settle();
    return undefined;
  }

  #beginTrace(): void {
    if (!this.#experiment.isTraced) return;
    this.#timeline ??= new Timeline();
    this.#endTrace ??= this.#setting.scope.beginTrace?.();
    this.#timeline.clear();
  }

  async run(requests: readonly HttpRequest[]): Promise<Omit<Observation, 'changes' | 'context'>> {
    const { isPatient, background, pendingWork } = this.#experiment;
    this.#requests = requests;
    this.#beginTrace();
    this.#stage?.begin();
    const startMs = performance.now();
    await this.#perform();
    const repliedMs = performance.now() - startMs;
    await this.#data.sample();
    await this.#stage?.gate.open();
    if (pendingWork !== undefined) await this.#time.catchUp(pendingWork === 'day' ? daySteps : retrySteps);
    await this.#settle();
    const isUnfinished = this.#stage !== undefined && this.#time.isBusy;
    const trace = this.#endTrace?.() ?? [];
    const steps = this.#timeline?.stepsWith(trace).map((step) => this.#overlap.withoutOwnWait(step)) ?? [];
    const log = trace.findLast(({ kind, text }) => kind === 'log' && errorLine.test(text));
    const loggedError =
      log &&
      `${log.from} logged: ${maskCredentials(stripVTControlCharacters(log.text))}${log.site ? ` (${log.site})` : ''}`;
    const statements = this.#watch.statements.splice(0);
    const settledMs = performance.now();
    if (isPatient) {
      await this.#data.sample();
      await (this.#stage?.awaitRepairs() ??
        untilQuiet(() => this.#workedMs, background.watchedMs, 2 * background.watchedMs));
    }
    if ([...this.#seen.values()].some((seen) => this.#overlap.couldHaveNoticed(seen))) this.#holdsReached = 0;
    const hasLateWork = this.#workedMs > settledMs;
    return {
      replies: this.#replies,
      statements: this.#experiment.script.type === 'serial' ? await this.#withDetails(statements) : statements,
      holdsReached: this.#holdsReached,
      hasOverlapped: this.#holdsReached > 0 && !this.#wasSerial,
      wasShutOut: this.#wasShutOut,
      wasLockedOut: this.#wasLockedOut,
      repliedMs,
      workedMs: Math.max(repliedMs, this.#workedMs - startMs),
      hasLateWork,
      isUnfinished,
      steps: this.#stage ? withoutIdlePolls(steps, this.#backgroundSites) : steps,
      interruption: this.#stage?.interruption,
      loggedError,
    };
  }

  /** Adds the facts from which the orders of a pair are planned. */
  async #withDetails(statements: readonly Statement[]): Promise<readonly Statement[]> {
    await this.#overlap.readCode();
    return statements.map((statement) => {
      const seen = this.#seen.get(statement)!;
      const interior = this.#overlap.interiorOf(seen);
      const { sql = '' } = this.#watch.sqlOf(statement) ?? {};
      return {
        ...statement,
        ...(interior && { interior }),
        responseDigest: this.#setting.holds.responseDigestOf(seen.gated),
        ...((takesLock(sql) || snapshotIsolation.test(sql)) && { pinsData: true }),
      };
    });
  }

  #perform(): Promise<void> {
    const { script, fault } = this.#experiment;
    if (fault !== undefined) return this.#interruptJob();
    switch (script.type) {
      case 'serial':
        return this.#inOrder(script);
      case 'race':
        if (this.#stage !== undefined) return this.#race(script.first, script.holds);
        return this.#watch.beforeWorkers(() => this.#race(script.first, script.holds), holdMsMax);
      case 'job':
        return this.#besideJob(script.holds[0]);
      case 'crash':
        return this.#crashAndRetry(script.holds[0]);
      case 'lost-response':
        return this.#loseResponses(script.holds);
      case 'restart':
        return this.#restart(this.#application.nodeFor(this.#requests[0] as HttpRequest).node);
      default:
        throw new Error(`the script ${script.type} is not one of requests`);
    }
  }

  async #interruptJob(): Promise<void> {
    const { script, fault } = this.#experiment;
    if (script.type === 'serial') await this.#inOrder(script);
    else if ('holds' in script) {
      const call = this.#send(0);
      if (!(await this.#holdAt(call, script.holds[0], call.replied))) return;
    }
    await this.#stage!.interrupt(fault!, this.#calls[0]?.held, this.#timeline);
  }

  async #inOrder({ order, jobs = this.#stage && 'between', isSlow, waits }: SerialScript): Promise<void> {
    if (isSlow) await sleep(slow.startMs);
    const groups = jobs === 'last' ? [order] : order.map((index) => [index]);
    for (const group of groups) {
      await this.#watch.beforeWorkers(
        async () => {
          for (const index of group) await this.#sendAlone(index, isSlow);
        },
        jobs === 'last' || isSlow ? holdMsMax : 0,
      );
      await (jobs === 'between' ? this.#settle() : this.#followUps());
      if (waits && group === groups[0]) await sleep(this.#experiment.background.watchedMs);
    }
  }

  async #sendAlone(index: number, isSlow = false): Promise<void> {
    this.#statementsToDelay = isSlow ? slow.statementsMax : 0;
    await this.#send(index).replied;
    this.#statementsToDelay = 0;
  }

  /** Only one request runs at a time, until it is held, has its reply, or waits for the other. */
  async #race(firstIndex: number, [firstHold, secondHold]: readonly HoldPoint[]): Promise<void> {
    const first = this.#send(firstIndex);
    await this.#holdAt(first, firstHold, this.#finished(first));
    await this.#followUps();
    const sentBefore = this.#watch.statements.length;
    const second = this.#send(1 - firstIndex);
    if (firstHold?.startsLockstep && first.held !== undefined) return this.#inLockstep(first, first.held, second);
    const stopped = this.#finishedOrStalled(second);
    await (secondHold === undefined ? stopped : this.#holdAt(second, secondHold, stopped));
    const secondWaits = !second.hasReplied && second.held === undefined;
    this.#wasShutOut = first.held !== undefined && this.#mayShutOut(first.held.statement, second, sentBefore);
    if (secondWaits && first.held !== undefined) this.#wasLockedOut = await this.#locksOut(first.held, sentBefore);
    const hasInterleaved = first.hasUsedData || secondWaits || (second.held !== undefined && second.hasUsedData);
    this.#wasSerial = !hasInterleaved;
    if (firstHold?.isInside && first.held !== undefined && second.held !== undefined) {
      this.#wasSerial = false;
      await this.#runTogether(first.held, second.held, firstHold);
    }
    // A request's own job may be the one that overtakes the held job.
    if (first.job && !second.job && second.hasReplied)
      await this.#settle(this.#experiment.background.pollMs + holdMsMax);
    this.#release(first);
    if (second.held !== undefined) await this.#finishedOrStalled(first);
    this.#release(second);
    await Promise.all([first.replied, second.replied]);
  }

  /** Whether the second request may be waiting for a held statement's connection. One that waits for a lock has sent a statement. */
  #mayShutOut({ protocol, isAfterReply }: Statement, second: Call, sentBefore: number): boolean {
    if (second.held !== undefined || (second.hasReplied && !isAfterReply)) return false;
    if (descriptorOf(protocol)?.sharesConnections) return true;
    return !this.#watch.statements.slice(sentBefore).some((each) => each.protocol === protocol && this.#isWork(each));
  }

  async #locksOut({ statement: held, gated }: SeenStatement, sentBefore: number): Promise<boolean> {
    const since = this.#watch.statements.slice(sentBefore);
    const isPlainRead = (statement: Statement): boolean =>
      statement.writes.length === 0 && !takesLock(this.#watch.sqlOf(statement)?.sql ?? '');
    const isIsolated = [held, ...since].every(({ protocol }) => descriptorOf(protocol)?.hidesUncommittedWrites);
    if (held.transaction === undefined || !isIsolated) return false;
    return since.slice(0, -1).every(isPlainRead) && (await this.#data.barriers.get(gated.to)?.waiters())?.count === 1;
  }

  async #inLockstep(first: Call, held: SeenStatement, second: Call): Promise<void> {
    const endMs = performance.now() + holdMsMax;
    const isOver = (): boolean =>
      performance.now() >= endMs || (!held.statement.isAfterReply && (first.hasReplied || second.hasReplied));
    first.held = undefined;
    first.job?.resume();
    this.#lockstep = new Lockstep(this.#watch, held);
    await this.#lockstep.runUntil(isOver, this.#experiment.stallMs);
    await Promise.all([first.replied, second.replied]);
  }

  /**
   * Runs two held statements, and holds their responses, so that no later statement joins them. With `isResponse`, the first
   * ends before the second begins, which shows whether their overlap matters.
   */
  async #runTogether(first: SeenStatement, second: SeenStatement, { isResponse }: HoldPoint): Promise<void> {
    const start = (seen: SeenStatement): void => {
      this.#timeline?.addStatement('release', seen);
      this.#watch.finish(seen, 'hold-response');
    };
    if (isResponse || !this.#data.barriers.has(first.gated.to)) {
      for (const seen of [first, second]) {
        start(seen);
        await sleep(Math.min(this.#experiment.stallMs, holdMsMax / 2));
      }
      return;
    }
    const { from: node, to, connection, text } = first.gated;
    const onWaiting = (): void =>
      this.#timeline?.add({ kind: 'hold', node, to, connection, text, note: 'inside the database' }, first);
    if (!(await this.#overlap.run([first, second], start, onWaiting))) this.#holdsReached = 0;
    await this.#followUps();
  }

  async #besideJob(hold: HoldPoint | undefined): Promise<void> {
    const call = this.#send(0);
    if (await this.#holdAt(call, hold, call.replied)) await this.#settle(holdMsMax);
    this.#release(call);
    await call.replied;
  }

  /** The caller does not retry, so any repetition of the call is the application's own. */
  async #loseResponses(holds: readonly HoldPoint[]): Promise<void> {
    const call = this.#send(0);
    for (const hold of holds) {
      await this.#holdAt(call, hold, this.#finished(call));
      const { held } = call;
      if (held === undefined) return;
      call.held = undefined;
      await sleep(serviceMs);
      this.#timeline?.add({ kind: 'fault', node: '', text: `the connection to ${held.gated.to} is reset` });
      this.#watch.finish(held, 'drop');
    }
    await call.replied;
  }

  /** The caller is assumed not to have received the first reply, even if there was one. */
  async #crashAndRetry(hold: HoldPoint | undefined): Promise<void> {
    const { isPatient, background, spareRole } = this.#experiment;
    const call = this.#send(0);
    const filesOf = (node: string): string => versionOfFiles(this.#setting.scope.fileVersionsOf?.(node));
    const filesBefore = spareRole !== undefined && filesOf(call.node);
    await this.#watch.beforeWorkers(() => this.#holdAt(call, hold, this.#finished(call)));
    if (call.held === undefined) return;
    const { from } = call.held.statement;
    // A spare copy would not see a file that the crash leaves, such as a lock.
    const hasSpare = spareRole !== undefined && from === call.node && filesOf(from) === filesBefore;
    await this.#restart(from, call.held, hasSpare);
    await call.replied;
    const retry = (): Promise<Reply> => this.#watch.beforeWorkers(() => this.#send(1, 0).replied);
    let reply = await retry();
    // A server may listen before it can serve.
    for (let attempts = 1; attempts < restart.attemptsMax && this.#wasNotServed(reply); attempts++) {
      await sleep(restart.pauseMs);
      reply = await retry();
    }
    if (reply.kind !== 'ok' && isPatient) {
      // The interrupted request may have left a lock that expires.
      await sleep(background.watchedMs);
      reply = await retry();
    }
    this.#replies.splice(0, 2, reply, null);
  }

  #wasNotServed({ kind }: Reply): boolean {
    return (
      kind === 'error' &&
      !this.#watch.statements.some((each) => each.during === 1 && !each.isAfterReply && this.#isWork(each))
    );
  }

  async #restart(node: string, lost?: SeenStatement, hasSpare = false): Promise<void> {
    const { inject } = this.#setting.context;
    this.#timeline?.add({ kind: 'crash', node, text: `${node} is killed` });
    await inject(`kill ${node}`);
    if (lost !== undefined) this.#watch.finish(lost, 'drop');
    if (hasSpare) this.#application.retire(node);
    else await inject(`start ${node}`);
    await this.#settle();
    this.#timeline?.add({ kind: 'restart', node, text: `${node} has started again` });
  }

  #send(index: number, copy = index % this.#experiment.copies): Call {
    const job = this.#stage?.gate.runs[index];
    const call = job === undefined ? this.#sendRequest(index, copy) : this.#startJob(job);
    this.#calls.push(call);
    return call;
  }

  #startJob(job: JobRun): Call {
    const { index, node = '' } = job;
    const replied = this.#watch
      .during(index, () => this.#stage!.start(job))
      .then(() => {
        call.hasReplied = true;
        // It cannot be waiting for a lock unless the other is in progress.
        if (job.state === 'quiet' && this.#calls.every(({ hasReplied, held }) => hasReplied && !held))
          job.state = 'ended';
        return jobReply;
      });
    const call: Call = { job, index, node, replied, hasReplied: false };
    this.#replies[index] = jobReply;
    return call;
  }

  #sendRequest(index: number, copy: number): Call {
    const request = this.#requests[index] as HttpRequest;
    const endpoint = this.#application.nodeFor(request, copy);
    const place = { request: index, node: endpoint.node };
    this.#timeline?.add({
      kind: 'request',
      ...place,
      text: `${requestNameOf(request)} ${bodyText(textOf(request.body))}`.trim(),
    });
    const send = () => this.#application.send(request, endpoint);
    const replied = this.#watch
      .during(index, () => this.#setting.scope.numbered?.(index, send) ?? send())
      .then((response) => {
        const reply = this.#application.replyOf(request, response);
        const { status = 'no reply', body } = reply;
        this.#timeline?.add({
          kind: 'reply',
          ...place,
          text: `${status} ${bodyText(JSON.stringify(body) ?? '')}`.trim(),
        });
        this.#replies[index] = reply;
        call.hasReplied = true;
        return reply;
      });
    const call: Call = { index, node: endpoint.node, replied, hasReplied: false };
    return call;
  }

  /** Resolves with whether the request has reached the point before `end`. */
  async #holdAt(call: Call, point: HoldPoint | undefined, end: Promise<unknown>): Promise<boolean> {
    const reached = new Promise<void>((onReached) => {
      this.#trap = { call, skip: 0, ...point, onReached };
    });
    await Promise.race([reached, end]);
    this.#trap = undefined;
    return call.held !== undefined;
  }

  #release(call: Call): void {
    if (call.held === undefined) return;
    this.#timeline?.addStatement('release', call.held);
    this.#watch.finish(call.held, 'pass');
    call.held = undefined;
    call.job?.resume();
  }

  #isServing(node: string): boolean {
    const active = this.#calls.filter((call) => !call.job && !call.hasReplied && !call.held);
    const entries = [this.#preparingNode ?? [], active.map((call) => call.node)].flat();
    return entries.some((entry) => this.#watch.calls.isBehind(node, entry));
  }

  #intercept(seen: SeenStatement): void {
    this.#timeline?.arrived(seen, undefined);
    this.#stage!.gate.receive(seen);
  }

  #delivered(seen: SeenStatement): void {
    const { queue } = seen.statement;
    const isBookkeeping = this.#stage !== undefined && queue !== undefined && queue.task === undefined;
    this.#time.delivered(seen);
    this.#stage?.delivered(seen);
    if (!isBookkeeping) this.#timeline?.addStatement('statement', seen);
  }

  #arrived(seen: SeenStatement): boolean {
    const { statement } = seen;
    const trap = this.#trap;
    this.#seen.set(statement, seen);
    if (statement.isOfJob || !this.#backgroundSites.has(statement.site)) this.#workedMs = performance.now();
    this.#timeline?.arrived(seen, this.#senderOf(statement));
    if (statement.isFromWorker) return false;
    if (this.#statementsToDelay > 0) {
      this.#statementsToDelay--;
      setTimeout(() => this.#watch.finish(seen, 'pass'), slow.statementMs);
      return true;
    }
    const usesData = statement.reads.length + statement.writes.length > 0;
    if (usesData && this.#isWork(statement) && this.#lockstep?.take(seen)) return true;
    if (trap === undefined || trap.call.job?.index !== (statement.isOfJob && statement.during)) return false;
    const isHeld = trap.site === statement.site && trap.skip-- === 0;
    const holdsResponse = isHeld && trap.isResponse && !trap.isInside;
    if (holdsResponse || (!isHeld && usesData)) trap.call.hasUsedData = true;
    if (!isHeld) return false;
    this.#trap = undefined;
    this.#holdsReached++;
    if (holdsResponse) this.#watch.finish(seen, 'hold-response');
    this.#timeline?.addStatement('hold', seen);
    trap.call.held = seen;
    if (trap.call.job) trap.call.job.state = 'held';
    trap.onReached();
    return true;
  }

  #isWork({ site, isFromWorker, isOfJob }: Statement): boolean {
    return isOfJob ?? (!isFromWorker && !this.#backgroundSites.has(site));
  }

  /** Returns the index of the only request that can have sent the statement. */
  #senderOf(statement: Statement): number | undefined {
    if (statement.isOfJob) return statement.during;
    const active = this.#calls.filter(
      ({ node, held, hasReplied, job }) =>
        !job &&
        !held &&
        (!hasReplied || this.#experiment.hasFollowUps) &&
        this.#watch.calls.isBehind(statement.from, node),
    );
    return active.length === 1 && this.#isWork(statement) ? active[0]?.index : undefined;
  }

  #finished({ replied }: Call): Promise<void> {
    return replied.then(() => this.#followUps());
  }

  #finishedOrStalled(call: Call): Promise<void> {
    return Promise.race([
      this.#finished(call),
      untilQuiet(() => this.#watch.progressMs, this.#experiment.stallMs, holdMsMax),
    ]);
  }

  #followUps(): Promise<void> {
    return untilQuiet(() => this.#workedMs, followUpMs.quiet, followUpMs.limit);
  }

  #settle(limitMs = this.#time.limitMs): Promise<void> {
    const { pollMs, gapMs = 0 } = this.#experiment.background;
    return untilQuiet(() => this.#workedMs, pollMs + gapMs + settling.quietMs, limitMs);
  }
}
