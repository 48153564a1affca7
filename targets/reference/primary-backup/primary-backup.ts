/**
 * Primary-backup replication (Alsberg and Day, A Principle for Resilient Sharing of Distributed Resources, 1976), in
 * the style of PacificA (Lin et al., 2008).
 *
 * The primary orders writes in a log, sends the log to all other nodes, and acknowledges a write once every backup in
 * its view has it. The view service decides membership. Only a member of the latest view may take over, and the primary
 * waits for a backup until it has been removed from the view. Any single member therefore has every acknowledged write.
 * Safety does not depend on clocks: a deposed primary cannot make progress, because its successor no longer
 * acknowledges it.
 *
 * With semi-synchronous or asynchronous replication, every node is always in the view. A node whose log is at least as
 * up to date as a majority's takes over, but it may lack acknowledged writes.
 */

import { isClientId, type Json, type Message } from '../../../node-contract/message.ts';
import type { Boot, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import { deliver, type Handlers } from '../../shared/handlers.ts';
import type { Request } from '../../shared/machines/machine.ts';
import { countOf, majorityOf } from '../../shared/quorum.ts';
import { EntryLog, type LogEntry } from '../../shared/replicated-log/entry-log.ts';
import { LeaderTimeout } from '../../shared/replicated-log/leader-timeout.ts';
import { Leadership } from '../../shared/replicated-log/leadership.ts';
import { clientsTimer, LogClients } from '../../shared/replicated-log/log-clients.ts';
import type { LogDescription } from '../../shared/replicated-log/log-invariants.ts';
import type { PrimaryBackupConfig } from './config.ts';
import type { Messages, PrimaryBackupBody, PrimaryBackupMessage, Snapshot, View } from './messages.ts';
import { type Replica, ViewService } from './view-service.ts';

export type Role = 'primary' | 'backup' | 'candidate';

/** A node's observable state. */
export interface PrimaryBackupDescription extends LogDescription {
  readonly role: Role;
  /** The latest view accepted by this node's view service member. */
  readonly view: View;
  /** Whether writes are acknowledged only after every backup has them. */
  readonly isSynchronous: boolean;
}

/** Storage keys. */
const snapshotKey = 'snapshot';
const logName = 'log';

export class PrimaryBackup implements PrimaryBackupDescription, Replica {
  readonly #id: string;
  readonly #nodeIds: readonly string[];
  readonly #self: number;
  readonly #config: PrimaryBackupConfig;
  readonly #out = new Outbox<PrimaryBackupBody>();
  readonly #views: ViewService;
  readonly #log = new EntryLog<LogEntry>();
  #snapshot: Snapshot;

  role: Role = 'backup';
  /** The node that this node believes to be the primary. */
  #primary: string | null = null;
  commitIndex = 0;
  lastApplied = 0;
  readonly #primaryTimeout: LeaderTimeout;
  readonly #clients: LogClients;

  // Primary state. Arrays are indexed by node.
  readonly #nextIndex: Int32Array;
  readonly #matchIndex: Int32Array;
  /** The nodes that must acknowledge each write and confirm each read: the whole view, including the primary. */
  readonly #members: { readonly isVoter: Uint8Array; quorum: number };
  /** Whether a view that this primary proposed may have been decided without its knowledge. */
  #isViewUncertain = false;
  /** The nodes that replied since the last quorum check, and those that were silent before it. */
  readonly #responded: Uint8Array;
  readonly #silent: Uint8Array;
  readonly #leadership: Leadership;

  constructor({ id, nodeIds, config }: Boot<PrimaryBackupConfig>) {
    const size = nodeIds.length;
    this.#id = id;
    this.#nodeIds = nodeIds;
    this.#self = nodeIds.indexOf(id);
    this.#config = config;
    this.#nextIndex = new Int32Array(size);
    this.#matchIndex = new Int32Array(size);
    this.#members = { isVoter: new Uint8Array(size), quorum: 0 };
    this.#responded = new Uint8Array(size);
    this.#silent = new Uint8Array(size);
    this.#views = new ViewService(id, nodeIds, this.#out, this, config.bug);
    this.#primaryTimeout = new LeaderTimeout(this.#out, 'silence', config.silenceMinMs, config.silenceMaxMs);
    this.#clients = new LogClients(id, config, this.#out, {
      leader: () => this.#primary,
      decided: () => this.commitIndex,
      backlog: () => (this.#log.lastIndex - this.commitIndex) / config.maxEntriesPerMessage,
      propose: (command) => this.#append({ term: this.term, command }),
      read: (query) => this.#leadership.read(query),
    });
    const readMode = this.isSynchronous ? config.readMode : 'leader-state';
    this.#leadership = new Leadership(
      { self: this.#self, electorate: this.#members, readMode, leaseMs: config.silenceMinMs },
      {
        isCurrent: () => this.#isCurrent,
        sendRound: () => this.#sendToOthers(),
        answer: (read) => this.#clients.answerQuery(read),
      },
    );
    this.#snapshot = { index: 0, term: 0, state: this.#clients.snapshot() };
  }

  /**
   * Whether this primary has committed an entry of its term, and with it everything that earlier primaries
   * acknowledged.
   */
  get #isCurrent(): boolean {
    return this.#log.termAt(this.commitIndex) === this.term;
  }

  // Observable state.

  get isSynchronous(): boolean {
    return this.#config.replication === 'synchronous';
  }
  get primary(): boolean {
    return this.role === 'primary';
  }
  get term(): number {
    return this.#views.term;
  }
  get view(): View {
    return this.#views.view;
  }
  /** Always 0 unless replication is synchronous, because applied entries may otherwise be rolled back. */
  get progress(): number {
    return this.isSynchronous ? this.lastApplied : 0;
  }
  appliedState(): Json {
    return this.#clients.appliedState();
  }
  get digest(): number {
    return this.#clients.digest;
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
  get revision(): number {
    return this.#log.revision;
  }
  termAt(index: number): number | undefined {
    return this.#log.termAt(index);
  }
  entryAt(index: number): LogEntry | undefined {
    return this.#log.entryAt(index);
  }

  step(event: Event<PrimaryBackupBody>): readonly Effect<PrimaryBackupBody>[] {
    this.#leadership.nowMs = event.nowMs;
    if (event.type === 'message') this.#receive(event.message);
    else if (event.type === 'start') this.#start(event);
    else this.#timerFired(event.name);
    return this.#out.take();
  }

  #receive({ src, body }: Message<PrimaryBackupBody>): void {
    if (isClientId(src)) this.#clients.onRequest(src, body as Request);
    else deliver(this.#handlers, src, body);
  }

  readonly #handlers: Handlers<PrimaryBackupMessage> = {
    update: (src, body) => this.#onUpdate(src, body),
    'update-reply': (src, body) => this.#onUpdateReply(this.#nodeIds.indexOf(src), body),
    forward: (_, body) => this.#clients.onForward(body),
    answer: (_, body) => this.#clients.onAnswer(body),
    'log-durable': (_, body) => this.#onLogDurable(body),
    'transfer-state': (src, body) => this.#onTransferState(src, body),
    deposed: (_, { term }) => {
      if (term > this.term) this.#follow(term, null);
    },
    'prepare-view': (src, body) => this.#onPrepareView(src, body),
    'promise-view': (src, body) => this.#views.onPromise(src, body),
    'accept-view': (src, body) => this.#views.onAccept(src, body),
    'view-accepted': (src, body) => this.#views.onAccepted(src, body),
    'view-refused': (_, body) => this.#views.onRefused(body),
    relay: (_, body) => this.#clients.onRelay(body),
  };

  #timerFired(name: string): void {
    if (name === 'heartbeat') this.#onHeartbeat();
    else if (name === 'silence') this.#onPrimaryTimeout();
    else if (name === 'check-quorum') this.#onCheckQuorum();
    else if (name === clientsTimer) this.#clients.timerFired();
  }

  #onHeartbeat(): void {
    this.#leadership.onHeartbeat();
    this.#sendToOthers();
    this.#views.resend();
    this.#out.setTimer('heartbeat', this.#config.heartbeatMs);
  }

  // Failover.

  #onPrimaryTimeout(): void {
    if (!this.#primaryTimeout.hasExpired()) return;
    this.role = 'candidate';
    this.#primary = null;
    this.#primaryTimeout.restart();
    if (this.#config.bug === 'takes-over-unasked') this.#takeOverUnilaterally();
    else this.#proposeView();
  }

  /** Only an eligible candidate resets our timeout. Otherwise ineligible candidates could starve an eligible one. */
  #onPrepareView(src: string, request: Messages['prepare-view']): void {
    const isPromised = this.#views.onPrepare(src, request);
    if (isPromised && src !== this.#primary && this.#mayTakeOver(src, this.view)) this.#primaryTimeout.restart();
  }

  #mayTakeOver(node: string, { primary, backups }: View): boolean {
    return !this.isSynchronous || node === primary || backups.includes(node);
  }

  #takeOverUnilaterally(): void {
    const view = this.#takeoverView(this.term + 1, this.view);
    if (view === undefined) return;
    this.#views.begin(view.term);
    this.#becomePrimary(view);
  }

  /** Refuses candidates while the primary is active. If any node may take over, also refuses those with older logs. */
  allowsProposer(node: string, { lastIndex, lastTerm }: Messages['prepare-view']): boolean {
    if (this.role === 'primary' || (this.#primaryTimeout.hasActiveLeader && node !== this.#primary)) return false;
    if (this.isSynchronous || node === this.#primary) return true;
    const { lastIndex: ownIndex, lastTerm: ownTerm } = this.#log;
    return lastTerm > ownTerm || (lastTerm === ownTerm && lastIndex >= ownIndex);
  }

  nextView(number: number, last: View): View | undefined {
    return this.role === 'primary' ? this.#viewWithNewBackups(number, last) : this.#takeoverView(number, last);
  }

  /**
   * Builds the view for a takeover. It omits the old primary and any node outside the last view, which may lack writes.
   */
  #takeoverView(number: number, last: View): View | undefined {
    if (!this.#mayTakeOver(this.#id, last)) {
      this.#out.cover('not-in-view');
      return undefined;
    }
    const isExcluded = (id: string): boolean =>
      this.isSynchronous && (id === last.primary || !this.#mayTakeOver(id, last));
    const backups = this.#nodeIds.filter((id) => id !== this.#id && !isExcluded(id));
    return { number, term: number, primary: this.#id, backups };
  }

  decided(view: View): void {
    if (this.role === 'primary') this.#changeBackups(view);
    else this.#becomePrimary(view);
  }

  #becomePrimary(view: View): void {
    this.role = 'primary';
    this.#primary = this.#id;
    this.#out.log(`becomes the primary of term ${view.term}, with ${formatBackups(view.backups)}`);
    this.#out.cover('took-over');
    this.#nextIndex.fill(this.#log.lastIndex + 1);
    this.#matchIndex.fill(0);
    this.#responded.fill(0);
    this.#silent.fill(0);
    this.#primaryTimeout.stop();
    this.#leadership.begin();
    this.#setMembers(view);
    this.#out.setTimer('heartbeat', this.#config.heartbeatMs);
    this.#out.setTimer('check-quorum', this.#config.silenceMaxMs);
    // Committing this no-op also commits the entries left by earlier primaries.
    this.#append({ term: this.term, command: null });
    this.#clients.submitAll();
  }

  /** Becomes a backup because a later primary has taken over or is about to. */
  #follow(term: number, primary: string | null): void {
    this.#views.abandon();
    this.#views.begin(term);
    this.termBegan();
    this.#primary = primary;
  }

  termBegan(): void {
    if (this.role === 'primary') this.#stopServing(`term ${this.term} has begun`);
    this.role = 'backup';
    this.#primary = null;
    this.#primaryTimeout.restart();
  }

  #stopServing(reason: string): void {
    this.#out.log(`is no longer the primary: ${reason}`);
    this.role = 'backup';
    this.#primary = null;
    this.#views.abandon();
    this.#leadership.end();
    this.#out.clearTimer('heartbeat');
    this.#out.clearTimer('check-quorum');
    this.#primaryTimeout.restart();
  }

  // Adding and removing backups.

  #onCheckQuorum(): void {
    const { isVoter } = this.#members;
    this.#responded[this.#self] = 1;
    const hasSilentMember = isVoter.some((needed, i) => needed > (this.#responded[i] as number));
    if (hasSilentMember && countOf(this.#responded) < majorityOf(this.#nodeIds.length)) {
      // Removing the silent backups needs a majority, and the other nodes may already have a new primary.
      this.#out.cover('stepped-down');
      this.#stopServing('it reached neither all its backups nor a majority');
      return;
    }
    for (let i = 0; i < isVoter.length; i++) this.#silent[i] = 1 - (this.#responded[i] as number);
    if (this.#config.bug === 'drops-silent-first') this.#dropSilent();
    this.#responded.fill(0);
    this.#out.setTimer('check-quorum', this.#config.silenceMaxMs);
    if (hasSilentMember && this.isSynchronous) this.#proposeView();
    else this.#views.abandon();
  }

  #dropSilent(): void {
    const backups = this.#nodeIds.filter((_, i) => this.#members.isVoter[i] === 1 && this.#silent[i] === 0);
    this.#changeBackups({ ...this.view, backups });
  }

  #proposeView(): void {
    this.#views.propose(this.#log.lastIndex, this.#log.lastTerm);
  }

  /**
   * Builds a view of the responsive nodes that have every acknowledged write. Until the outcome is known, the primary
   * waits for the members of both views, because any of them could take over.
   */
  #viewWithNewBackups(number: number, last: View): View | undefined {
    if (last.term !== this.term) {
      this.#views.abandon();
      return undefined;
    }
    const { isVoter } = this.#members;
    const isReady = (i: number): boolean => isVoter[i] === 1 || this.#hasAcknowledged(i);
    const backups = this.#nodeIds.filter((_, i) => i !== this.#self && this.#silent[i] === 0 && isReady(i));
    for (const id of backups) isVoter[this.#nodeIds.indexOf(id)] = 1;
    this.#members.quorum = countOf(isVoter);
    this.#isViewUncertain = true;
    return { number, term: this.term, primary: this.#id, backups };
  }

  #hasAcknowledged(node: number): boolean {
    if (this.#config.bug === 'joins-early') return true;
    return this.#isCurrent && (this.#matchIndex[node] as number) >= this.commitIndex;
  }

  #changeBackups(view: View): void {
    this.#out.log(`continues with ${formatBackups(view.backups)}`);
    this.#out.cover('backups-changed');
    this.#setMembers(view);
    this.#advanceCommitIndex();
    this.#leadership.electorateChanged();
  }

  #setMembers({ backups }: View): void {
    const { isVoter } = this.#members;
    for (const [i, id] of this.#nodeIds.entries()) isVoter[i] = id === this.#id || backups.includes(id) ? 1 : 0;
    this.#members.quorum = countOf(isVoter);
    this.#isViewUncertain = false;
  }

  // Replication: primary.

  #append(entry: LogEntry): void {
    const entries = [entry];
    this.#log.append(entries);
    const durable: Messages['log-durable'] = { type: 'log-durable', term: this.term, index: this.#log.lastIndex };
    // Send before writing, so that replication runs in parallel with the primary's own sync.
    this.#sendToOthers();
    if (this.#config.bug === 'ack-before-sync') this.#out.send(this.#id, durable);
    this.#out.write({ type: 'append', log: logName, entries });
    if (this.#config.bug !== 'ack-before-sync') this.#out.send(this.#id, durable);
  }

  #onLogDurable({ term, index }: Messages['log-durable']): void {
    if (this.role !== 'primary' || term !== this.term) return;
    this.#matchIndex[this.#self] = index;
    this.#advanceCommitIndex();
  }

  #sendToOthers(): void {
    for (let to = 0; to < this.#nodeIds.length; to++) if (to !== this.#self) this.#sendUpdate(to);
  }

  /** Sends a node its next batch of unsent entries. If the batch is lost, the node rejects the following one. */
  #sendUpdate(to: number): void {
    const prevIndex = (this.#nextIndex[to] as number) - 1;
    const prevTerm = this.#log.termAt(prevIndex);
    if (prevTerm === undefined) {
      this.#transferState(to);
      return;
    }
    const entries = this.#log.entriesFrom(prevIndex + 1, this.#config.maxEntriesPerMessage);
    this.#nextIndex[to] = prevIndex + 1 + entries.length;
    this.#out.send(this.#nodeIds[to] as string, {
      type: 'update',
      term: this.term,
      prevIndex,
      prevTerm,
      entries,
      commitIndex: this.commitIndex,
      round: this.#leadership.round,
    });
  }

  #transferState(to: number): void {
    this.#nextIndex[to] = this.#snapshot.index + 1;
    this.#out.send(this.#nodeIds[to] as string, {
      type: 'transfer-state',
      term: this.term,
      snapshot: this.#snapshot,
      round: this.#leadership.round,
    });
  }

  #onUpdateReply(from: number, reply: Messages['update-reply']): void {
    if (this.role !== 'primary' || reply.term !== this.term) return;
    this.#responded[from] = 1;
    this.#silent[from] = 0;
    if (reply.success) this.#onMatch(from, reply.index);
    else this.#backUp(from, reply);
    this.#leadership.answered(from, reply.round);
  }

  #onMatch(from: number, index: number): void {
    if (index >= (this.#nextIndex[from] as number)) this.#nextIndex[from] = index + 1;
    if (index > (this.#matchIndex[from] as number)) {
      this.#matchIndex[from] = index;
      this.#advanceCommitIndex();
    }
    if ((this.#nextIndex[from] as number) <= this.#log.lastIndex) this.#sendUpdate(from);
    if (!this.isSynchronous || this.#views.isProposing) return;
    const hasCaughtUp = this.#members.isVoter[from] === 0 && this.#hasAcknowledged(from);
    if (hasCaughtUp || this.#isViewUncertain) this.#proposeView();
  }

  #backUp(from: number, { prevIndex, index, conflictTerm }: Messages['update-reply']): void {
    // Ignore a stale rejection: the replica has since advanced, or we have already backed up further.
    if (prevIndex < (this.#matchIndex[from] as number) || prevIndex >= (this.#nextIndex[from] as number)) return;
    this.#out.cover('backed-up');
    if (index < 0) {
      this.#transferState(from);
      return;
    }
    const shared = conflictTerm === 0 ? undefined : this.#log.lastOfTerm(conflictTerm, prevIndex);
    this.#nextIndex[from] = Math.min(shared ?? index, this.#log.lastIndex) + 1;
    this.#sendUpdate(from);
  }

  #advanceCommitIndex(): void {
    const index = this.#acknowledgedIndex();
    // Entries from earlier terms commit only together with an entry of this term.
    if (index <= this.commitIndex || this.#log.termAt(index) !== this.term) return;
    this.commitIndex = index;
    this.#applyCommitted();
    this.#leadership.confirmReads();
  }

  /** Returns the highest index that is durable on every node that the replication mode requires. */
  #acknowledgedIndex(): number {
    const own = this.#matchIndex[this.#self] as number;
    if (this.#config.replication === 'asynchronous' || this.#nodeIds.length === 1) return own;
    if (this.#config.bug === 'majority-is-enough') return this.#majorityIndex();
    let least = own;
    let most = 0;
    for (let i = 0; i < this.#matchIndex.length; i++) {
      if (i === this.#self || this.#members.isVoter[i] === 0) continue;
      const index = this.#matchIndex[i] as number;
      if (index < least) least = index;
      if (index > most) most = index;
    }
    return this.isSynchronous ? least : Math.min(own, most);
  }

  #majorityIndex(): number {
    const indexes = this.#matchIndex.filter((_, i) => this.#members.isVoter[i] === 1).sort();
    return indexes[indexes.length - majorityOf(indexes.length)] as number;
  }

  // Replication: backups and nodes outside the view.

  /** Handles contact from a primary. Returns false if that primary has been deposed. */
  #onPrimaryContact(src: string, term: number): boolean {
    if (term < this.term && this.#config.bug !== 'follows-deposed') {
      this.#out.send(src, { type: 'deposed', term: this.term });
      return false;
    }
    if (term > this.term || this.role !== 'backup') this.#follow(term, null);
    this.#primaryTimeout.onLeaderContact();
    if (this.#primary !== src) {
      this.#primary = src;
      this.#clients.submitAll();
    }
    return true;
  }

  #onUpdate(src: string, message: Messages['update']): void {
    const { term, prevIndex, prevTerm, entries, commitIndex, round } = message;
    if (!this.#onPrimaryContact(src, term)) return;
    const lastNew = prevIndex + entries.length;
    const conflictTerm = this.#log.termAt(prevIndex) ?? 0;
    const reply = { type: 'update-reply', term, round, prevIndex, conflictTerm: 0 } as const;
    if (this.#log.termAt(prevIndex) !== prevTerm) {
      this.#out.send(src, { ...reply, success: false, index: this.#lastPossibleMatch(prevIndex), conflictTerm });
      return;
    }
    const success: Messages['update-reply'] = { ...reply, success: true, index: lastNew };
    if (this.#config.bug === 'ack-before-sync') this.#out.send(src, success);
    if (!this.#appendNewEntries(prevIndex, entries)) {
      this.#out.send(src, { ...reply, success: false, index: -1 });
      return;
    }
    if (Math.min(commitIndex, lastNew) > this.commitIndex) {
      this.commitIndex = Math.min(commitIndex, lastNew);
      this.#applyCommitted();
    }
    if (this.#config.bug !== 'ack-before-sync') this.#out.send(src, success);
  }

  /** Returns the last index that may match the primary's log, given a mismatch at `index`, or -1 if none can. */
  #lastPossibleMatch(index: number): number {
    const { snapshotIndex, lastIndex, firstIndex } = this.#log;
    if (index > lastIndex) return lastIndex;
    if (index < firstIndex) return snapshotIndex;
    return index <= snapshotIndex ? -1 : this.#log.firstOfTerm(index, snapshotIndex) - 1;
  }

  /**
   * Appends new entries and keeps matching ones, because the message may be stale. Returns false if the conflict is
   * inside the snapshot.
   */
  #appendNewEntries(prevIndex: number, entries: readonly LogEntry[]): boolean {
    const lastNew = prevIndex + entries.length;
    let index = prevIndex + 1;
    while (index <= lastNew && this.#log.termAt(index) === entries[index - prevIndex - 1]?.term) index++;
    if (this.#config.bug === 'keeps-tail') index = Math.max(index, this.#log.lastIndex + 1);
    if (index > lastNew) return true;
    if (index <= this.#log.snapshotIndex) return false;
    if (index <= this.#log.lastIndex) this.#truncate(index);
    const newEntries = entries.slice(index - prevIndex - 1);
    this.#log.append(newEntries);
    this.#out.write({ type: 'append', log: logName, entries: newEntries });
    return true;
  }

  #truncate(index: number): void {
    this.#out.cover('log-truncated');
    const { commitIndex } = this;
    if (index <= commitIndex) this.#rollBack(index);
    this.#log.truncate(index);
    this.#out.write({ type: 'truncate', log: logName, from: index });
  }

  /**
   * Rolls back applied entries that the new primary lacks, by restoring the snapshot and replaying up to `index - 1`.
   */
  #rollBack(index: number): void {
    const lost = this.#log.entriesFrom(index, this.commitIndex + 1 - index).flatMap(({ command }) => command ?? []);
    const names = lost.map(({ client, request }) => `${client} ${JSON.stringify(request)}`);
    this.#out.cover('acknowledged-lost');
    this.#out.log(`loses acknowledged writes (${lost.length}) that the primary does not have: ${names.join(', ')}`);
    this.#restoreState(this.#snapshot);
    this.commitIndex = index - 1;
    this.#applyCommitted();
  }

  // Recovery and snapshots.

  #start({ durable }: StartEvent): void {
    this.#views.restore(durable.values);
    const snapshot = durable.values.get(snapshotKey) as Snapshot | undefined;
    if (snapshot !== undefined) this.#restoreState(snapshot);
    const { index, term } = this.#snapshot;
    const log = durable.logs.get(logName);
    const first = log?.first ?? 1;
    const entries = (log?.entries ?? []) as readonly LogEntry[];
    if (!this.#log.restore(index, term, first, entries)) this.#discardLog(first, entries.length);
    this.#out.log(`starts in term ${this.term} with snapshot ${index} and entries to ${this.#log.lastIndex}`);
    // The previous incarnation may have heard from a primary just before it crashed.
    this.#primaryTimeout.onLeaderContact();
  }

  #restoreState(snapshot: Snapshot): void {
    this.#snapshot = snapshot;
    this.#clients.restore(snapshot.state);
    this.commitIndex = snapshot.index;
    this.lastApplied = snapshot.index;
  }

  /** Empties the log on disk so that it resumes after the snapshot. The snapshot must be written first. */
  #discardLog(first: number, count: number): void {
    if (count > 0) this.#out.write({ type: 'truncate', log: logName, from: first });
    this.#out.write({ type: 'compact', log: logName, before: this.#log.snapshotIndex + 1 });
  }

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
    this.#snapshot = { index, term, state: this.#clients.snapshot() };
    this.#out.cover('snapshot-taken');
    this.#log.compact(index, term, this.#config.snapshotTail);
    // Write the snapshot before compacting, so that any prefix of these writes is recoverable. No message depends on
    // them.
    this.#out.writeLazily({ type: 'put', key: snapshotKey, value: this.#snapshot });
    this.#out.writeLazily({ type: 'compact', log: logName, before: this.#log.firstIndex });
  }

  #onTransferState(src: string, { term, snapshot, round }: Messages['transfer-state']): void {
    if (!this.#onPrimaryContact(src, term)) return;
    const { index } = snapshot;
    // A member of the view must keep the entries after the snapshot, because it may become the next primary.
    const mayInstall = index > this.commitIndex || !this.isSynchronous;
    const differsFromLog = this.#log.termAt(index) !== snapshot.term || index < this.#log.snapshotIndex;
    if (mayInstall && differsFromLog) this.#installState(src, snapshot);
    this.#out.send(src, {
      type: 'update-reply',
      term,
      round,
      prevIndex: index,
      success: true,
      index,
      conflictTerm: 0,
    });
  }

  #installState(src: string, snapshot: Snapshot): void {
    const { firstIndex, lastIndex } = this.#log;
    this.#out.cover('state-transferred');
    this.#out.log(`installs snapshot ${snapshot.index} from ${src}`);
    this.#restoreState(snapshot);
    this.#out.write({ type: 'put', key: snapshotKey, value: snapshot });
    this.#log.reset(snapshot.index, snapshot.term);
    this.#discardLog(firstIndex, lastIndex + 1 - firstIndex);
  }
}

const formatBackups = (backups: readonly string[]): string =>
  backups.length === 0 ? 'no backup' : `backups ${backups.join(', ')}`;
