/**
 * A lock service on Multi-Paxos, modeled on Chubby (Burrows, "The Chubby lock service for loosely-coupled distributed
 * systems", OSDI 2006). Each node is both a replica of the cell and an application that uses the client library. The
 * Paxos leader is the master.
 */
import { isClientId } from '../../../node-contract/message.ts';
import type { Boot, Event } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import type { Reply, Request } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { Command } from '../../shared/replicated-log/sessions.ts';
import type { Relay } from '../../shared/stand-in.ts';
import { Paxos, type PaxosDescription } from '../paxos/paxos.ts';
import { Cell, isFileRequest, type Lock } from './cell.ts';
import type { LockServiceConfig } from './config.ts';
import { graceTimer, keepAliveTimer, Library, leaseTimer } from './library.ts';
import { Master, sessionTimer } from './master.ts';
import type { Invalidate, Invalidated, LockServiceBody } from './messages.ts';

export interface LockServiceDescription extends PaxosDescription {
  /** The locks that the node believes its clients hold, with their sequencers. */
  readonly held: ReadonlyMap<Scalar, number>;
  /** The number of locks acquired in this incarnation. */
  readonly acquired: number;
  readonly session: number;
  /** The cell's locks and each node's session, as applied on this node. */
  readonly locks: ReadonlyMap<Scalar, Lock>;
  readonly sessions: ReadonlyMap<string, number>;
  /** The number of changes to `sessions` in this incarnation. */
  readonly sessionChanges: number;
  /** The epoch of the latest master known to this node. */
  readonly epoch: number;
  /** The files in the node's cache. */
  readonly cached: ReadonlyMap<Scalar, unknown>;
  /** The last file that this node modified as master. */
  readonly changed: Master['changed'];
  /** Whether this node, as master, considers the session live, and thus able to cache files. */
  hasClient(node: string, session: number): boolean;
}

/** An outbox that shows client replies to the library, and intercepts the replies addressed to the library itself. */
class ReplyInterceptor extends Outbox<LockServiceBody> {
  library: Library | undefined;
  /** Replies to the library. They are delivered at the end of the step, because they can trigger new requests. */
  readonly libraryReplies: Reply[] = [];

  override send(to: string, body: LockServiceBody): void {
    if (to === this.library?.name) {
      this.libraryReplies.push(body as Reply);
      return;
    }
    if (isClientId(to)) this.library?.onAnswer(to, body as Reply);
    super.send(to, body);
  }
}

export class LockService extends Paxos implements LockServiceDescription {
  readonly #cell: Cell;
  readonly #interceptor: ReplyInterceptor;
  readonly #master: Master;
  readonly #library: Library;

  constructor({ id, nodeIds, config }: Boot<LockServiceConfig>) {
    const cell = new Cell(config.bug);
    const interceptor = new ReplyInterceptor();
    super({ id, nodeIds, config: { ...config, machine: cell, bug: null } }, interceptor);
    this.#cell = cell;
    this.#interceptor = interceptor;
    this.#master = new Master(id, cell, config, interceptor, {
      ballot: () => (this.role === 'leader' ? this.promised : 0),
      propose: (command) => super.propose(command),
      read: (query) => super.read(query),
      lastProposed: () => this.lastProposed,
      applied: () => this.applied,
    });
    this.#library = new Library(id, config, interceptor, (client, request, isRelayed) =>
      this.submit(client, request, isRelayed),
    );
    interceptor.library = this.#library;
  }

  get held(): ReadonlyMap<Scalar, number> {
    return this.#library.held;
  }
  get acquired(): number {
    return this.#library.acquired;
  }
  get session(): number {
    return this.#library.session;
  }
  get locks(): ReadonlyMap<Scalar, Lock> {
    return this.#cell.state.locks;
  }
  get sessions(): ReadonlyMap<string, number> {
    return this.#cell.state.sessions;
  }
  get sessionChanges(): number {
    return this.#cell.sessionChanges;
  }
  get epoch(): number {
    return this.#cell.state.epoch;
  }
  get cached(): ReadonlyMap<Scalar, unknown> {
    return this.#library.cache;
  }
  get changed(): Master['changed'] {
    return this.#master.changed;
  }
  hasClient(node: string, session: number): boolean {
    return this.#master.hasClient(node, session);
  }

  protected override handle(event: Event<LockServiceBody>): void {
    this.#library.nowMs = event.nowMs;
    if (event.type === 'message') this.#receive(event);
    else if (event.type === 'timer') this.#timerFired(event);
    else {
      super.handle(event);
      this.#library.start(event.incarnation);
    }
    this.#master.trackLeadership();
    const { libraryReplies } = this.#interceptor;
    while (libraryReplies.length > 0) this.#library.onReply(libraryReplies.shift() as Reply);
  }

  #receive(event: Event<LockServiceBody> & { readonly type: 'message' }): void {
    const { src, body } = event.message;
    if (isClientId(src)) this.#library.onRequest(src, body as Request);
    else if (body.type === 'invalidate') this.#library.onInvalidate(src, body as Invalidate);
    else if (body.type === 'invalidated') this.#master.onInvalidated(src, body as Invalidated);
    else if (body.type === 'relay') {
      const { client, request } = body as Relay;
      this.#library.onRequest(client, request, true);
    } else super.handle(event);
  }

  #timerFired(event: Event<LockServiceBody> & { readonly type: 'timer' }): void {
    const { name } = event;
    if (name === keepAliveTimer) {
      this.#master.retryRequests();
      this.#library.keepAliveTimerFired();
    } else if (name === graceTimer) this.#library.graceTimerFired();
    else if (name.startsWith(leaseTimer)) this.#library.leaseTimerFired(Number(name.slice(leaseTimer.length)));
    else if (name.startsWith(sessionTimer)) this.#master.sessionTimerFired(name.slice(sessionTimer.length));
    else super.handle(event);
  }

  protected override propose(command: Command): void {
    if (isFileRequest(command.request)) this.#master.onChange(command);
    else super.propose(command);
  }

  protected override read(query: Command): void {
    if (query.request.type === 'keep-alive') this.#master.onKeepAlive(query);
    else this.#master.onRead(query);
  }
}
