/**
 * Primary and backups. The primary orders the writes in a log, sends it to all others, and acknowledges a write when
 * every backup of its view has it (Alsberg and Day, A Principle for Resilient Sharing of Distributed Resources, 1976; in
 * the form of Lin and others, PacificA, 2008). The view service says who they are. It lets only a node of the last view take
 * over, for such a node has all that was acknowledged, and it removes a backup before the primary stops waiting for it. So
 * any one node of a view keeps the data, and no clock is trusted: a primary whose time is over finds that the next one no
 * longer answers it.
 *
 * With semi-synchronous and asynchronous replication all nodes are in the view all the time. The one with the most takes
 * over, which may lack what was acknowledged.
 */
import { isClientId, type Message } from '../../protocol/message.ts';
import type { Boot, Effect, Event, StartEvent } from '../../protocol/node.ts';
import { Outbox } from '../../protocol/outbox.ts';
import type { Request } from '../machines/machine.ts';
import { countOf, majorityOf } from '../quorum.ts';
import { EntryLog, type LogEntry } from '../replicated-log/entry-log.ts';
import { LeaderTimeout } from '../replicated-log/leader-timeout.ts';
import { Leadership } from '../replicated-log/leadership.ts';
import { type Answer, clientsTimer, type Forward, LogClients } from '../replicated-log/log-clients.ts';
import type { LogDescription } from '../replicated-log/log-invariants.ts';
import type { Relay } from '../stand-in.ts';
import type { PrimaryBackupConfig } from './config.ts';
import type {
  AcceptView,
  Deposed,
  LogDurable,
  PrepareView,
  PrimaryBackupBody,
  PromiseView,
  Snapshot,
  TransferState,
  Update,
  UpdateReply,
  View,
  ViewAccepted,
  ViewRefused,
} from './messages.ts';
import { type Replica, ViewService } from './view-service.ts';

export type Role = 'primary' | 'backup' | 'candidate';

/** What the outside sees of a node. */
export interface PrimaryBackupDescription extends LogDescription {
  readonly role: Role;
  /** The last view that this node's member of the view service has accepted. */
  readonly view: View;
  /** Whether every backup has what is acknowledged. */
  readonly isSynchronous: boolean;
}

/** Names on the disk. */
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
  /** The node that this one takes for the primary. */
  #primary: string | null = null;
  commitIndex = 0;
  lastApplied = 0;
  readonly #silence: LeaderTimeout;
  readonly #clients: LogClients;

  // Of a primary, by node.
  readonly #nextIndex: Int32Array;
  readonly #matchIndex: Int32Array;
  /** Those that must have a write before it is acknowledged, and confirm a read: all of the view, itself included. */
  readonly #members: { readonly isVoter: Uint8Array; quorum: number };
  /** Whether a view that it has proposed may be in force without its knowing. */
  #isViewOpen = false;
  /** Since the last look, and before it. */
  readonly #heard: Uint8Array;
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
    this.#heard = new Uint8Array(size);
    this.#silent = new Uint8Array(size);
    this.#views = new ViewService(id, nodeIds, this.#out, this, config.mistake);
    this.#silence = new LeaderTimeout(this.#out, 'silence', config.silenceMinMs, config.silenceMaxMs);
    this.#clients = new LogClients(id, config, this.#out, {
      leader: () => this.#primary,
      decided: () => this.commitIndex,
      backlog: () => (this.#log.lastIndex - this.commitIndex) / config.maxEntriesPerMessage,
      propose: (command) => this.#append({ term: this.term, command }),
      read: (query) => this.#leadership.read(query),
    });
    const reads = this.isSynchronous ? config.reads : 'leader-state';
    this.#leadership = new Leadership(
      { self: this.#self, electorate: this.#members, reads, leaseMs: config.silenceMinMs },
      {
        isCurrent: () => this.#isCurrent,
        sendRound: () => this.#sendToOthers(),
        answer: (read) => this.#clients.answerQuery(read),
      },
    );
    this.#snapshot = { index: 0, term: 0, state: this.#clients.snapshot() };
  }

  /** All that earlier primaries may have acknowledged is committed: this one's first entry comes after it. */
  get #isCurrent(): boolean {
    return this.#log.termAt(this.commitIndex) === this.term;
  }

  // What the outside sees.

  get isSynchronous(): boolean {
    return this.#config.replication === 'synchronous';
  }
  get trustsDisk(): boolean {
    return this.#config.mistake === 'trusts-disk';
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
  /** None where what was applied may be lost: there is nothing that all nodes have in the end for certain. */
  get progress(): number {
    return this.isSynchronous ? this.lastApplied : 0;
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
    switch (event.type) {
      case 'message':
        this.#receive(event.message);
        break;
      case 'timer':
        this.#timerFired(event.name);
        break;
      case 'start':
        this.#start(event);
        break;
    }
    return this.#out.take();
  }

  #receive({ src, body }: Message<PrimaryBackupBody>): void {
    if (isClientId(src)) {
      this.#clients.onRequest(src, body as Request);
      return;
    }
    switch (body.type) {
      case 'update':
        this.#onUpdate(src, body as Update);
        break;
      case 'update-reply':
        this.#onUpdateReply(this.#nodeIds.indexOf(src), body as UpdateReply);
        break;
      case 'forward':
        this.#clients.onForward(body as Forward);
        break;
      case 'answer':
        this.#clients.onAnswer(body as Answer);
        break;
      case 'log-durable':
        this.#onLogDurable(body as LogDurable);
        break;
      case 'transfer-state':
        this.#onTransferState(src, body as TransferState);
        break;
      case 'deposed':
        if ((body as Deposed).term > this.term) this.#follow((body as Deposed).term, null);
        break;
      case 'prepare-view':
        this.#onPrepareView(src, body as PrepareView);
        break;
      case 'promise-view':
        this.#views.onPromise(src, body as PromiseView);
        break;
      case 'accept-view':
        this.#views.onAccept(src, body as AcceptView);
        break;
      case 'view-accepted':
        this.#views.onAccepted(src, body as ViewAccepted);
        break;
      case 'view-refused':
        this.#views.onRefused(body as ViewRefused);
        break;
      case 'relay':
        this.#clients.onRelay(body as Relay);
        break;
    }
  }

  #timerFired(name: string): void {
    switch (name) {
      case 'heartbeat':
        this.#leadership.beat();
        this.#sendToOthers();
        this.#views.askAgain();
        this.#out.setTimer('heartbeat', this.#config.heartbeatMs);
        break;
      case 'silence':
        this.#onSilence();
        break;
      case 'check-quorum':
        this.#onCheckQuorum();
        break;
      case clientsTimer:
        this.#clients.timerFired();
        break;
    }
  }

  // Fail-over.

  #onSilence(): void {
    if (!this.#silence.isOver()) return;
    this.role = 'candidate';
    this.#primary = null;
    this.#silence.restart();
    if (this.#config.mistake === 'takes-over-unasked') this.#takeOverUnasked();
    else this.#proposeView();
  }

  /** Waits for whoever may take over. Those that may not would else keep the one that may from its turn. */
  #onPrepareView(src: string, request: PrepareView): void {
    const isLet = this.#views.onPrepare(src, request);
    if (isLet && src !== this.#primary && this.#mayTakeOver(src, this.view)) this.#silence.restart();
  }

  #mayTakeOver(node: string, { primary, backups }: View): boolean {
    return !this.isSynchronous || node === primary || backups.includes(node);
  }

  #takeOverUnasked(): void {
    const view = this.#viewAfter(this.term + 1, this.view);
    if (view === undefined) return;
    this.#views.begin(view.term);
    this.#becomePrimary(view);
  }

  /** Nobody deposes a primary that this node hears; and where any node may take over, none with less than this one. */
  wouldLet(node: string, { lastIndex, lastTerm }: PrepareView): boolean {
    if (this.role === 'primary' || (this.#silence.isLoyal && node !== this.#primary)) return false;
    if (this.isSynchronous || node === this.#primary) return true;
    const { lastIndex: ownIndex, lastTerm: ownTerm } = this.#log;
    return lastTerm > ownTerm || (lastTerm === ownTerm && lastIndex >= ownIndex);
  }

  nextView(number: number, last: View): View | undefined {
    return this.role === 'primary' ? this.#viewWithOthers(number, last) : this.#viewAfter(number, last);
  }

  /** Without the primary that was silent, and without whoever was not in the last view: they may lack something. */
  #viewAfter(number: number, last: View): View | undefined {
    if (!this.#mayTakeOver(this.#id, last)) {
      this.#out.mark('not-in-view');
      return undefined;
    }
    const isLeftOut = (id: string): boolean =>
      this.isSynchronous && (id === last.primary || !this.#mayTakeOver(id, last));
    const backups = this.#nodeIds.filter((id) => id !== this.#id && !isLeftOut(id));
    return { number, term: number, primary: this.#id, backups };
  }

  decided(view: View): void {
    if (this.role === 'primary') this.#changeBackups(view);
    else this.#becomePrimary(view);
  }

  #becomePrimary(view: View): void {
    this.role = 'primary';
    this.#primary = this.#id;
    this.#out.log(`becomes the primary of term ${view.term}, with ${namesOf(view.backups)}`);
    this.#out.mark('took-over');
    this.#nextIndex.fill(this.#log.lastIndex + 1);
    this.#matchIndex.fill(0);
    this.#heard.fill(0);
    this.#silent.fill(0);
    this.#silence.stop();
    this.#leadership.begin();
    this.#waitForOnly(view);
    this.#out.setTimer('heartbeat', this.#config.heartbeatMs);
    this.#out.setTimer('check-quorum', this.#config.silenceMaxMs);
    // When this is acknowledged, so is all that the last primary has left behind.
    this.#append({ term: this.term, command: null });
    this.#clients.submitAll();
  }

  /** A later primary serves, or is about to. */
  #follow(term: number, primary: string | null): void {
    this.#views.giveUp();
    this.#views.begin(term);
    this.termBegan();
    this.#primary = primary;
  }

  termBegan(): void {
    if (this.role === 'primary') this.#stopServing(`term ${this.term} has begun`);
    this.role = 'backup';
    this.#primary = null;
    this.#silence.restart();
  }

  #stopServing(reason: string): void {
    this.#out.log(`is no longer the primary: ${reason}`);
    this.role = 'backup';
    this.#primary = null;
    this.#views.giveUp();
    this.#leadership.end();
    this.#out.clearTimer('heartbeat');
    this.#out.clearTimer('check-quorum');
    this.#silence.restart();
  }

  // The backups of a primary come and go.

  #onCheckQuorum(): void {
    const { isVoter } = this.#members;
    this.#heard[this.#self] = 1;
    const isMissed = isVoter.some((needed, i) => needed > (this.#heard[i] as number));
    if (isMissed && countOf(this.#heard) < majorityOf(this.#nodeIds.length)) {
      // It could not go on without them, and others may have a primary by now.
      this.#out.mark('stepped-down');
      this.#stopServing('neither its backups nor a majority answers');
      return;
    }
    for (let i = 0; i < isVoter.length; i++) this.#silent[i] = 1 - (this.#heard[i] as number);
    if (this.#config.mistake === 'drops-silent-first') this.#dropSilent();
    this.#heard.fill(0);
    this.#out.setTimer('check-quorum', this.#config.silenceMaxMs);
    if (isMissed && this.isSynchronous) this.#proposeView();
    else this.#views.giveUp();
  }

  #dropSilent(): void {
    const backups = this.#nodeIds.filter((_, i) => this.#members.isVoter[i] === 1 && this.#silent[i] === 0);
    this.#changeBackups({ ...this.view, backups });
  }

  #proposeView(): void {
    this.#views.propose(this.#log.lastIndex, this.#log.lastTerm);
  }

  /**
   * With those who answer and have all that is acknowledged. Until the primary knows what is decided, it waits for all who may
   * be in the view: any of them may be asked to take over.
   */
  #viewWithOthers(number: number, last: View): View | undefined {
    if (last.term !== this.term) {
      this.#views.giveUp();
      return undefined;
    }
    const { isVoter } = this.#members;
    const isReady = (i: number): boolean => isVoter[i] === 1 || this.#hasAcknowledged(i);
    const backups = this.#nodeIds.filter((_, i) => i !== this.#self && this.#silent[i] === 0 && isReady(i));
    for (const id of backups) isVoter[this.#nodeIds.indexOf(id)] = 1;
    this.#members.quorum = countOf(isVoter);
    this.#isViewOpen = true;
    return { number, term: this.term, primary: this.#id, backups };
  }

  #hasAcknowledged(node: number): boolean {
    if (this.#config.mistake === 'joins-early') return true;
    return this.#isCurrent && (this.#matchIndex[node] as number) >= this.commitIndex;
  }

  #changeBackups(view: View): void {
    this.#out.log(`goes on with ${namesOf(view.backups)}`);
    this.#out.mark('backups-changed');
    this.#waitForOnly(view);
    this.#advanceCommitIndex();
    this.#leadership.electorateChanged();
  }

  #waitForOnly({ backups }: View): void {
    const { isVoter } = this.#members;
    for (const [i, id] of this.#nodeIds.entries()) isVoter[i] = id === this.#id || backups.includes(id) ? 1 : 0;
    this.#members.quorum = countOf(isVoter);
    this.#isViewOpen = false;
  }

  // Writes, the primary's side.

  #append(entry: LogEntry): void {
    const entries = [entry];
    this.#log.append(entries);
    const durable: LogDurable = { type: 'log-durable', term: this.term, index: this.#log.lastIndex };
    // In parallel with the primary's own disk, so before the write in the queue of effects.
    this.#sendToOthers();
    if (this.#config.mistake === 'ack-before-sync') this.#out.send(this.#id, durable);
    this.#out.write({ type: 'append', log: logName, entries });
    if (this.#config.mistake !== 'ack-before-sync') this.#out.send(this.#id, durable);
  }

  #onLogDurable({ term, index }: LogDurable): void {
    if (this.role !== 'primary' || term !== this.term) return;
    this.#matchIndex[this.#self] = index;
    this.#advanceCommitIndex();
  }

  #sendToOthers(): void {
    for (let to = 0; to < this.#nodeIds.length; to++) if (to !== this.#self) this.#sendUpdate(to);
  }

  /** All that a node has not been sent, as far as it fits. If that is lost, the node refuses what comes next. */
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

  #onUpdateReply(from: number, reply: UpdateReply): void {
    if (this.role !== 'primary' || reply.term !== this.term) return;
    this.#heard[from] = 1;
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
    const isBack = this.#members.isVoter[from] === 0 && this.#hasAcknowledged(from);
    if (isBack || this.#isViewOpen) this.#proposeView();
  }

  #backUp(from: number, { prevIndex, index, conflictTerm }: UpdateReply): void {
    // Old news: the node has come further since, or the primary has gone back further already.
    if (prevIndex < (this.#matchIndex[from] as number) || prevIndex >= (this.#nextIndex[from] as number)) return;
    this.#out.mark('backed-up');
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
    // What earlier primaries have left behind is acknowledged together with this one's first entry.
    if (index <= this.commitIndex || this.#log.termAt(index) !== this.term) return;
    this.commitIndex = index;
    this.#applyCommitted();
    this.#leadership.confirmReads();
  }

  /** Up to here all have the log whose word is needed. */
  #acknowledgedIndex(): number {
    const own = this.#matchIndex[this.#self] as number;
    if (this.#config.replication === 'asynchronous' || this.#nodeIds.length === 1) return own;
    if (this.#config.mistake === 'majority-is-enough') return this.#majorityIndex();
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

  // Writes, the side of all others.

  /** False where the sender's time is over. */
  #isFrom(src: string, term: number): boolean {
    if (term < this.term && this.#config.mistake !== 'follows-deposed') {
      this.#out.send(src, { type: 'deposed', term: this.term });
      return false;
    }
    if (term > this.term || this.role !== 'backup') this.#follow(term, null);
    this.#silence.heard();
    if (this.#primary !== src) {
      this.#primary = src;
      this.#clients.submitAll();
    }
    return true;
  }

  #onUpdate(src: string, message: Update): void {
    const { term, prevIndex, prevTerm, entries, commitIndex, round } = message;
    if (!this.#isFrom(src, term)) return;
    const lastNew = prevIndex + entries.length;
    const conflictTerm = this.#log.termAt(prevIndex) ?? 0;
    const reply = { type: 'update-reply', term, round, prevIndex, conflictTerm: 0 } as const;
    if (this.#log.termAt(prevIndex) !== prevTerm) {
      this.#out.send(src, { ...reply, success: false, index: this.#agreedBefore(prevIndex), conflictTerm });
      return;
    }
    const success: UpdateReply = { ...reply, success: true, index: lastNew };
    if (this.#config.mistake === 'ack-before-sync') this.#out.send(src, success);
    if (!this.#takeEntries(prevIndex, entries)) {
      this.#out.send(src, { ...reply, success: false, index: -1 });
      return;
    }
    if (Math.min(commitIndex, lastNew) > this.commitIndex) {
      this.commitIndex = Math.min(commitIndex, lastNew);
      this.#applyCommitted();
    }
    if (this.#config.mistake !== 'ack-before-sync') this.#out.send(src, success);
  }

  /** Where the log may agree with a primary's that has another entry, or one more, at `index`. -1: nowhere. */
  #agreedBefore(index: number): number {
    const { snapshotIndex, lastIndex, firstIndex } = this.#log;
    if (index > lastIndex) return lastIndex;
    if (index < firstIndex) return snapshotIndex;
    return index <= snapshotIndex ? -1 : this.#log.firstOfTerm(index, snapshotIndex) - 1;
  }

  /** What is there already stays: the message may be an old one. False where the log differs before its snapshot. */
  #takeEntries(prevIndex: number, entries: readonly LogEntry[]): boolean {
    const lastNew = prevIndex + entries.length;
    let index = prevIndex + 1;
    while (index <= lastNew && this.#log.termAt(index) === entries[index - prevIndex - 1]?.term) index++;
    if (this.#config.mistake === 'keeps-tail') index = Math.max(index, this.#log.lastIndex + 1);
    if (index > lastNew) return true;
    if (index <= this.#log.snapshotIndex) return false;
    if (index <= this.#log.lastIndex) this.#truncate(index);
    const fresh = entries.slice(index - prevIndex - 1);
    this.#log.append(fresh);
    this.#out.write({ type: 'append', log: logName, entries: fresh });
    return true;
  }

  #truncate(index: number): void {
    this.#out.mark('log-truncated');
    const { commitIndex } = this;
    if (index <= commitIndex) this.#loseAcknowledged(index);
    this.#log.truncate(index);
    this.#out.write({ type: 'truncate', log: logName, from: index });
  }

  /** It has applied what the new primary does not have: the state goes back to the snapshot, and forward again. */
  #loseAcknowledged(index: number): void {
    const lost = this.#log.entriesFrom(index, this.commitIndex + 1 - index).flatMap(({ command }) => command ?? []);
    const names = lost.map(({ client, request }) => `${client} ${JSON.stringify(request)}`);
    this.#out.mark('acknowledged-lost');
    this.#out.log(`loses acknowledged writes (${lost.length}) that the primary does not have: ${names.join(', ')}`);
    this.#restoreState(this.#snapshot);
    this.commitIndex = index - 1;
    this.#applyCommitted();
  }

  // What was durable, and snapshots.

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
    // In its last life it may have heard from a primary just now.
    this.#silence.heard();
  }

  #restoreState(snapshot: Snapshot): void {
    this.#snapshot = snapshot;
    this.#clients.restore(snapshot.state);
    this.commitIndex = snapshot.index;
    this.lastApplied = snapshot.index;
  }

  /** Empties the log on disk; it goes on after the snapshot, which must have been written before. */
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
    this.#out.mark('snapshot-taken');
    this.#log.compact(index, term, this.#config.snapshotTail);
    // In this order: any prefix of these writes is a snapshot with a log that continues it. No message depends on them.
    this.#out.writeLazily({ type: 'put', key: snapshotKey, value: this.#snapshot });
    this.#out.writeLazily({ type: 'compact', log: logName, before: this.#log.firstIndex });
  }

  #onTransferState(src: string, { term, snapshot, round }: TransferState): void {
    if (!this.#isFrom(src, term)) return;
    const { index } = snapshot;
    // A node of the view has more than the snapshot, and must keep it: it may be the next primary.
    const mayHelp = index > this.commitIndex || !this.isSynchronous;
    const isOther = this.#log.termAt(index) !== snapshot.term || index < this.#log.snapshotIndex;
    if (mayHelp && isOther) this.#installState(src, snapshot);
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
    this.#out.mark('state-transferred');
    this.#out.log(`takes over the state of ${src} after entry ${snapshot.index}`);
    this.#restoreState(snapshot);
    this.#out.write({ type: 'put', key: snapshotKey, value: snapshot });
    this.#log.reset(snapshot.index, snapshot.term);
    this.#discardLog(firstIndex, lastIndex + 1 - firstIndex);
  }
}

const namesOf = (backups: readonly string[]): string =>
  backups.length === 0 ? 'no backup' : `backups ${backups.join(', ')}`;
