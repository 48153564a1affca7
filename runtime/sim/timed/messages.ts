/** Carries messages between nodes, and executes the steps of a schedule that interfere with them. */

import type { Delivery, Trace } from '../../../harness/recording/trace.ts';
import type { Session } from '../../../harness/run/interfaces.ts';
import { readTimedStep, type Step, type TimedStep } from '../../../harness/schedule/step-syntax.ts';
import { randomStream } from '../../../harness/support/random.ts';
import { plural } from '../../../history/display.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import type { Message } from '../../../node-contract/message.ts';
import { eventKinds, type SimulatedCluster } from './events.ts';
import { networkLatency } from './latency.ts';
import { headerBytes, Network } from './network.ts';
import type { NodeHost } from './node-host.ts';
import { TrafficMeter } from './traffic-meter.ts';

/** The latency of a node's messages to itself. */
const loopbackLatencyNs = 10_000;

export class NodeMessages {
  readonly network: Network<Message>;
  readonly traffic = new TrafficMeter();
  /** The latest arrival time of any message sent so far. */
  lastDueNs = 0;
  readonly #cluster: SimulatedCluster;
  readonly #trace: Trace | undefined;
  /** The schedule's steps that are not queued yet, the next one last. */
  readonly #stepsLeft: TimedStep[];
  #stepsSkipped = 0;

  constructor(cluster: SimulatedCluster, { test: { spec, nodeIds }, journal }: Session) {
    this.#cluster = cluster;
    this.#trace = journal.trace;
    const random = randomStream(spec.seed, 'network');
    this.network = new Network(nodeIds, random, {
      now: () => cluster.now,
      latencyNs: () => networkLatency.sample(random),
      sizeOf: (message) => headerBytes + JSON.stringify(message).length,
      deliver: (delayNs, from, to, message) => this.#putInFlight(cluster.now + delayNs, from, to, message),
    });
    const steps = (spec.schedule?.steps ?? []).map((text) => readTimedStep(text, nodeIds));
    this.#stepsLeft = steps.sort((a, b) => a.at - b.at).reverse();
    this.#queueNextStep();
  }

  remarks(): readonly string[] {
    if (this.#stepsSkipped === 0) return [];
    const steps = plural(this.#stepsSkipped, 'step');
    return [
      `${steps} of the schedule had no effect, because no such message was in flight or the step needs any-order`,
    ];
  }

  send(from: number, to: number, message: Message): void {
    this.#cluster.observations.messageLog?.left(message, message.src, message.dest, message.body.type);
    this.#trace?.sent?.(message);
    if (from === to) this.#putInFlight(this.#cluster.now + loopbackLatencyNs, from, to, message);
    else {
      this.traffic.count(message.body);
      this.network.send(from, to, message);
    }
  }

  #putInFlight(dueNs: number, from: number, to: number, message: Message): void {
    this.#cluster.queue.push(dueNs, eventKinds.delivery + from, to, message);
    if (dueNs > this.lastDueNs) this.lastDueNs = dueNs;
    this.#trace?.left(this.#cluster.now, message, dueNs);
  }

  /** @param dueNs The message's scheduled arrival time. A schedule's step may deliver it earlier. */
  arrive(from: number, to: number, message: Message, dueNs: number): void {
    const node = this.#cluster.nodes[to] as NodeHost;
    const outcome: Delivery = from !== to && !this.network.admits(from, to) ? 'cut' : node.alive ? 'arrived' : 'down';
    this.#trace?.ended(this.#cluster.now, message, dueNs, outcome);
    if (outcome === 'cut') this.#cluster.mark('messages-cut');
    else if (outcome === 'arrived') {
      this.#cluster.observations.messageLog?.received(message);
      node.receive(message);
    }
  }

  /** Only one step is queued at a time, because a step that names a message searches the whole queue. */
  #queueNextStep(): void {
    const next = this.#stepsLeft.pop();
    if (next !== undefined) this.#cluster.queue.pushFirst(next.at, eventKinds.scheduledStep, 0, next.step);
  }

  /** Executes a schedule's step. Skips impossible steps, and those such as a sync whose timing is simulated here. */
  runScheduledStep(step: Step): void {
    this.#queueNextStep();
    if (step.does === 'fire') {
      this.#cluster.node(step.node).fireNow(step.timer);
      return;
    }
    if (!('message' in step) || step.message.since !== undefined) {
      this.#stepsSkipped++;
      return;
    }
    const { from, to, type, place } = step.message;
    const [source, target] = [this.#cluster.node(from).index, this.#cluster.node(to).index];
    const found = this.#cluster.queue.removeMatching(
      (kind, node, payload) =>
        kind === eventKinds.delivery + source && node === target && (payload as Message).body.type === type,
      place,
    );
    if (found === undefined) {
      this.#stepsSkipped++;
      return;
    }
    const { time, payload } = found;
    const message = payload as Message;
    if (step.does === 'lose') this.#trace?.ended(this.#cluster.now, message, time, 'lost');
    if (step.does === 'delay') this.#trace?.ended(this.#cluster.now, message, time, 'delayed');
    if (step.does === 'delay') this.#putInFlight(time + step.ms * nsPerMs, source, target, message);
    if (step.does === 'copy') this.#putInFlight(time, source, target, message);
    if (step.does === 'deliver' || step.does === 'copy') this.arrive(source, target, message, time);
  }
}
