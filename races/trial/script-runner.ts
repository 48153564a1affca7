/**
 * Runs an experiment's script, waits for the work that follows, and reports what it has observed.
 *
 * Fault model: a statement or its response waits for at most a few seconds, perhaps inside its database, the node that sent it is killed and the statement is
 * lost, or its connection is reset and the response is lost. All can happen in production, so a verdict holds even if a hold stops another statement than intended.
 */

import { stripVTControlCharacters } from 'node:util';
import type { HttpRequest } from '../../application/http/http-messages.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import { maskCredentials } from '../../harness/secrets/secrets.ts';
import { takesLock } from '../model/jobs.ts';
import type { Observation, Statement } from '../model/trial.ts';
import type { DataWatch } from './data/data-watch.ts';
import { withoutIdlePolls } from './jobs/idle-polls.ts';
import { daySteps, retrySteps } from './jobs/regular-stops.ts';
import { crashAndRetry, interruptJob, loseResponses, restartNode, runBesideJob } from './scripts/interruptions.ts';
import type { Participants } from './scripts/participants.ts';
import { Race } from './scripts/race.ts';
import { runInOrder } from './scripts/serial.ts';
import { StatementOverlap } from './statement-overlap.ts';
import { untilQuiet } from './statement-watch.ts';
import { Timeline } from './timeline.ts';

const snapshotIsolation = /\b(?:repeatable\s+read|serializable)\b/i;
const errorLine = /error|exception|panic|\[E\]/i;

function loggedErrorIn(trace: readonly ProgramStep[]): string | undefined {
  const log = trace.findLast(({ kind, text }) => kind === 'log' && errorLine.test(text));
  if (log === undefined) return undefined;
  return `${log.from} logged: ${maskCredentials(stripVTControlCharacters(log.text))}${log.site ? ` (${log.site})` : ''}`;
}

export class ScriptRunner {
  readonly #participants: Participants;
  readonly #data: DataWatch;
  readonly #overlap: StatementOverlap;
  readonly #race: Race;
  #endTrace: (() => readonly ProgramStep[]) | undefined;

  constructor(participants: Participants, data: DataWatch) {
    const { writtenTables, stallMs } = participants.experiment;
    this.#participants = participants;
    this.#data = data;
    this.#overlap = new StatementOverlap(data.barriers, writtenTables, stallMs);
    this.#race = new Race(participants, data, this.#overlap);
  }

  /** Waits for the background work of earlier requests. */
  async prepare(): Promise<void> {
    await this.#participants.watch.start();
    await this.#participants.settle();
    const { script } = this.#participants.experiment;
    if (script.type === 'race' && script.holds[0]?.isInside) await this.#overlap.prepare();
    // A job sends its first statement before the script begins.
    if (this.#participants.stage !== undefined) this.#beginTrace();
  }

  #beginTrace(): void {
    if (!this.#participants.experiment.isTraced) return;
    this.#participants.timeline ??= new Timeline();
    this.#endTrace ??= this.#participants.setting.scope.beginTrace?.();
    this.#participants.timeline.clear();
  }

  async run(requests: readonly HttpRequest[]): Promise<Omit<Observation, 'changes' | 'context'>> {
    const participants = this.#participants;
    const { experiment, stage, time, watch } = participants;
    const { isPatient, background, pendingWork } = experiment;
    this.#beginTrace();
    participants.begin(requests);
    const startMs = performance.now();
    await this.#perform();
    const repliedMs = performance.now() - startMs;
    await this.#data.sample();
    await stage?.gate.open();
    if (pendingWork !== undefined) await time.catchUp(pendingWork === 'day' ? daySteps : retrySteps);
    await participants.settle();
    const isUnfinished = stage !== undefined && time.isBusy;
    const trace = this.#endTrace?.() ?? [];
    const steps = participants.timeline?.stepsWith(trace).map((step) => this.#overlap.withoutOwnWait(step)) ?? [];
    const statements = watch.statements.splice(0);
    const settledMs = performance.now();
    if (isPatient) {
      await this.#data.sample();
      await (stage?.awaitRepairs() ??
        untilQuiet(() => participants.workedMs, background.watchedMs, 2 * background.watchedMs));
    }
    if ([...participants.seen.values()].some((seen) => this.#overlap.couldHaveNoticed(seen)))
      participants.holdsReached = 0;
    const hasLateWork = participants.workedMs > settledMs;
    return {
      replies: participants.replies,
      statements: experiment.script.type === 'serial' ? await this.#withDetails(statements) : statements,
      holdsReached: participants.holdsReached,
      hasOverlapped: participants.holdsReached > 0 && !this.#race.wasSerial,
      wasShutOut: this.#race.wasShutOut,
      wasLockedOut: this.#race.wasLockedOut,
      wasQueued: this.#race.wasQueued,
      repliedMs,
      workedMs: Math.max(repliedMs, participants.workedMs - startMs),
      hasLateWork,
      isUnfinished,
      steps: stage ? withoutIdlePolls(steps, participants.backgroundSites) : steps,
      interruption: stage?.interruption,
      loggedError: loggedErrorIn(trace),
    };
  }

  /** Adds the facts from which the orders of a pair are planned. */
  async #withDetails(statements: readonly Statement[]): Promise<readonly Statement[]> {
    await this.#overlap.readCode();
    return statements.map((statement) => {
      const seen = this.#participants.seen.get(statement)!;
      const interior = this.#overlap.interiorOf(seen);
      const { sql = '' } = this.#participants.watch.sqlOf(statement) ?? {};
      return {
        ...statement,
        ...(interior && { interior }),
        responseDigest: this.#participants.setting.holds.responseDigestOf(seen.gated),
        ...((takesLock(sql) || snapshotIsolation.test(sql)) && { pinsData: true }),
      };
    });
  }

  #perform(): Promise<void> {
    const participants = this.#participants;
    const { script, fault } = participants.experiment;
    if (fault !== undefined) return interruptJob(participants, fault);
    switch (script.type) {
      case 'serial':
        return runInOrder(participants, script);
      case 'race':
        return this.#race.run(script.first, script.holds);
      case 'job':
        return runBesideJob(participants, script.holds[0]);
      case 'crash':
        return crashAndRetry(participants, script.holds[0]);
      case 'lost-response':
        return loseResponses(participants, script.holds);
      case 'restart':
        return restartNode(participants, participants.firstNode);
      default:
        throw new Error(`the script ${script.type} is not one of requests`);
    }
  }
}
