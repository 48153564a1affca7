/**
 * The deterministic simulator's event loop. All of a test's nodes, links, disks, clocks, and clients run on one thread in
 * virtual time. One seed determines everything, through a separate named random stream for each component.
 */

import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { NodeThrew } from '../../../harness/diagnostics/failures.ts';
import type { TriggeredNode } from '../../../harness/generators/generator.ts';
import type { Settle } from '../../../harness/generators/settling.ts';
import { specOptions } from '../../../harness/options/spec-options.ts';
import { nodeSystemOf } from '../../../harness/parts/test.ts';
import type { Trace } from '../../../harness/recording/trace.ts';
import type { Execution, Quiescence } from '../../../harness/results/execution.ts';
import type { Completion, Decider, Decision, Runtime, Session } from '../../../harness/run/interfaces.ts';
import type { Step } from '../../../harness/schedule/step-syntax.ts';
import { isFaultOp } from '../../../harness/spec/fault.ts';
import { withBothNames } from '../../../harness/spec/former-names.ts';
import { randomStream } from '../../../harness/support/random.ts';
import type { Op } from '../../../history/op.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import { type Body, isClientId, type Message } from '../../../node-contract/message.ts';
import type { Description } from '../../../node-contract/node.ts';
import { undeclaredRefusal } from '../../refusals.ts';
import { isUpgrade } from '../../rollout.ts';
import type { Request } from '../client-requests.ts';
import { InvariantMonitors } from '../invariant-monitors.ts';
import { Observations, sortedCounts } from '../observations.ts';
import { awaitQuiescence, describeLag, highestProgress } from '../quiescence.ts';
import { TimedClients } from './clients.ts';
import { NodeClock } from './clock.ts';
import { eventKinds, type PendingSettle, type Reply, type SimulatedCluster } from './events.ts';
import { FaultInjector, refusals } from './faults.ts';
import { NodeMessages } from './messages.ts';
import { NodeHost, type RunningSync, type SimulationCallbacks, type Timer } from './node-host.ts';
import { EventQueue } from './queue.ts';
import { TriggerWatch } from './trigger-watch.ts';

/** The maximum initial clock skew, and the maximum drift without faults. */
const skewNsMax = 50 * nsPerMs;
const naturalDriftPpmMax = 50;

/** The number of events between yields to the real event loop, which handles signals and the live view. */
const eventsPerTurn = 20_000;

/** How often to check whether the nodes have converged or become quiescent. */
const pollIntervalNs = 10 * nsPerMs;

/** How long messages may keep circulating after the timers are stopped. */
const drainNs = 2000 * nsPerMs;

export function simRuntime(): Runtime {
  return {
    name: 'sim',
    refuses: (fault, system) => undeclaredRefusal(fault, system) ?? refusals[fault],
    execute: (session) => new Simulation(session).run(),
  };
}

class Simulation implements SimulationCallbacks, SimulatedCluster {
  now = 0;
  readonly queue = new EventQueue<unknown>();
  readonly nodes: readonly NodeHost[];
  readonly observations: Observations;
  /** Undefined unless tracing was requested. */
  readonly trace: Trace | undefined;
  readonly #session: Session;
  readonly #messages: NodeMessages;
  readonly #clients: TimedClients;
  readonly #faults: FaultInjector;
  readonly #indexOf: ReadonlyMap<string, number>;
  #completions: Completion[] = [];
  /** The nodes that are suspended at triggers. The nemesis sees them one at a time, starting with the first. */
  readonly #atTriggers: TriggeredNode[] = [];
  readonly #coveragePoints = new Map<string, number>();
  readonly #invariants: InvariantMonitors<Description>;
  /** The highest progress of any node at the last nemesis op. All nodes must reach it before the final reads. */
  #targetProgress = 0;
  #areTimersStopped = false;

  constructor(session: Session) {
    this.#session = session;
    const { test } = session;
    this.trace = session.journal.trace;
    const { seed } = test.spec;
    this.#indexOf = new Map(test.nodeIds.map((id, index) => [id, index]));
    this.observations = new Observations(session, () => this.now);
    this.#messages = new NodeMessages(this, session);
    this.#clients = new TimedClients(this, session);
    this.#faults = new FaultInjector(this, this.#messages.network, test);
    const clockRandom = randomStream(seed, 'clocks');
    const system = nodeSystemOf(test);
    this.nodes = test.nodeIds.map(
      (id, index) =>
        new NodeHost({
          index,
          nodeIds: test.nodeIds,
          system,
          config: test.config,
          clock: new NodeClock(
            clockRandom.between(0, 2 * skewNsMax) - skewNsMax,
            clockRandom.between(0, 2 * naturalDriftPpmMax) - naturalDriftPpmMax,
          ),
          timerRandom: randomStream(seed, `timers-${id}`),
          diskRandom: randomStream(seed, `disk-${id}`),
          diskFaultRandom: randomStream(seed, `disk-faults-${id}`),
          callbacks: this,
          triggers:
            test.triggers === undefined || test.triggers.length === 0
              ? undefined
              : new TriggerWatch(test.triggers, () => randomStream(seed, `moments-${id}`)),
          paranoid: specOptions(test.spec).paranoid === true,
        }),
    );
    const { trace } = this;
    if (trace?.stored !== undefined) {
      for (const { id, disk } of this.nodes) disk.onStored = (write) => trace.stored?.(this.now, id, write);
    }
    this.#invariants = new InvariantMonitors(system.invariants, test.nodeIds, (name, node, reason) => {
      this.#invariants.stopWatching(name);
      this.observations.noteBrokenInvariant(name, node, reason);
    });
  }

  async run(): Promise<Execution> {
    for (const node of this.nodes) node.start();
    const atTriggers = this.#atTriggers;
    const decider = this.#session.begin({
      nodeIds: this.#session.test.nodeIds,
      stateOf: (id) => this.node(id).condition,
      primaries: () => this.#primaries(),
      hasConverged: () => describeLag(this.nodes, this.#targetProgress) === undefined,
      get atTrigger() {
        return atTriggers[0];
      },
      get atMoment() {
        return atTriggers[0] && withBothNames(atTriggers[0]);
      },
    });
    let decision = this.#decide(decider);
    for (;;) {
      decision = this.#runTurn(decider, decision);
      if (decision.done || this.#flood() !== undefined) break;
      this.#session.journal.flush();
      await eventLoopTurn();
    }
    for (const node of this.nodes) node.ignoreTriggers();
    const { nodeChanges, brokenInvariants, messageLog } = this.observations;
    const { messages, bytes } = this.#messages.traffic;
    const beforeQuiescence = {
      duration: this.now,
      traffic: { messages, bytes },
      coveragePoints: sortedCounts(this.#coveragePoints),
      nodeChanges: [...nodeChanges],
    };
    return {
      ...beforeQuiescence,
      ...(!this.#session.signal?.aborted && { quiescence: this.#awaitQuiescence() }),
      ...(messageLog && { messages: messageLog }),
      remarks: this.#messages.remarks(),
      brokenInvariants,
    };
  }

  /** Handles up to `eventsPerTurn` events. Within `run`, V8 would compile this loop again in many runs. */
  #runTurn(decider: Decider, previous: Decision): Decision {
    let decision = previous;
    for (let events = 0; events < eventsPerTurn && !decision.done; events++) {
      if (this.#completions.length > 0 || this.#atTriggers.length > 0) decision = this.#decide(decider);
      else if (this.queue.isDueBefore(decision.wakeAt)) this.#handleNext();
      else {
        if (decision.wakeAt === Number.POSITIVE_INFINITY)
          throw new Error('the simulation is stuck: no events are pending');
        this.now = Math.max(this.now, decision.wakeAt);
        decision = this.#decide(decider);
      }
    }
    return decision;
  }

  #flood(): string | undefined {
    return this.#messages.traffic.flood(this.now, this.nodes.length);
  }

  #awaitQuiescence(): Quiescence {
    return awaitQuiescence({
      nodes: () => this.nodes,
      flood: () => this.#flood(),
      advance: () => {
        this.#runUntil(this.now + pollIntervalNs);
        return pollIntervalNs;
      },
      drain: (onReply) => {
        this.#clients.onReply = onReply;
        this.#areTimersStopped = true;
        // Messages that were sent over a slow link may be in flight long after the heal.
        this.#runUntil(Math.max(this.now, this.#messages.lastDueNs) + drainNs);
        return this.#messages.lastDueNs < this.now - pollIntervalNs;
      },
    });
  }

  #runUntil(endNs: number): void {
    while (this.queue.isDueBefore(endNs)) this.#handleNext();
    this.now = endNs;
  }

  #decide(decider: Decider): Decision {
    const completions = this.#completions;
    this.#completions = [];
    const decision = decider.next(this.now, completions);
    for (const op of decision.record) this.#session.journal.record(op);
    for (const op of decision.invoke) this.#invoke(op);
    const triggered = this.#atTriggers.shift();
    if (triggered !== undefined) this.node(triggered.node).continueAfterTrigger();
    return decision;
  }

  #invoke(op: Op): void {
    if (op.process !== 'nemesis') this.#clients.sendRequest(op, op.process);
    else if (!isFaultOp(op)) {
      this.#pollSettle({ op, untilNs: this.now + (op.value as unknown as Settle).withinMs * nsPerMs });
    } else {
      const fault = op.value;
      if (isUpgrade(fault)) this.#faults.upgrade(fault);
      else this.#completions.push(this.#faults.inject(fault, this.#atTriggers));
      this.#targetProgress = highestProgress(this.nodes);
    }
  }

  /** Completes a `settle` op once all nodes have reached the goal, or with an error when its time is up. */
  #pollSettle(settle: PendingSettle): void {
    const { op, untilNs } = settle;
    const lag = describeLag(this.nodes, this.#targetProgress);
    if (lag !== undefined && this.now < untilNs) {
      this.queue.push(this.now + pollIntervalNs, eventKinds.settlePoll, 0, settle);
      return;
    }
    const done: Completion = { process: 'nemesis', invocation: op.index, type: 'info', value: op.value };
    this.#completions.push(lag === undefined ? done : { ...done, error: lag });
  }

  #handleNext(): void {
    const { queue } = this;
    queue.pop();
    this.now = queue.time;
    const { kind, target, payload } = queue;
    if (kind >= eventKinds.delivery) {
      this.#messages.arrive(kind - eventKinds.delivery, target, payload as Message, this.now);
      return;
    }
    const node = this.nodes[target] as NodeHost;
    switch (kind) {
      case eventKinds.timer:
        if (!this.#areTimersStopped) node.timerDue(payload as Timer);
        break;
      case eventKinds.sync:
        node.synced(payload as RunningSync);
        break;
      case eventKinds.request:
        this.#clients.deliverRequest(node, payload as Request);
        break;
      case eventKinds.reply: {
        const completion = this.#clients.deliverReply(payload as Reply);
        if (completion?.type === 'ok') this.#messages.traffic.opSucceeded(this.now);
        if (completion !== undefined) this.#completions.push(completion);
        break;
      }
      case eventKinds.completion:
        this.#completions.push(payload as Completion);
        break;
      case eventKinds.settlePoll:
        this.#pollSettle(payload as PendingSettle);
        break;
      case eventKinds.killDeadline:
        if (node.incarnation === payload) node.kill();
        break;
      case eventKinds.operatorPoll:
        if (!this.#areTimersStopped) this.#faults.pollOperator();
        break;
      case eventKinds.upgrade:
        node.finishDying();
        node.upgrade(payload);
        break;
      case eventKinds.stepEnd:
        node.stepEnded(payload as number);
        break;
      case eventKinds.scheduledStep:
        this.#messages.runScheduledStep(payload as Step);
    }
  }

  node(id: string): NodeHost {
    const index = this.#indexOf.get(id);
    if (index === undefined) throw new Error(`a fault names ${id}, which is not a node of this cluster`);
    return this.nodes[index] as NodeHost;
  }

  #primaries(): readonly string[] {
    return this.nodes
      .filter((node) => node.description?.primary)
      .sort((a, b) => (b.description as Description).term - (a.description as Description).term)
      .map((node) => node.id);
  }

  // Callbacks from the nodes.

  transmit(node: NodeHost, to: string, body: Body): void {
    // For n1 to n9, deriving the index from the digit is faster than a map lookup.
    const guess = to.charCodeAt(1) - 49;
    const isGuessed = guess >= 0 && guess < this.nodes.length && (this.nodes[guess] as NodeHost).id === to;
    const index = isGuessed ? guess : this.#indexOf.get(to);
    if (index !== undefined) this.#messages.send(node.index, index, { src: node.id, dest: to, body });
    else if (isClientId(to)) this.#clients.sendReply(node, { client: to, body });
    else throw new NodeThrew(`${node.id} sent a message to ${to}, which is neither a node nor a client`);
  }

  scheduleTimer(node: NodeHost, timer: Timer, at: number): void {
    this.queue.push(at, eventKinds.timer, node.index, timer);
  }

  scheduleSync(node: NodeHost, sync: RunningSync, at: number): void {
    this.queue.push(at, eventKinds.sync, node.index, sync);
  }

  scheduleStepEnd(node: NodeHost, incarnation: number, at: number): void {
    this.queue.push(at, eventKinds.stepEnd, node.index, incarnation);
  }

  reached({ id: node }: NodeHost, triggers: readonly string[]): void {
    this.#atTriggers.push({ node, triggers });
  }

  log(node: NodeHost, text: string): void {
    this.#session.journal.log(node.id, this.now, text);
  }

  mark(name: string): void {
    this.#coveragePoints.set(name, (this.#coveragePoints.get(name) ?? 0) + 1);
  }

  stepped(node: NodeHost, description: Description): void {
    this.observations.noteRole(node.index, description);
    // A replacement machine takes no part in the protocol, so the invariants treat its node as down.
    if (node.isStandIn) this.#invariants.noteDown(node.index);
    else this.#invariants.observe(node.index, description);
  }

  died(node: NodeHost): void {
    this.#invariants.noteDown(node.index);
    this.observations.noteStop(node.index, 'down');
    this.#clients.resetConnections(node);
  }
}
