/**
 * Raft. Section numbers refer to Ongaro's dissertation, "Consensus: Bridging Theory and Practice" (2014).
 *
 * A message is sent only after all earlier writes are durable (see Outbox). New entries need not wait, so the leader
 * sends them before writing them to its own disk (§10.2.1). It counts itself toward the commit quorum when it receives
 * a message to itself that was queued behind the sync.
 */

import { isClientId, type Json, type Message } from '../../../node-contract/message.ts';
import type { Boot, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import { deliver, type Handlers } from '../../shared/handlers.ts';
import type { Request } from '../../shared/machines/machine.ts';
import { isQuorum } from '../../shared/quorum.ts';
import { LeaderTimeout } from '../../shared/replicated-log/leader-timeout.ts';
import { Leadership } from '../../shared/replicated-log/leadership.ts';
import { clientsTimer, LogClients } from '../../shared/replicated-log/log-clients.ts';
import type { LogDescription } from '../../shared/replicated-log/log-invariants.ts';
import type { Command } from '../../shared/replicated-log/sessions.ts';
import { mixDigest } from '../../shared/replicated-log/state-digest.ts';
import type { RaftConfig } from './config.ts';
import { RaftLog } from './log.ts';
import { Members } from './members.ts';
import type { ChangeServer, Entry, Messages, RaftBody, RaftMessage, Snapshot, TermAndVote } from './messages.ts';

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** A node's observable state. */
export interface RaftDescription extends LogDescription {
  readonly role: Role;
  /** The leader of the current term, if known. */
  readonly leader: string | null;
  /** The members in this node's latest configuration. */
  readonly members: readonly string[];
}

const noEntries: readonly Entry[] = [];

/** Storage keys. */
const termAndVoteKey = 'term-and-vote';
const snapshotKey = 'snapshot';
const logName = 'log';

export class Raft implements RaftDescription {
  readonly #id: string;
  readonly #nodeIds: readonly string[];
  readonly #self: number;
  readonly #indexOf: ReadonlyMap<string, number>;
  readonly #config: RaftConfig;
  readonly #members: Members;
  #incarnation = 0;
  readonly #out = new Outbox<RaftBody>();

  // Persistent state (figure 3.1).
  term = 0;
  #votedFor: string | null = null;
  readonly #log: RaftLog;
  #snapshot: Snapshot | null = null;

  // Volatile state on all servers.
  role: Role = 'follower';
  leader: string | null = null;
  commitIndex = 0;
  lastApplied = 0;
  readonly #electionTimeout: LeaderTimeout;
  readonly #clients: LogClients;
  /** The nodes that have granted a vote or pre-vote to this candidate. */
  readonly #votes: Uint8Array;

  // Volatile state on leaders.
  readonly #nextIndex: Int32Array;
  readonly #matchIndex: Int32Array;
  /** Followers that get only empty AppendEntries until their log is confirmed to match at nextIndex - 1. */
  readonly #probing: Uint8Array;
  readonly #sortBuffer: Int32Array;
  /** The server that is catching up before it is added (§4.2.1), or -1. */
  #joining = -1;
  readonly #leadership: Leadership;
  /** Commands that are waiting for the current sync or the batch interval to end. They are appended as one batch. */
  #queue: Command[] = [];
  #batchSentAtMs = Number.NEGATIVE_INFINITY;
  #awaitsLogDurable = false;
  /** The latest AppendEntries built in this step, reused for followers at the same position. */
  #lastAppend: Messages['append-entries'] | null = null;

  constructor({ id, nodeIds, config }: Boot<RaftConfig>) {
    const size = nodeIds.length;
    this.#id = id;
    this.#nodeIds = nodeIds;
    this.#self = nodeIds.indexOf(id);
    this.#indexOf = new Map(nodeIds.map((nodeId, index) => [nodeId, index]));
    this.#config = config;
    this.#members = new Members(nodeIds);
    this.#log = new RaftLog(this.#members);
    this.#votes = new Uint8Array(size);
    this.#nextIndex = new Int32Array(size);
    this.#matchIndex = new Int32Array(size);
    this.#probing = new Uint8Array(size);
    this.#sortBuffer = new Int32Array(size);
    const { electionTimeoutMinMs: minMs, electionTimeoutMaxMs: maxMs, readMode } = config;
    this.#electionTimeout = new LeaderTimeout(this.#out, 'election', minMs, maxMs);
    this.#clients = new LogClients(id, config, this.#out, {
      leader: () => this.leader,
      decided: () => this.commitIndex,
      backlog: () => (this.#log.lastIndex + this.#queue.length - this.commitIndex) / config.maxEntriesPerMessage,
      propose: (command) => this.#propose(command),
      read: (query) => this.#leadership.read(query),
    });
    this.#leadership = new Leadership(
      { self: this.#self, electorate: this.#members, readMode, leaseMs: minMs },
      {
        isCurrent: () => this.#isCurrent(),
        isRoundDue: () => this.#isBatchDue(),
        sendRound: () => this.#sendReadRound(),
        answer: (read) => this.#clients.answerQuery(read),
      },
    );
  }

  // Observable state.

  get primary(): boolean {
    return this.role === 'leader';
  }
  get progress(): number {
    return this.lastApplied;
  }
  /** Includes the membership, because it is part of the replicated state. */
  appliedState(): Json {
    return { ...this.#clients.appliedState(), members: this.#members.at(this.lastApplied) };
  }
  get digest(): number {
    return mixDigest(this.#clients.digest, this.#members.digestAt(this.lastApplied));
  }
  get firstIndex(): number {
    return this.#log.firstIndex;
  }
  get lastIndex(): number {
    return this.#log.lastIndex;
  }
  get snapshotIndex(): number {
    return this.#log.snapshotIndex;
  }
  get members(): readonly string[] {
    return this.#members.ids;
  }
  get revision(): number {
    return this.#log.revision;
  }
  termAt(index: number): number | undefined {
    return this.#log.termAt(index);
  }
  entryAt(index: number): Entry | undefined {
    return this.#log.entryAt(index);
  }

  step(event: Event<RaftBody>): readonly Effect<RaftBody>[] {
    this.#leadership.nowMs = event.nowMs;
    this.#lastAppend = null;
    if (event.type === 'message') this.#receive(event.message);
    else if (event.type === 'start') this.#start(event);
    else this.#timerFired(event.name);
    return this.#out.take();
  }

  #receive({ src, body }: Message<RaftBody>): void {
    if (isClientId(src)) this.#clients.onRequest(src, body as Request);
    else deliver(this.#handlers, src, body);
  }

  readonly #handlers: Handlers<RaftMessage> = {
    'append-entries': (src, body) => this.#onAppendEntries(src, body),
    'append-entries-reply': (src, body) => this.#onAppendEntriesReply(this.#indexOf.get(src) as number, body),
    forward: (_, body) => this.#clients.onForward(body),
    answer: (_, body) => this.#clients.onAnswer(body),
    'log-durable': (_, body) => this.#onLogDurable(body),
    'request-vote': (src, body) => this.#onRequestVote(src, body),
    'request-vote-reply': (src, body) => this.#onRequestVoteReply(this.#indexOf.get(src) as number, body),
    'install-snapshot': (src, body) => this.#onInstallSnapshot(src, body),
    relay: (_, body) => this.#clients.onRelay(body),
    'add-server': (_, body) => this.#onChangeServer(body),
    'remove-server': (_, body) => this.#onChangeServer(body),
  };

  #timerFired(name: string): void {
    if (name === 'heartbeat') this.#onHeartbeat();
    else if (name === 'batch') this.#onBatchTimeout();
    else if (name === 'election') this.#onElectionTimeout();
    else if (name === 'check-quorum') this.#onCheckQuorum();
    else if (name === clientsTimer) this.#clients.timerFired();
  }

  // §3.3, §3.4: terms and roles.

  /** Persists the term and vote ahead of the messages and log entries that depend on them. */
  #setTermAndVote(term: number, votedFor: string | null): void {
    this.term = term;
    this.#votedFor = votedFor;
    if (this.#config.bug === 'forgets-vote') return;
    const saved: TermAndVote = { term, votedFor };
    this.#out.save(termAndVoteKey, saved);
  }

  #becomeFollower(term: number): void {
    const previousRole = this.role;
    this.role = 'follower';
    if (term > this.term) {
      this.#setTermAndVote(term, null);
      this.leader = null;
    }
    if (previousRole === 'follower') return;
    this.#out.log(`becomes follower in term ${this.term}, was ${previousRole}`);
    if (previousRole !== 'leader') return;
    this.leader = null;
    // Queued commands are not in the log, so they can be dropped. Their origin nodes retry with the next leader.
    this.#queue = [];
    this.#leadership.end();
    this.#out.clearTimer('heartbeat');
    this.#out.clearTimer('check-quorum');
    this.#electionTimeout.restart();
  }

  #onElectionTimeout(): void {
    if (!this.#electionTimeout.hasExpired()) return;
    if (this.role === 'candidate') this.#out.cover('split-vote');
    this.leader = null;
    // §4.2.2: a removed server keeps campaigning until its removal is committed, because it may still be needed.
    if (this.#isRemoved()) this.#electionTimeout.restart();
    else if (this.#config.preVote) this.#startPreVote();
    else this.#startElection();
  }

  /** §9.6: starts a pre-vote. The term is not incremented until a majority would vote for this node. */
  #startPreVote(): void {
    this.#becomeCandidate('pre-candidate');
    if (isQuorum(this.#votes, this.#members)) this.#startElection();
    else this.#requestVotes(true, this.term + 1);
  }

  #startElection(): void {
    this.#setTermAndVote(this.term + 1, this.#id);
    this.#becomeCandidate('candidate');
    if (isQuorum(this.#votes, this.#members)) this.#becomeLeader();
    else this.#requestVotes(false, this.term);
  }

  #becomeCandidate(role: 'pre-candidate' | 'candidate'): void {
    this.role = role;
    this.#out.log(`becomes ${role} in term ${this.term}`);
    this.#votes.fill(0);
    this.#votes[this.#self] = 1;
    this.#electionTimeout.restart();
  }

  #requestVotes(preVote: boolean, term: number): void {
    const { lastIndex: lastLogIndex, lastTerm: lastLogTerm } = this.#log;
    const request: Messages['request-vote'] = { type: 'request-vote', term, preVote, lastLogIndex, lastLogTerm };
    for (const id of this.#members.ids) if (id !== this.#id) this.#out.send(id, request);
  }

  #onRequestVote(src: string, { term, preVote, lastLogIndex, lastLogTerm }: Messages['request-vote']): void {
    const { bug, leaderStickiness } = this.#config;
    if (leaderStickiness && term > this.term && (this.#electionTimeout.hasActiveLeader || this.role === 'leader')) {
      // §4.2.3: the leader is active, so keep our term and withhold the vote. Send no reply either, because the sender
      // would act on the term in it.
      if (preVote) this.#out.cover('pre-vote-refused');
      return;
    }
    if (!preVote && term > this.term) this.#becomeFollower(term);
    const { lastIndex, lastTerm } = this.#log;
    // §3.6.1: the log with the later last term is more up to date. If the terms are equal, the longer log is.
    const upToDate = lastLogTerm > lastTerm || (lastLogTerm === lastTerm && lastLogIndex >= lastIndex);
    const mayVote = this.#votedFor === null || this.#votedFor === src || bug === 'split-vote-double';
    const voteGranted =
      (upToDate || bug === 'no-log-check') && ((preVote && term > this.term) || (term === this.term && mayVote));
    if (preVote && !voteGranted) this.#out.cover('pre-vote-refused');
    if (voteGranted && !preVote) {
      this.#setTermAndVote(term, src);
      this.#electionTimeout.restart();
    }
    this.#out.send(src, { type: 'request-vote-reply', term: voteGranted ? term : this.term, preVote, voteGranted });
  }

  /**
   * A delayed pre-vote may count toward a later attempt in the same term. That is safe, because at worst it starts an
   * election, which still needs real votes.
   */
  #onRequestVoteReply(from: number, { term, preVote, voteGranted }: Messages['request-vote-reply']): void {
    if (!voteGranted) {
      if (term > this.term) this.#becomeFollower(term);
      return;
    }
    const expectedRole = preVote ? 'pre-candidate' : 'candidate';
    if (this.role !== expectedRole || term !== (preVote ? this.term + 1 : this.term)) return;
    this.#votes[from] = 1;
    if (!isQuorum(this.#votes, this.#members)) return;
    if (preVote) this.#startElection();
    else this.#becomeLeader();
  }

  #becomeLeader(): void {
    this.role = 'leader';
    this.leader = this.#id;
    this.#out.log(`becomes leader in term ${this.term} with entries to ${this.#log.lastIndex}`);
    this.#out.cover('election-won');
    this.#nextIndex.fill(this.#log.lastIndex + 1);
    this.#matchIndex.fill(0);
    this.#probing.fill(0);
    this.#joining = -1;
    this.#leadership.begin();
    this.#electionTimeout.stop();
    if (!this.#config.sendsAtOnce) this.#out.setTimer('heartbeat', this.#config.heartbeatMs);
    if (this.#config.checkQuorum) this.#out.setTimer('check-quorum', this.#config.electionTimeoutMaxMs);
    this.#replicate(this.#config.noOp ? [{ term: this.term, command: null }] : noEntries);
    this.#clients.submitAll();
  }

  /**
   * §6.2: steps down without a quorum. Otherwise a partitioned leader would keep taking requests that it cannot serve.
   */
  #onCheckQuorum(): void {
    if (this.#leadership.hasQuorum()) {
      this.#out.setTimer('check-quorum', this.#config.electionTimeoutMaxMs);
    } else {
      this.#out.cover('stepped-down-check-quorum');
      this.#becomeFollower(this.term);
    }
  }

  // §3.5: log replication on the leader.

  /** Appends entries to the leader's log and broadcasts them. */
  #replicate(entries: readonly Entry[]): void {
    if (entries.length > 0) this.#log.append(entries);
    // §10.2.1: send before writing, so that replication runs in parallel with the leader's own sync.
    this.#broadcast(this.#config.sendsAtOnce);
    const durable: Messages['log-durable'] = {
      type: 'log-durable',
      term: this.term,
      incarnation: this.#incarnation,
      index: this.#log.lastIndex,
    };
    this.#awaitsLogDurable = true;
    if (this.#config.bug === 'ack-before-sync') this.#out.send(this.#id, durable);
    if (entries.length > 0) this.#out.write({ type: 'append', log: logName, entries });
    if (this.#config.bug !== 'ack-before-sync') this.#out.send(this.#id, durable);
  }

  /** Records that the leader's own log is durable up to `index`. */
  #onLogDurable({ term, incarnation, index }: Messages['log-durable']): void {
    // Ignore a notice from an earlier term or incarnation, because the log may have been overwritten since.
    if (this.role !== 'leader' || term !== this.term || incarnation !== this.#incarnation) return;
    this.#awaitsLogDurable = false;
    this.#matchIndex[this.#self] = Math.max(index, this.#matchIndex[this.#self] as number);
    this.#advanceCommitIndex();
    this.#replicateQueue();
  }

  #replicateQueue(): void {
    if (this.#queue.length > 0 && !this.#awaitsLogDurable && this.#isBatchDue()) this.#sendBatch();
  }

  /**
   * §10.2.2: a busy leader sends one batch of commands and reads per `batchMs`, and an idle one sends immediately. Sets
   * a timer if the batch must wait. A wrong clock affects only latency.
   */
  #isBatchDue(): boolean {
    const { batchMs, maxEntriesPerMessage } = this.#config;
    const elapsedMs = this.#leadership.nowMs - this.#batchSentAtMs;
    if (elapsedMs < 0 || elapsedMs >= batchMs || this.#queue.length >= maxEntriesPerMessage) return true;
    this.#out.setTimer('batch', Math.ceil(batchMs - elapsedMs));
    return false;
  }

  #onBatchTimeout(): void {
    this.#batchSentAtMs = Number.NEGATIVE_INFINITY;
    if (this.role !== 'leader') return;
    // Reads go first, because their round also carries the queued commands.
    this.#leadership.confirmReads();
    this.#replicateQueue();
  }

  /** Broadcasts the current read round, together with the queued commands unless a sync is in flight. */
  #sendBatch(): void {
    this.#batchSentAtMs = this.#leadership.nowMs;
    if (this.#queue.length === 0 || this.#awaitsLogDurable) {
      this.#broadcast(this.#config.sendsAtOnce);
      return;
    }
    const { term } = this;
    const entries = this.#queue.map((command): Entry => ({ term, command }));
    this.#queue = [];
    this.#replicate(entries);
  }

  #broadcast(withEntries: boolean): void {
    const { isVoter } = this.#members;
    for (let i = 0; i < isVoter.length; i++) {
      if (i !== this.#self && (isVoter[i] === 1 || i === this.#joining)) this.#sendAppendEntries(i, withEntries);
    }
    // An empty broadcast must not postpone the heartbeat, because pending entries may be waiting for it.
    if (withEntries) this.#out.setTimer('heartbeat', this.#config.heartbeatMs);
  }

  #onHeartbeat(): void {
    this.#leadership.onHeartbeat();
    this.#broadcast(true);
  }

  /**
   * Sends a follower its next batch of entries and advances nextIndex optimistically. If the batch is lost, the
   * follower rejects the next message.
   */
  #sendAppendEntries(to: number, withEntries: boolean): void {
    const next = this.#nextIndex[to] as number;
    const prevLogIndex = next - 1;
    const prevLogTerm = this.#log.termAt(prevLogIndex);
    if (prevLogTerm === undefined) {
      this.#sendSnapshot(to);
      return;
    }
    const batchSize =
      withEntries && this.#probing[to] === 0
        ? Math.min(this.#log.lastIndex - prevLogIndex, this.#config.maxEntriesPerMessage)
        : 0;
    let message = this.#lastAppend;
    if (message === null || message.prevLogIndex !== prevLogIndex || message.entries.length !== batchSize) {
      message = {
        type: 'append-entries',
        term: this.term,
        prevLogIndex,
        prevLogTerm,
        entries: batchSize === 0 ? noEntries : this.#log.entriesFrom(next, batchSize),
        leaderCommit: this.commitIndex,
        round: this.#leadership.round,
      };
      this.#lastAppend = message;
    }
    this.#nextIndex[to] = next + batchSize;
    this.#out.send(this.#nodeIds[to] as string, message);
  }

  /** §5.3: sends a snapshot to a follower that needs compacted entries. */
  #sendSnapshot(to: number): void {
    const snapshot = this.#snapshot as Snapshot;
    this.#nextIndex[to] = snapshot.index + 1;
    this.#probing[to] = 1;
    this.#out.log(`sends snapshot ${snapshot.index} to ${this.#nodeIds[to]}`);
    this.#out.send(this.#nodeIds[to] as string, {
      type: 'install-snapshot',
      term: this.term,
      snapshot,
      round: this.#leadership.round,
    });
  }

  #onAppendEntriesReply(from: number, reply: Messages['append-entries-reply']): void {
    if (reply.term > this.term) {
      this.#becomeFollower(reply.term);
      return;
    }
    if (this.role !== 'leader' || reply.term < this.term) return;
    // A rejection without a conflict answers a message that this node sent in an earlier term. It must not confirm our
    // leadership, because its round may be higher than any that this incarnation has sent.
    if (!reply.success && reply.conflictIndex === 0) return;
    if (reply.success) this.#onMatch(from, reply.matchIndex);
    else this.#backUp(from, reply);
    // Even a rejection shows that the follower recognizes this leader.
    this.#leadership.answered(from, reply.round);
  }

  #onMatch(from: number, matchIndex: number): void {
    if (matchIndex + 1 >= (this.#nextIndex[from] as number)) {
      this.#nextIndex[from] = matchIndex + 1;
      this.#probing[from] = 0;
    }
    if (matchIndex > (this.#matchIndex[from] as number)) {
      this.#matchIndex[from] = matchIndex;
      if (matchIndex > this.commitIndex) this.#advanceCommitIndex();
    }
    const isBehind = this.#probing[from] === 0 && (this.#nextIndex[from] as number) <= this.#log.lastIndex;
    if (isBehind && this.#config.sendsAtOnce) this.#sendAppendEntries(from, true);
  }

  /** End of §3.5: moves nextIndex back after a rejection, skipping a whole term at a time. */
  #backUp(from: number, { prevLogIndex, conflictTerm, conflictIndex }: Messages['append-entries-reply']): void {
    const next = this.#nextIndex[from] as number;
    // Ignore a stale rejection: the replica has since advanced, or we have already backed up further.
    if (prevLogIndex < (this.#matchIndex[from] as number) || prevLogIndex >= next) return;
    if (this.#probing[from] === 1 && prevLogIndex !== next - 1) return;
    const shared = conflictTerm === 0 ? undefined : this.#log.lastOfTerm(conflictTerm, prevLogIndex);
    this.#nextIndex[from] = Math.max(1, Math.min(prevLogIndex, shared === undefined ? conflictIndex : shared + 1));
    this.#probing[from] = 1;
    this.#out.cover('backed-up');
    this.#sendAppendEntries(from, false);
  }

  /**
   * §3.6.2: commits the highest entry that a majority has, and all earlier ones, if that entry is from the current
   * term.
   */
  #advanceCommitIndex(): void {
    const { bug } = this.#config;
    const { isVoter, quorum, ids } = this.#members;
    const needed = bug === 'minority-quorum' ? Math.max(1, ids.length >>> 1) : quorum;
    const index = nthGreatest(this.#matchIndex, isVoter, this.#sortBuffer, needed);
    if (index <= this.commitIndex) return;
    if (this.#log.termAt(index) !== this.term && bug !== 'commit-old-term') return;
    this.commitIndex = index;
    this.#applyCommitted();
    if (this.#isRemoved()) this.#becomeFollower(this.term);
    else this.#leadership.confirmReads();
  }

  // §4: membership changes. A server uses the latest configuration in its log, but also answers non-members.

  #isRemoved(): boolean {
    return this.#members.isVoter[this.#self] === 0 && this.#members.since <= this.commitIndex;
  }

  /** Adds or removes one server. A premature request is ignored, and the operator retries it. */
  #onChangeServer({ type, server }: ChangeServer): void {
    const { bug } = this.#config;
    const { ids, since } = this.#members;
    const isMember = ids.includes(server);
    if (this.role !== 'leader' || isMember === (type === 'add-server')) return;
    if (since > this.commitIndex && bug !== 'overlapping-changes') return;
    // Wait for a commit in this term. Otherwise two leaders could commit changes whose majorities do not overlap
    // (Ongaro, https://groups.google.com/g/raft-dev/c/t4xj6dJTP6E).
    if (this.#log.termAt(this.commitIndex) !== this.term && bug !== 'change-before-noop') return;
    if (type === 'add-server' && !this.#hasCaughtUp(this.#indexOf.get(server) as number)) return;
    const members = isMember
      ? ids.filter((id) => id !== server)
      : this.#nodeIds.filter((id) => id === server || ids.includes(id));
    this.#out.log(`${isMember ? 'removes' : 'adds'} ${server}: the cluster is ${members.join(', ')}`);
    this.#out.cover(isMember ? 'server-removed' : 'server-added');
    this.#joining = -1;
    this.#replicate([{ term: this.term, command: null, members }]);
  }

  /**
   * §4.2.1: starts replicating to a joining server and returns whether it is within one message of the leader. Adding a
   * server that lags further could stall commits.
   */
  #hasCaughtUp(server: number): boolean {
    if (this.#joining !== server) {
      this.#joining = server;
      this.#matchIndex[server] = 0;
      this.#nextIndex[server] = this.#log.lastIndex + 1;
      this.#probing[server] = 1;
      this.#sendAppendEntries(server, false);
    }
    return this.#log.lastIndex - (this.#matchIndex[server] as number) <= this.#config.maxEntriesPerMessage;
  }

  // §3.5: log replication on the follower.

  /** Handles contact from a leader whose term is at least ours. */
  #onLeaderContact(src: string, term: number): void {
    if (term > this.term || this.role !== 'follower') this.#becomeFollower(term);
    this.#electionTimeout.onLeaderContact();
    if (this.leader === src) return;
    this.leader = src;
    this.#clients.submitAll();
  }

  #onAppendEntries(src: string, message: Messages['append-entries']): void {
    const { term, prevLogIndex, prevLogTerm, entries, leaderCommit, round } = message;
    if (term < this.term) {
      this.#reject(src, message, 0, 0);
      return;
    }
    this.#onLeaderContact(src, term);
    // The leader has every committed entry (§3.6.3), so the logs always match up to commitIndex.
    if (prevLogIndex > this.commitIndex && this.#log.termAt(prevLogIndex) !== prevLogTerm) {
      this.#rejectConflict(src, message);
      return;
    }
    const { bug } = this.#config;
    const lastNew = prevLogIndex + entries.length;
    const success = this.#replyWithoutHint(true, lastNew, prevLogIndex, round);
    if (bug === 'ack-before-sync') this.#out.send(src, success);
    this.#appendNewEntries(prevLogIndex, entries);
    const lastMatched = bug === 'commit-beyond-match' || bug === 'no-truncate' ? this.#log.lastIndex : lastNew;
    const commitIndex = Math.min(leaderCommit, lastMatched);
    if (commitIndex > this.commitIndex) {
      this.commitIndex = commitIndex;
      this.#applyCommitted();
    }
    if (bug !== 'ack-before-sync') this.#out.send(src, success);
  }

  /** Steps 3 and 4 of AppendEntries (figure 3.1). Truncates only on a conflict, because the message may be stale. */
  #appendNewEntries(prevLogIndex: number, entries: readonly Entry[]): void {
    const { bug } = this.#config;
    const lastNew = prevLogIndex + entries.length;
    let index = Math.max(prevLogIndex, this.commitIndex) + 1;
    if (bug === 'truncate-without-conflict') {
      this.#truncate(index);
    } else {
      while (index <= lastNew && this.#log.termAt(index) === entries[index - prevLogIndex - 1]?.term) index++;
      if (bug === 'no-truncate') index = Math.max(index, this.#log.lastIndex + 1);
    }
    if (index > lastNew) return;
    this.#truncate(index);
    const newEntries = index === prevLogIndex + 1 ? entries : entries.slice(index - prevLogIndex - 1);
    this.#log.append(newEntries);
    this.#out.write({ type: 'append', log: logName, entries: newEntries });
  }

  #truncate(index: number): void {
    if (index > this.#log.lastIndex) return;
    this.#out.cover('log-truncated');
    this.#out.log(`truncates entries ${index} to ${this.#log.lastIndex}`);
    this.#log.truncate(index);
    this.#out.write({ type: 'truncate', log: logName, from: index });
  }

  #rejectConflict(src: string, message: Messages['append-entries']): void {
    const { prevLogIndex } = message;
    const conflictTerm = this.#log.termAt(prevLogIndex);
    if (conflictTerm === undefined) this.#reject(src, message, 0, this.#log.lastIndex + 1);
    else this.#reject(src, message, conflictTerm, this.#log.firstOfTerm(prevLogIndex, this.commitIndex));
  }

  #reject(src: string, message: Messages['append-entries'], conflictTerm: number, conflictIndex: number): void {
    this.#out.send(src, {
      type: 'append-entries-reply',
      term: this.term,
      success: false,
      matchIndex: 0,
      prevLogIndex: message.prevLogIndex,
      conflictTerm,
      conflictIndex,
      round: message.round,
    });
  }

  #replyWithoutHint(success: boolean, matchIndex: number, prevLogIndex: number, round: number): RaftMessage {
    return {
      type: 'append-entries-reply',
      term: this.term,
      success,
      matchIndex,
      prevLogIndex,
      conflictTerm: 0,
      conflictIndex: 0,
      round,
    };
  }

  // §3.8: recovery. Any prefix of the previous incarnation's unsynced writes may have survived.

  #start({ incarnation, durable }: StartEvent): void {
    this.#incarnation = incarnation;
    const saved = durable.values.get(termAndVoteKey) as TermAndVote | undefined;
    if (saved !== undefined) {
      this.term = saved.term;
      this.#votedFor = saved.votedFor;
    }
    const snapshot = (durable.values.get(snapshotKey) ?? null) as Snapshot | null;
    if (snapshot !== null) this.#restoreState(snapshot);
    const log = durable.logs.get(logName);
    const entries = (log?.entries ?? noEntries) as readonly Entry[];
    const first = log?.first ?? 1;
    const { index, term } = snapshot ?? { index: 0, term: 0 };
    if (!this.#log.restore(index, term, first, entries)) this.#discardLog(first, entries.length);
    this.#out.log(`starts in term ${this.term} with snapshot ${index} and entries to ${this.#log.lastIndex}`);
    // The previous incarnation may have heard from a leader just before it crashed.
    this.#electionTimeout.onLeaderContact();
  }

  #restoreState(snapshot: Snapshot): void {
    this.#snapshot = snapshot;
    this.#members.beginAt(snapshot.index, snapshot.members);
    this.#clients.restore(snapshot.state);
    this.commitIndex = snapshot.index;
    this.lastApplied = snapshot.index;
  }

  /** Empties the log on disk so that it resumes after the snapshot. The snapshot must be written first. */
  #discardLog(first: number, count: number): void {
    if (count > 0) this.#out.write({ type: 'truncate', log: logName, from: first });
    this.#out.write({ type: 'compact', log: logName, before: this.#log.snapshotIndex + 1 });
  }

  // §5: snapshots.

  #applyCommitted(): void {
    while (this.lastApplied < this.commitIndex) {
      const index = this.lastApplied + 1;
      const entry = this.#log.entryAt(index);
      if (entry === undefined) throw new Error(`${this.#id} has committed entry ${index}, which is not in its log`);
      this.lastApplied = index;
      if (entry.command !== null) this.#clients.apply(entry.command, index);
    }
    if (this.lastApplied - this.#log.snapshotIndex >= this.#config.snapshotThreshold) this.#takeSnapshot();
  }

  #takeSnapshot(): void {
    const index = this.lastApplied;
    const term = this.#log.termAt(index) as number;
    const members = this.#config.bug === 'snapshot-forgets-members' ? this.#nodeIds : this.#members.at(index);
    this.#members.beginAt(index, members);
    this.#snapshot = { index, term, members, state: this.#clients.snapshot() };
    this.#out.cover('snapshot-taken');
    this.#out.log(`takes snapshot ${index}`);
    // Write the snapshot before compacting, so that any prefix of these writes is recoverable. No message depends on
    // them.
    this.#out.writeLazily({ type: 'put', key: snapshotKey, value: this.#snapshot });
    if (this.#config.bug === 'snapshot-loses-tail') {
      this.#replaceLog(index, term);
    } else {
      this.#log.compact(index, term, this.#config.snapshotTail);
      this.#out.writeLazily({ type: 'compact', log: logName, before: this.#log.firstIndex });
    }
  }

  #replaceLog(index: number, term: number): void {
    const { firstIndex, lastIndex } = this.#log;
    this.#log.reset(index, term);
    this.#discardLog(firstIndex, lastIndex + 1 - firstIndex);
  }

  #onInstallSnapshot(src: string, { term, snapshot, round }: Messages['install-snapshot']): void {
    if (term < this.term) {
      this.#out.send(src, this.#replyWithoutHint(false, 0, 0, round));
      return;
    }
    this.#onLeaderContact(src, term);
    if (snapshot.index > this.commitIndex) this.#installSnapshot(snapshot);
    this.#out.send(src, this.#replyWithoutHint(true, Math.max(snapshot.index, this.commitIndex), 0, round));
  }

  /** Figure 5.3: if the log contains the snapshot's last entry, the entries after it are retained. */
  #installSnapshot(snapshot: Snapshot): void {
    const { index, term } = snapshot;
    this.#out.cover('snapshot-installed');
    this.#out.log(`installs snapshot ${index}`);
    const hasLastEntry = this.#log.termAt(index) === term;
    this.#restoreState(snapshot);
    this.#out.write({ type: 'put', key: snapshotKey, value: snapshot });
    if (hasLastEntry && this.#config.bug !== 'snapshot-loses-tail') {
      this.#log.compact(index, term, this.#config.snapshotTail);
      this.#out.write({ type: 'compact', log: logName, before: this.#log.firstIndex });
    } else {
      this.#replaceLog(index, term);
    }
  }

  // §6: client requests, which arrive through LogClients.

  #propose(command: Command): void {
    this.#queue.push(command);
    this.#replicateQueue();
  }

  /** §6.4, step 1: a leader's commit index may be stale until it has committed an entry of its own term. */
  #isCurrent(): boolean {
    return this.#log.termAt(this.commitIndex) === this.term || this.#config.bug === 'read-index-before-noop';
  }

  /** §6.4, step 3: sends a round of heartbeats to confirm leadership. */
  #sendReadRound(): void {
    this.#out.cover('read-index');
    // The cached message carries an earlier round, so replies to it would not confirm these reads.
    this.#lastAppend = null;
    this.#sendBatch();
  }
}

/**
 * Returns the nth greatest (1-based) of the numbers flagged in `counts`. At least n must be flagged. Uses an O(length²)
 * insertion sort, because clusters are small, and overwrites `scratch`.
 */
function nthGreatest(numbers: Int32Array, counts: Readonly<Uint8Array>, scratch: Int32Array, n: number): number {
  let length = 0;
  for (let i = 0; i < numbers.length; i++) {
    if (counts[i] === 0) continue;
    const number = numbers[i] as number;
    let at = length++;
    while (at > 0 && (scratch[at - 1] as number) < number) {
      scratch[at] = scratch[at - 1] as number;
      at--;
    }
    scratch[at] = number;
  }
  return scratch[n - 1] as number;
}
