/**
 * The any-order simulator. While the `any-order` fault is active, each millisecond is one step, which is either any
 * event that the node contract allows (see random-steps.ts) or the next step of a schedule. Before and after, the
 * cluster runs in order: messages arrive in sequence, syncs complete immediately, and timers fire when they are due. If
 * the system trusts its clocks, timers always fire when they are due.
 */

import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { isDefinitionFailure, NodeThrew, withLocation } from '../../../harness/diagnostics/failures.ts';
import type { ClientTurn, ClusterView } from '../../../harness/generators/generator.ts';
import { nodeSystemOf } from '../../../harness/parts/test.ts';
import { allClients } from '../../../harness/recording/message-log.ts';
import type { Trace } from '../../../harness/recording/trace.ts';
import type { Execution, Quiescence } from '../../../harness/results/execution.ts';
import type { Completion, Decider, Decision, Runtime, Session } from '../../../harness/run/interfaces.ts';
import { readTimedStep } from '../../../harness/schedule/step-syntax.ts';
import { type Fault, isFaultOp } from '../../../harness/spec/fault.ts';
import { type Random, randomStream } from '../../../harness/support/random.ts';
import { clientNodesOf } from '../../../harness/systems/roles.ts';
import type { Op } from '../../../history/op.ts';
import type { Body, Message } from '../../../node-contract/message.ts';
import type { Description } from '../../../node-contract/node.ts';
import { ClientRequests, connectionRefused } from '../client-requests.ts';
import { Observations, sortedCounts } from '../observations.ts';
import { awaitQuiescence, type ReplyListener } from '../quiescence.ts';
import { type Clients, RandomSteps } from './random-steps.ts';
import { RecordedSteps } from './recorded-steps.ts';
import { ScheduledSteps } from './scheduled-steps.ts';
import { type ChosenStep, type Node, SteppedCluster, type Timer } from './stepped-cluster.ts';

const stepNs = 1_000_000;

/** How much time to skip when a system that trusts its clocks has no timer set. */
const idleNs = 10_000_000;

/** The latency of a message while the cluster runs in order. */
const messageNs = 100_000;

/** How often to check for quiescence. */
const pollIntervalNs = 50_000_000;

/** How often the operator checks for removed nodes to add back. */
const operatorEveryNs = 20_000_000;

/** A longer chain of messages, each caused by the previous one, is treated as endless. */
const messageChainMax = 1000;
/** The same limit on the total number of messages, for chains that branch. */
const drainMessagesMax = 20_000;

/** The number of steps between yields to the real event loop, which handles signals. */
const stepsPerTurn = 20_000;

/** Wraps a runtime so that tests with the `any-order` fault run in this simulator instead. */
export const withAnyOrder = (runtime: Runtime): Runtime => ({
  name: runtime.name,
  refuses: (fault, system) =>
    fault === 'any-order' || fault === 'in-order' ? undefined : runtime.refuses(fault, system),
  execute: (session) =>
    session.test.faults?.includes('any-order') ? new AnyOrderRun(session).run() : runtime.execute(session),
});

/** Runs the first `ms` of a test synchronously on a new cluster, abandoning anything still in flight. */
export const executeUntil = (ms: number, session: Session): Execution => new AnyOrderRun(session).runUntil(ms * 1e6);

class AnyOrderRun {
  readonly #session: Session;
  readonly #cluster: SteppedCluster<unknown, unknown, Body, Description>;
  /** Used only for random steps, so that replaying a schedule leaves all other choices unchanged. */
  readonly #stepRandom: Random;
  readonly #timerRandom: Random;
  /** Undefined unless the journal records steps. */
  readonly #recorded: RecordedSteps | undefined;
  readonly #observations: Observations;
  /** Filled only if a schedule gives the steps. */
  readonly #sentAt = new Map<Message, number>();
  /** Whether timers keep to their deadlines during `any-order` too. */
  readonly #isTimed: boolean;
  /** Nanoseconds since the run began. */
  #now = 0;
  /** The source of steps while `any-order` is active. */
  #steps: RandomSteps<unknown, unknown, Body, Description> | ScheduledSteps | undefined;
  /** The time of the next random step. */
  #nextStepAt = 0;
  /** The time of the operator's next check. Infinity until `any-order` has ended. */
  #operatorAt = Number.POSITIVE_INFINITY;
  readonly #requests: ClientRequests;
  /** The nodes that steps have selected for the next client requests. */
  readonly #pendingTurns: string[] = [];
  #turn: ClientTurn | undefined;
  #turnsTaken = 0;
  /** The number of idle clients of each node, by node index. */
  readonly #idleClients: number[];
  #repliesDelivered = 0;
  #completions: Completion[] = [];
  /** The deadlines of each node's timers, by node index. */
  readonly #deadlines: readonly Map<string, number>[];
  /** An entry is undefined while its node is down. */
  readonly #descriptions: (Description | undefined)[] = [];

  constructor(session: Session) {
    this.#session = session;
    this.#isTimed = nodeSystemOf(session.test).trustsClocks === true;
    const { nodeIds, config, spec, service } = session.test;
    this.#stepRandom = randomStream(spec.seed, 'schedule');
    this.#timerRandom = randomStream(spec.seed, 'deadlines');
    const recorded = session.journal.steps === undefined ? undefined : new RecordedSteps();
    this.#recorded = recorded;
    this.#requests = new ClientRequests(session);
    this.#observations = new Observations(session, () => this.#now);
    const log = this.#observations.messageLog;
    const { trace } = session.journal;
    this.#deadlines = nodeIds.map(() => new Map());
    const isScheduled = spec.schedule?.steps !== undefined;
    const targetNodes = clientNodesOf(session.test);
    this.#idleClients = nodeIds.map((id) => {
      const position = targetNodes.indexOf(id);
      return position < 0 ? 0 : Math.floor((spec.concurrency - position - 1) / targetNodes.length) + 1;
    });
    this.#cluster = new SteppedCluster<unknown, unknown, Body, Description>(nodeSystemOf(session.test), {
      nodes: nodeIds.length,
      service: service.name,
      config: config as object,
      onLeave:
        recorded || log || trace || isScheduled
          ? (message) => {
              if (isScheduled) this.#sentAt.set(message, this.#now);
              recorded?.leave(this.#now, message);
              log?.left(message, message.src, message.dest, message.body.type);
              trace?.left(this.#now, message, Number.POSITIVE_INFINITY);
            }
          : undefined,
      onArrive: log && ((message) => log.received(message)),
      onAct:
        recorded || trace
          ? (act) => {
              recorded?.act(this.#now, act, this.#steps !== undefined && !(this.#isTimed && act.does === 'fire'));
              if (trace !== undefined) this.#traceMessageEnd(trace, act);
            }
          : undefined,
      onDecided:
        trace && ((node, event, effects, description) => trace.stepped(this.#now, node, event, effects, description)),
      onStored: trace && ((node, write) => trace.stored?.(this.#now, node, write)),
      onLog: (node, text) => session.journal.log(node, this.#now, text),
      onTimer: (index, timer) => {
        if (this.#isTimed || this.#steps === undefined) this.#setDeadline(index, timer);
      },
      onStep: (index, description) => {
        this.#descriptions[index] = description;
        this.#observations.noteRole(index, description);
      },
      onBroken: (name, node, reason) => this.#observations.noteBrokenInvariant(name, node, reason),
    });
  }

  async run(): Promise<Execution> {
    const decider = this.#session.begin(this.#view());
    while (!this.#runBatch(decider, Number.POSITIVE_INFINITY)) {
      this.#session.journal.flush();
      await eventLoopTurn();
    }
    const duration = this.#now;
    const settled = this.#session.signal?.aborted ? {} : { quiescence: this.#awaitQuiescence() };
    const { nodeChanges, brokenInvariants, messageLog } = this.#observations;
    const coveragePoints = sortedCounts(this.#cluster.coveragePoints);
    return {
      duration,
      ...(messageLog && { messages: messageLog }),
      coveragePoints,
      nodeChanges,
      brokenInvariants,
      ...settled,
    };
  }

  /** Runs until simulated time `ns` and then stops immediately. */
  runUntil(ns: number): Execution {
    const decider = this.#session.begin(this.#view());
    while (!this.#runBatch(decider, ns));
    const coveragePoints: Record<string, number> = {};
    for (const [name, count] of this.#cluster.coveragePoints) coveragePoints[name] = count;
    const { nodeChanges, brokenInvariants } = this.#observations;
    return { duration: this.#now, coveragePoints, nodeChanges, brokenInvariants };
  }

  /** Runs a batch of steps. Returns true if the run is done or has reached `until`. */
  #runBatch(decider: Decider, until: number): boolean {
    let decision = this.#decide(decider);
    for (let steps = 0; steps < stepsPerTurn && this.#now < until && !decision.done; steps++) {
      if (this.#completions.length > 0 || this.#now >= decision.wakeAt) decision = this.#decide(decider);
      else if (this.#pendingTurns.length > 0) decision = this.#takeTurn(decider, decision);
      else if (this.#steps === undefined) this.#stepInOrder(decision.wakeAt);
      else this.#stepInAnyOrder(this.#steps, decision.wakeAt);
    }
    return decision.done || this.#now >= until;
  }

  #awaitQuiescence(): Quiescence {
    return awaitQuiescence({
      nodes: () =>
        this.#cluster.nodeIds.map((id, i) => ({ id, condition: 'running', description: this.#descriptions[i] })),
      advance: () => {
        const begunNs = this.#now;
        while (this.#now < begunNs + pollIntervalNs) this.#stepInOrder(begunNs + pollIntervalNs);
        return this.#now - begunNs;
      },
      drain: (onReply) => this.#drain(onReply),
    });
  }

  #drain(onReply: ReplyListener): boolean {
    const cluster = this.#cluster;
    for (const node of cluster.nodes) node.timers.clear();
    for (let links = 0, messages = 0; links < messageChainMax && messages < drainMessagesMax; links++) {
      while (cluster.syncAny());
      // Messages that are in flight together cannot have caused each other, so they count as one link in the chain.
      const batchSize = cluster.network.length;
      if (batchSize === 0) return true;
      for (let i = 0; i < batchSize && messages < drainMessagesMax; i++, messages++) {
        this.#blameNode(() => cluster.deliver(0));
      }
    }
    for (const { dest, body } of cluster.replies.slice(this.#repliesDelivered)) onReply(dest, body);
    return false;
  }

  #view(): ClusterView {
    const cluster = this.#cluster;
    const termOf = (id: string): number => this.#observations.termOf(cluster.nodeIds.indexOf(id));
    return {
      nodeIds: cluster.nodeIds,
      stateOf: (id) => (cluster.node(id).state === undefined ? 'down' : 'running'),
      primaries: () => cluster.nodeIds.filter((id) => cluster.isPrimary(id)).sort((a, b) => termOf(b) - termOf(a)),
      turnOf: () => this.#turn,
    };
  }

  #decide(decider: Decider): Decision {
    const completions = this.#completions;
    this.#completions = [];
    const decision = decider.next(this.#now, completions);
    for (const op of decision.record) {
      if (op.node !== undefined) {
        const index = this.#cluster.nodeIds.indexOf(op.node);
        this.#idleClients[index] = (this.#idleClients[index] as number) + (op.type === 'invoke' ? -1 : 1);
      }
      this.#session.journal.record(op);
    }
    for (const op of decision.invoke) this.#invoke(op);
    return decision;
  }

  /** Lets a client of the selected node send a request. Keeps the current decision if all its clients are busy. */
  #takeTurn(decider: Decider, decision: Decision): Decision {
    const node = this.#pendingTurns.shift() as string;
    if (this.#steps === undefined) return this.#decide(decider);
    if (this.#idleClients[this.#cluster.nodeIds.indexOf(node)] === 0) return decision;
    this.#turn = { node, ordinal: ++this.#turnsTaken };
    const next = this.#decide(decider);
    this.#turn = undefined;
    return next;
  }

  // Time.

  /** Takes the next any-order step, or advances to `until` if none is due by then. */
  #stepInAnyOrder(steps: RandomSteps<unknown, unknown, Body, Description> | ScheduledSteps, until: number): void {
    const next = steps instanceof ScheduledSteps ? steps.nextAt : this.#nextStepAt;
    const timer = this.#isTimed ? this.#nextTimer() : undefined;
    const isTimerNext = timer !== undefined && timer.at <= next;
    const at = isTimerNext ? timer.at : next;
    if (at > until) {
      this.#advanceTime(until - this.#now);
      return;
    }
    this.#advanceTime(Math.max(0, at - this.#now));
    if (isTimerNext) this.#blameNode(() => this.#cluster.fire(timer.node.id, timer.name));
    else {
      this.#nextStepAt = next + stepNs;
      this.#blameNode(() => steps.step());
    }
    this.#deliverReplies();
  }

  /** Postpones the next random step until the next timer is due, or by `idleNs` if none is set. */
  #postponeStep(): void {
    const dueAt = this.#nextTimer()?.at ?? this.#now + idleNs;
    this.#nextStepAt = Math.max(this.#nextStepAt, Math.ceil(dueAt / stepNs) * stepNs);
  }

  /** Handles the next event in order, or advances toward `until` if none is due. */
  #stepInOrder(until: number): void {
    if (this.#now >= this.#operatorAt) this.#addRemovedNodes();
    const timer = this.#nextTimer();
    if (timer !== undefined && timer.at <= this.#now) {
      this.#blameNode(() => this.#cluster.fire(timer.node.id, timer.name));
    } else if (!this.#cluster.syncAny()) {
      if (this.#cluster.network.length > 0) {
        this.#advanceTime(messageNs);
        this.#blameNode(() => this.#cluster.deliver(0));
      } else {
        const next = Math.min(until, timer?.at ?? Number.POSITIVE_INFINITY, this.#operatorAt);
        if (next === Number.POSITIVE_INFINITY) throw new Error('the simulation is stuck: no events are pending');
        this.#advanceTime(next - this.#now);
      }
    }
    this.#deliverReplies();
  }

  /** Adds removed nodes back to the cluster, one at a time. */
  #addRemovedNodes(): void {
    const cluster = this.#cluster;
    this.#operatorAt = this.#now + operatorEveryNs;
    for (const targetNodes of cluster.nodeIds.filter((id) => cluster.acceptsChanges(id))) {
      const members = cluster.membersOf(targetNodes);
      const missing = cluster.nodeIds.find((id) => !members.includes(id));
      if (missing !== undefined) this.#blameNode(() => cluster.change('add', missing, targetNodes));
    }
  }

  #advanceTime(ns: number): void {
    const before = Math.floor(this.#now / 1e6);
    this.#now += ns;
    const passedMs = Math.floor(this.#now / 1e6) - before;
    if (passedMs > 0) for (const node of this.#cluster.nodes) node.nowMs += passedMs;
  }

  #nextTimer(): { readonly node: Node<unknown, Body>; readonly name: string; readonly at: number } | undefined {
    let found: { node: Node<unknown, Body>; name: string; at: number } | undefined;
    this.#cluster.nodes.forEach((node, index) => {
      for (const name of node.timers.keys()) {
        const at = this.#deadlines[index]?.get(name) as number;
        if (found === undefined || at < found.at) found = { node, name, at };
      }
    });
    return found;
  }

  #setDeadline(index: number, { name, minMs, maxMs }: Timer): void {
    const delayUs = minMs * 1000 + this.#timerRandom.below((maxMs - minMs) * 1000 + 1);
    this.#deadlines[index]?.set(name, this.#now + delayUs * 1000);
  }

  /** Runs a step and attributes any exception to the target. */
  #blameNode(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.#blame(error);
    }
  }

  #blame(error: unknown): never {
    if (isDefinitionFailure(error)) throw error;
    // The steps up to the error are its schedule.
    if (this.#steps !== undefined) this.#reportSteps();
    const { name } = this.#session.test.system;
    const message = error instanceof Error ? error.message : String(error);
    throw new NodeThrew(withLocation(`a node of ${name} threw at ${this.#now / 1e9} s: ${message}`, error), {
      cause: error,
    });
  }

  // Observing the nodes.

  /** Traces the end of a message's flight, unless a copy of it is still in flight. */
  #traceMessageEnd(trace: Trace, act: ChosenStep): void {
    if (!('message' in act) || this.#cluster.network.includes(act.message)) return;
    const isUp = this.#cluster.node(act.message.dest).state !== undefined;
    const outcome = act.does === 'lose' ? 'lost' : isUp ? 'arrived' : 'down';
    trace.ended(this.#now, act.message, Number.POSITIVE_INFINITY, outcome);
  }

  #noteDeath(node: string): void {
    const index = this.#session.test.nodeIds.indexOf(node);
    this.#descriptions[index] = undefined;
    this.#observations.noteStop(index, 'down');
    this.#completions.push(...this.#requests.reset(node));
  }

  // Clients and faults.

  #invoke(op: Op): void {
    if (op.process === 'nemesis') {
      if (isFaultOp(op)) this.#inject(op.value);
      this.#completions.push({ process: 'nemesis', type: 'info', value: op.value });
      return;
    }
    const node = op.node as string;
    if (this.#cluster.node(node).state === undefined) {
      this.#completions.push(connectionRefused(op));
      return;
    }
    const { message } = this.#requests.open(op, op.process);
    const log = this.#observations.messageLog;
    log?.arrived(log.sent(allClients, node, message.body.type, op));
    this.#blameNode(() => this.#cluster.receive(message));
    this.#deliverReplies();
  }

  #deliverReplies(): void {
    const { replies } = this.#cluster;
    for (; this.#repliesDelivered < replies.length; this.#repliesDelivered++) {
      const { src, dest, body } = replies[this.#repliesDelivered] as Message;
      const log = this.#observations.messageLog;
      log?.arrived(log.sent(src, allClients, body.type, this.#requests.opAnsweredBy(dest, body)));
      const completion = this.#requests.complete(dest, body, this.#now);
      if (completion === undefined) continue;
      if (this.#steps instanceof RandomSteps) this.#steps.answered(src);
      this.#completions.push(completion);
    }
  }

  #begin(): RandomSteps<unknown, unknown, Body, Description> | ScheduledSteps {
    const { spec, nodeIds } = this.#session.test;
    this.#nextStepAt = this.#now + stepNs;
    const clients: Clients = {
      requestNextFrom: (node) => this.#giveTurn(node),
      crashed: (node) => this.#noteDeath(node),
    };
    const texts = spec.schedule?.steps;
    if (texts === undefined) {
      return new RandomSteps(this.#cluster, {
        random: this.#stepRandom,
        clients,
        requestsPer1000: spec.rate,
        wait: this.#isTimed ? () => this.#postponeStep() : undefined,
      });
    }
    const steps = texts.map((text) => readTimedStep(text, nodeIds)).sort((a, b) => a.at - b.at);
    return new ScheduledSteps(this.#cluster, { steps, clients, sentAt: this.#sentAt, isTimed: this.#isTimed });
  }

  #giveTurn(node: string): void {
    // A schedule skips the steps of nodes that are down, so it could not repeat this one.
    if (this.#cluster.node(node).state === undefined) return;
    this.#recorded?.act(this.#now, { does: 'ask', node }, true);
    this.#pendingTurns.push(node);
  }

  #reportSteps(): void {
    if (this.#recorded !== undefined) this.#session.journal.steps?.(this.#recorded.steps());
  }

  #inject(fault: Fault): void {
    if (fault.f === 'any-order') {
      this.#steps ??= this.#begin();
    } else if (fault.f === 'in-order') {
      const steps = this.#steps;
      if (steps !== undefined) this.#blameNode(() => steps.end());
      this.#steps = undefined;
      if (this.#cluster.isChangeable) this.#operatorAt = this.#now;
      this.#reportSteps();
      if (this.#isTimed) return;
      this.#cluster.nodes.forEach(({ timers }, index) => {
        for (const timer of timers.values()) this.#setDeadline(index, timer);
      });
    } else throw new Error(`cannot inject ${fault.f} under any-order`);
  }
}
