/**
 * A cluster in which the caller chooses every step: which message arrives, which timer fires, which sync completes, and
 * how many unsynced writes survive a crash. It enforces the node contract and makes no choices itself.
 */

import type { Write } from '../../../harness/recording/trace.ts';
import type { MessageAt, Step } from '../../../harness/schedule/step-syntax.ts';
import { nodeIdsOf } from '../../../harness/spec/spec.ts';
import { type Body, isClientId, type Message } from '../../../node-contract/message.ts';
import type { Description, Effect, Event } from '../../../node-contract/node.ts';
import type { ServiceName } from '../../../node-contract/service.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { DurableImage } from '../../host/durable.ts';
import { InvariantMonitors } from '../invariant-monitors.ts';

export type Timer = Extract<Effect, { readonly type: 'set-timer' }>;

/** The initial value of each node's wall clock. */
const startMs = 1_000_000;

interface Waiting<B extends Body> {
  readonly message: Message<B>;
  readonly afterSync: number;
}

export interface Node<State, B extends Body> {
  readonly id: string;
  /** The node's position in the cluster. */
  readonly index: number;
  /** Undefined while the node is down. */
  state: State | undefined;
  incarnation: number;
  nowMs: number;
  /** From the node's description after its latest step. The role is empty while it is down, and only a primary has progress. */
  role: string;
  term: number;
  progress: number | undefined;
  /** The durable writes. */
  readonly disk: DurableImage;
  unsynced: Write[];
  /** For each pending sync, the number of unsynced writes that it covers. */
  syncs: number[];
  syncsRequested: number;
  waiting: Waiting<B>[];
  readonly timers: Map<string, Timer>;
}

/** A step that the caller has chosen. */
export type ChosenStep<B extends Body = Body> =
  | { readonly does: 'deliver' | 'lose'; readonly message: Message<B> }
  | Exclude<Step, { readonly message: MessageAt }>;

/** Follows a cluster in order to choose its next steps. */
export interface Observer<B extends Body> {
  /** Called when a message leaves for another node. */
  sent(message: Message<B>): void;
  /**
   * Called when a node takes a role or reaches a coverage point, with its name. The other triggers are `start`, `commit`, and
   * `unsynced send` if a node has sent a message while some of its writes are not yet durable.
   */
  reached(node: string, trigger: string): void;
  timerSet(index: number, timer: Timer): void;
}

export interface Options<Config, B extends Body> {
  readonly nodes?: number;
  /** The service that the nodes provide. Default: register. */
  readonly service?: ServiceName;
  readonly bug?: string;
  readonly config?: Partial<Config>;
  /** Called for every effect, before it is performed. */
  readonly onEffect?: (node: string, effect: Effect<B>) => void;
  /** `onLog` and `onTimer` are cheaper alternatives to `onEffect` for these two effects. */
  readonly onLog?: (node: string, text: string) => void;
  readonly onTimer?: (index: number, timer: Timer) => void;
  /** Called when a message between nodes is sent. */
  readonly onLeave?: ((message: Message<B>) => void) | undefined;
  /** Called when a message between nodes reaches a running node. */
  readonly onArrive?: ((message: Message<B>) => void) | undefined;
  /** Called for each chosen step, before it takes effect. */
  readonly onAct?: ((act: ChosenStep<B>) => void) | undefined;
  /** Called with a step's effects, before any of them is performed. */
  readonly onDecided?:
    | ((node: string, event: Event<B>, effects: readonly Effect<B>[], description: Description) => void)
    | undefined;
  /** Called for each write that becomes durable. */
  readonly onStored?: ((node: string, write: Write) => void) | undefined;
  /** Called after each step, with the node's index. */
  readonly onStep?: (index: number, description: Description) => void;
  /** Called once for each violated invariant. */
  readonly onBroken?: (name: string, node: string, reason: string) => void;
}

export class SteppedCluster<State, Config, B extends Body, D extends Description> {
  readonly nodeIds: readonly string[];
  readonly nodes: readonly Node<State, B>[];
  readonly config: Config;
  /** The messages in flight between nodes, in the order they were sent. */
  readonly network: Message<B>[] = [];
  /** The messages sent to clients, in order. */
  readonly replies: Message[] = [];
  readonly coveragePoints = new Map<string, number>();
  /** The first violation of each invariant, by name. */
  readonly broken = new Map<string, string>();
  observer: Observer<B> | undefined;
  readonly #system: NodeSystem<State, Config, B, D>;
  readonly #options: Options<Config, B>;
  readonly #invariants: InvariantMonitors<D>;
  #nextMsgId = 1;

  constructor(system: NodeSystem<State, Config, B, D>, options: Options<Config, B>) {
    const { nodes = 3, service = 'register', bug, config = {} } = options;
    const found = system.bugs.find(({ name }) => name === bug);
    if (bug !== undefined && found === undefined) throw new Error(`unknown bug ${bug}`);
    this.#system = system;
    this.config = { ...system.configure(service), ...found?.config, ...config };
    this.#options = options;
    this.nodeIds = nodeIdsOf({ nodes });
    this.#invariants = new InvariantMonitors(system.invariants, this.nodeIds, (name, node, reason) => {
      if (this.broken.has(name)) return;
      this.broken.set(name, reason);
      options.onBroken?.(name, node, reason);
    });
    this.nodes = this.nodeIds.map((id, index) => ({
      id,
      index,
      state: undefined,
      incarnation: 0,
      nowMs: startMs,
      role: '',
      term: 0,
      progress: 0,
      disk: new DurableImage(),
      unsynced: [],
      syncs: [],
      syncsRequested: 0,
      waiting: [],
      timers: new Map(),
    }));
    for (const id of this.nodeIds) this.start(id);
  }

  node(id: string): Node<State, B> {
    const { nodes } = this;
    for (let i = 0; i < nodes.length; i++) if (nodes[i]!.id === id) return nodes[i]!;
    throw new Error(`unknown node ${id}`);
  }

  /** Returns a node's state. Throws if the node is down. */
  state(id: string): State {
    const { state } = this.node(id);
    if (state === undefined) throw new Error(`${id} is down`);
    return state;
  }

  /** Whether a node is running and believes it is primary. */
  isPrimary(id: string): boolean {
    const { state } = this.node(id);
    return state !== undefined && this.#system.describe(state).primary;
  }

  start(id: string): void {
    const node = this.node(id);
    if (node.state !== undefined) throw new Error(`${id} is already up`);
    this.#options.onAct?.({ does: 'start', node: id });
    node.state = this.#system.create({ id, nodeIds: this.nodeIds, config: this.config });
    node.incarnation++;
    const { nowMs, incarnation } = node;
    this.#step(node, { type: 'start', nowMs, incarnation, durable: node.disk.read() });
  }

  /** Crashes a node. The first `kept` of its unsynced writes survive. */
  crash(id: string, kept = 0): void {
    const node = this.node(id);
    this.#options.onAct?.({ does: 'crash', node: id, kept });
    for (const write of node.unsynced.slice(0, kept)) this.#store(node, write);
    node.state = undefined;
    node.role = '';
    this.#invariants.noteDown(node.index);
    node.unsynced = [];
    node.syncs = [];
    node.waiting = [];
    node.syncsRequested = 0;
    node.timers.clear();
  }

  /** Fires a timer, which must be set. */
  fire(id: string, name: string): void {
    const node = this.node(id);
    if (!node.timers.delete(name)) throw new Error(`${id} has no timer ${name}`);
    this.#options.onAct?.({ does: 'fire', node: id, timer: name });
    this.#step(node, { type: 'timer', nowMs: node.nowMs, name });
  }

  /** Completes a node's oldest pending sync. Returns false if there is none. */
  sync(id: string): boolean {
    return this.#sync(this.node(id));
  }

  /** Like `sync`, for the first node that has a pending sync. */
  syncAny(): boolean {
    for (const node of this.nodes) if (this.#sync(node)) return true;
    return false;
  }

  #store(node: Node<State, B>, write: Write): void {
    node.disk.apply(write);
    this.#options.onStored?.(node.id, write);
  }

  #sync(node: Node<State, B>): boolean {
    if (node.syncs.length === 0) return false;
    const writes = node.syncs.shift() as number;
    this.#options.onAct?.({ does: 'sync', node: node.id });
    for (let i = 0; i < writes; i++) this.#store(node, node.unsynced[i] as Write);
    node.unsynced = without(node.unsynced, writes);
    for (let i = 0; i < node.syncs.length; i++) node.syncs[i] = (node.syncs[i] as number) - writes;
    const done = node.syncsRequested - node.syncs.length;
    const { waiting } = node;
    let released = 0;
    while (released < waiting.length && (waiting[released] as Waiting<B>).afterSync <= done) released++;
    node.waiting = without(waiting, released);
    for (let i = 0; i < released; i++) this.#transmit((waiting[i] as Waiting<B>).message);
    return true;
  }

  /** Delivers the message at a position in `network`. With `keepsInFlight`, it also stays in flight. */
  deliver(position: number, keepsInFlight = false): void {
    const message = this.network[position];
    if (message === undefined) throw new Error(`there is no message ${position}`);
    if (!keepsInFlight) removeAt(this.network, position);
    this.deliverMessage(message);
  }

  /** Delivers a previously sent message, even if it is no longer in `network`. It is lost if its receiver is down. */
  deliverMessage(message: Message<B>): void {
    this.#options.onAct?.({ does: 'deliver', message });
    const node = this.node(message.dest);
    if (node.state === undefined) return;
    this.#options.onArrive?.(message);
    this.#step(node, { type: 'message', nowMs: node.nowMs, message });
  }

  /** Drops the message at a position in `network`. */
  lose(position: number): void {
    const message = this.network[position];
    if (message === undefined) return;
    removeAt(this.network, position);
    this.#options.onAct?.({ does: 'lose', message });
  }

  /** Shifts a node's wall clock by `ms`. */
  bump(id: string, ms: number): void {
    this.#options.onAct?.({ does: 'bump', node: id, ms });
    this.node(id).nowMs += ms;
  }

  /** Whether the system supports membership changes. */
  get isChangeable(): boolean {
    return this.#system.membership !== undefined;
  }

  /** Whether this node accepts membership changes. */
  acceptsChanges(id: string): boolean {
    return this.#system.membership?.byAnyNode ? this.node(id).state !== undefined : this.isPrimary(id);
  }

  /** Returns a running node's view of the membership. */
  membersOf(id: string): readonly string[] {
    return this.#system.membership?.membersOf(this.#system.describe(this.state(id))) ?? this.nodeIds;
  }

  /** Sends a membership change to the node `by`. */
  change(does: 'add' | 'remove', node: string, by: string): void {
    const body = this.#system.membership?.request(does, node);
    if (body === undefined) throw new Error('this system does not support membership changes');
    this.#options.onAct?.({ does, node, by });
    this.receive({ src: 'operator', dest: by, body: body as B });
  }

  /** Delivers an arbitrary message, which no node needs to have sent. */
  receive(message: Message<B>): void {
    const node = this.node(message.dest);
    this.#step(node, { type: 'message', nowMs: node.nowMs, message });
  }

  /** Delivers a client request and returns its `msg_id`. */
  request(client: string, id: string, body: Body, msgId = this.#nextMsgId++): number {
    this.receive({ src: client, dest: id, body: { ...body, msg_id: msgId } as unknown as B });
    return msgId;
  }

  reply(client: string, msgId: number): Body | undefined {
    return this.replies.find(({ dest, body }) => dest === client && body.in_reply_to === msgId)?.body;
  }

  /** Syncs and delivers messages, oldest first, until the cluster is quiescent. The nodes in `isolated` are isolated. */
  settle(isolated: readonly string[] = []): void {
    const isBlocked = ({ src, dest }: Message): boolean =>
      src !== dest && (isolated.includes(src) || isolated.includes(dest));
    for (let steps = 0; steps < 10_000; steps++) {
      const syncedCount = this.nodeIds.filter((id) => this.sync(id)).length;
      const message = this.network[0];
      if (message === undefined) {
        if (syncedCount === 0) return;
      } else if (isBlocked(message)) this.network.shift();
      else this.deliver(0);
    }
    throw new Error('the cluster did not become quiescent');
  }

  #step(node: Node<State, B>, event: Event<B>): void {
    const state = node.state ?? this.state(node.id);
    const effects = this.#system.step(state, event);
    this.#options.onDecided?.(node.id, event, effects, this.#system.describe(state));
    this.#perform(node, effects);
  }

  #perform(node: Node<State, B>, effects: readonly Effect<B>[]): void {
    const inFlight = this.network.length;
    for (const effect of effects) {
      this.#options.onEffect?.(node.id, effect);
      switch (effect.type) {
        case 'send': {
          const message = { src: node.id, dest: effect.to, body: effect.body };
          if (node.syncs.length === 0) this.#transmit(message);
          else node.waiting.push({ message, afterSync: node.syncsRequested });
          break;
        }
        case 'sync':
          node.syncs.push(node.unsynced.length);
          node.syncsRequested++;
          break;
        case 'set-timer':
          this.#options.onTimer?.(node.index, effect);
          this.observer?.timerSet(node.index, effect);
          node.timers.set(effect.name, effect);
          break;
        case 'clear-timer':
          node.timers.delete(effect.name);
          break;
        case 'mark':
          this.coveragePoints.set(effect.name, (this.coveragePoints.get(effect.name) ?? 0) + 1);
          this.observer?.reached(node.id, effect.name);
          break;
        case 'log':
          this.#options.onLog?.(node.id, effect.text);
          break;
        default:
          node.unsynced.push(effect);
      }
    }
    if (node.unsynced.length > 0 && this.network.length > inFlight) this.observer?.reached(node.id, 'unsynced send');
    this.#observe(node);
  }

  #transmit(message: Message<B>): void {
    if (isClientId(message.dest)) this.replies.push(message);
    else {
      this.#options.onLeave?.(message);
      if (message.src !== message.dest) this.observer?.sent(message);
      this.network.push(message);
    }
  }

  #observe(node: Node<State, B>): void {
    const description = this.#system.describe(node.state as State);
    const { role, term, primary } = description;
    const progress = primary ? description.progress : undefined;
    const newRole = node.role === '' ? 'start' : role;
    const trigger = role !== node.role ? newRole : progress !== node.progress ? 'commit' : undefined;
    node.role = role;
    node.term = term;
    node.progress = progress;
    if (trigger !== undefined) this.observer?.reached(node.id, trigger);
    this.#options.onStep?.(node.index, description);
    this.#invariants.observe(node.index, description);
  }
}

/** Avoids `splice`, whose result array costs as much as a node's step. */
function removeAt<Item>(items: Item[], position: number): void {
  // V8 shifts in constant time, which matters if a schedule has left many messages in flight.
  if (position === 0) return void items.shift();
  for (let i = position + 1; i < items.length; i++) items[i - 1] = items[i] as Item;
  items.pop();
}

/** Returns `items` without the `first` ones, which usually are all of them. */
const without = <Item>(items: Item[], first: number): Item[] => (first === items.length ? [] : items.slice(first));
