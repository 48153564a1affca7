/**
 * A cluster whose every step is somebody's decision: which message arrives, which timer fires, which sync is done,
 * and how much of what was not synced survives a crash. It keeps to the node contract and decides nothing itself.
 */
import type { MessageAt, Step } from '../../harness/schedule/step-words.ts';
import { nodeIdsOf } from '../../harness/spec.ts';
import { type Body, isClientId, type Json, type Message } from '../../protocol/message.ts';
import type { Description, Durable, Effect, Event } from '../../protocol/node.ts';
import type { ServiceName } from '../../protocol/service.ts';
import type { InvariantMonitor, NodeSystem } from '../../protocol/system.ts';

type Write = Extract<Effect, { readonly type: 'put' | 'append' | 'truncate' | 'compact' }>;

export type Timer = Extract<Effect, { readonly type: 'set-timer' }>;

/** The node's own clock, wherever a test does not set it. */
const startMs = 1_000_000;

interface DurableLog {
  first: number;
  entries: Json[];
}

interface Waiting<B extends Body> {
  readonly message: Message<B>;
  readonly afterSync: number;
}

export interface Node<State, B extends Body> {
  readonly id: string;
  /** Its place in the cluster. */
  readonly index: number;
  /** Undefined while the node is down. */
  state: State | undefined;
  incarnation: number;
  nowMs: number;
  readonly values: Map<string, Json>;
  readonly logs: Map<string, DurableLog>;
  unsynced: Write[];
  /** For each sync that is asked for and not done: how many of the unsynced writes it covers. */
  syncs: number[];
  syncsRequested: number;
  waiting: Waiting<B>[];
  readonly timers: Map<string, Timer>;
}

/** What somebody has decided. */
export type Act<B extends Body = Body> =
  | { readonly does: 'deliver' | 'lose'; readonly message: Message<B> }
  | Exclude<Step, { readonly message: MessageAt }>;

export interface Options<Config, B extends Body> {
  readonly nodes?: number;
  /** What clients can ask for. Default: register. */
  readonly service?: ServiceName;
  readonly bug?: string;
  readonly config?: Partial<Config>;
  /** Told of every effect as the node gives it, before it is carried out. */
  readonly onEffect?: (node: string, effect: Effect<B>) => void;
  /** Told of these two kinds of effect alone, which costs less. */
  readonly onLog?: (node: string, text: string) => void;
  readonly onTimer?: (index: number, timer: Timer) => void;
  /** Told of each message between nodes when it leaves. */
  readonly onLeave?: ((message: Message<B>) => void) | undefined;
  /** Told of each message between nodes when it reaches one that is up. */
  readonly onArrive?: ((message: Message<B>) => void) | undefined;
  /** Told of each decision, before it takes effect. */
  readonly onAct?: ((act: Act<B>) => void) | undefined;
  /** Told what a node has decided on, before any of it takes place. */
  readonly onDecided?:
    | ((node: string, event: Event<B>, effects: readonly Effect<B>[], description: Description) => void)
    | undefined;
  /** Told after each step of a node, by its place in the cluster. */
  readonly onStep?: (index: number, description: Description) => void;
  /** Told of each broken invariant, once. */
  readonly onBroken?: (name: string, node: string, reason: string) => void;
}

export class SteppedCluster<State, Config, B extends Body, D extends Description> {
  readonly nodeIds: readonly string[];
  readonly nodes: readonly Node<State, B>[];
  readonly config: Config;
  /** Messages between nodes that have left and not arrived, in the order in which they left. */
  readonly network: Message<B>[] = [];
  /** What clients were sent, in order. */
  readonly replies: Message[] = [];
  readonly marks = new Map<string, number>();
  /** The first sentence of each broken invariant. */
  readonly broken = new Map<string, string>();
  readonly #system: NodeSystem<State, Config, B, D>;
  readonly #onEffect: Options<Config, B>['onEffect'];
  readonly #onLog: Options<Config, B>['onLog'];
  readonly #onTimer: Options<Config, B>['onTimer'];
  readonly #onLeave: ((message: Message<B>) => void) | undefined;
  readonly #onArrive: ((message: Message<B>) => void) | undefined;
  readonly #onAct: ((act: Act<B>) => void) | undefined;
  readonly #onDecided: Options<Config, B>['onDecided'];
  readonly #onStep: ((index: number, description: Description) => void) | undefined;
  readonly #onBroken: ((name: string, node: string, reason: string) => void) | undefined;
  /** Undefined of a node that is down. */
  readonly #descriptions: (D | undefined)[];
  readonly #monitors: readonly { readonly name: string; readonly monitor: InvariantMonitor<D> }[];
  #nextMsgId = 1;

  constructor(system: NodeSystem<State, Config, B, D>, options: Options<Config, B>) {
    const { nodes = 3, service = 'register', bug, config = {} } = options;
    const found = system.bugs.find(({ name }) => name === bug);
    if (bug !== undefined && found === undefined) throw new Error(`there is no bug ${bug}`);
    this.#system = system;
    this.config = { ...system.configure(service), ...found?.config, ...config };
    this.#onEffect = options.onEffect;
    this.#onLog = options.onLog;
    this.#onTimer = options.onTimer;
    this.#onLeave = options.onLeave;
    this.#onArrive = options.onArrive;
    this.#onAct = options.onAct;
    this.#onDecided = options.onDecided;
    this.#onStep = options.onStep;
    this.#onBroken = options.onBroken;
    this.nodeIds = nodeIdsOf({ nodes });
    this.#descriptions = this.nodeIds.map(() => undefined);
    this.#monitors = system.invariants.map(({ name, monitor }) => ({ name, monitor: monitor(this.nodeIds) }));
    this.nodes = this.nodeIds.map((id, index) => ({
      id,
      index,
      state: undefined,
      incarnation: 0,
      nowMs: startMs,
      values: new Map(),
      logs: new Map(),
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
    throw new Error(`there is no node ${id}`);
  }

  /** The node's state; it must be up. */
  state(id: string): State {
    const { state } = this.node(id);
    if (state === undefined) throw new Error(`${id} is down`);
    return state;
  }

  /** Whether the node is up and takes itself for a primary. */
  isPrimary(id: string): boolean {
    const { state } = this.node(id);
    return state !== undefined && this.#system.describe(state).primary;
  }

  start(id: string): void {
    const node = this.node(id);
    if (node.state !== undefined) throw new Error(`${id} is up already`);
    this.#onAct?.({ does: 'start', node: id });
    node.state = this.#system.create({ id, nodeIds: this.nodeIds, config: this.config });
    node.incarnation++;
    const { nowMs, incarnation } = node;
    this.#step(node, { type: 'start', nowMs, incarnation, durable: durableOf(node) });
  }

  /** Of the writes that were not synced, the first `kept` survive. */
  crash(id: string, kept = 0): void {
    const node = this.node(id);
    this.#onAct?.({ does: 'crash', node: id, kept });
    for (const write of node.unsynced.slice(0, kept)) apply(node, write);
    node.state = undefined;
    this.#descriptions[node.index] = undefined;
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
    this.#onAct?.({ does: 'fire', node: id, timer: name });
    this.#step(node, { type: 'timer', nowMs: node.nowMs, name });
  }

  /** Makes durable what the oldest sync covers; false when none is asked for. */
  sync(id: string): boolean {
    return this.#sync(this.node(id));
  }

  /** The same for the first node that has asked for one. */
  syncAny(): boolean {
    for (const node of this.nodes) if (this.#sync(node)) return true;
    return false;
  }

  #sync(node: Node<State, B>): boolean {
    if (node.syncs.length === 0) return false;
    const writes = node.syncs.shift() as number;
    this.#onAct?.({ does: 'sync', node: node.id });
    for (let i = 0; i < writes; i++) apply(node, node.unsynced[i] as Write);
    node.unsynced = without(node.unsynced, writes);
    for (let i = 0; i < node.syncs.length; i++) node.syncs[i] = (node.syncs[i] as number) - writes;
    const done = node.syncsRequested - node.syncs.length;
    const { waiting } = node;
    let released = 0;
    while (released < waiting.length && (waiting[released] as Waiting<B>).afterSync <= done) released++;
    node.waiting = without(waiting, released);
    for (let i = 0; i < released; i++) this.#leave((waiting[i] as Waiting<B>).message);
    return true;
  }

  /** Delivers the message at a position of `network`; it stays there when it is to come again. */
  deliver(position: number, again = false): void {
    const message = this.network[position];
    if (message === undefined) throw new Error(`there is no message ${position}`);
    if (!again) removeAt(this.network, position);
    this.bring(message);
  }

  /** A message that has left arrives, wherever it has been; at a node that is down it is lost. */
  bring(message: Message<B>): void {
    this.#onAct?.({ does: 'deliver', message });
    const node = this.node(message.dest);
    if (node.state === undefined) return;
    this.#onArrive?.(message);
    this.#step(node, { type: 'message', nowMs: node.nowMs, message });
  }

  /** Loses the message at a position of `network`. */
  lose(position: number): void {
    const message = this.network[position];
    if (message === undefined) return;
    removeAt(this.network, position);
    this.#onAct?.({ does: 'lose', message });
  }

  /** The node's wall clock jumps. */
  bump(id: string, ms: number): void {
    this.#onAct?.({ does: 'bump', node: id, ms });
    this.node(id).nowMs += ms;
  }

  /** Whether nodes may come and go while the cluster runs. */
  get isChangeable(): boolean {
    return this.#system.membership !== undefined;
  }

  /** Whether an operator may ask this node for a change. */
  takesChanges(id: string): boolean {
    return this.#system.membership?.byAnyNode ? this.node(id).state !== undefined : this.isPrimary(id);
  }

  /** Who belongs to the cluster, as far as a node knows that is up. */
  membersOf(id: string): readonly string[] {
    return this.#system.membership?.membersOf(this.#system.describe(this.state(id))) ?? this.nodeIds;
  }

  /** An operator asks the node `by` for the change. */
  change(does: 'add' | 'remove', node: string, by: string): void {
    const body = this.#system.membership?.request(does, node);
    if (body === undefined) throw new Error('all nodes always belong to this cluster');
    this.#onAct?.({ does, node, by });
    this.receive({ src: 'operator', dest: by, body: body as B });
  }

  /** A message that nobody needs to have sent. */
  receive(message: Message<B>): void {
    const node = this.node(message.dest);
    this.#step(node, { type: 'message', nowMs: node.nowMs, message });
  }

  /** A client's request; returns its `msg_id`. */
  request(client: string, id: string, body: Body, msgId = this.#nextMsgId++): number {
    this.receive({ src: client, dest: id, body: { ...body, msg_id: msgId } as unknown as B });
    return msgId;
  }

  reply(client: string, msgId: number): Body | undefined {
    return this.replies.find(({ dest, body }) => dest === client && body.in_reply_to === msgId)?.body;
  }

  /** Syncs and delivers, oldest first, until nothing is left to do; nodes in `cut` are reached by nobody. */
  settle(cut: readonly string[] = []): void {
    const isCut = ({ src, dest }: Message): boolean => src !== dest && (cut.includes(src) || cut.includes(dest));
    for (let steps = 0; steps < 10_000; steps++) {
      const synced = this.nodeIds.filter((id) => this.sync(id)).length;
      const message = this.network[0];
      if (message === undefined) {
        if (synced === 0) return;
      } else if (isCut(message)) this.network.shift();
      else this.deliver(0);
    }
    throw new Error('the cluster does not come to rest');
  }

  #step(node: Node<State, B>, event: Event<B>): void {
    const state = node.state ?? this.state(node.id);
    const effects = this.#system.step(state, event);
    this.#onDecided?.(node.id, event, effects, this.#system.describe(state));
    this.#perform(node, effects);
  }

  #perform(node: Node<State, B>, effects: readonly Effect<B>[]): void {
    for (const effect of effects) {
      this.#onEffect?.(node.id, effect);
      switch (effect.type) {
        case 'send': {
          const message = { src: node.id, dest: effect.to, body: effect.body };
          if (node.syncs.length === 0) this.#leave(message);
          else node.waiting.push({ message, afterSync: node.syncsRequested });
          break;
        }
        case 'sync':
          node.syncs.push(node.unsynced.length);
          node.syncsRequested++;
          break;
        case 'set-timer':
          this.#onTimer?.(node.index, effect);
          node.timers.set(effect.name, effect);
          break;
        case 'clear-timer':
          node.timers.delete(effect.name);
          break;
        case 'mark':
          this.marks.set(effect.name, (this.marks.get(effect.name) ?? 0) + 1);
          break;
        case 'log':
          this.#onLog?.(node.id, effect.text);
          break;
        default:
          node.unsynced.push(effect);
      }
    }
    this.#observe(node.index);
  }

  #leave(message: Message<B>): void {
    if (isClientId(message.dest)) this.replies.push(message);
    else {
      this.#onLeave?.(message);
      this.network.push(message);
    }
  }

  #observe(changed: number): void {
    const description = this.#system.describe(this.nodes[changed]?.state as State);
    this.#descriptions[changed] = description;
    this.#onStep?.(changed, description);
    for (const { name, monitor } of this.#monitors) {
      const reason = monitor.observe(changed, this.#descriptions);
      if (reason === undefined || this.broken.has(name)) continue;
      this.broken.set(name, reason);
      this.#onBroken?.(name, this.nodeIds[changed] as string, reason);
    }
  }
}

/** `splice` makes an array of what it removes, which costs as much as a step of a node. */
function removeAt<Item>(items: Item[], position: number): void {
  for (let i = position + 1; i < items.length; i++) items[i - 1] = items[i] as Item;
  items.pop();
}

/** All but the first ones, which mostly are all. */
const without = <Item>(items: Item[], first: number): Item[] => (first === items.length ? [] : items.slice(first));

function durableOf(node: Node<unknown, Body>): Durable {
  const durable = { values: new Map<string, Json>(), logs: new Map<string, DurableLog>() };
  for (const [key, value] of node.values) durable.values.set(key, value);
  for (const [name, { first, entries }] of node.logs) durable.logs.set(name, { first, entries: entries.slice() });
  return durable;
}

function apply(node: Node<unknown, Body>, write: Write): void {
  if (write.type === 'put') {
    node.values.set(write.key, write.value);
    return;
  }
  let log = node.logs.get(write.log);
  if (log === undefined) {
    log = { first: 1, entries: [] };
    node.logs.set(write.log, log);
  }
  if (write.type === 'append') for (const entry of write.entries) log.entries.push(entry);
  else if (write.type === 'truncate') log.entries.splice(Math.max(0, write.from - log.first));
  else if (write.before > log.first) {
    log.entries.splice(0, write.before - log.first);
    log.first = write.before;
  }
}
