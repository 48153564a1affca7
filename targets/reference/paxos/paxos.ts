/**
 * Multi-Paxos: one instance of Paxos per log slot, with a single phase 1 for all slots (PMS §3). Every node is a
 * proposer, an acceptor, and a learner. Comments cite:
 *
 * - PMS: Lamport, "Paxos Made Simple", 2001
 * - PMMC: van Renesse and Altinbuken, "Paxos Made Moderately Complex", 2015
 * - PML: Chandra, Griesemer, and Redstone, "Paxos Made Live", 2007
 *
 * A message is sent only after all earlier writes are durable (see Outbox). Proposals need not wait, so the leader
 * sends them before writing its own acceptance. It counts that acceptance when it receives a message to itself that was
 * queued behind the sync.
 */

import { isClientId, type Json, type Message } from '../../../node-contract/message.ts';
import type { Boot, Description, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import { deliver, type Handlers } from '../../shared/handlers.ts';
import type { Request } from '../../shared/machines/machine.ts';
import { allVoters, countOf, majorityOf } from '../../shared/quorum.ts';
import { LeaderTimeout } from '../../shared/replicated-log/leader-timeout.ts';
import { Leadership } from '../../shared/replicated-log/leadership.ts';
import { clientsTimer, LogClients } from '../../shared/replicated-log/log-clients.ts';
import type { Command } from '../../shared/replicated-log/sessions.ts';
import { Acceptances } from './acceptances.ts';
import { ballotAbove, formatBallot } from './ballot.ts';
import type { PaxosConfig } from './config.ts';
import type { Messages, PaxosBody, PaxosMessage, PValue, Snapshot } from './messages.ts';

/** A proposer is in phase 1. A leader has completed phase 1 and runs phase 2 for each new slot. */
export type Role = 'follower' | 'proposer' | 'leader';

/** A node's observable state. Slots start at 1. */
export interface PaxosDescription extends Description {
  readonly role: Role;
  /** The node that this node believes to be the leader. */
  readonly leader: string | null;
  /** The lowest ballot that the node will accept. On a proposer or leader, this is also its own ballot. */
  readonly promised: number;
  /** All slots up to this one are known to be chosen. */
  readonly chosen: number;
  readonly applied: number;
  readonly snapshotSlot: number;
  /** Returns the latest accepted proposal for a slot, unless it was compacted. O(1). */
  at(slot: number): PValue | undefined;
  /** The total number of acceptances, including those recovered from disk. */
  readonly acceptances: number;
  /** Returns the acceptance at a 1-based journal position, unless it was compacted. O(1). */
  acceptance(position: number): PValue | undefined;
  /** Flags the nodes, by position, whose promises this node received in its latest phase 1. */
  readonly promises: Readonly<Uint8Array>;
}

/** The acceptors that have accepted a proposal. */
interface Tally {
  readonly acceptors: Uint8Array;
  count: number;
}

const noPValues: readonly PValue[] = [];

/** Storage keys. */
const promiseKey = 'promise';
const snapshotKey = 'snapshot';
const journalName = 'accepted';

export class Paxos implements PaxosDescription {
  readonly #id: string;
  readonly #nodeIds: readonly string[];
  readonly #self: number;
  readonly #indexOf: ReadonlyMap<string, number>;
  readonly #config: PaxosConfig;
  readonly #quorum: number;
  readonly #out: Outbox<PaxosBody>;

  // Acceptor state (PMS §2.2). All of it is durable.
  promised = 0;
  readonly #accepted = new Acceptances();

  // Learner state.
  chosen = 0;
  applied = 0;
  #snapshot: Snapshot | null = null;
  readonly #clients: LogClients;

  // Leader election.
  role: Role = 'follower';
  leader: string | null = null;
  /** The ballot of the latest message from `leader`. */
  #followed = 0;
  readonly #leaderTimeout: LeaderTimeout;
  /** The highest ballot seen in a rejection. */
  #highestSeen = 0;

  // Proposer state, for phase 1.
  #ballot = 0;
  /** The acceptors that have promised. */
  readonly promises: Uint8Array;
  /** The highest-ballot proposal that acceptors have reported for each slot. */
  readonly #reported = new Map<number, PValue>();

  // Leader state, for phase 2.
  /** The highest proposed slot. */
  #lastSlot = 0;
  /** The highest slot recovered in phase 1. Until it is chosen, the state may lack earlier leaders' writes. */
  #recoveredSlot = 0;
  /** Acceptances for each slot that is proposed but not yet chosen. */
  readonly #tallies = new Map<number, Tally>();
  /** The last slot sent to each follower. */
  readonly #sent: Int32Array;
  /** The slot from which each follower was last retransmitted. Every heartbeat resets it. */
  readonly #resent: Int32Array;
  readonly #leadership: Leadership;
  /** Commands that are waiting for the current sync to finish. They are then proposed as one batch. */
  #queue: Command[] = [];
  #isAwaitingSync = false;
  /** The latest Accept built in this step, reused for followers at the same position. */
  #lastAccept: Messages['accept'] | null = null;

  constructor({ id, nodeIds, config }: Boot<PaxosConfig>, out = new Outbox<PaxosBody>()) {
    const size = nodeIds.length;
    this.#out = out;
    this.#id = id;
    this.#nodeIds = nodeIds;
    this.#self = nodeIds.indexOf(id);
    this.#indexOf = new Map(nodeIds.map((nodeId, index) => [nodeId, index]));
    this.#config = config;
    this.#quorum = config.bug === 'minority-quorum' ? Math.max(1, size >>> 1) : majorityOf(size);
    this.promises = new Uint8Array(size);
    this.#sent = new Int32Array(size);
    this.#resent = new Int32Array(size);
    const { leaderTimeoutMinMs: minMs, leaderTimeoutMaxMs: maxMs, readMode } = config;
    this.#leaderTimeout = new LeaderTimeout(this.#out, 'leader', minMs, maxMs);
    this.#clients = new LogClients(id, config, this.#out, {
      leader: () => this.leader,
      decided: () => this.chosen,
      backlog: () => (this.lastProposed - this.chosen) / config.maxPValuesPerMessage,
      propose: (command) => this.propose(command),
      read: (query) => this.read(query),
    });
    this.#leadership = new Leadership(
      { self: this.#self, electorate: allVoters(size, this.#quorum), readMode, leaseMs: minMs },
      {
        isCurrent: () => this.#isRecovered(),
        sendRound: () => this.#sendReadRound(),
        answer: (read) => this.#clients.answerQuery(read),
      },
    );
  }

  // Observable state.

  get primary(): boolean {
    return this.role === 'leader';
  }
  get term(): number {
    return this.promised;
  }
  get progress(): number {
    return this.applied;
  }
  appliedState(): Json {
    return this.#clients.appliedState();
  }
  get digest(): number {
    return this.#clients.digest;
  }
  get snapshotSlot(): number {
    return this.#snapshot?.slot ?? 0;
  }
  at(slot: number): PValue | undefined {
    return this.#accepted.at(slot);
  }
  /** The latest accepted proposal for each retained slot, in slot order. */
  get accepted(): readonly PValue[] {
    return this.#accepted.from(1);
  }
  get acceptances(): number {
    return this.#accepted.count;
  }
  acceptance(position: number): PValue | undefined {
    return this.#accepted.accepted(position);
  }

  step(event: Event<PaxosBody>): readonly Effect<PaxosBody>[] {
    this.#leadership.nowMs = event.nowMs;
    this.#lastAccept = null;
    this.handle(event);
    return this.#out.take();
  }

  protected handle(event: Event<PaxosBody>): void {
    if (event.type === 'message') this.#receive(event.message);
    else if (event.type === 'start') this.#start(event);
    else this.#timerFired(event.name);
  }

  #receive({ src, body }: Message<PaxosBody>): void {
    if (isClientId(src)) this.#clients.onRequest(src, body as Request);
    else deliver(this.#handlers, src, body);
  }

  readonly #handlers: Handlers<PaxosMessage> = {
    accept: (src, body) => this.#onAccept(src, body),
    accepted: (src, body) => this.#onAccepted(this.#indexOf.get(src) as number, body),
    forward: (_, body) => this.#clients.onForward(body),
    answer: (_, body) => this.#clients.onAnswer(body),
    prepare: (src, body) => this.#onPrepare(src, body),
    promise: (src, body) => this.#onPromise(this.#indexOf.get(src) as number, body),
    preempted: (_, body) => this.#onPreempted(body),
    'catch-up': (src, body) => this.#onCatchup(src, body),
    relay: (_, body) => this.#clients.onRelay(body),
  };

  #timerFired(name: string): void {
    if (name === 'heartbeat') this.#onHeartbeat();
    else if (name === 'leader') this.#onLeaderTimeout();
    else if (name === 'check-quorum') this.#onCheckQuorum();
    else if (name === clientsTimer) this.#clients.timerFired();
  }

  #formatBallot(ballot: number): string {
    return formatBallot(ballot, this.#nodeIds);
  }

  // Recovery. Any prefix of the previous incarnation's unsynced writes may have survived.

  #start({ durable }: StartEvent): void {
    const snapshot = (durable.values.get(snapshotKey) ?? null) as Snapshot | null;
    if (snapshot !== null) this.#restoreState(snapshot);
    const journal = durable.logs.get(journalName);
    const pvalues = (journal?.entries ?? noPValues) as readonly PValue[];
    this.#accepted.restore(this.chosen + 1, journal?.first ?? 1, pvalues);
    const saved = durable.values.get(promiseKey) as number | undefined;
    // Even without a stored promise, the promised ballot is at least the highest accepted one.
    this.promised = saved ?? pvalues.reduce((greatest, { ballot }) => Math.max(greatest, ballot), 0);
    this.#out.log(`starts with promise ${this.#formatBallot(this.promised)}, snapshot ${this.chosen}`);
    // The previous incarnation may have heard from a leader just before it crashed.
    this.#leaderTimeout.onLeaderContact();
  }

  #restoreState(snapshot: Snapshot): void {
    this.#snapshot = snapshot;
    this.#clients.restore(snapshot.state);
    this.chosen = snapshot.slot;
    this.applied = snapshot.slot;
  }

  // Leader election. A node that does not hear from a leader in time starts phase 1.

  #onLeaderTimeout(): void {
    if (!this.#leaderTimeout.hasExpired()) return;
    if (this.role === 'proposer') {
      this.#out.cover('prepare-repeated');
      this.#sendPrepare();
    } else {
      this.#beginPhase1();
    }
  }

  /**
   * Becomes a follower. Pending proposals can be abandoned: the next phase 1 recovers any that may have been chosen.
   */
  #stepDown(): void {
    const previousRole = this.role;
    this.role = 'follower';
    this.#reported.clear();
    if (previousRole === 'leader') {
      this.#tallies.clear();
      // Queued commands are not in the log, so they can be dropped. Their origin nodes retry with the next leader.
      this.#queue = [];
      this.#leadership.end();
      this.#isAwaitingSync = false;
      this.#out.clearTimer('heartbeat');
      this.#out.clearTimer('check-quorum');
    }
    if (previousRole === 'follower') return;
    this.leader = null;
    this.#out.log(`becomes follower, was ${previousRole}`);
    this.#leaderTimeout.restart();
  }

  /** Steps down without a quorum. Otherwise a partitioned leader would keep taking requests that it cannot serve. */
  #onCheckQuorum(): void {
    if (this.#leadership.hasQuorum()) {
      this.#out.setTimer('check-quorum', this.#config.leaderTimeoutMaxMs);
    } else {
      this.#out.cover('stepped-down');
      this.#stepDown();
    }
  }

  /** Handles contact from a leader whose ballot is at least the promised one. */
  #onLeaderContact(src: string, ballot: number): void {
    if (this.role !== 'follower') this.#stepDown();
    if (ballot > this.promised) this.#promise(ballot);
    this.#leaderTimeout.onLeaderContact();
    if (this.leader === src && this.#followed === ballot) return;
    this.leader = src;
    this.#followed = ballot;
    this.#clients.submitAll();
  }

  /** PMMC §3: backs off for a random time, so that two proposers do not preempt each other forever. */
  #onPreempted({ ballot }: Messages['preempted']): void {
    this.#highestSeen = Math.max(this.#highestSeen, ballot);
    if (this.role === 'follower' || ballot <= this.#ballot) return;
    this.#out.cover('preempted');
    this.#out.log(`is preempted by ballot ${this.#formatBallot(ballot)}`);
    this.#stepDown();
    this.#out.setTimer('leader', this.#config.backoffMinMs, this.#config.backoffMaxMs);
  }

  // Phase 1 (PMS §2.2), for all slots at once (PMS §3).

  #promise(ballot: number): void {
    this.promised = ballot;
    if (this.#config.bug !== 'forgets-promise') this.#out.save(promiseKey, ballot);
  }

  #beginPhase1(): void {
    const above = Math.max(this.promised, this.#highestSeen);
    const node = this.#config.bug === 'reused-ballot' ? 0 : this.#self;
    this.#ballot = ballotAbove(above, node, this.#nodeIds.length);
    this.role = 'proposer';
    this.leader = null;
    this.#out.log(`begins phase 1 of ballot ${this.#formatBallot(this.#ballot)} from slot ${this.chosen + 1}`);
    this.#promise(this.#ballot);
    this.#reported.clear();
    for (const pvalue of this.#accepted.from(this.chosen + 1)) this.#recordReported(pvalue);
    this.promises.fill(0);
    this.#sendPrepare();
    // Count our own promise only once it is durable. Otherwise a single-node cluster could reuse a ballot after a
    // crash.
    this.#out.send(this.#id, { type: 'promise', ballot: this.#ballot, accepted: noPValues, snapshot: null });
  }

  #sendPrepare(): void {
    const prepare: Messages['prepare'] = { type: 'prepare', ballot: this.#ballot, from: this.chosen + 1 };
    for (const id of this.#nodeIds) if (id !== this.#id) this.#out.send(id, prepare);
    this.#leaderTimeout.restart();
  }

  /** Phase 1b. A ballot equal to the current promise is a retry by the same proposer, and is answered again. */
  #onPrepare(src: string, { ballot, from }: Messages['prepare']): void {
    const hasActiveLeader = this.role === 'leader' || (this.#leaderTimeout.hasActiveLeader && src !== this.leader);
    if (this.#config.leaderStickiness && ballot > this.promised && hasActiveLeader) {
      this.#out.cover('prepare-ignored');
      return;
    }
    if (ballot < this.promised) {
      this.#out.send(src, { type: 'preempted', ballot: this.promised });
      return;
    }
    if (ballot > this.promised) {
      this.#stepDown();
      this.#promise(ballot);
      this.leader = null;
    }
    this.#leaderTimeout.restart();
    const snapshot = from < this.#accepted.firstSlot ? this.#snapshot : null;
    this.#out.send(src, { type: 'promise', ballot, accepted: this.#accepted.from(from), snapshot });
  }

  #onPromise(from: number, { ballot, accepted, snapshot }: Messages['promise']): void {
    if (this.role !== 'proposer' || ballot !== this.#ballot) return;
    this.promises[from] = 1;
    if (snapshot !== null && snapshot.slot > this.chosen) this.#installSnapshot(snapshot);
    for (const pvalue of accepted) this.#recordReported(pvalue);
    if (countOf(this.promises) >= this.#quorum) this.#becomeLeader();
  }

  /** PMS §2.2, phase 2a: keeps the highest-ballot value reported for each slot. */
  #recordReported(pvalue: PValue): void {
    const known = this.#reported.get(pvalue.slot);
    const { bug } = this.#config;
    if (bug === 'ignores-accepted-value') return;
    if (known === undefined || pvalue.ballot > known.ballot || bug === 'highest-by-arrival') {
      this.#reported.set(pvalue.slot, pvalue);
    }
  }

  /** PMS §3: becomes leader, proposes the values recovered in phase 1, and fills the gaps with no-ops. */
  #becomeLeader(): void {
    this.role = 'leader';
    this.leader = this.#id;
    this.#out.cover('leader-elected');
    let last = this.chosen;
    for (const slot of this.#reported.keys()) last = Math.max(last, slot);
    const pvalues: PValue[] = [];
    for (let slot = this.chosen + 1; slot <= last; slot++) {
      const found = this.#reported.get(slot);
      if (found === undefined && this.#config.bug === 'gap-skipped') continue;
      this.#out.cover(found === undefined ? 'gap-filled' : 'value-adopted');
      pvalues.push({ ballot: this.#ballot, slot, command: found?.command ?? null });
    }
    this.#out.log(`leads in ballot ${this.#formatBallot(this.#ballot)} with slots to ${last}`);
    this.#reported.clear();
    this.#lastSlot = last;
    this.#recoveredSlot = last;
    this.#sent.fill(this.chosen);
    this.#resent.fill(0);
    this.#leadership.begin();
    this.#leaderTimeout.stop();
    if (this.#config.checkQuorum) this.#out.setTimer('check-quorum', this.#config.leaderTimeoutMaxMs);
    this.#propose(pvalues);
    this.#clients.submitAll();
  }

  // Phase 2: leader.

  /** Phase 2a. Sends before writing, so that replication runs in parallel with the leader's own sync. */
  #propose(pvalues: readonly PValue[]): void {
    for (const pvalue of pvalues) {
      this.#accepted.add(pvalue);
      this.#tallies.set(pvalue.slot, { acceptors: new Uint8Array(this.#nodeIds.length), count: 0 });
      this.#lastSlot = pvalue.slot;
    }
    this.#broadcast();
    if (pvalues.length === 0) return;
    this.#out.write({ type: 'append', log: journalName, entries: pvalues });
    this.#isAwaitingSync = true;
    const first = (pvalues[0] as PValue).slot;
    const last = this.#lastSlot;
    const message = {
      type: 'accepted',
      ballot: this.#ballot,
      first,
      last,
      through: last,
      lacks: false,
      round: 0,
    } as const;
    this.#out.send(this.#id, message);
  }

  #proposeQueue(): void {
    const { length } = this.#queue;
    const pvalues = new Array<PValue>(length);
    for (let i = 0; i < length; i++) {
      const command = this.#queue[i] as Command;
      pvalues[i] = { ballot: this.#ballot, slot: this.#lastSlot + 1 + i, command };
    }
    this.#queue = [];
    this.#propose(pvalues);
  }

  #broadcast(): void {
    const { length } = this.#nodeIds;
    for (let i = 0; i < length; i++) if (i !== this.#self) this.#sendAccept(i);
    this.#out.setTimer('heartbeat', this.#config.heartbeatMs);
  }

  #onHeartbeat(): void {
    this.#leadership.onHeartbeat();
    this.#resent.fill(0);
    this.#broadcast();
  }

  /** Sends a follower its next batch of unsent slots. The follower's replies reveal any losses. */
  #sendAccept(to: number): void {
    const sent = this.#sent[to] as number;
    if (sent + 1 < this.#accepted.firstSlot) {
      this.#sendSnapshot(to);
      return;
    }
    const batchSize = Math.min(this.#lastSlot - sent, this.#config.maxPValuesPerMessage);
    let message = this.#lastAccept;
    if (
      message === null ||
      message.first !== sent + 1 ||
      message.last !== sent + batchSize ||
      message.round !== this.#leadership.round
    ) {
      const pvalues = batchSize === 0 ? noPValues : this.#ownProposals(sent + 1, sent + batchSize);
      message = {
        type: 'accept',
        ballot: this.#ballot,
        first: sent + 1,
        pvalues,
        chosen: this.chosen,
        last: sent + batchSize,
        round: this.#leadership.round,
      };
      this.#lastAccept = message;
    }
    this.#sent[to] = sent + batchSize;
    this.#out.send(this.#nodeIds[to] as string, message);
  }

  /**
   * Returns the proposals for a range of slots, restamped with this leader's ballot. Proposing a chosen value again is
   * safe (PMS §2.2, P2b), and it lets lagging nodes learn the value by accepting it.
   */
  #ownProposals(first: number, last: number): readonly PValue[] {
    const pvalues: PValue[] = [];
    for (let slot = first; slot <= last; slot++) {
      const pvalue = this.#accepted.at(slot);
      if (pvalue === undefined) continue;
      pvalues.push(pvalue.ballot === this.#ballot ? pvalue : { ...pvalue, ballot: this.#ballot });
    }
    return pvalues;
  }

  /** Sends a snapshot to a follower that needs compacted slots (PML §5.5). */
  #sendSnapshot(to: number): void {
    const snapshot = this.#snapshot as Snapshot;
    this.#sent[to] = snapshot.slot;
    this.#out.log(`sends snapshot ${snapshot.slot} to ${this.#nodeIds[to]}`);
    this.#out.send(this.#nodeIds[to] as string, {
      type: 'catch-up',
      ballot: this.#ballot,
      snapshot,
      round: this.#leadership.round,
    });
  }

  #onAccepted(from: number, { ballot, first, last, through, lacks, round }: Messages['accepted']): void {
    if (this.role !== 'leader' || ballot !== this.#ballot) return;
    for (let slot = this.chosen + 1; slot <= through; slot++) this.#countAcceptance(slot, from);
    for (let slot = Math.max(first, through + 1); slot <= last; slot++) this.#countAcceptance(slot, from);
    this.#advanceChosen();
    if (from === this.#self) {
      this.#isAwaitingSync = false;
      if (this.#queue.length > 0) this.#proposeQueue();
      return;
    }
    if (lacks && through < (this.#sent[from] as number)) this.#resend(from, through + 1);
    else if ((this.#sent[from] as number) < this.#lastSlot) this.#sendAccept(from);
    this.#leadership.answered(from, round);
  }

  #countAcceptance(slot: number, from: number): void {
    const tally = this.#tallies.get(slot);
    if (tally === undefined || tally.acceptors[from] === 1) return;
    tally.acceptors[from] = 1;
    tally.count++;
  }

  /** Retransmits from `slot`, at most once per heartbeat because several replies may report the same loss. */
  #resend(to: number, slot: number): void {
    if (this.#resent[to] === slot) return;
    this.#resent[to] = slot;
    this.#sent[to] = slot - 1;
    this.#out.cover('slots-resent');
    this.#sendAccept(to);
  }

  /** PMS §2.3: a value is chosen once a majority has accepted it. `chosen` advances only over a contiguous prefix. */
  #advanceChosen(): void {
    const { bug } = this.#config;
    const quorum = bug === 'learns-from-one' ? 1 : this.#quorum;
    let slot = this.chosen + 1;
    for (; slot <= this.#lastSlot; slot++) {
      const tally = this.#tallies.get(slot);
      if (tally === undefined ? bug !== 'gap-skipped' : tally.count < quorum) break;
      this.#tallies.delete(slot);
    }
    if (slot === this.chosen + 1) return;
    this.chosen = slot - 1;
    this.#applyChosen();
    this.#leadership.confirmReads();
  }

  // Phase 2: acceptor.

  #onAccept(src: string, message: Messages['accept']): void {
    const { ballot, first, pvalues, round } = message;
    if (ballot < this.promised && this.#config.bug !== 'accepts-below-promise') {
      this.#out.send(src, { type: 'preempted', ballot: this.promised });
      return;
    }
    if (ballot >= this.promised) this.#onLeaderContact(src, ballot);
    if (pvalues.length > 0) this.#acceptAll(pvalues);
    this.#learn(ballot, message.chosen);
    const last = pvalues.length === 0 ? first - 1 : (pvalues[pvalues.length - 1] as PValue).slot;
    const through = this.#acceptedThrough(ballot, message.last);
    this.#out.send(src, { type: 'accepted', ballot, first, last, through, lacks: through < message.last, round });
  }

  /** Phase 2b. Skips slots that are known to be chosen or were already accepted in the same ballot. */
  #acceptAll(pvalues: readonly PValue[]): void {
    let newPValues = pvalues;
    for (let i = 0; i < pvalues.length; i++) {
      const pvalue = pvalues[i] as PValue;
      const isKnown = pvalue.slot <= this.chosen || this.#accepted.at(pvalue.slot)?.ballot === pvalue.ballot;
      if (isKnown && newPValues === pvalues) newPValues = pvalues.slice(0, i);
      if (isKnown) continue;
      if (newPValues !== pvalues) (newPValues as PValue[]).push(pvalue);
      this.#accepted.add(pvalue);
    }
    if (newPValues.length > 0) this.#out.write({ type: 'append', log: journalName, entries: newPValues });
  }

  /**
   * Learns from the leader of `ballot` that all slots up to `chosen` are chosen. A local value is known to be the
   * chosen one only if it was accepted in that ballot, because an earlier leader may have proposed a different one.
   */
  #learn(ballot: number, chosen: number): void {
    let slot = this.chosen + 1;
    for (; slot <= chosen; slot++) {
      const pvalue = this.#accepted.at(slot);
      if (pvalue === undefined ? this.#config.bug !== 'gap-skipped' : pvalue.ballot !== ballot) break;
    }
    if (slot === this.chosen + 1) return;
    this.chosen = slot - 1;
    this.#applyChosen();
  }

  /** Returns the highest slot, capped at `last`, up to which every slot is chosen or accepted in `ballot`. */
  #acceptedThrough(ballot: number, last: number): number {
    let slot = this.chosen;
    while (slot < last && this.#accepted.at(slot + 1)?.ballot === ballot) slot++;
    return slot;
  }

  // Learner: applying commands and taking snapshots (PML §5.5).

  #applyChosen(): void {
    while (this.applied < this.chosen) {
      const slot = this.applied + 1;
      const pvalue = this.#accepted.at(slot);
      if (pvalue === undefined && this.#config.bug !== 'gap-skipped') {
        throw new Error(`${this.#id} marked slot ${slot} as chosen but has no accepted value for it`);
      }
      this.applied = slot;
      if (pvalue !== undefined && pvalue.command !== null) this.#clients.apply(pvalue.command, slot);
    }
    if (this.applied - this.snapshotSlot >= this.#config.snapshotThreshold) this.#takeSnapshot();
  }

  #takeSnapshot(): void {
    const slot = this.applied;
    this.#snapshot = { slot, state: this.#clients.snapshot() };
    this.#out.cover('snapshot-taken');
    this.#out.log(`takes snapshot ${slot}`);
    // Write the snapshot before compacting, so that any prefix of these writes is recoverable. No message depends on
    // them.
    this.#out.writeLazily({ type: 'put', key: snapshotKey, value: this.#snapshot });
    const before = this.#accepted.forgetBefore(slot + 1 - this.#config.snapshotTail);
    this.#out.writeLazily({ type: 'compact', log: journalName, before });
  }

  #onCatchup(src: string, { ballot, snapshot, round }: Messages['catch-up']): void {
    if (ballot < this.promised) {
      this.#out.send(src, { type: 'preempted', ballot: this.promised });
      return;
    }
    this.#onLeaderContact(src, ballot);
    if (snapshot.slot > this.chosen) this.#installSnapshot(snapshot);
    const { slot } = snapshot;
    this.#out.send(src, { type: 'accepted', ballot, first: slot + 1, last: slot, through: slot, lacks: false, round });
  }

  /** Installs a snapshot and keeps the acceptances for later slots. */
  #installSnapshot(snapshot: Snapshot): void {
    this.#out.cover('snapshot-installed');
    this.#out.log(`installs snapshot ${snapshot.slot}`);
    this.#restoreState(snapshot);
    this.#out.write({ type: 'put', key: snapshotKey, value: snapshot });
    const before = this.#accepted.forgetBefore(snapshot.slot + 1);
    this.#out.write({ type: 'compact', log: journalName, before });
  }

  // Client requests, which arrive through LogClients. A service built on this log can subclass it to submit its own
  // requests and to intercept those that reach the leader.

  /** Submits a request. `isRelayed` means that another node may also have received it. */
  protected submit(client: string, request: Request, isRelayed = false): void {
    this.#clients.onRequest(client, request, isRelayed);
  }

  /** Proposes a command. Leader only. */
  protected propose(command: Command): void {
    this.#queue.push(command);
    if (!this.#isAwaitingSync) this.#proposeQueue();
  }

  /** Serves a query. Leader only. */
  protected read(query: Command): void {
    this.#leadership.read(query);
  }

  /** The slot that the last proposed or queued command has or will get. Leader only. */
  protected get lastProposed(): number {
    return this.#lastSlot + this.#queue.length;
  }

  /** Whether everything that earlier ballots may have chosen is applied. Phase 1 finds all such values. */
  #isRecovered(): boolean {
    return this.chosen >= this.#recoveredSlot;
  }

  /**
   * Starts a round to confirm reads. If a majority replies in this ballot, it had not promised a higher one, so no
   * other leader can have chosen anything and our state is current. PML §5.2 explains why a local read alone is unsafe.
   */
  #sendReadRound(): void {
    this.#out.cover('ballot-confirmed');
    // This round doubles as a heartbeat, because a stream of reads can postpone the heartbeat timer indefinitely.
    this.#resent.fill(0);
    this.#broadcast();
  }
}
