/**
 * Replays a schedule's steps in the any-order simulator, each at its time. Impossible steps are skipped, because after
 * shrinking a step may refer to a message that is no longer sent.
 */
import type { MessageAt, Step, TimedStep } from '../../../harness/schedule/step-syntax.ts';
import type { Body, Message } from '../../../node-contract/message.ts';
import type { Description } from '../../../node-contract/node.ts';
import type { Clients, Steps } from './random-steps.ts';
import type { SteppedCluster } from './stepped-cluster.ts';

export interface ScheduledStepsOptions {
  readonly steps: readonly TimedStep[];
  readonly clients: Clients;
  /** The time at which each message in flight was sent. */
  readonly sentAt: ReadonlyMap<Message, number>;
  /** Whether timers fire at their deadlines and clocks never jump. If so, `fire` and `bump` steps are ignored. */
  readonly isTimed: boolean;
}

export class ScheduledSteps implements Steps {
  readonly #cluster: SteppedCluster<unknown, unknown, Body, Description>;
  readonly #options: ScheduledStepsOptions;
  #next = 0;

  constructor(cluster: SteppedCluster<unknown, unknown, Body, Description>, options: ScheduledStepsOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  /** The time of the next step, or Infinity after the last. */
  get nextAt(): number {
    return this.#options.steps[this.#next]?.at ?? Number.POSITIVE_INFINITY;
  }

  /** Executes all steps that share the next time, without client requests in between. */
  step(): void {
    const { steps } = this.#options;
    const { nextAt } = this;
    for (let timed = steps[this.#next]; timed?.at === nextAt; timed = steps[++this.#next]) this.#execute(timed.step);
  }

  end(): void {
    for (const { id, state } of this.#cluster.nodes) if (state === undefined) this.#cluster.start(id);
  }

  #execute(step: Step): void {
    const cluster = this.#cluster;
    if ('message' in step) {
      // A delay has no meaning here, because messages have no arrival times.
      if (step.does === 'delay') return;
      const position = this.#positionOf(step.message);
      if (position === undefined) return;
      if (step.does === 'lose') cluster.lose(position);
      else cluster.deliver(position, step.does === 'copy');
      return;
    }
    if ('by' in step) {
      const canRequest = cluster.isChangeable && cluster.node(step.by).state !== undefined;
      if (canRequest) cluster.change(step.does, step.node, step.by);
      return;
    }
    const { isTimed } = this.#options;
    const { id, state, timers } = cluster.node(step.node);
    if (step.does === 'start') {
      if (state === undefined) cluster.start(id);
    } else if (state === undefined) return;
    else if (step.does === 'ask') this.#options.clients.requestNextFrom(id);
    else if (step.does === 'sync') cluster.sync(id);
    else if (step.does === 'bump') {
      if (!isTimed) cluster.bump(id, step.ms);
    } else if (step.does === 'fire') {
      if (!isTimed && timers.has(step.timer)) cluster.fire(id, step.timer);
    } else {
      cluster.crash(id, step.kept);
      this.#options.clients.crashed(id);
    }
  }

  #positionOf({ from, to, type, place, since = 0 }: MessageAt): number | undefined {
    let remaining = place;
    const position = this.#cluster.network.findIndex((message) => {
      const isSameKind = message.src === from && message.dest === to && message.body.type === type;
      return isSameKind && (this.#options.sentAt.get(message) as number) >= since && --remaining === 0;
    });
    return position < 0 ? undefined : position;
  }
}
