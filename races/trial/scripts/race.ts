/** Overlaps the two participants of an experiment. */

import { setTimeout as sleep } from 'node:timers/promises';
import { descriptorOf } from '../../../harness/systems/databases.ts';
import { takesLock } from '../../model/jobs.ts';
import type { HoldPoint } from '../../model/results.ts';
import type { Statement } from '../../model/trial.ts';
import type { DataWatch } from '../data/data-watch.ts';
import { Lockstep } from '../lockstep.ts';
import type { StatementOverlap } from '../statement-overlap.ts';
import type { SeenStatement } from '../statement-watch.ts';
import { type Call, holdMsMax, type Participants, usesData } from './participants.ts';

export class Race {
  /** Set if the race had the same order as a serial run, although a statement was held. */
  wasSerial = false;
  /** See `Observation`. */
  wasShutOut = false;
  wasLockedOut = false;
  wasQueued = false;
  readonly #participants: Participants;
  readonly #data: DataWatch;
  readonly #overlap: StatementOverlap;

  constructor(participants: Participants, data: DataWatch, overlap: StatementOverlap) {
    this.#participants = participants;
    this.#data = data;
    this.#overlap = overlap;
  }

  run(firstIndex: number, holds: readonly HoldPoint[]): Promise<void> {
    const { stage, watch } = this.#participants;
    const interleave = (): Promise<void> => this.#interleave(firstIndex, holds);
    return stage === undefined ? watch.beforeWorkers(interleave, holdMsMax) : interleave();
  }

  /** Only one request runs at a time, until it is held, has its reply, or waits for the other. */
  async #interleave(firstIndex: number, [firstHold, secondHold]: readonly HoldPoint[]): Promise<void> {
    const first = this.#participants.send(firstIndex);
    await this.#participants.holdAt(first, firstHold, this.#participants.finished(first));
    await this.#participants.followUps();
    const sentBefore = this.#participants.watch.statements.length;
    const second = this.#participants.send(1 - firstIndex);
    if (firstHold?.startsLockstep && first.held !== undefined) return this.#inLockstep(first, first.held, second);
    const stopped = this.#participants.finishedOrStalled(second);
    await (secondHold === undefined ? stopped : this.#participants.holdAt(second, secondHold, stopped));
    const secondWaits = !second.hasReplied && second.held === undefined;
    this.wasShutOut = first.held !== undefined && this.#mayShutOut(first.held.statement, second, sentBefore);
    if (secondWaits && first.held !== undefined) {
      this.wasQueued = this.#isQueued(first.held.statement, sentBefore);
      this.wasLockedOut = await this.#locksOut(first.held, sentBefore);
    }
    const hasInterleaved = first.hasUsedData || secondWaits || (second.held !== undefined && second.hasUsedData);
    this.wasSerial = !hasInterleaved;
    if (firstHold?.isInside && first.held !== undefined && second.held !== undefined) {
      this.wasSerial = false;
      await this.#runTogether(first.held, second.held, firstHold);
    }
    // A request's own job may be the one that overtakes the held job.
    if (first.job && !second.job && second.hasReplied)
      await this.#participants.settle(this.#participants.experiment.background.pollMs + holdMsMax);
    this.#participants.release(first);
    if (second.held !== undefined) await this.#participants.finishedOrStalled(first);
    this.#participants.release(second);
    await Promise.all([first.replied, second.replied]);
  }

  /** Whether the second request may be waiting for a held statement's connection. One that waits for a lock has sent a statement. */
  #mayShutOut({ protocol, isAfterReply }: Statement, second: Call, sentBefore: number): boolean {
    if (second.held !== undefined || (second.hasReplied && !isAfterReply)) return false;
    if (descriptorOf(protocol)?.sharesConnections) return true;
    return !this.#participants.watch.statements
      .slice(sentBefore)
      .some((each) => each.protocol === protocol && this.#participants.isWork(each));
  }

  /** Whether the waiting request has sent nothing, although it needs no connection of the held one. */
  #isQueued({ protocol }: Statement, sentBefore: number): boolean {
    const since = this.#participants.watch.statements.slice(sentBefore);
    return !descriptorOf(protocol)?.sharesConnections && !since.some((each) => this.#participants.isWork(each));
  }

  async #locksOut({ statement: held, gated }: SeenStatement, sentBefore: number): Promise<boolean> {
    const since = this.#participants.watch.statements.slice(sentBefore);
    const isPlainRead = (statement: Statement): boolean =>
      statement.writes.length === 0 && !takesLock(this.#participants.watch.sqlOf(statement)?.sql ?? '');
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
    const lockstep = new Lockstep(this.#participants.watch, held);
    this.#participants.divert = (seen) =>
      usesData(seen.statement) && this.#participants.isWork(seen.statement) && lockstep.take(seen);
    await lockstep.runUntil(isOver, this.#participants.experiment.stallMs);
    await Promise.all([first.replied, second.replied]);
  }

  /**
   * Runs two held statements, and holds their responses, so that no later statement joins them. With `isResponse`, the first
   * ends before the second begins, which shows whether their overlap matters.
   */
  async #runTogether(first: SeenStatement, second: SeenStatement, { isResponse }: HoldPoint): Promise<void> {
    const start = (seen: SeenStatement): void => {
      this.#participants.timeline?.addStatement('release', seen);
      this.#participants.watch.finish(seen, 'hold-response');
    };
    if (isResponse || !this.#data.barriers.has(first.gated.to)) {
      for (const seen of [first, second]) {
        start(seen);
        await sleep(Math.min(this.#participants.experiment.stallMs, holdMsMax / 2));
      }
      return;
    }
    const { from: node, to, connection, text } = first.gated;
    const onWaiting = (): void =>
      this.#participants.timeline?.add(
        { kind: 'hold', node, to, connection, text, note: 'inside the database' },
        first,
      );
    if (!(await this.#overlap.run([first, second], start, onWaiting))) this.#participants.holdsReached = 0;
    await this.#participants.followUps();
  }
}
