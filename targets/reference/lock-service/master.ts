/**
 * The master of the cell (Burrows 2006), a role that the Paxos leader takes on. It runs the session timers (§2.8) and
 * tracks what each client may have cached (§2.7). This state is not replicated, so a new master starts with
 * conservative assumptions (§2.9).
 */
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { Request } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Command } from '../../shared/replicated-log/sessions.ts';
import type { Cell, Session } from './cell.ts';
import type { LockServiceConfig } from './config.ts';
import type { Invalidated, LockServiceBody } from './messages.ts';

/** The master's view of the replicated log. */
export interface Log {
  /** The ballot in which this node leads, or 0 if it is not the leader. */
  ballot(): number;
  propose(command: Command): void;
  read(query: Command): void;
  /** The highest slot proposed so far. */
  lastProposed(): number;
  applied(): number;
}

/** Writes to one file that are waiting for its invalidations to be acknowledged. */
interface Change {
  readonly id: number;
  readonly commands: Command[];
}

export const sessionTimer = 'session-';

/** An upper bound on a master's requests and changes in one epoch. */
const idsPerEpoch = 1_000_000;

export class Master {
  readonly #id: string;
  readonly #cell: Cell;
  readonly #config: LockServiceConfig;
  readonly #out: Outbox<LockServiceBody>;
  readonly #log: Log;
  /** The last observed value of `Log.ballot`. */
  #ballot = 0;
  /** Equals the ballot once `begin-epoch` is applied. From then on, no request of an earlier master can take effect. */
  #epoch = 0;
  /** The counter for the ids of requests and changes. */
  #lastId = 0;
  /** KeepAlives that arrived before the epoch began. */
  #earlyKeepAlives: Command[] = [];
  /** Nodes whose lease has expired, but whose `end-session` is not applied yet. */
  readonly #expired = new Set<string>();
  /** Nodes whose caches may date from an earlier epoch. */
  readonly #unflushed = new Set<string>();
  /** The nodes that may have each file cached. */
  readonly #cachingNodes = new Map<Scalar, Set<string>>();
  readonly #changes = new Map<Scalar, Change>();
  /** For each file, the highest slot that may contain a write to it. */
  readonly #lastWriteSlots = new Map<Scalar, number>();
  /** For invariants: the last file modified, and the epoch of that write. */
  changed: { readonly key: Scalar; readonly epoch: number } | undefined;

  constructor(id: string, cell: Cell, config: LockServiceConfig, out: Outbox<LockServiceBody>, log: Log) {
    this.#id = id;
    this.#cell = cell;
    this.#config = config;
    this.#out = out;
    this.#log = log;
    cell.changed = (request) => this.#onChanged(request);
  }

  /** Tracks changes of leadership. Call it after each step, and before any master-only action. */
  trackLeadership(): void {
    const ballot = this.#log.ballot();
    if (ballot === this.#ballot) return;
    this.#ballot = ballot;
    this.#epoch = 0;
    this.#lastId = 0;
    this.#earlyKeepAlives = [];
    for (const collection of [this.#expired, this.#unflushed, this.#cachingNodes, this.#changes, this.#lastWriteSlots])
      collection.clear();
    if (ballot > 0) this.#request({ type: 'begin-epoch', epoch: ballot });
  }

  /** Resends the master's requests, which may have been lost. Call it periodically. */
  retryRequests(): void {
    if (this.#ballot === 0) return;
    if (this.#epoch === 0) this.#request({ type: 'begin-epoch', epoch: this.#ballot });
    for (const node of this.#expired) this.#endSession(node);
  }

  #request(request: Request): void {
    this.#lastId++;
    const id = this.#ballot * idsPerEpoch + this.#lastId;
    this.#log.propose({ client: `cell-${this.#id}`, id, origin: this.#id, bornAt: this.#log.applied(), request });
  }

  /** Handles a new epoch, or a session that was opened or ended. */
  #onChanged(request: Request): void {
    if (this.#ballot === 0) return;
    const { node } = request as Request & Session;
    if (request.type === 'begin-epoch') {
      if (request.epoch === this.#ballot) this.#beginEpoch();
    } else if (this.#epoch > 0) {
      this.#expired.delete(node);
      this.#forgetCache(node);
      if (request.type === 'open-session') this.#extendLease(node, this.#config.leaseMs);
    }
  }

  /** §2.9: extends each session by the longest lease that an earlier master may have granted. */
  #beginEpoch(): void {
    this.#epoch = this.#ballot;
    this.#out.cover('epoch-begun');
    const leaseMs = this.#config.bug === 'impatient-master' ? this.#config.heartbeatMs : this.#config.leaseMs;
    for (const node of this.#cell.state.sessions.keys()) {
      this.#unflushed.add(node);
      this.#extendLease(node, leaseMs);
    }
    for (const query of this.#earlyKeepAlives.splice(0)) this.onKeepAlive(query);
    this.#proposeUnblocked();
  }

  // Sessions (§2.8).

  #extendLease(node: string, leaseMs: number): void {
    this.#out.setTimer(`${sessionTimer}${node}`, leaseMs);
  }

  /**
   * Renews a lease. The client counts its lease from when it sent the KeepAlive, and a later master that already
   * existed then would not know about it. The KeepAlive is therefore a linearizable read, which confirms leadership.
   */
  onKeepAlive(query: Command): void {
    this.trackLeadership();
    const { node, session, epoch } = query.request as Request & Session;
    if (this.#epoch === 0) this.#earlyKeepAlives.push(query);
    if (this.#epoch === 0 || this.#expired.has(node)) return;
    if (this.#cell.state.sessions.get(node) === session) {
      this.#extendLease(node, this.#config.leaseMs);
      if (epoch === this.#epoch && this.#unflushed.delete(node)) this.#proposeUnblocked();
      for (const [key, { id }] of this.#changes)
        if (this.#cachingNodes.get(key)?.has(node)) this.#invalidate(node, key, id);
    }
    this.#log.read(query);
  }

  /** Whether a session may still have cached files, because it has neither ended nor expired. */
  hasClient(node: string, session: number): boolean {
    return this.#cell.state.sessions.get(node) === session && !this.#expired.has(node);
  }

  sessionTimerFired(node: string): void {
    if (this.#epoch === 0 || !this.#cell.state.sessions.has(node)) return;
    this.#out.cover('session-expired');
    this.#out.log(`has not heard from ${node} for a lease period`);
    this.#expired.add(node);
    this.#endSession(node);
    this.#forgetCache(node);
  }

  #endSession(node: string): void {
    const session = this.#cell.state.sessions.get(node);
    if (session !== undefined) this.#request({ type: 'end-session', node, session, epoch: this.#epoch });
  }

  /** Records that a node's cache is empty. */
  #forgetCache(node: string): void {
    this.#unflushed.delete(node);
    for (const nodes of this.#cachingNodes.values()) nodes.delete(node);
    this.#proposeUnblocked();
  }

  // Caches (§2.7).

  /** Handles a read. If the request names a node, that node wants to cache the result. */
  onRead(query: Command): void {
    const { node, key } = query.request as Request & { readonly node?: string; readonly key: Scalar };
    if (node === undefined || !this.#isCachable(key)) {
      this.#log.read(query);
      return;
    }
    const nodes = this.#cachingNodes.get(key) ?? new Set();
    this.#cachingNodes.set(key, nodes.add(node));
    this.#log.read({ ...query, request: { ...query.request, cachable: true } });
  }

  /** §2.7: a file with pending writes can be read but not cached, so one round of invalidations suffices. */
  #isCachable(key: Scalar): boolean {
    if (this.#epoch === 0) return false;
    if (this.#config.bug === 'cachable-while-changing') return true;
    return !this.#changes.has(key) && (this.#lastWriteSlots.get(key) ?? 0) <= this.#log.applied();
  }

  /** Handles a write to a file, delaying it until no client has the file cached. */
  onChange(command: Command): void {
    this.trackLeadership();
    const key = command.request.key as Scalar;
    const waiting = this.#changes.get(key);
    if (waiting !== undefined) {
      const isNew = !waiting.commands.some(({ client, id }) => client === command.client && id === command.id);
      if (isNew) waiting.commands.push(command);
      return;
    }
    if (!this.#mayBeCached(key)) {
      this.#proposeWrites(key, [command]);
      return;
    }
    const change = { id: this.#ballot * idsPerEpoch + ++this.#lastId, commands: [command] };
    this.#changes.set(key, change);
    for (const node of this.#cachingNodes.get(key) ?? []) this.#invalidate(node, key, change.id);
    if (this.#config.bug === 'impatient-change') this.#proposeUnblocked();
  }

  #mayBeCached(key: Scalar): boolean {
    return this.#epoch === 0 || this.#unflushed.size > 0 || (this.#cachingNodes.get(key)?.size ?? 0) > 0;
  }

  #proposeWrites(key: Scalar, commands: readonly Command[]): void {
    this.changed = { key, epoch: this.#epoch };
    for (const command of commands) this.#log.propose(command);
    this.#lastWriteSlots.set(key, this.#log.lastProposed());
  }

  #invalidate(node: string, key: Scalar, change: number): void {
    this.#out.send(node, { type: 'invalidate', key, change });
  }

  onInvalidated(node: string, { key, change }: Invalidated): void {
    if (this.#changes.get(key)?.id !== change) return;
    this.#cachingNodes.get(key)?.delete(node);
    this.#proposeUnblocked();
  }

  /** Proposes the pending writes that are no longer blocked. */
  #proposeUnblocked(): void {
    for (const [key, { commands }] of this.#changes) {
      if (this.#mayBeCached(key) && this.#config.bug !== 'impatient-change') continue;
      this.#changes.delete(key);
      this.#proposeWrites(key, commands);
    }
  }
}
