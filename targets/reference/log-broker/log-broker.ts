/**
 * A Kafka broker that is also a controller (KRaft's combined mode). There is one topic. A record's key determines its
 * partition, and the records with one key form one log of the service.
 *
 * The controllers use Raft to agree on each partition's leader and in-sync replicas, or ISR (metadata.ts). Producers
 * send records to the leader, and followers fetch from it. A fetch reports what the follower has on disk, so it also
 * serves as an acknowledgement.
 *
 * Section numbers refer to Vanlightly's description of the protocol with KIP-966 (github.com/Vanlightly/kafka-tlaplus).
 */

import { type Body, isClientId, type Message } from '../../../node-contract/message.ts';
import type { Boot, Description, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import { deliver, type Handlers } from '../../shared/handlers.ts';
import type { Request, StateMachine } from '../../shared/machines/machine.ts';
import { correct as correctRaft } from '../raft/config.ts';
import type { RaftBody } from '../raft/messages.ts';
import { Raft } from '../raft/raft.ts';
import type { BrokerContext } from './broker-context.ts';
import { BrokerClients } from './clients.ts';
import type { BrokerConfig } from './config.ts';
import { Controller } from './controller.ts';
import type { Coordinator } from './coordinator.ts';
import { Follower } from './follower.ts';
import { GroupMember } from './group-member.ts';
import type { BrokerBody, BrokerMessage, Fetched, Messages } from './messages.ts';
import { type AlterPartition, type ChangeBroker, Metadata, metadataMachine, type PartitionState } from './metadata.ts';
import { PartitionLeader } from './partition-leader.ts';
import { Replica } from './replica.ts';

export interface BrokerDescription extends Description {
  /** Only the active controller has the role `controller`. */
  readonly role: 'controller' | 'broker';
  /** This broker's replica of each partition, or undefined if it has none. */
  readonly replicas: readonly (Replica | undefined)[];
  /** Whether this broker believes that it leads the partition. */
  leads(partition: number): boolean;
  /** This broker's copy of the cluster metadata, which may be stale. */
  readonly metadata: Metadata;
}

/** A follower's latest fetch. It stays open until the leader replies. */
interface Session {
  readonly fetch: Messages['fetch'];
  isOpen: boolean;
}

export class LogBroker implements BrokerDescription {
  readonly #nodeIds: readonly string[];
  readonly #context: BrokerContext;
  #effects: Effect<BrokerBody>[] = [];
  #nowMs = 0;

  readonly #raft: Raft;
  readonly #controller: Controller;
  #proposals = 0;
  #metadataVersion = 0;

  readonly replicas: readonly (Replica | undefined)[];
  /** The partitions that this broker leads. */
  readonly #leaders = new Map<number, PartitionLeader>();
  /** Keyed by follower. */
  readonly #sessions = new Map<string, Session>();
  readonly #follower: Follower;
  readonly #clients: BrokerClients;
  readonly #member: GroupMember;

  constructor({ id, nodeIds, config }: Boot<BrokerConfig>) {
    const metadata = new Metadata(nodeIds, config);
    const context: BrokerContext = { id, epoch: 0, tick: 0, config, out: new Outbox<BrokerBody>(), metadata };
    this.#nodeIds = nodeIds;
    this.#context = context;
    // Metadata changes are too rare to batch.
    const raftConfig = { ...correctRaft(metadataMachine(metadata) as StateMachine), batchMs: 0 };
    this.#raft = new Raft({ id, nodeIds, config: raftConfig });
    this.#controller = new Controller(context, nodeIds);
    this.replicas = metadata.partitions.map(({ replicas }, partition) =>
      replicas.includes(id) ? new Replica(partition, context) : undefined,
    );
    this.#follower = new Follower(context, this.replicas);
    this.#clients = new BrokerClients(context);
    this.#member = new GroupMember(context);
  }

  // The description.

  get role(): BrokerDescription['role'] {
    return this.#raft.primary ? 'controller' : 'broker';
  }
  get primary(): boolean {
    return this.#leaders.size > 0;
  }
  get term(): number {
    return this.#raft.term;
  }
  get progress(): number {
    return this.#raft.progress;
  }
  get digest(): number {
    return this.#raft.digest;
  }
  /** The number of leaderless or under-replicated partitions, plus the locally led ones with open transactions. */
  get unfinished(): number {
    const { partitions } = this.#context.metadata;
    const isFullyReplicated = ({ leader, isr, replicas }: PartitionState): boolean =>
      leader !== null && isr.length === replicas.length;
    const open = [...this.#leaders.values()].filter((leader) => leader.hasOpenTransactions);
    return partitions.filter((partition) => !isFullyReplicated(partition)).length + open.length;
  }
  get metadata(): Metadata {
    return this.#context.metadata;
  }
  leads(partition: number): boolean {
    return this.#leaders.has(partition);
  }

  step(event: Event<BrokerBody>): readonly Effect<BrokerBody>[] {
    this.#nowMs = event.nowMs;
    this.#effects = [];
    if (event.type === 'start') this.#start(event);
    else if (event.type === 'message') this.#receive(event.message);
    else if (event.name === 'tick') this.#onTick();
    else this.#stepRaft(event);
    for (const effect of this.#context.out.take()) this.#effects.push(effect);
    return this.#effects;
  }

  #receive(message: Message<BrokerBody>): void {
    const { src, body } = message;
    if (isClientId(src)) {
      const isForGroup = body.type === 'process' && this.#context.config.coordinates;
      (isForGroup ? this.#member : this.#clients).onRequest(src, body as Request);
      return;
    }
    if (!deliver(this.#handlers, src, body)) this.#stepRaft({ type: 'message', nowMs: this.#nowMs, message });
  }

  readonly #handlers: Handlers<BrokerMessage> = {
    fetch: (src, body) => this.#onFetch(src, body),
    'fetch-reply': (src, body) => this.#follower.onFetchReply(src, body),
    flushed: (_, body) => this.#onFlushed(body),
    produce: (src, body) => this.#onProduce(src, body),
    'produce-reply': (_, body) => this.#onProduceReply(body),
    consume: (src, body) => this.#leaders.get(body.partition)?.onConsume(src, body),
    process: (src, body) => this.#leaders.get(body.partition)?.onProcess(src, body),
    'process-reply': (_, body) => this.#member.onProcessReply(body),
    mark: (src, body) => {
      this.#leaders.get(body.partition)?.onMark(src, body);
      this.#answerFetches();
    },
    'mark-reply': (_, { transaction, partition }) => this.#coordinator?.onMarked(transaction, partition),
    'consume-reply': (_, body) => this.#clients.onConsumeReply(body),
    heartbeat: (src, { brokerEpoch }) => this.#propose(this.#controller.onHeartbeat(src, brokerEpoch)),
  };

  #start(event: StartEvent): void {
    this.#context.epoch = event.incarnation;
    for (const replica of this.replicas) replica?.restore(event.durable);
    this.#stepRaft(event);
    this.#context.out.setTimer('tick', this.#context.config.tickMs);
  }

  #onTick(): void {
    const { id, epoch: brokerEpoch, config, out } = this.#context;
    this.#context.tick++;
    out.setTimer('tick', config.tickMs);
    const { leader: controller } = this.#raft;
    if (controller === id) this.#propose(this.#controller.onHeartbeat(id, brokerEpoch));
    else if (controller !== null) out.send(controller, { type: 'heartbeat', brokerEpoch });
    for (const change of this.#controller.fenceSilentBrokers()) {
      out.cover('broker-fenced');
      this.#propose(change);
    }
    for (const leader of this.#leaders.values()) this.#propose(leader.proposal());
    for (const follower of this.#sessions.keys()) this.#answerFetch(follower, true);
    this.#follower.onTick();
    this.#clients.onTick();
    this.#member.onTick();
    this.#coordinator?.onTick();
  }

  // The controllers.

  #stepRaft(event: Event<BrokerBody>): void {
    for (const effect of this.#raft.step(event as Event<RaftBody>)) {
      // Drop Raft's replies to proposals, because the outcome is visible in the metadata.
      const isExternal = effect.type !== 'mark' && (effect.type !== 'send' || !isClientId(effect.to));
      if (isExternal) this.#effects.push(effect);
    }
    this.#controller.setTerm(this.#raft.role === 'leader' ? this.#raft.term : 0);
    if (this.#metadataVersion !== this.#context.metadata.version) this.#onMetadata();
  }

  /**
   * Proposes a metadata change. It carries the epochs that it is based on, so a late or duplicate proposal is harmless.
   */
  #propose(change: ChangeBroker | AlterPartition | undefined): void {
    if (change === undefined) return;
    const { id, epoch } = this.#context;
    // Raft allows one outstanding request per client, so each subject gets a separate client id.
    const subject = change.type === 'change-broker' ? change.broker : change.partition;
    const body = { ...change, msg_id: ++this.#proposals } as Body;
    const message = { src: `c-${id}.${epoch}-${subject}`, dest: id, body };
    this.#stepRaft({ type: 'message', nowMs: this.#nowMs, message });
  }

  /**
   * Takes on the roles that the metadata assigns to this broker. Metadata that predates this incarnation's registration
   * is ignored, because an earlier incarnation may have led an epoch whose records are lost.
   */
  #onMetadata(): void {
    const { id, epoch, metadata } = this.#context;
    this.#metadataVersion = metadata.version;
    if (metadata.broker(id).epoch !== epoch) return;
    for (const replica of this.replicas) if (replica !== undefined) this.#applyRole(replica);
    for (const follower of this.#sessions.keys()) this.#processFetch(follower);
    for (const leader of this.#nodeIds) this.#follower.fetchFrom(leader);
    this.#clients.submitAll();
    this.#member.submitAll();
  }

  #applyRole(replica: Replica): void {
    const { partition } = replica;
    const { id, config, metadata, out } = this.#context;
    const { leader, leaderEpoch } = metadata.partition(partition);
    if (leaderEpoch !== replica.leaderEpoch || leader !== id) this.#leaders.delete(partition);
    if (leaderEpoch !== replica.leaderEpoch) {
      replica.leaderEpoch = leaderEpoch;
      if (leader === id) {
        out.cover('became-leader');
        out.log(`leads partition ${partition} in epoch ${leaderEpoch}, from offset ${replica.endOffset}`);
        this.#leaders.set(partition, new PartitionLeader(this.#context, replica));
      } else if (config.bug === 'truncates-to-high-watermark') replica.truncate(replica.highWatermark);
    }
    this.#leaders.get(partition)?.onMetadata();
  }

  /** The coordinator, if it runs on this broker. */
  get #coordinator(): Coordinator | undefined {
    return this.#leaders.get(this.#context.config.partitions)?.coordinator;
  }

  /** Routes a reply to a client or to the group member. The coordinator needs no replies, because it reads its log. */
  #onProduceReply(reply: Messages['produce-reply']): void {
    if (isClientId(reply.client)) this.#clients.onProduceReply(reply);
    else if (reply.client === '') this.#member.onProduceReply(reply);
  }

  // The leader role.

  #onProduce(src: string, request: Messages['produce']): void {
    const leader = this.#leaders.get(request.partition);
    if (leader === undefined) return;
    leader.onProduce(src, request);
    this.#answerFetches();
  }

  #answerFetches(): void {
    for (const follower of this.#sessions.keys()) this.#answerFetch(follower, false);
  }

  #onFlushed({ partition, leaderEpoch, offset }: Messages['flushed']): void {
    if (this.replicas[partition]?.leaderEpoch === leaderEpoch) this.#leaders.get(partition)?.onFlushed(offset);
  }

  #onFetch(src: string, fetch: Messages['fetch']): void {
    // Ignore a reordered fetch, because its positions are stale.
    if (fetch.id <= (this.#sessions.get(src)?.fetch.id ?? 0)) return;
    this.#sessions.set(src, { fetch, isOpen: true });
    this.#processFetch(src);
  }

  #processFetch(follower: string): void {
    const { fetch } = this.#sessions.get(follower) as Session;
    for (const position of fetch.positions) {
      const leader = this.#leaders.get(position.partition);
      if (leader?.onFetch(follower, position, fetch.brokerEpoch)) this.#propose(leader.proposal());
    }
    this.#answerFetch(follower, false);
  }

  /** Replies to an open fetch if there are records or a divergence to report. If `isDue`, replies regardless. */
  #answerFetch(follower: string, isDue: boolean): void {
    const session = this.#sessions.get(follower) as Session;
    if (!session.isOpen) return;
    const partitions: Fetched[] = [];
    for (const position of session.fetch.positions) {
      const fetched = this.#leaders.get(position.partition)?.fetchResult(position, isDue);
      if (fetched !== undefined) partitions.push(fetched);
    }
    if (partitions.length === 0 && !isDue) return;
    session.isOpen = false;
    this.#context.out.send(follower, { type: 'fetch-reply', id: session.fetch.id, partitions });
  }
}
