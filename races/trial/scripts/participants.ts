/** The requests and jobs of an experiment, and the operations on them from which its scripts are built. */

import type { Reply } from '../../../application/http/http-messages.ts';
import { type HttpRequest, textOf } from '../../../application/http/http-messages.ts';
import { truncate } from '../../../history/display.ts';
import type { Application } from '../../../runtime/user-tests/application.ts';
import { requestNameOf } from '../../model/names.ts';
import type { HoldPoint } from '../../model/results.ts';
import type { Experiment, Statement } from '../../model/trial.ts';
import { BackgroundTime } from '../jobs/background-time.ts';
import type { JobRun } from '../jobs/job-gate.ts';
import { JobStage } from '../jobs/job-stage.ts';
import type { TrialSetting } from '../setting.ts';
import { followUpMs, type SeenStatement, StatementWatch, settling, untilQuiet } from '../statement-watch.ts';
import type { Timeline } from '../timeline.ts';

/** A longer hold would run into the usual timeouts of applications. */
export const holdMsMax = 2500;
const bodyLengthMax = 2000;
const jobReply: Reply = { kind: 'ok' };

/** A request that has been sent, or a job that has been started. The end of a job counts as its reply. */
export interface Call {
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

export const usesData = ({ reads, writes }: Statement): boolean => reads.length + writes.length > 0;

export class Participants {
  readonly setting: TrialSetting;
  readonly experiment: Experiment;
  readonly watch: StatementWatch;
  readonly time: BackgroundTime;
  /** Undefined unless the experiment has jobs. */
  readonly stage: JobStage | undefined;
  readonly seen = new Map<Statement, SeenStatement>();
  readonly backgroundSites: ReadonlySet<string>;
  readonly replies: (Reply | null)[] = [null, null];
  /** Undefined unless the experiment is traced. */
  timeline: Timeline | undefined;
  holdsReached = 0;
  /** The time of the last statement that the idle application does not send. */
  workedMs = 0;
  /** Lets a script keep statements other than those of workers. If it returns true, the script must finish the statement. */
  divert: ((seen: SeenStatement) => boolean) | undefined;
  readonly #application: Application;
  readonly #calls: Call[] = [];
  #requests: readonly HttpRequest[] = [];
  /** The node that serves a request which precedes the script. */
  #preparingNode: string | undefined;
  #trap: Trap | undefined;

  constructor(setting: TrialSetting, experiment: Experiment, application: Application) {
    this.setting = setting;
    this.experiment = experiment;
    this.#application = application;
    this.backgroundSites = new Set(experiment.background.sites);
    this.watch = new StatementWatch(setting);
    const { jobs } = experiment;
    this.time = new BackgroundTime(setting, experiment.background);
    this.stage = jobs && new JobStage(setting, experiment, this.watch, this.time, (node) => this.#isServing(node));
    this.watch.listener = {
      intercept: jobs && ((seen) => this.#intercept(seen)),
      arrived: (seen) => this.#arrived(seen),
      delivered: (seen) => this.#delivered(seen),
    };
  }

  /** Sends a request that precedes the script, and waits for these jobs. Resolves with the index of one that has not come. */
  async sendBefore(
    request: HttpRequest,
    send: () => Promise<void>,
    jobs: readonly number[] = [],
  ): Promise<number | undefined> {
    const runs = this.stage!.gate.runs.filter(({ index }) => jobs.includes(index));
    const serve = async (): Promise<undefined> => {
      this.#preparingNode = this.#application.nodeFor(request).node;
      await send();
      this.#preparingNode = undefined;
    };
    if (runs.length > 0) return (await this.stage!.trigger(runs, serve))?.index;
    await serve();
    await this.settle();
    return undefined;
  }

  /** Must be called just before the script. */
  begin(requests: readonly HttpRequest[]): void {
    this.#requests = requests;
    this.stage?.begin();
  }

  /** The node that serves the first request. */
  get firstNode(): string {
    return this.#application.nodeFor(this.#requests[0]!).node;
  }

  send(index: number, copy = index % this.experiment.copies): Call {
    const job = this.stage?.gate.runs[index];
    const call = job === undefined ? this.#sendRequest(index, copy) : this.#startJob(job);
    this.#calls.push(call);
    return call;
  }

  #startJob(job: JobRun): Call {
    const { index, node = '' } = job;
    const replied = this.watch
      .during(index, () => this.stage!.start(job))
      .then(() => {
        call.hasReplied = true;
        // It cannot be waiting for a lock unless the other is in progress.
        if (job.state === 'quiet' && this.#calls.every(({ hasReplied, held }) => hasReplied && !held))
          job.state = 'ended';
        return jobReply;
      });
    const call: Call = { job, index, node, replied, hasReplied: false };
    this.replies[index] = jobReply;
    return call;
  }

  #sendRequest(index: number, copy: number): Call {
    const request = this.#requests[index] as HttpRequest;
    const endpoint = this.#application.nodeFor(request, copy);
    const place = { request: index, node: endpoint.node };
    this.timeline?.add({
      kind: 'request',
      ...place,
      text: `${requestNameOf(request)} ${bodyText(textOf(request.body))}`.trim(),
    });
    const send = () => this.#application.send(request, endpoint);
    const replied = this.watch
      .during(index, () => this.setting.scope.numbered?.(index, send) ?? send())
      .then((response) => {
        const reply = this.#application.replyOf(request, response);
        const { status = 'no reply', body } = reply;
        this.timeline?.add({
          kind: 'reply',
          ...place,
          text: `${status} ${bodyText(JSON.stringify(body) ?? '')}`.trim(),
        });
        this.replies[index] = reply;
        call.hasReplied = true;
        return reply;
      });
    const call: Call = { index, node: endpoint.node, replied, hasReplied: false };
    return call;
  }

  /** Resolves with whether the request has reached the point before `end`. */
  async holdAt(call: Call, point: HoldPoint | undefined, end: Promise<unknown>): Promise<boolean> {
    const reached = new Promise<void>((onReached) => {
      this.#trap = { call, skip: 0, ...point, onReached };
    });
    await Promise.race([reached, end]);
    this.#trap = undefined;
    return call.held !== undefined;
  }

  release(call: Call): void {
    if (call.held === undefined) return;
    this.timeline?.addStatement('release', call.held);
    this.watch.finish(call.held, 'pass');
    call.held = undefined;
    call.job?.resume();
  }

  #isServing(node: string): boolean {
    const active = this.#calls.filter((call) => !call.job && !call.hasReplied && !call.held);
    const entries = [this.#preparingNode ?? [], active.map((call) => call.node)].flat();
    return entries.some((entry) => this.watch.calls.isBehind(node, entry));
  }

  #intercept(seen: SeenStatement): void {
    this.timeline?.arrived(seen, undefined);
    this.stage!.gate.receive(seen);
  }

  #delivered(seen: SeenStatement): void {
    const { queue } = seen.statement;
    const isBookkeeping = this.stage !== undefined && queue !== undefined && queue.task === undefined;
    this.time.delivered(seen);
    this.stage?.delivered(seen);
    if (!isBookkeeping) this.timeline?.addStatement('statement', seen);
  }

  #arrived(seen: SeenStatement): boolean {
    const { statement } = seen;
    const trap = this.#trap;
    this.seen.set(statement, seen);
    if (statement.isOfJob || !this.backgroundSites.has(statement.site)) this.workedMs = performance.now();
    this.timeline?.arrived(seen, this.#senderOf(statement));
    if (statement.isFromWorker) return false;
    if (this.divert?.(seen)) return true;
    if (trap === undefined || trap.call.job?.index !== (statement.isOfJob && statement.during)) return false;
    const isHeld = trap.site === statement.site && trap.skip-- === 0;
    const holdsResponse = isHeld && trap.isResponse && !trap.isInside;
    if (holdsResponse || (!isHeld && usesData(statement))) trap.call.hasUsedData = true;
    if (!isHeld) return false;
    this.#trap = undefined;
    this.holdsReached++;
    if (holdsResponse) this.watch.finish(seen, 'hold-response');
    this.timeline?.addStatement('hold', seen);
    trap.call.held = seen;
    if (trap.call.job) trap.call.job.state = 'held';
    trap.onReached();
    return true;
  }

  isWork({ site, isFromWorker, isOfJob }: Statement): boolean {
    return isOfJob ?? (!isFromWorker && !this.backgroundSites.has(site));
  }

  /** Returns the index of the only request that can have sent the statement. */
  #senderOf(statement: Statement): number | undefined {
    if (statement.isOfJob) return statement.during;
    const active = this.#calls.filter(
      ({ node, held, hasReplied, job }) =>
        !job &&
        !held &&
        (!hasReplied || this.experiment.hasFollowUps) &&
        this.watch.calls.isBehind(statement.from, node),
    );
    return active.length === 1 && this.isWork(statement) ? active[0]?.index : undefined;
  }

  finished({ replied }: Call): Promise<void> {
    return replied.then(() => this.followUps());
  }

  finishedOrStalled(call: Call): Promise<void> {
    return Promise.race([
      this.finished(call),
      untilQuiet(() => this.watch.progressMs, this.experiment.stallMs, holdMsMax),
    ]);
  }

  followUps(): Promise<void> {
    return untilQuiet(() => this.workedMs, followUpMs.quiet, followUpMs.limit);
  }

  settle(limitMs = this.time.limitMs): Promise<void> {
    const { pollMs, gapMs = 0 } = this.experiment.background;
    return untilQuiet(() => this.workedMs, pollMs + gapMs + settling.quietMs, limitMs);
  }
}
