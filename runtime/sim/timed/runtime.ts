/**
 * The deterministic simulator. All of a test's nodes, links, disks, clocks, and clients run on one thread in virtual
 * time. One seed determines everything, through a separate named random stream for each component.
 *
 * Fault model: see network.ts for links between nodes, disk.ts for disks, and clock.ts for clocks. A client's link to
 * its node has latency and is never partitioned. A request to a node that is down fails with "connection-refused". A
 * request in flight when its node dies ends with "connection-reset", as `fail` for a read and `info` otherwise.
 */

import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { brokenInvariant, observeStep } from '../../../harness/broken-invariant.ts';
import { NodeThrew } from '../../../harness/diagnostics/failures.ts';
import { beginsFault, type Fault, type FaultName } from '../../../harness/fault.ts';
import type { ClusterView, TriggeredNode } from '../../../harness/generators/generator.ts';
import { allClients, MessageLog } from '../../../harness/message-log.ts';
import type {
  BrokenInvariant,
  Completion,
  Decider,
  Decision,
  Execution,
  NodeChange,
  Quiescence,
  Runtime,
  Session,
} from '../../../harness/ports.ts';
import { type Random, randomStream } from '../../../harness/random.ts';
import { nodeSystemOf } from '../../../harness/resolved-test.ts';
import { readTimedStep, type Step, type TimedStep } from '../../../harness/schedule/step-syntax.ts';
import type { Settle } from '../../../harness/settling.ts';
import type { Fate, Trace } from '../../../harness/trace.ts';
import { plural } from '../../../history/display.ts';
import type { Op } from '../../../history/op.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import type { Value } from '../../../history/value.ts';
import { type Body, isClientId, type Message } from '../../../node-contract/message.ts';
import type { Description } from '../../../node-contract/node.ts';
import type { Service } from '../../../node-contract/service.ts';
import type { InvariantMonitor } from '../../../node-contract/system.ts';
import { connectionRefusals } from '../../connection-faults.ts';
import { singleProcessRefusals } from '../../one-process.ts';
import { isMembershipFault, Operator } from '../../operator.ts';
import { isUpgrade, type UpgradeFault, Versions } from '../../rollout.ts';
import { operationRefusals, undeclaredRefusal } from '../../undeclared-faults.ts';
import { NodeClock } from './clock.ts';
import { clientLatency, networkLatency } from './latency.ts';
import { headerBytes, Network } from './network.ts';
import { NodeHost, type RunningSync, type SimulationCallbacks, type Timer } from './node-host.ts';
import { EventQueue } from './queue.ts';
import { TriggerWatch } from './trigger-watch.ts';

/** The latency of a node's messages to itself. */
const loopbackLatencyNs = 10_000;

/** How long a killed node may wait for a step to die in. After that it dies anyway. */
const dyingNsMax = 30 * nsPerMs;

/** How long a node may wait for a write to tear. After that it dies anyway. */
const tearingNsMax = 200 * nsPerMs;

/** The maximum initial clock skew, and the maximum drift without faults. */
const skewNsMax = 50 * nsPerMs;
const naturalDriftPpmMax = 50;

/** The number of events between yields to the real event loop, which handles signals and the live view. */
const eventsPerTurn = 20_000;

/**
 * Traffic is estimated by serializing one message in this many. Early messages are sampled more densely, and the first
 * few are all measured, so that short runs get an estimate too. The intervals are prime so that they do not align with
 * the number of nodes.
 */
const messagesPerSample = 251;
const messagesPerEarlySample = 61;
const earlyMessages = 4096;
const firstMessages = 16;

/**
 * The run ends as a flood if this many messages are sent without a successful op, at this rate per node or faster. No
 * real node could send that fast, and virtual time would barely advance.
 */
const floodMessages = 1_000_000;
const floodPerNodeAndS = 20_000;

/** How often to check whether the nodes have converged or become quiescent. */
const pollIntervalNs = 10 * nsPerMs;

/** How long the nodes may stay busy after the last reply to a client. */
const quiescenceTimeoutNs = 10_000 * nsPerMs;

/** How long messages may keep circulating after the timers are stopped. */
const drainNs = 2000 * nsPerMs;

/** The kinds of event. `delivery` must be last, because `delivery + i` is a message from node i. */
const kinds = {
  timer: 0,
  sync: 1,
  request: 2,
  reply: 3,
  completion: 4,
  death: 5,
  look: 6,
  stepEnd: 7,
  given: 8,
  operator: 9,
  upgrade: 10,
  delivery: 11,
} as const;

/** A client request in flight. */
interface Request {
  readonly op: Op;
  readonly client: string;
  readonly message: Message;
  readonly node: number;
}

interface Watched {
  readonly name: string;
  readonly monitor: InvariantMonitor<Description>;
  broken: boolean;
}

interface Reply {
  readonly client: string;
  readonly body: Body;
}

/** A `settle` op that is waiting for the nodes to converge. */
interface Waiting {
  readonly op: Op;
  readonly untilNs: number;
}

/** The config with which an upgraded node restarts. */
interface Configured {
  readonly config: unknown;
}

type Payload = Timer | RunningSync | Request | Reply | Completion | Message | Waiting | Step | Configured | number;

const refusals: Readonly<Partial<Record<FaultName, string>>> = {
  truncate: 'the simulated disk has no files; use misdirect to damage its records',
  bitflip: 'the simulated disk has no files; use misdirect to damage its records',
  'any-order': 'the timed simulator cannot step nodes in any order',
  ...singleProcessRefusals,
  ...operationRefusals,
  ...connectionRefusals,
};

/** How often the operator checks the cluster's membership. */
const operatorEveryNs = 20 * nsPerMs;

/** The interval between restarts in a rolling upgrade. */
const upgradeEveryNs = 1000 * nsPerMs;

export function simRuntime(): Runtime {
  return {
    name: 'sim',
    refuses: (fault, system) => undeclaredRefusal(fault, system) ?? refusals[fault],
    execute: (session) => new Simulation(session).run(),
  };
}

class Simulation implements SimulationCallbacks {
  now = 0;
  readonly #session: Session;
  readonly #service: Service;
  readonly #queue = new EventQueue<Payload>();
  readonly #network: Network<Message>;
  readonly #nodes: readonly NodeHost[];
  readonly #indexOf: ReadonlyMap<string, number>;
  readonly #clientRandom: Random;
  readonly #nemesisRandom: Random;
  readonly #requests = new Map<string, Request>();
  /** Client ids by process. Reusing the same string lets the engine cache its hash. */
  readonly #clientIds = new Map<number, string>();
  #completions: Completion[] = [];
  /** The nodes that are suspended at triggers. The nemesis sees them one at a time, starting with the first. */
  readonly #atTriggers: TriggeredNode[] = [];
  #nextMsgId = 1;
  readonly #marks = new Map<string, number>();
  readonly #nodeChanges: NodeChange[] = [];
  readonly #lastRole: string[];
  readonly #lastTerm: number[];
  readonly #lastPrimary: boolean[];
  readonly #descriptions: (Description | undefined)[];
  readonly #monitors: readonly Watched[];
  readonly #brokenInvariants: BrokenInvariant[] = [];
  /** Undefined unless a message diagram was requested. */
  readonly #messageLog: MessageLog | undefined;
  /** Undefined unless tracing was requested. */
  readonly trace: Trace | undefined;
  #messages = 0;
  #bytes = 0;
  #nextSample = 1;
  /** The time and the message count at the last successful op. */
  #served = { atNs: 0, messages: 0 };
  /** The highest progress of any node at the last nemesis op. All nodes must reach it before the final reads. */
  #goal = 0;
  #areTimersStopped = false;
  #stepsSkipped = 0;
  /** The schedule's steps that are not queued yet, the next one last. */
  #stepsLeft: TimedStep[] = [];
  /** Created by the first membership fault. */
  #operator: Operator | undefined;
  /** The latest arrival time of any message sent so far. */
  #lastDueNs = 0;
  readonly #versions: Versions;

  constructor(session: Session) {
    this.#session = session;
    const { test } = session;
    this.#service = test.service;
    this.#versions = new Versions(test);
    this.trace = session.journal.trace;
    const { seed, options } = test.spec;
    this.#indexOf = new Map(test.nodeIds.map((id, index) => [id, index]));
    const { messagesFromMs } = session.journal;
    if (messagesFromMs !== undefined) {
      const nowUs = (): number => Math.floor(this.now / 1000);
      this.#messageLog = new MessageLog([allClients, ...test.nodeIds], nowUs, messagesFromMs * 1000);
    }
    this.#clientRandom = randomStream(seed, 'clients');
    this.#nemesisRandom = randomStream(seed, 'kill');
    const networkRandom = randomStream(seed, 'network');
    this.#network = new Network(test.nodeIds, networkRandom, {
      now: () => this.now,
      latencyNs: () => networkLatency.draw(networkRandom),
      sizeOf: (message) => headerBytes + JSON.stringify(message).length,
      deliver: (delayNs, from, to, message) => this.#sendOff(this.now + delayNs, from, to, message),
    });
    const clockRandom = randomStream(seed, 'clocks');
    const system = nodeSystemOf(test);
    this.#nodes = test.nodeIds.map(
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
          surroundings: this,
          moments:
            test.moments === undefined || test.moments.length === 0
              ? undefined
              : new TriggerWatch(test.moments, () => randomStream(seed, `moments-${id}`)),
          paranoid: options.paranoid === 'true',
        }),
    );
    const { trace } = this;
    if (trace?.stored !== undefined) {
      for (const { id, disk } of this.#nodes) disk.onStored = (write) => trace.stored?.(this.now, id, write);
    }
    this.#lastRole = test.nodeIds.map(() => 'down');
    this.#lastTerm = test.nodeIds.map(() => 0);
    this.#lastPrimary = test.nodeIds.map(() => false);
    this.#descriptions = test.nodeIds.map(() => undefined);
    this.#monitors = system.invariants.map(({ name, monitor }) => ({
      name,
      monitor: monitor(test.nodeIds),
      broken: false,
    }));
  }

  async run(): Promise<Execution> {
    const { spec, nodeIds } = this.#session.test;
    const steps = (spec.schedule?.steps ?? []).map((text) => readTimedStep(text, nodeIds));
    this.#stepsLeft = steps.sort((a, b) => a.at - b.at).reverse();
    this.#queueNextStep();
    for (const node of this.#nodes) node.start();
    const atMoments = this.#atTriggers;
    const view: ClusterView = {
      nodeIds,
      stateOf: (id) => this.#node(id).condition,
      primaries: () => this.#primaries(),
      hasConverged: () => this.#behind(this.#goal) === undefined,
      get atMoment() {
        return atMoments[0];
      },
    };
    const decider = this.#session.begin(view);
    let decision = this.#decide(decider);
    let events = 0;
    while (!decision.done) {
      const isAsked = this.#completions.length > 0 || atMoments.length > 0;
      if (isAsked || !this.#queue.isDueBefore(decision.wakeAt)) {
        if (!isAsked) {
          if (decision.wakeAt === Number.POSITIVE_INFINITY)
            throw new Error('the simulation is stuck: no events are pending');
          this.now = Math.max(this.now, decision.wakeAt);
        }
        decision = this.#decide(decider);
      } else {
        this.#handleNext();
      }
      if (++events % eventsPerTurn === 0) {
        if (this.#flood() !== undefined) break;
        this.#session.journal.flush();
        await eventLoopTurn();
      }
    }
    for (const node of this.#nodes) node.ignoreTriggers();
    const seen = {
      duration: this.now,
      traffic: { messages: this.#messages, bytes: this.#bytes },
      marks: Object.fromEntries([...this.#marks].sort(([a], [b]) => (a < b ? -1 : 1))),
      nodeChanges: [...this.#nodeChanges],
    };
    const rest = this.#session.signal?.aborted ? {} : { rest: this.#awaitQuiescence() };
    const messages = this.#messageLog === undefined ? {} : { messages: this.#messageLog };
    return { ...seen, ...rest, ...messages, remarks: this.#remarks(), brokenInvariants: this.#brokenInvariants };
  }

  #remarks(): readonly string[] {
    if (this.#stepsSkipped === 0) return [];
    const steps = plural(this.#stepsSkipped, 'step');
    return [
      `${steps} of the schedule had no effect, because no such message was in flight or the step needs any-order`,
    ];
  }

  /** Describes a message flood, or returns undefined if there is none. */
  #flood(): string | undefined {
    const messages = this.#messages - this.#served.messages;
    const seconds = (this.now - this.#served.atNs) / 1e9;
    if (messages < floodMessages || messages < floodPerNodeAndS * this.#nodes.length * seconds) return undefined;
    return `the nodes sent each other ${messages.toLocaleString('en')} messages in ${seconds.toFixed(1)} s, and no op succeeded`;
  }

  /**
   * Checks for quiescence. The nodes run without clients until they have converged and have no unfinished work. Their
   * timers are then stopped, so any traffic that continues would never end.
   */
  #awaitQuiescence(): Quiescence {
    const begunNs = this.now;
    for (;;) {
      const flood = this.#flood();
      if (flood !== undefined) return { reason: flood };
      const busy = this.#busy();
      if (busy === undefined) break;
      const afterNs = this.now - begunNs;
      if (afterNs >= quiescenceTimeoutNs)
        return { reason: `${busy}, ${afterNs / 1e9} s after the last reply to a client` };
      this.#runUntil(this.now + pollIntervalNs);
    }
    const afterMs = (this.now - begunNs) / nsPerMs;
    this.#areTimersStopped = true;
    // Messages that were sent over a slow link may be in flight long after the heal.
    const endNs = Math.max(this.now, this.#lastDueNs) + drainNs;
    this.#runUntil(endNs);
    if (this.#lastDueNs < endNs - pollIntervalNs) return { afterMs };
    return {
      reason: "the nodes reply to each other's messages indefinitely, although they have no work left",
    };
  }

  #runUntil(endNs: number): void {
    while (this.#queue.isDueBefore(endNs)) this.#handleNext();
    this.now = endNs;
  }

  /** Describes a running node that lags or has unfinished work, or returns undefined if there is none. */
  #busy(): string | undefined {
    const furthest = this.#furthest();
    const behind = this.#behind(furthest);
    if (behind !== undefined) return behind;
    for (const { id, alive, description } of this.#nodes) {
      const unfinished = alive ? (description?.unfinished ?? 0) : 0;
      if (unfinished > 0) return `${id} has ${plural(unfinished, 'unfinished task')}`;
    }
    return undefined;
  }

  #furthest(): number {
    let furthest = 0;
    for (const { description } of this.#nodes) furthest = Math.max(furthest, description?.progress ?? 0);
    return furthest;
  }

  /** Describes a running node whose progress is below `goal`, or returns undefined if there is none. */
  #behind(goal: number): string | undefined {
    for (const { id, condition, description } of this.#nodes) {
      const { progress = goal } = description ?? {};
      if (condition === 'running' && progress < goal) return `${id} has applied ${progress} of ${goal} entries`;
    }
    return undefined;
  }

  /** Completes a `settle` op once all nodes have reached the goal, or with an error when its time is up. */
  #await(waiting: Waiting): void {
    const { op, untilNs } = waiting;
    const behind = this.#behind(this.#goal);
    if (behind !== undefined && this.now < untilNs) {
      this.#queue.push(this.now + pollIntervalNs, kinds.look, 0, waiting);
      return;
    }
    const done: Completion = { process: 'nemesis', invocation: op.index, type: 'info', value: op.value };
    this.#completions.push(behind === undefined ? done : { ...done, error: behind });
  }

  #decide(decider: Decider): Decision {
    const completions = this.#completions;
    this.#completions = [];
    const decision = decider.next(this.now, completions);
    for (const op of decision.record) this.#session.journal.record(op);
    for (const op of decision.invoke) this.#invoke(op);
    const held = this.#atTriggers.shift();
    if (held !== undefined) this.#node(held.node).goOn();
    return decision;
  }

  #handleNext(): void {
    const queue = this.#queue;
    queue.pop();
    this.now = queue.time;
    const { kind, target, payload } = queue;
    switch (kind) {
      case kinds.timer:
        if (this.#areTimersStopped) break;
        (this.#nodes[target] as NodeHost).timerDue(payload as Timer);
        break;
      case kinds.sync:
        (this.#nodes[target] as NodeHost).synced(payload as RunningSync);
        break;
      case kinds.request: {
        const request = payload as Request;
        if (this.#requests.get(request.client) === request) {
          this.#messageLog?.received(request.message);
          (this.#nodes[target] as NodeHost).receive(request.message);
        }
        break;
      }
      case kinds.reply:
        this.#takeReply(payload as Reply);
        break;
      case kinds.completion:
        this.#completions.push(payload as Completion);
        break;
      case kinds.look:
        this.#await(payload as Waiting);
        break;
      case kinds.death: {
        const node = this.#nodes[target] as NodeHost;
        if (node.incarnation === payload) node.kill();
        break;
      }
      case kinds.operator:
        this.#operate();
        break;
      case kinds.upgrade: {
        const node = this.#nodes[target] as NodeHost;
        node.finishDying();
        node.upgrade((payload as Configured).config);
        break;
      }
      case kinds.stepEnd:
        (this.#nodes[target] as NodeHost).stepEnded(payload as number);
        break;
      case kinds.given:
        this.#queueNextStep();
        this.#runScheduledStep(payload as Step);
        break;
      default:
        this.#arrive(kind - kinds.delivery, target, payload as Message, this.now);
    }
  }

  // Messages between nodes.

  #sendOff(dueNs: number, from: number, to: number, message: Message): void {
    this.#queue.push(dueNs, kinds.delivery + from, to, message);
    if (dueNs > this.#lastDueNs) this.#lastDueNs = dueNs;
    this.trace?.left(this.now, message, dueNs);
  }

  /** @param dueNs The message's scheduled arrival time. A schedule's step may deliver it earlier. */
  #arrive(from: number, to: number, message: Message, dueNs: number): void {
    const node = this.#nodes[to] as NodeHost;
    const outcome: Fate = from !== to && !this.#network.admits(from, to) ? 'cut' : node.alive ? 'arrived' : 'down';
    this.trace?.ended(this.now, message, dueNs, outcome);
    if (outcome === 'cut') this.mark('messages-cut');
    else if (outcome === 'arrived') {
      this.#messageLog?.received(message);
      node.receive(message);
    }
  }

  /** Only one step is queued at a time, because a step that names a message searches the whole queue. */
  #queueNextStep(): void {
    const next = this.#stepsLeft.pop();
    if (next !== undefined) this.#queue.pushFirst(next.at, kinds.given, 0, next.step);
  }

  /** Executes a schedule's step. Skips impossible steps, and those such as a sync whose timing is simulated here. */
  #runScheduledStep(step: Step): void {
    if (step.does === 'fire') {
      this.#node(step.node).fireNow(step.timer);
      return;
    }
    if (!('message' in step) || step.message.since !== undefined) {
      this.#stepsSkipped++;
      return;
    }
    const { from, to, type, place } = step.message;
    const [source, target] = [this.#node(from).index, this.#node(to).index];
    const found = this.#queue.withdraw(
      (kind, node, payload) =>
        kind === kinds.delivery + source && node === target && (payload as Message).body.type === type,
      place,
    );
    if (found === undefined) {
      this.#stepsSkipped++;
      return;
    }
    const { time, payload } = found;
    const message = payload as Message;
    if (step.does === 'lose') this.trace?.ended(this.now, message, time, 'lost');
    if (step.does === 'delay') this.trace?.ended(this.now, message, time, 'delayed');
    if (step.does === 'delay') this.#sendOff(time + step.ms * nsPerMs, source, target, message);
    if (step.does === 'copy') this.#sendOff(time, source, target, message);
    if (step.does === 'deliver' || step.does === 'copy') this.#arrive(source, target, message, time);
  }

  // Clients.

  #invoke(op: Op): void {
    if (op.f === 'settle' && op.process === 'nemesis') {
      this.#await({ op, untilNs: this.now + (op.value as unknown as Settle).withinMs * nsPerMs });
      return;
    }
    if (op.process === 'nemesis') {
      const fault = op.value as unknown as Fault;
      if (isUpgrade(fault)) this.#upgrade(fault);
      else this.#completions.push(this.#inject(fault));
      this.#goal = this.#furthest();
      return;
    }
    const index = this.#indexOf.get(op.node as string) as number;
    const latency = clientLatency.draw(this.#clientRandom);
    if (!(this.#nodes[index] as NodeHost).alive) {
      this.#complete(latency, op, 'fail', 'connection-refused');
      return;
    }
    const client = this.#clientId(op.process);
    const body = this.#service.request(op, this.#nextMsgId++);
    const request = { op, client, node: index, message: { src: client, dest: op.node as string, body } };
    this.#requests.set(client, request);
    this.#messageLog?.left(request.message, allClients, request.message.dest, body.type, op);
    this.#queue.push(this.now + latency, kinds.request, index, request);
  }

  /** Returns a process's client id. A successor gets a new id, so it never receives its predecessor's replies. */
  #clientId(process: number): string {
    let id = this.#clientIds.get(process);
    if (id === undefined) {
      id = `c${process + 1}`;
      this.#clientIds.set(process, id);
    }
    return id;
  }

  #takeReply(reply: Reply): void {
    this.#messageLog?.received(reply);
    const request = this.#requests.get(reply.client);
    if (request === undefined || reply.body.in_reply_to !== request.message.body.msg_id) return;
    this.#requests.delete(reply.client);
    const { process, index } = request.op;
    this.trace?.answered?.(this.now, index, reply.body);
    const { type, value = request.op.value, error } = this.#service.outcome(request.op, reply.body);
    if (type === 'ok') this.#served = { atNs: this.now, messages: this.#messages };
    this.#completions.push({
      process,
      invocation: index,
      type,
      value: value as Value,
      error: error as Value | undefined,
    });
  }

  #complete(latency: number, op: Op, type: 'fail' | 'info', error: string): void {
    const completion = { process: op.process, invocation: op.index, type, value: op.value, error };
    this.#queue.push(this.now + latency, kinds.completion, 0, completion);
  }

  // Callbacks from the nodes.

  transmit(node: NodeHost, to: string, body: Body): void {
    // For n1 to n9, deriving the index from the digit is faster than a map lookup.
    const guess = to.charCodeAt(1) - 49;
    const isGuessed = guess >= 0 && guess < this.#nodes.length && (this.#nodes[guess] as NodeHost).id === to;
    const index = isGuessed ? guess : this.#indexOf.get(to);
    if (index === undefined) {
      if (!isClientId(to))
        throw new NodeThrew(`${node.id} sent a message to ${to}, which is neither a node nor a client`);
      const latency = clientLatency.draw(this.#clientRandom);
      const reply = { client: to, body };
      this.#messageLog?.left(reply, node.id, allClients, body.type, this.#askedBy(reply));
      this.#queue.push(this.now + latency, kinds.reply, node.index, reply);
      return;
    }
    const message = { src: node.id, dest: to, body };
    this.#messageLog?.left(message, node.id, to, body.type);
    this.trace?.sent?.(message);
    if (index === node.index) this.#sendOff(this.now + loopbackLatencyNs, index, index, message);
    else {
      if (++this.#messages === this.#nextSample) this.#sample(body);
      this.#network.send(node.index, index, message);
    }
  }

  /** Returns the op that a reply answers, or undefined if no client is waiting for it. */
  #askedBy({ client, body }: Reply): Op | undefined {
    const request = this.#requests.get(client);
    return request?.message.body.msg_id === body.in_reply_to ? request?.op : undefined;
  }

  /** Measures this message and uses its size for all messages until the next sample. */
  #sample(body: Body): void {
    const sent = this.#messages;
    const messages = sent < firstMessages ? 1 : sent < earlyMessages ? messagesPerEarlySample : messagesPerSample;
    this.#bytes += JSON.stringify(body).length * messages;
    this.#nextSample += messages;
  }

  scheduleTimer(node: NodeHost, timer: Timer, at: number): void {
    this.#queue.push(at, kinds.timer, node.index, timer);
  }

  scheduleSync(node: NodeHost, sync: RunningSync, at: number): void {
    this.#queue.push(at, kinds.sync, node.index, sync);
  }

  scheduleStepEnd(node: NodeHost, incarnation: number, at: number): void {
    this.#queue.push(at, kinds.stepEnd, node.index, incarnation);
  }

  reached({ id: node }: NodeHost, moments: readonly string[]): void {
    this.#atTriggers.push({ node, moments });
  }

  log(node: NodeHost, text: string): void {
    this.#session.journal.log(node.id, this.now, text);
  }

  mark(name: string): void {
    this.#marks.set(name, (this.#marks.get(name) ?? 0) + 1);
  }

  stepped(node: NodeHost, description: Description): void {
    const { index } = node;
    this.#descriptions[index] = description;
    const { role, term, primary } = description;
    if (role !== this.#lastRole[index] || term !== this.#lastTerm[index] || primary !== this.#lastPrimary[index]) {
      this.#noteChange(node, role, term, primary);
    }
    // A replacement machine takes no part in the protocol, so the invariants treat its node as down.
    if (node.isStandIn) {
      this.#descriptions[index] = undefined;
      return;
    }
    for (let i = 0; i < this.#monitors.length; i++) {
      const watched = this.#monitors[i] as Watched;
      if (watched.broken) continue;
      const reason = observeStep(watched, index, this.#descriptions);
      if (reason === undefined) continue;
      watched.broken = true;
      const system = nodeSystemOf(this.#session.test);
      const broken = brokenInvariant(system, { name: watched.name, time: this.now, node: node.id, reason });
      this.#brokenInvariants.push(broken);
      this.#session.journal.invariantBroken?.(broken);
    }
  }

  died(node: NodeHost): void {
    this.#descriptions[node.index] = undefined;
    this.#noteChange(node, 'down', this.#lastTerm[node.index] as number, false);
    for (const request of this.#requests.values()) {
      if (request.node !== node.index) continue;
      this.#requests.delete(request.client);
      const { op } = request;
      const type = this.#service.isRead(op.f) ? 'fail' : 'info';
      this.#complete(clientLatency.draw(this.#clientRandom), op, type, 'connection-reset');
    }
  }

  #noteChange(node: NodeHost, role: string, term: number, primary: boolean): void {
    this.#lastRole[node.index] = role;
    this.#lastTerm[node.index] = term;
    this.#lastPrimary[node.index] = primary;
    const change = { time: this.now, node: node.id, role, term, primary };
    this.#nodeChanges.push(change);
    this.#session.journal.nodeChanged?.(change);
  }

  #primaries(): readonly string[] {
    return this.#nodes
      .filter((node) => node.description?.primary)
      .sort((a, b) => (b.description as Description).term - (a.description as Description).term)
      .map((node) => node.id);
  }

  // Faults.

  /** Injects a fault and completes it with what took effect. For example, a kill omits nodes that were down. */
  #inject(fault: Fault): Completion {
    const done = this.#applyFault(fault);
    const held = this.#atTriggers[0];
    const value = held !== undefined && concerns(done, held.node) ? { ...done, moments: held.moments } : done;
    return { process: 'nemesis', type: 'info', value: value as unknown as Value };
  }

  #applyFault(fault: Fault): Fault {
    if (this.#network.inject(fault)) return fault;
    if (isMembershipFault(fault)) {
      this.#ensureOperator().apply(fault);
      return fault;
    }
    switch (fault.f) {
      case 'kill':
        return { ...fault, nodes: this.#select(fault.nodes, (node) => this.#kill(node)) };
      case 'start':
        return { ...fault, nodes: this.#select(fault.nodes, (node) => this.#start(node)) };
      case 'pause':
        return { ...fault, nodes: this.#select(fault.nodes, (node) => this.#pause(node)) };
      case 'resume':
        return { ...fault, nodes: this.#select(fault.nodes, (node) => this.#resume(node)) };
      case 'slow':
        for (const id of fault.nodes) this.#node(id).setSpeed(fault.percent);
        return fault;
      case 'restore-speed':
        for (const node of this.#nodes) node.setSpeed(100);
        return fault;
      case 'strobe':
        for (const id of fault.nodes) {
          this.#node(id).clock.strobe(fault.deltaMs, fault.periodMs, fault.durationMs, this.now);
        }
        return fault;
      case 'lose-unfsynced':
        return { ...fault, nodes: this.#select(fault.nodes, (node) => this.#losePower(node)) };
      case 'torn-write':
        return { ...fault, nodes: this.#select(fault.nodes, (node) => this.#tearWrite(node)) };
      case 'eio':
        for (const id of fault.nodes) this.#node(id).disk.failSyncs(fault.percent);
        return fault;
      case 'enospc':
        for (const id of fault.nodes) this.#node(id).disk.fill();
        return fault;
      case 'failed-fsync':
        for (const id of fault.nodes) this.#node(id).disk.failNextSync();
        return fault;
      case 'slow-disk':
        for (const id of fault.nodes) this.#node(id).disk.slowness = fault.factor;
        return fault;
      case 'misdirect':
        for (const id of fault.nodes) this.#node(id).disk.misdirectNextWrite();
        return fault;
      case 'ignored-fsync':
        for (const id of fault.nodes) this.#node(id).disk.ignoreSyncs();
        return fault;
      case 'restore-disks':
        for (const node of this.#nodes) node.restoreDisk();
        return fault;
      case 'bump':
        for (const [id, deltaMs] of Object.entries(fault.deltaMs)) this.#node(id).clock.bump(deltaMs);
        return fault;
      case 'drift':
        for (const [id, partsPerMillion] of Object.entries(fault.partsPerMillion))
          this.#node(id).drift(partsPerMillion);
        return fault;
      // A schedule may end any-order mode without having started it.
      case 'in-order':
        return fault;
      case 'reset-clock':
        for (const node of this.#nodes) node.resetClock();
        return fault;
      default:
        throw new Error(`cannot inject ${fault.f} in the simulator: ${refusals[fault.f]}`);
    }
  }

  #upgrade(fault: UpgradeFault): void {
    const { nodes, test } = this.#versions.rollOut(fault);
    let at = this.now;
    for (const [i, id] of nodes.entries()) {
      at = this.now + i * upgradeEveryNs;
      this.#queue.push(at, kinds.upgrade, this.#node(id).index, { config: test.config });
    }
    const value = fault.f === 'upgrade' ? { ...fault, nodes } : fault;
    this.#queue.push(at, kinds.completion, 0, { process: 'nemesis', type: 'info', value: value as unknown as Value });
  }

  #ensureOperator(): Operator {
    if (this.#operator === undefined) {
      this.#operator = new Operator(this.#session.test);
      this.#operate();
    }
    return this.#operator;
  }

  #operate(): void {
    if (this.#areTimersStopped) return;
    const { membership } = nodeSystemOf(this.#session.test);
    for (const node of this.#nodes) {
      const { id, condition, description } = node;
      if (condition !== 'running' || description === undefined) continue;
      const { term, primary } = description;
      const members = membership?.membersOf(description) ?? [];
      const message = this.#operator?.requestTo({ id, term, primary, members }, this.now / nsPerMs);
      if (message !== undefined) node.receive(message);
    }
    this.#queue.push(this.now + operatorEveryNs, kinds.operator, 0, 0);
  }

  #select(ids: readonly string[], act: (node: NodeHost) => boolean): readonly string[] {
    return ids.filter((id) => act(this.#node(id)));
  }

  #node(id: string): NodeHost {
    const index = this.#indexOf.get(id);
    if (index === undefined) throw new Error(`a fault names ${id}, which is not a node of this cluster`);
    return this.#nodes[index] as NodeHost;
  }

  /** Kills a node. Half of the time it dies immediately, and otherwise between two effects of an upcoming step. */
  #kill(node: NodeHost): boolean {
    if (node.condition === 'down') return false;
    if (node.paused || node.isHeld || this.#nemesisRandom.chance(1, 2)) {
      node.kill();
    } else {
      node.killInNextStep();
      this.#queue.push(this.now + dyingNsMax, kinds.death, node.index, node.incarnation);
    }
    return true;
  }

  #losePower(node: NodeHost): boolean {
    if (node.condition === 'down') return false;
    node.kill('lose-unfsynced');
    return true;
  }

  /** Makes a node die during its next write, or after `tearingNsMax` if it does not write. */
  #tearWrite(node: NodeHost): boolean {
    if (node.condition === 'down') return false;
    node.killInNextWrite();
    this.#queue.push(this.now + tearingNsMax, kinds.death, node.index, node.incarnation);
    return true;
  }

  #start(node: NodeHost): boolean {
    node.finishDying();
    return node.start();
  }

  #pause(node: NodeHost): boolean {
    if (node.condition !== 'running') return false;
    node.pause();
    this.#noteChange(node, 'paused', this.#lastTerm[node.index] as number, false);
    return true;
  }

  #resume(node: NodeHost): boolean {
    if (!node.alive || !node.paused) return false;
    // A node that was paused in its first step has no description until that step ends.
    const { description } = node;
    if (description !== undefined) this.#noteChange(node, description.role, description.term, description.primary);
    node.resume();
    return true;
  }
}

/** Whether a fault affects a node. */
function concerns(fault: Fault, node: string): boolean {
  if (!beginsFault(fault.f)) return false;
  if ('nodes' in fault) return fault.nodes.includes(node);
  if ('deltaMs' in fault) return node in (fault.deltaMs as object);
  if ('partsPerMillion' in fault) return node in fault.partsPerMillion;
  const links = 'cut' in fault ? fault.cut : 'links' in fault ? fault.links : [];
  return links.some(({ from, to }) => from === node || to === node);
}
