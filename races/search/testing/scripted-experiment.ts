/** Performs an experiment on a scripted application, in place of races/trial/script-runner.ts. It records no steps. */

import type { Reply } from '../../../application/http/http-messages.ts';
import type { JobInterruption } from '../../model/jobs.ts';
import type { HoldPoint } from '../../model/results.ts';
import type { Experiment, Observation, Probe, ProbeResult, SerialScript } from '../../model/trial.ts';
import type { ScriptedRequest } from './scripted-application.ts';
import { asWorker, type Execution, runContext, type ScriptedCluster } from './scripted-cluster.ts';

export class ScriptedExperiment {
  readonly #cluster: ScriptedCluster;
  readonly #experiment: Experiment;
  readonly #requests: readonly ScriptedRequest[];
  readonly #replies: (Reply | null)[] = [null, null];
  /** The requests whose jobs have not run yet. */
  readonly #pending: ScriptedRequest[] = [];
  #holdsReached = 0;
  #interruption: JobInterruption | undefined;

  constructor(cluster: ScriptedCluster, experiment: Experiment) {
    const { position, repeated, second } = experiment;
    this.#cluster = cluster;
    this.#experiment = experiment;
    this.#requests = [repeated ?? position, second?.position ?? position].map((each) => cluster.requestAt(each));
  }

  observe(): Observation {
    const cluster = this.#cluster;
    const { isPatient, probes } = this.#experiment;
    this.#prepare();
    this.#perform();
    this.#runPendingJobs();
    const statements = [...cluster.statements];
    const lateWork = isPatient ? cluster.run(cluster.application.lateWork) : [];
    return {
      replies: this.#replies,
      changes: cluster.database.changes(),
      context: runContext,
      statements,
      holdsReached: this.#holdsReached,
      hasOverlapped: this.#holdsReached > 0,
      wasShutOut: false,
      repliedMs: 1,
      workedMs: 1,
      hasLateWork: lateWork.length > 0,
      steps: [],
      interruption: this.#interruption,
      ...(probes && { probeResults: probes.map((probe) => this.#probe(probe)) }),
    };
  }

  #prepare(): void {
    const cluster = this.#cluster;
    const { position, setUp, jobs = [], sharesTrigger } = this.#experiment;
    cluster.serveBefore(position);
    const triggerCount = sharesTrigger ? 1 : jobs.filter(({ precedesTrigger }) => !precedesTrigger).length;
    for (const trigger of this.#requests.slice(0, triggerCount)) cluster.run(trigger.handle);
    for (const each of setUp) cluster.serve(cluster.requestAt(each.position));
    cluster.mark();
  }

  #perform(): void {
    const { script, fault } = this.#experiment;
    if (script.type === 'serial') this.#inOrder(script);
    else if (script.type === 'restart') this.#restart();
    else if (script.type === 'race') this.#race(script.first, script.holds);
    else if (script.type === 'job') this.#besideJob(script.holds[0]);
    else if (script.type === 'lost-response') this.#loseResponses(script.holds);
    else if (script.type === 'crash' && fault === undefined) this.#crashAndRetry(script.holds[0]);
    else if (script.type === 'crash' || script.type === 'pause') this.#interruptJob(script.holds[0]);
    else throw new Error(`a scripted application cannot run the script ${script.type}`);
  }

  #inOrder({ order, jobs }: SerialScript): void {
    for (const index of order) {
      this.#replies[index] = this.#start(index).finish();
      if (jobs !== 'last') this.#runPendingJobs();
    }
  }

  #race(firstIndex: number, [firstHold, secondHold]: readonly HoldPoint[]): void {
    const first = this.#start(firstIndex);
    this.#hold(first, firstHold);
    const second = this.#start(1 - firstIndex);
    this.#hold(second, secondHold);
    this.#replies[firstIndex] = first.finish();
    this.#replies[1 - firstIndex] = second.finish();
  }

  #besideJob(hold: HoldPoint | undefined): void {
    const request = this.#start(0);
    this.#hold(request, hold);
    this.#runPendingJobs();
    this.#replies[0] = request.finish();
  }

  #loseResponses(holds: readonly HoldPoint[]): void {
    const request = this.#start(0);
    for (const hold of holds) this.#hold(request, hold, { losesResponse: true });
    this.#replies[0] = request.finish();
  }

  #crashAndRetry(hold: HoldPoint | undefined): void {
    if (!this.#hold(this.#start(0), hold)) return;
    this.#restart();
    this.#replies[0] = this.#start(1).finish();
  }

  #restart(): void {
    this.#cluster.hasCrashed = true;
    this.#cluster.run(this.#cluster.application.onRestart);
  }

  #interruptJob(hold: HoldPoint | undefined): void {
    const { handle, isLostInCrash } = this.#requests[0]!.job!;
    const job = this.#start(0);
    this.#replies[0] = { kind: 'ok' };
    if (!this.#hold(job, hold)) return;
    const effects = job.statements.filter(({ commits }) => commits);
    const lastCommit = effects.findLastIndex(({ protocol }) => protocol !== 'http');
    const unrecordedCalls = effects.slice(lastCommit + 1).length;
    this.#interruption = { unrecordedCalls, hasCommitted: lastCommit >= 0, waitedMs: 0 };
    const isPause = this.#experiment.fault === 'pause';
    if (isPause || !isLostInCrash) this.#cluster.run(handle, asWorker);
    if (isPause) job.finish();
  }

  #start(index: number): Execution {
    const { jobs = [], copies } = this.#experiment;
    const request = this.#requests[index]!;
    if (index < jobs.length) return this.#cluster.start(request.job!.handle, { during: index, isOfJob: true });
    this.#pending.push(request);
    return this.#cluster.start(request.handle, { during: index }, index % copies);
  }

  #hold(execution: Execution, ...hold: Parameters<Execution['runUntil']>): boolean {
    const isHeld = execution.runUntil(...hold);
    if (isHeld) this.#holdsReached++;
    return isHeld;
  }

  #runPendingJobs(): void {
    for (const { job } of this.#pending.splice(0)) {
      if (job?.schedule === undefined) this.#cluster.run(job?.handle, asWorker);
    }
  }

  #probe({ request }: Probe): ProbeResult {
    const { handle } =
      this.#cluster.application.requests.find(({ path }) => path === request?.path) ?? this.#requests[0]!;
    return { reply: this.#cluster.start(handle).finish(), address: '' };
  }
}
