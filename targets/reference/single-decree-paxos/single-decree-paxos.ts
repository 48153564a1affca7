/**
 * Single-decree Paxos, with one instance per key, created on first use. Every node is a proposer, an acceptor, and a
 * learner in every instance. Section numbers refer to Lamport, "Paxos Made Simple" (2001).
 *
 * There is no leader: whichever node receives a request proposes. Instead of electing a distinguished proposer (§2.4),
 * which would also need randomness or timeouts, dueling proposers use randomized exponential backoff.
 *
 * A message is sent only after all earlier writes are durable (see Outbox). A proposer sends its own promise and
 * acceptance to itself as messages, so that they count only once they are durable.
 */

import { isClientId, type Json, type Message } from '../../../node-contract/message.ts';
import type { Boot, Description, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import { consensusMachine } from '../../shared/machines/consensus.ts';
import { errorReply, inReplyTo, type Reply, type Request } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import { getOrInsert } from '../../shared/maps.ts';
import { countOf, majorityOf } from '../../shared/quorum.ts';
import { ballotAbove, formatBallot } from '../paxos/ballot.ts';
import type { SingleDecreeConfig } from './config.ts';
import { Instance, type InstanceDescription } from './instance.ts';
import type { AcceptorRecord, Messages, Proposal, SingleDecreeBody, SingleDecreeMessage } from './messages.ts';

/** A node's observable state. */
export interface SingleDecreeDescription extends Description {
  /** `proposer` while a client is waiting for a decision from this node. */
  readonly role: 'proposer' | 'acceptor';
  readonly instances: ReadonlyMap<Scalar, InstanceDescription>;
  /** The instance that the last step handled, or null if there was none. */
  readonly touched: InstanceDescription | null;
}

const timeoutCheckTimer = 'look';

export class SingleDecreePaxos implements SingleDecreeDescription {
  readonly #id: string;
  readonly #nodeIds: readonly string[];
  readonly #self: number;
  readonly #indexOf: ReadonlyMap<string, number>;
  readonly #config: SingleDecreeConfig;
  readonly #quorum: number;
  readonly #out = new Outbox<SingleDecreeBody>();
  readonly instances = new Map<Scalar, Instance>();
  /** The instances with waiting clients, by timer name. */
  readonly #activeInstances = new Map<string, Instance>();
  #isCheckTimerSet = false;

  term = 0;
  touched: Instance | null = null;

  constructor({ id, nodeIds, config }: Boot<SingleDecreeConfig>) {
    this.#id = id;
    this.#nodeIds = nodeIds;
    this.#self = nodeIds.indexOf(id);
    this.#indexOf = new Map(nodeIds.map((nodeId, index) => [nodeId, index]));
    this.#config = config;
    const size = nodeIds.length;
    this.#quorum = config.bug === 'minority-quorum' ? Math.max(1, size >>> 1) : majorityOf(size);
  }

  // Observable state.

  get role(): 'proposer' | 'acceptor' {
    return this.#activeInstances.size > 0 ? 'proposer' : 'acceptor';
  }
  get primary(): boolean {
    return this.#activeInstances.size > 0;
  }

  step(event: Event<SingleDecreeBody>): readonly Effect<SingleDecreeBody>[] {
    this.touched = null;
    if (event.type === 'message') this.#receive(event.message);
    else if (event.type === 'start') this.#start(event);
    else if (event.name === timeoutCheckTimer) this.#checkTimeouts();
    else this.#timerFired(this.#activeInstances.get(event.name));
    return this.#out.take();
  }

  #receive({ src, body }: Message<SingleDecreeBody>): void {
    if (isClientId(src)) {
      this.#onRequest(src, body as Request);
      return;
    }
    const message = body as SingleDecreeMessage;
    if (message.type === 'relay') {
      this.#onRequest(message.client, message.request, true);
      return;
    }
    const instance = this.#instance(message.instance);
    switch (message.type) {
      case 'prepare':
        this.#onPrepare(src, instance, message);
        break;
      case 'promise':
        this.#onPromise(this.#indexOf.get(src) as number, instance, message);
        break;
      case 'accept':
        this.#onAccept(src, instance, message);
        break;
      case 'accepted':
        this.#onAccepted(this.#indexOf.get(src) as number, instance, message);
        break;
      case 'preempted':
        this.#onPreempted(instance, message);
        break;
      case 'decided':
        this.#onDecided(instance, message);
        break;
    }
  }

  #instance(key: Scalar): Instance {
    const instance = getOrInsert(this.instances, key, () => new Instance(key, this.#nodeIds.length));
    this.touched = instance;
    return instance;
  }

  /** §2.5: "An acceptor records its intended response in stable storage before actually sending the response." */
  #persist({ name, promised, accepted }: Instance): void {
    const { bug } = this.#config;
    const persisted = bug === 'forgets-acceptance' ? null : accepted;
    // Even without a stored promise, the promised ballot is at least the highest accepted one.
    const record: AcceptorRecord = {
      promised: bug === 'forgets-promise' ? (persisted?.ballot ?? 0) : promised,
      accepted: persisted,
    };
    this.#out.save(name, record);
  }

  #send(to: string, body: SingleDecreeBody): void {
    if (this.#config.bug === 'replies-before-sync') this.#out.sendAhead(to, body);
    else this.#out.send(to, body);
  }

  #sendToOthers(body: SingleDecreeBody, answered: Readonly<Uint8Array> | null = null): void {
    for (let i = 0; i < this.#nodeIds.length; i++) {
      if (i !== this.#self && answered?.[i] !== 1) this.#send(this.#nodeIds[i] as string, body);
    }
  }

  #log(instance: Instance, text: string): void {
    this.#out.log(`${instance.name}: ${text}`);
  }

  #formatBallot(ballot: number): string {
    return formatBallot(ballot, this.#nodeIds);
  }

  #start({ durable }: StartEvent): void {
    for (const [name, value] of durable.values) {
      const { promised, accepted } = value as AcceptorRecord;
      const instance = this.#instance(JSON.parse(name) as Scalar);
      instance.promised = promised;
      instance.accepted = accepted;
      this.term = Math.max(this.term, promised);
    }
    if (this.instances.size > 0) this.#out.cover('acceptor-restored');
    // Decisions are not persisted. A node that is asked for one runs the protocol again, which yields the same value.
    this.touched = null;
  }

  // Phase 1 (§2.2).

  /** §2.5: picks a ballot above any that this proposer has used. Its own durable promise records the highest one. */
  #beginPhase1(instance: Instance): void {
    const ballot = this.#ballotAbove(instance);
    this.#log(instance, `begins phase 1 of ballot ${this.#formatBallot(ballot)}`);
    instance.phase = 'prepare';
    instance.ballot = ballot;
    instance.promises.fill(0);
    instance.acceptors.fill(0);
    instance.reported = null;
    instance.proposal = null;
    for (const waiting of instance.waiting) waiting.isAsked = true;
    this.#promise(instance, ballot);
    if (this.#config.bug !== 'forgets-ballot') this.#persist(instance);
    this.#sendToOthers({ type: 'prepare', instance: instance.key, ballot });
    this.#send(this.#id, { type: 'promise', instance: instance.key, ballot, accepted: instance.accepted });
    this.#setRepeatTimer(instance);
  }

  #ballotAbove({ promised, highestSeen }: Instance): number {
    const node = this.#config.bug === 'reused-ballot' ? 0 : this.#self;
    return ballotAbove(Math.max(promised, highestSeen), node, this.#nodeIds.length);
  }

  #setRepeatTimer({ name }: Instance): void {
    const { repeatMinMs, repeatMaxMs } = this.#config;
    this.#out.setTimer(name, repeatMinMs, repeatMaxMs);
  }

  #promise(instance: Instance, ballot: number): void {
    instance.promised = ballot;
    this.term = Math.max(this.term, ballot);
  }

  /** Phase 1b. A ballot equal to the current promise is a retry or a duplicate, and is answered again. */
  #onPrepare(src: string, instance: Instance, { ballot }: Messages['prepare']): void {
    if (ballot < instance.promised) {
      this.#refuse(src, instance);
      return;
    }
    if (ballot > instance.promised) {
      this.#promise(instance, ballot);
      this.#persist(instance);
      this.#backOffIfPreempted(instance, ballot);
    }
    this.#send(src, { type: 'promise', instance: instance.key, ballot, accepted: instance.accepted });
  }

  /**
   * §2.2: an acceptor that ignores a request because of a higher number should inform the proposer, which should then
   * abandon its proposal.
   */
  #refuse(src: string, { key, promised }: Instance): void {
    this.#send(src, { type: 'preempted', instance: key, ballot: promised });
  }

  #onPromise(from: number, instance: Instance, { ballot, accepted }: Messages['promise']): void {
    if (instance.phase !== 'prepare' || ballot !== instance.ballot) return;
    instance.promises[from] = 1;
    if (accepted !== null) this.#recordReported(instance, accepted);
    if (countOf(instance.promises) >= this.#quorum) this.#endPhase1(instance);
  }

  /** P2c: keeps the highest-numbered proposal among the responses. */
  #recordReported(instance: Instance, accepted: Proposal): void {
    const { reported } = instance;
    const { bug } = this.#config;
    if (bug === 'ignores-accepted-value') return;
    if (reported === null || accepted.ballot > reported.ballot || bug === 'highest-by-arrival') {
      instance.reported = accepted;
    }
  }

  #endPhase1(instance: Instance): void {
    const { reported, waiting } = instance;
    if (reported !== null) {
      this.#out.cover(waiting.some(({ value }) => value !== null) ? 'value-adopted' : 'learned-by-proposing');
      if (this.#config.bug === 'learns-from-report') this.#decide(instance, reported);
      else this.#propose(instance, reported.value);
      return;
    }
    const ownRequest = waiting.find(({ value }) => value !== null);
    if (ownRequest === undefined) {
      this.#replyNothingChosen(instance);
    } else {
      ownRequest.isProposed = true;
      this.#propose(instance, ownRequest.value);
    }
  }

  /**
   * Reports that nothing was chosen when this phase 1 started. Requests that arrived later need another phase 1,
   * because a higher ballot may have chosen a value in the meantime.
   */
  #replyNothingChosen(instance: Instance): void {
    this.#out.cover('nothing-chosen');
    const { waiting } = instance;
    instance.waiting = waiting.filter(({ isAsked }) => !isAsked);
    for (const { client, id, isAsked } of waiting) {
      if (isAsked) this.#reply(client, id, { type: 'learn_ok', value: null });
    }
    if (instance.waiting.length > 0) this.#beginPhase1(instance);
    else this.#becomeIdle(instance);
  }

  // Phase 2 (§2.2).

  /** Phase 2a. Sends before writing, so that the other acceptors work in parallel with our own sync. */
  #propose(instance: Instance, value: Json): void {
    const { key, ballot } = instance;
    const proposal: Proposal = { ballot, value };
    this.#log(instance, `proposes ${JSON.stringify(value)} in ballot ${this.#formatBallot(ballot)}`);
    instance.phase = 'accept';
    instance.proposal = proposal;
    this.#sendToOthers({ type: 'accept', instance: key, ballot, value });
    instance.accepted = proposal;
    this.#persist(instance);
    this.#send(this.#id, { type: 'accepted', instance: key, ballot });
    this.#setRepeatTimer(instance);
  }

  /** Phase 2b. P1a: accepts unless it has responded to a prepare request with a greater number. */
  #onAccept(src: string, instance: Instance, { ballot, value }: Messages['accept']): void {
    const isBelow = ballot < instance.promised;
    if (isBelow && this.#config.bug !== 'accepts-below-promise') {
      this.#refuse(src, instance);
      return;
    }
    if (instance.accepted?.ballot !== ballot) {
      if (!isBelow && ballot > instance.promised) {
        this.#promise(instance, ballot);
        this.#backOffIfPreempted(instance, ballot);
      }
      instance.accepted = { ballot, value };
      this.#persist(instance);
    }
    this.#send(src, { type: 'accepted', instance: instance.key, ballot });
  }

  // Learning (§2.3).

  /** A learner must find out that a proposal has been accepted by a majority of acceptors. */
  #onAccepted(from: number, instance: Instance, { ballot }: Messages['accepted']): void {
    if (instance.phase !== 'accept' || ballot !== instance.ballot) return;
    instance.acceptors[from] = 1;
    const needed = this.#config.bug === 'learns-from-one' ? 1 : this.#quorum;
    if (countOf(instance.acceptors) < needed) return;
    const { key, proposal } = instance;
    const { value } = proposal as Proposal;
    this.#sendToOthers({ type: 'decided', instance: key, ballot, value });
    this.#decide(instance, proposal as Proposal);
  }

  #onDecided(instance: Instance, { ballot, value }: Messages['decided']): void {
    if (instance.decided === null) this.#decide(instance, { ballot, value });
  }

  #decide(instance: Instance, decided: Proposal): void {
    const { value } = decided;
    this.#log(
      instance,
      `learns that ${JSON.stringify(value)} is chosen, in ballot ${this.#formatBallot(decided.ballot)}`,
    );
    instance.decided = decided;
    const { waiting } = instance;
    instance.waiting = [];
    for (const request of waiting) this.#reply(request.client, request.id, decisionReply(request.value, value));
    this.#becomeIdle(instance);
  }

  // Dueling proposers (§2.4).

  #onPreempted(instance: Instance, { ballot }: Messages['preempted']): void {
    instance.highestSeen = Math.max(instance.highestSeen, ballot);
    this.#backOffIfPreempted(instance, ballot);
  }

  /** Abandons the current proposal and backs off if `ballot` is higher than its ballot. */
  #backOffIfPreempted(instance: Instance, ballot: number): void {
    if ((instance.phase !== 'prepare' && instance.phase !== 'accept') || ballot <= instance.ballot) return;
    this.#out.cover('preempted');
    this.#log(instance, `is preempted by ballot ${this.#formatBallot(ballot)}`);
    instance.phase = 'backoff';
    const { backoffMinMs: minMs, backoffMaxMs, backoffDoublingsMax } = this.#config;
    const maxMs = backoffMaxMs * 2 ** Math.min(instance.preemptions, backoffDoublingsMax);
    instance.preemptions++;
    this.#out.setTimer(instance.name, minMs, maxMs);
  }

  #timerFired(instance: Instance | undefined): void {
    // The timer may have been in flight when the instance went idle.
    if (instance === undefined) return;
    this.touched = instance;
    const { key, ballot } = instance;
    switch (instance.phase) {
      case 'prepare':
        this.#out.cover('prepare-repeated');
        this.#sendToOthers({ type: 'prepare', instance: key, ballot }, instance.promises);
        this.#setRepeatTimer(instance);
        break;
      case 'accept': {
        this.#out.cover('accept-repeated');
        const { value } = instance.proposal as Proposal;
        this.#sendToOthers({ type: 'accept', instance: key, ballot, value }, instance.acceptors);
        this.#setRepeatTimer(instance);
        break;
      }
      case 'backoff':
        if (this.#config.bug === 'skips-phase-1' && instance.proposal !== null) this.#proposeWithoutPhase1(instance);
        else this.#beginPhase1(instance);
        break;
    }
  }

  /** Implements the skips-phase-1 bug: proposes the same value in a higher ballot without running phase 1. */
  #proposeWithoutPhase1(instance: Instance): void {
    const { value } = instance.proposal as Proposal;
    instance.ballot = this.#ballotAbove(instance);
    instance.promises.fill(0);
    instance.acceptors.fill(0);
    this.#promise(instance, instance.ballot);
    this.#persist(instance);
    this.#propose(instance, value);
  }

  /** Idles the proposer when no client is waiting. An in-flight proposal may still be chosen. */
  #becomeIdle(instance: Instance): void {
    instance.phase = 'idle';
    instance.preemptions = 0;
    if (this.#activeInstances.delete(instance.name)) this.#out.clearTimer(instance.name);
  }

  // Clients.

  /** Handles a client request. If it was relayed by a stand-in, another node may also propose its value. */
  #onRequest(client: string, request: Request, isRelayed = false): void {
    const id = request.msg_id;
    if (typeof id !== 'number') return;
    const kind = consensusMachine.classify(request);
    if (typeof kind === 'object') {
      this.#reply(client, id, kind);
      return;
    }
    const instance = this.#instance(request.key as Scalar);
    const value = kind === 'query' ? null : (request.value as Json);
    const isDecided = instance.decided !== null;
    if (isDecided || (value === null && this.#config.bug === 'learns-alone')) {
      this.#reply(client, id, decisionReply(value, instance.decided?.value ?? null));
      return;
    }
    instance.waiting.push({ client, id, value, age: 0, isProposed: isRelayed && value !== null, isAsked: false });
    this.#activeInstances.set(instance.name, instance);
    if (instance.phase === 'idle') this.#beginPhase1(instance);
    if (this.#isCheckTimerSet) return;
    this.#isCheckTimerSet = true;
    this.#setCheckTimer();
  }

  #setCheckTimer(): void {
    this.#out.setTimer(timeoutCheckTimer, this.#config.lookMs);
  }

  #checkTimeouts(): void {
    for (const instance of this.#activeInstances.values()) this.#expireRequests(instance);
    this.#isCheckTimerSet = this.#activeInstances.size > 0;
    if (this.#isCheckTimerSet) this.#setCheckTimer();
  }

  /**
   * Times out waiting requests. A value that was never proposed can fail definitely, because this node is its only
   * proposer. Any other request is eventually dropped without a reply.
   */
  #expireRequests(instance: Instance): void {
    const { unavailableAfterLooks, forgottenAfterLooks } = this.#config;
    const { waiting } = instance;
    instance.waiting = [];
    for (const request of waiting) {
      if (++request.age < (request.isProposed ? forgottenAfterLooks : unavailableAfterLooks)) {
        instance.waiting.push(request);
      } else if (!request.isProposed) {
        this.#out.cover('unavailable');
        this.#reply(request.client, request.id, errorReply('temporarilyUnavailable', 'no quorum has answered'));
      }
    }
    if (waiting.length > 0 && instance.waiting.length === 0) this.#becomeIdle(instance);
  }

  #reply(client: string, id: number, reply: Reply): void {
    this.#send(client, inReplyTo(id, reply));
  }
}

/** Builds the reply to a `propose` request, or to a `learn` request if `value` is null. */
const decisionReply = (value: Json, decided: Json): Reply => ({
  type: value === null ? 'learn_ok' : 'propose_ok',
  value: decided,
});
