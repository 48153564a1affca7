/**
 * Dynamo (DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", SOSP 2007), with dotted version vectors
 * instead of vector clocks (versions.ts). Section numbers refer to the paper. With last-write-wins it resembles
 * Cassandra.
 *
 * There is no leader. Any node coordinates a read, and one of the key's replicas coordinates a write. The coordinator
 * replies as soon as it has a quorum, but continues until the key has N copies, using fallback nodes for unresponsive
 * replicas. Fallback nodes later hand those copies off. Read repair and Merkle tree comparison fix any remaining
 * differences.
 *
 * A message is sent only after all earlier writes are durable (see Outbox).
 */

import { isClientId, type Message } from '../../../node-contract/message.ts';
import type { Boot, Description, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import { deliver, type Handlers } from '../../shared/handlers.ts';
import { errorReply, inReplyTo, type Reply, type Request } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { DynamoConfig } from './config.ts';
import { childrenOf, isLeaf } from './merkle-tree.ts';
import type { DynamoBody, DynamoMessage, Messages, ObjectRecord, RingChange } from './messages.ts';
import { digestOfVersions, ObjectStore, type StoredObject } from './object-store.ts';
import { type Changes, mergeChanges, noHints, Placement } from './placement.ts';
import { classify, readReply, type WriteRequest } from './requests.ts';
import { emptyContext, lastEventOf, latest, mergeVersions, noVersions, type Version } from './versions.ts';

export interface DynamoDescription extends Description {
  /** A node is a coordinator while it is waiting for other nodes. */
  readonly role: 'coordinator' | 'replica';
  readonly objects: ReadonlyMap<Scalar, StoredObject>;
  /** The object that the last step changed, or null. For a deletion, this has the deleted versions. */
  readonly touched: StoredObject | null;
  /** False under last-write-wins. */
  readonly keepsSiblings: boolean;
  /** The ring's members as known to this node. They determine the key ranges. */
  readonly members: readonly string[];
  /** Returns the root hash of a key range's Merkle tree. */
  rootOf(range: number): number;
}

/** A read or a write that this node coordinates. */
interface Coordinated {
  readonly number: number;
  readonly key: Scalar;
  readonly client: string;
  readonly id: number;
  readonly isWrite: boolean;
  /** For a read, the versions found so far. For a write, the versions to replicate. */
  versions: readonly Version[];
  /** The contacted nodes, each with the replica that it substitutes for, if any. */
  readonly contacted: Map<string, string | null>;
  /** The nodes that have responded, and for a read, their versions. */
  readonly answers: Map<string, readonly Version[]>;
  isAnswered: boolean;
  /** The number of timeout checks so far. */
  age: number;
}

/** A forwarded write that its coordinator has not accepted yet. */
interface Forwarded {
  readonly client: string;
  readonly id: number;
  readonly to: string;
  age: number;
}

const timeoutTimer = 'look';
const repairTimer = 'repair';

/** Keeps request numbers above those of earlier incarnations. */
const numbersPerIncarnation = 2 ** 32;

/** The number of silent repair rounds after which a node is suspected. */
const missedRoundsMax = 3;

/** The ring's name on disk. It cannot collide with a key, because key names are JSON. */
const ringRecord = 'ring';

export class Dynamo implements DynamoDescription {
  readonly #id: string;
  readonly #nodeIds: readonly string[];
  readonly #config: DynamoConfig;
  #placement: Placement;
  #store: ObjectStore;
  readonly #out = new Outbox<DynamoBody>();
  readonly #coordinated = new Map<number, Coordinated>();
  /** §4.8.3: the number of repair rounds since each node was last heard from. */
  readonly #missedRounds = new Map<string, number>();
  /** The latest known incarnation of each peer. */
  readonly #peerIncarnations = new Map<string, number>();
  readonly #forwards = new Map<number, Forwarded>();
  /** The forwarded writes that this incarnation has accepted. */
  readonly #acceptedForwards = new Set<string>();
  #isTimeoutSet = false;
  #incarnation = 0;
  #lastRequestNumber = 0;
  /** The number of keys that this incarnation has handed off. */
  #handOffs = 0;
  #nowMs = 0;

  readonly term = 0;
  readonly primary = false;
  touched: StoredObject | null = null;

  constructor({ id, nodeIds, config }: Boot<DynamoConfig>) {
    this.#id = id;
    this.#nodeIds = nodeIds;
    this.#config = config;
    this.#placement = this.#placementAfter(nodeIds.map(() => 0));
    this.#store = this.#emptyStore();
  }

  #placementAfter(changes: Changes): Placement {
    return new Placement(this.#nodeIds, changes, this.#config);
  }

  #emptyStore(): ObjectStore {
    const placement = this.#placement;
    return new ObjectStore({
      ring: placement.ring,
      isOwn: (range) => placement.isReplica(this.#id, range),
      hashesSiblings: this.#config.bug !== 'trees-without-siblings',
    });
  }

  // The description.

  get role(): 'coordinator' | 'replica' {
    return this.#coordinated.size > 0 ? 'coordinator' : 'replica';
  }
  get objects(): ReadonlyMap<Scalar, StoredObject> {
    return this.#store.objects;
  }
  get keepsSiblings(): boolean {
    return this.#config.service === 'siblings' && this.#config.conflicts === 'siblings';
  }
  get members(): readonly string[] {
    return this.#placement.members;
  }
  rootOf(range: number): number {
    return this.#store.hashAt(range, 0);
  }
  /** The number of keys held on behalf of other nodes. */
  get unfinished(): number {
    let hintedCount = 0;
    for (const { isOwn } of this.objects.values()) if (!isOwn) hintedCount++;
    return hintedCount;
  }

  step(event: Event<DynamoBody>): readonly Effect<DynamoBody>[] {
    this.touched = null;
    this.#nowMs = event.nowMs;
    if (event.type === 'message') this.#receive(event.message);
    else if (event.type === 'start') this.#start(event);
    else if (event.name === timeoutTimer) this.#checkTimeouts();
    else this.#repairRound();
    return this.#out.take();
  }

  #receive({ src, body }: Message<DynamoBody>): void {
    if (isClientId(src)) {
      this.#onRequest(src, body as Request);
      return;
    }
    this.#missedRounds.set(src, 0);
    deliver(this.#handlers, src, body);
  }

  readonly #handlers: Handlers<DynamoMessage> = {
    join: (_, body) => this.#onRingChange(body),
    leave: (_, body) => this.#onRingChange(body),
    forward: (src, body) => this.#onForward(src, body),
    taken: (_, { number }) => this.#forwards.delete(number),
    store: (src, body) => this.#onStore(src, body),
    stored: (src, { number }) => this.#onAnswer(src, number, noVersions),
    fetch: (src, body) => this.#onFetch(src, body),
    fetched: (src, { number, versions }) => this.#onAnswer(src, number, versions),
    repair: (_, body) => this.#onRepair(body),
    'hand-off': (src, body) => this.#onHandOff(src, body),
    'handed-off': (src, body) => this.#onHandedOff(src, body),
    compare: (src, body) => this.#onCompare(src, body),
    exchange: (src, body) => this.#onExchange(src, body),
  };

  #start({ incarnation, durable }: StartEvent): void {
    this.#incarnation = incarnation;
    this.#lastRequestNumber = incarnation * numbersPerIncarnation;
    const { [ringRecord]: changes, ...objects } = Object.fromEntries(durable.values);
    if (changes !== undefined) this.#applyRingChanges(changes as Changes);
    for (const name in objects) {
      if (objects[name] !== null) this.#reinsert(JSON.parse(name) as Scalar, objects[name] as ObjectRecord);
    }
    if (this.objects.size > 0) this.#out.cover('restored');
    this.#repairRound();
  }

  #send(to: string, body: DynamoBody): void {
    if (this.#config.bug === 'sends-before-sync') this.#out.sendAhead(to, body);
    else this.#out.send(to, body);
  }

  // Storage.

  #write(key: Scalar, record: ObjectRecord): void {
    this.touched = this.#store.set(key, record);
    this.#out.write({ type: 'put', key: this.touched.name, value: record });
  }

  /** Merges `versions` into a key. `hint` names the replica that this node substitutes for, if any. */
  #merge(key: Scalar, versions: readonly Version[], hint: string | null = null): void {
    const known = this.objects.get(key);
    const ours = known?.versions ?? noVersions;
    const merged = this.#reconcile(ours, versions);
    const before = known?.hints ?? noHints;
    const hinted = hint === null || before.includes(hint) ? before : [...before, hint];
    const hints = this.#placement.hintsFor(this.#id, this.#store.rangeOf(key), hinted);
    if (merged === ours && hints.length === before.length) return;
    this.#write(key, { versions: merged, server: known?.server ?? this.#newActorId(), hints });
  }

  #reconcile(ours: readonly Version[], theirs: readonly Version[]): readonly Version[] {
    return this.keepsSiblings ? mergeVersions(ours, theirs) : latest(ours, theirs);
  }

  /**
   * Returns the actor id for writes to a key that is new to this node. It is tempting to use the node's id, but the
   * node may have held the key before and handed it off along with its counter. Riak lost writes this way until it
   * added per-key epochs (riak_kv, issue 679).
   */
  #newActorId(): string {
    return this.#config.bug === 'reused-dots' ? this.#id : `${this.#id}.${this.#incarnation}.${this.#handOffs}`;
  }

  // Preference lists (§4.3, §4.5, §4.6).

  #isReachable(node: string): boolean {
    return (this.#missedRounds.get(node) ?? 0) < missedRoundsMax;
  }

  /**
   * Suspects a node until it is heard from again: "Node A may consider node B failed if node B does not respond to node
   * A's messages".
   */
  #suspect(node: string): void {
    if (this.#isReachable(node)) this.#out.log(`skips ${node}, which is not responding`);
    this.#missedRounds.set(node, missedRoundsMax);
  }

  /**
   * Returns the first N healthy nodes of the preference list. A fallback node maps to its hint, the replica that it
   * substitutes for. Strict quorums use no fallback nodes.
   */
  #healthyNodes(range: number): ReadonlyMap<string, string | null> {
    const { replicas: ownersByRange, ring } = this.#placement;
    const owners = ownersByRange[range]!;
    const missing = owners.filter((node) => !this.#isReachable(node));
    const healthy = new Map<string, string | null>();
    for (const node of owners) if (this.#isReachable(node)) healthy.set(node, null);
    if (missing.length === 0 || this.#config.quorums === 'strict') return healthy;
    for (const node of ring.preferences[range]!.slice(owners.length)) {
      if (missing.length > 0 && this.#isReachable(node)) healthy.set(node, missing.shift()!);
    }
    return healthy;
  }

  // Clients, and execution of get() and put() (§4.5).

  #onRequest(client: string, request: Request): void {
    const id = request.msg_id;
    if (typeof id !== 'number') return;
    const kind = classify(request);
    if (typeof kind === 'object') {
      this.#reply(client, id, kind);
      return;
    }
    const key = request.key as Scalar;
    const range = this.#store.rangeOf(key);
    const healthy = this.#healthyNodes(range);
    if (healthy.size < this.#quorum(kind === 'command', range)) {
      this.#out.cover('unavailable');
      this.#reply(client, id, errorReply('temporarilyUnavailable', 'too few nodes can be reached'));
    } else if (kind === 'query') this.#coordinate({ client, id, key, isWrite: false, versions: noVersions });
    else if (healthy.has(this.#id)) this.#coordinateWrite(client, request as unknown as WriteRequest);
    else this.#forward(client, request, [...healthy.keys()][0]!);
  }

  #quorum(isWrite: boolean, range: number): number {
    const { readQuorum, writeQuorum } = this.#config;
    return Math.min(isWrite ? writeQuorum : readQuorum, this.#placement.replicas[range]!.length);
  }

  /**
   * "That node will forward the request to the first among the top N nodes in the preference list", which replies to
   * the client.
   */
  #forward(client: string, request: Request, to: string): void {
    this.#out.cover('forwarded');
    const number = ++this.#lastRequestNumber;
    this.#send(to, { type: 'forward', life: this.#peerIncarnations.get(to) ?? 1, number, client, request });
    this.#forwards.set(number, { client, id: request.msg_id as number, to, age: 0 });
    this.#setTimeoutTimer();
  }

  /**
   * Ignores duplicates. A duplicate would become a new write, concurrent with the writes that superseded the original.
   */
  #onForward(src: string, { life, number, client, request }: Messages['forward']): void {
    const name = `${src} ${number}`;
    if (life !== this.#incarnation || this.#acceptedForwards.has(name)) return;
    this.#acceptedForwards.add(name);
    this.#send(src, { type: 'taken', number });
    this.#coordinateWrite(client, request as unknown as WriteRequest);
  }

  #coordinateWrite(client: string, { msg_id: id, key, value, context = emptyContext }: WriteRequest): void {
    const { bug } = this.#config;
    const range = this.#store.rangeOf(key);
    const known = this.objects.get(key);
    const server = known?.server ?? this.#newActorId();
    const last = lastEventOf(server, known?.versions ?? noVersions);
    const version: Version = {
      value,
      dot: [server, last + 1],
      seen: bug === 'entry-per-server' ? { ...context, [server]: last } : context,
      timeMs: this.#nowMs,
    };
    this.#merge(key, [version], this.#healthyNodes(range).get(this.#id));
    const versions = bug === 'sends-new-version-only' ? [version] : this.#store.versionsOf(key);
    this.#coordinate({ client, id: id!, key, isWrite: true, versions });
  }

  #coordinate(request: Pick<Coordinated, 'client' | 'id' | 'key' | 'isWrite' | 'versions'>): void {
    // The fields are listed individually because adding fields after a spread costs a tenth of a run's time.
    const { client, id, key, isWrite, versions } = request;
    const coordinated: Coordinated = {
      client,
      id,
      key,
      isWrite,
      versions,
      number: ++this.#lastRequestNumber,
      contacted: new Map(),
      answers: new Map(),
      isAnswered: false,
      age: 0,
    };
    this.#coordinated.set(coordinated.number, coordinated);
    this.#setTimeoutTimer();
    if (isWrite) coordinated.answers.set(this.#id, noVersions);
    this.#sendToHealthy(coordinated);
    this.#advance(coordinated);
  }

  /** Sends the request to the healthy nodes that have not received it yet. */
  #sendToHealthy(request: Coordinated): void {
    for (const [node, hint] of this.#healthyNodes(this.#store.rangeOf(request.key))) {
      if (request.contacted.has(node)) continue;
      request.contacted.set(node, hint);
      if (node !== this.#id) this.#sendRequest(request, node);
      else if (!request.isWrite) this.#recordResponse(request, node, this.#store.versionsOf(request.key));
    }
  }

  #sendRequest({ number, key, isWrite, versions, contacted }: Coordinated, node: string): void {
    const hint = contacted.get(node) ?? null;
    this.#send(node, isWrite ? { type: 'store', number, key, versions, hint } : { type: 'fetch', number, key });
  }

  #onStore(src: string, { number, key, versions, hint }: Messages['store']): void {
    if (hint !== null) this.#out.cover('stood-in');
    this.#merge(key, versions, hint);
    this.#send(src, { type: 'stored', number });
  }

  #onFetch(src: string, { number, key }: Messages['fetch']): void {
    this.#send(src, { type: 'fetched', number, versions: this.#store.versionsOf(key) });
  }

  #onAnswer(src: string, number: number, versions: readonly Version[]): void {
    const request = this.#coordinated.get(number);
    if (request === undefined || request.answers.has(src)) return;
    this.#recordResponse(request, src, versions);
    this.#advance(request);
  }

  #recordResponse(request: Coordinated, node: string, versions: readonly Version[]): void {
    request.answers.set(node, versions);
    if (!request.isWrite) request.versions = this.#reconcile(request.versions, versions);
  }

  /** Replies to the client once R or W nodes have responded, and finishes once all unsuspected nodes have. */
  #advance(request: Coordinated): void {
    const { client, id, key, isWrite, contacted, answers } = request;
    if (!request.isAnswered && answers.size >= this.#quorum(isWrite, this.#store.rangeOf(key))) {
      request.isAnswered = true;
      this.#reply(client, id, isWrite ? { type: 'write_ok' } : this.#readReply(request));
    }
    if (!request.isAnswered) return;
    for (const node of contacted.keys()) if (!answers.has(node) && this.#isReachable(node)) return;
    this.#finish(request);
  }

  #readReply({ versions, answers }: Coordinated): Reply {
    const { service, bug } = this.#config;
    if (versions.length > 1) this.#out.cover('siblings');
    const reply = readReply(service, versions);
    if (bug !== 'context-beyond-values') return reply;
    const [first = noVersions] = answers.values();
    return { ...reply, values: first.map(({ value }) => value) };
  }

  /** Ends a request. After a read, repairs the replicas that returned stale versions. */
  #finish({ number, key, isWrite, versions, answers }: Coordinated): void {
    this.#coordinated.delete(number);
    if (isWrite) return;
    const range = this.#store.rangeOf(key);
    for (const [node, nodeVersions] of answers) {
      if (!this.#placement.isReplica(node, range) || this.#reconcile(nodeVersions, versions) === nodeVersions) continue;
      this.#out.cover('read-repaired');
      if (node === this.#id) this.#merge(key, versions);
      else this.#send(node, { type: 'repair', key, versions });
    }
  }

  #onRepair({ key, versions }: Messages['repair']): void {
    const known = this.objects.get(key);
    if (this.#config.bug === 'replaces-on-repair' && known !== undefined) this.#write(key, { ...known, versions });
    else this.#merge(key, versions);
  }

  #setTimeoutTimer(): void {
    if (!this.#isTimeoutSet) this.#out.setTimer(timeoutTimer, this.#config.lookMs);
    this.#isTimeoutSet = true;
  }

  #checkTimeouts(): void {
    this.#isTimeoutSet = false;
    for (const request of this.#coordinated.values()) this.#checkTimeout(request);
    for (const [number, { client, id, to, age }] of this.#forwards) {
      this.#forwards.get(number)!.age++;
      if (age === 0) continue;
      // The outcome is unknown, because the write may still have been executed.
      this.#forwards.delete(number);
      this.#suspect(to);
      this.#reply(client, id, errorReply('timeout', `${to} did not take the write`));
    }
    if (this.#coordinated.size + this.#forwards.size > 0) this.#setTimeoutTimer();
  }

  /** On every second check, suspects the nodes that have not responded and tries fallback nodes (§4.6). */
  #checkTimeout(request: Coordinated): void {
    const { client, id, isWrite, contacted, answers } = request;
    request.age++;
    if (request.age % 2 === 1) return;
    const unresponsive = [...contacted.keys()].filter((node) => !answers.has(node));
    for (const node of unresponsive) this.#suspect(node);
    this.#sendToHealthy(request);
    if (!request.isAnswered && request.age < this.#config.givenUpAfterLooks) {
      for (const node of unresponsive) this.#sendRequest(request, node);
      return;
    }
    if (!request.isAnswered) {
      this.#out.cover('given-up');
      request.isAnswered = true;
      // A write is indefinite, because this node has stored it and will propagate it.
      this.#reply(
        client,
        id,
        errorReply(isWrite ? 'timeout' : 'temporarilyUnavailable', 'too few nodes have answered'),
      );
    }
    this.#advance(request);
  }

  // Hinted handoff (§4.6).

  #repairRound(): void {
    const { repairMinMs, repairMaxMs } = this.#config;
    this.#out.setTimer(repairTimer, repairMinMs, repairMaxMs);
    for (const node of this.#nodeIds) {
      if (node === this.#id) continue;
      this.#missedRounds.set(node, (this.#missedRounds.get(node) ?? 0) + 1);
      this.#send(node, this.#rootsFor(node));
    }
    this.#handOff();
  }

  #handOff(): void {
    for (const { key, versions, hints, digest } of this.objects.values()) {
      for (const node of hints) {
        if (!this.#isReachable(node)) continue;
        const { epoch } = this.#placement;
        this.#send(node, { type: 'hand-off', key, versions, epoch });
        if (this.#config.bug === 'drops-hints-early') {
          this.#onHandedOff(node, { type: 'handed-off', key, digest, epoch });
        }
      }
    }
  }

  /**
   * Accepts only keys that this node owns. Otherwise two nodes with different views of the ring could hand a key to
   * each other and both delete it.
   */
  #onHandOff(src: string, { key, versions, epoch }: Messages['hand-off']): void {
    if (!this.#placement.isReplica(this.#id, this.#store.rangeOf(key))) return;
    this.#merge(key, versions);
    this.#send(src, { type: 'handed-off', key, digest: digestOfVersions(versions), epoch });
  }

  /**
   * "Once the transfer succeeds, D may delete the object from its local store", but only if neither the object nor the
   * ring has changed since. After a ring change, the receiver may have handed the key back and deleted its copy.
   */
  #onHandedOff(src: string, { key, digest, epoch }: Messages['handed-off']): void {
    const object = this.objects.get(key);
    if (object === undefined || !object.hints.includes(src) || epoch !== this.#placement.epoch) return;
    if (object.digest !== digest && this.#config.bug !== 'deletes-what-came-since') return;
    this.#out.cover('handed-off');
    this.#out.log(`${object.name}: completed the hinted handoff to ${src}`);
    const hints = object.hints.filter((node) => node !== src);
    const { versions, server } = object;
    if (hints.length > 0) {
      this.#write(key, { versions, server, hints });
      return;
    }
    this.#delete(object);
  }

  #delete(object: StoredObject): void {
    this.#handOffs++;
    this.touched = { ...object, hints: noHints };
    this.#store.objects.delete(object.key);
    this.#out.write({ type: 'put', key: object.name, value: null });
  }

  // Membership changes (§4.8.1, §4.9).

  /**
   * Handles an administrator's request: "The node that serves the request writes the membership change to persistent
   * store."
   */
  #onRingChange({ type, node }: RingChange): void {
    const { members, changes } = this.#placement;
    if (members.includes(node) === (type === 'join') || (type === 'leave' && members.length === 1)) return;
    this.#out.cover(type === 'join' ? 'node-joined' : 'node-left');
    this.#mergeRingChanges(changes.map((count, i) => (this.#nodeIds[i] === node ? count + 1 : count)));
  }

  /** Merges membership changes into this node's view of the ring. */
  #mergeRingChanges(changes: Changes): void {
    const { changes: known } = this.#placement;
    if (changes.every((count, i) => count <= known[i]!)) return;
    this.#applyRingChanges(mergeChanges(known, changes));
    this.#out.write({ type: 'put', key: ringRecord, value: this.#placement.changes });
    this.#out.log(`the ring has ${this.members.join(' ')}`);
    if (this.#config.bug !== 'leaves-keys-behind') return;
    for (const object of this.objects.values()) if (!object.isOwn) this.#delete(object);
  }

  /**
   * Rebuilds the store for a new ring. Keys that this node no longer owns become hinted, so it keeps them until their
   * new owners have them.
   */
  #applyRingChanges(changes: Changes): void {
    const { objects } = this;
    this.#placement = this.#placementAfter(changes);
    this.#store = this.#emptyStore();
    for (const { key, ...record } of objects.values()) this.#reinsert(key, record);
  }

  #reinsert(key: Scalar, { versions, server, hints }: ObjectRecord): void {
    const range = this.#store.rangeOf(key);
    this.#store.set(key, { versions, server, hints: this.#placement.hintsFor(this.#id, range, hints) });
  }

  // Replica synchronization (§4.7).

  /** Builds a message with the root hashes of the key ranges that this node shares with `node`. */
  #rootsFor(node: string): Messages['compare'] {
    const hashes: Messages['compare']['hashes'][number][] = [];
    for (const [range, owners] of this.#placement.replicas.entries()) {
      if (owners.includes(this.#id) && owners.includes(node)) hashes.push([range, 0, this.#store.hashAt(range, 0)]);
    }
    return this.#compareMessage(hashes);
  }

  #compareMessage(hashes: Messages['compare']['hashes']): Messages['compare'] {
    return { type: 'compare', life: this.#incarnation, changes: this.#placement.changes, hashes };
  }

  /**
   * Descends into subtrees whose hashes differ, and exchanges the objects of differing leaves. Nodes with different
   * views of the ring reconcile those first, because their key ranges do not match.
   */
  #onCompare(src: string, { life, changes, hashes }: Messages['compare']): void {
    const hasRestarted = (this.#peerIncarnations.get(src) ?? 0) < life;
    if (hasRestarted) this.#peerIncarnations.set(src, life);
    this.#mergeRingChanges(changes);
    if (this.#placement.changes.some((count, i) => count !== changes[i])) {
      this.#send(src, this.#rootsFor(src));
      return;
    }
    const differing = hashes.filter(([range, at, hash]) => this.#store.hashAt(range, at) !== hash);
    const leaves = differing.filter(([, at]) => isLeaf(at)).map(([range, at]) => [range, at] as const);
    const children = differing.flatMap(([range, at]) =>
      isLeaf(at) ? [] : childrenOf(at).map((child) => [range, child, this.#store.hashAt(range, child)] as const),
    );
    if (children.length > 0) this.#send(src, this.#compareMessage(children));
    else if (hasRestarted) this.#send(src, this.#rootsFor(src));
    if (leaves.length === 0) return;
    this.#out.cover('trees-differed');
    this.#send(src, { type: 'exchange', epoch: this.#placement.epoch, leaves, objects: this.#objectsInLeaves(leaves) });
  }

  #objectsInLeaves(leaves: Messages['exchange']['leaves']): Messages['exchange']['objects'] {
    return leaves.flatMap(([range, at]) =>
      this.#store.inLeaf(range, at).map(({ key, versions }) => [key, versions] as const),
    );
  }

  #onExchange(src: string, { epoch, leaves, objects }: Messages['exchange']): void {
    for (const [key, versions] of objects) this.#merge(key, versions);
    // The ring has changed, so these leaves cover other keys.
    if (epoch !== this.#placement.epoch) return;
    const sent = new Map(objects);
    const missing = this.#objectsInLeaves(leaves).filter(([key, versions]) => {
      const theirs = sent.get(key) ?? noVersions;
      return this.#reconcile(theirs, versions) !== theirs;
    });
    if (missing.length > 0) this.#send(src, { type: 'exchange', epoch, leaves: [], objects: missing });
  }

  #reply(client: string, id: number, reply: Reply): void {
    this.#send(client, inReplyTo(id, reply));
  }
}
