/**
 * The client library, which runs on every node and serves that node's clients. It maintains a session with KeepAlives
 * (Burrows 2006, §2.8), tracks the session's locks, and caches files (§2.7).
 */
import { errorCodes } from '../../../node-contract/message.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import { errorReply, inReplyTo, type Reply, type Request } from '../../shared/machines/machine.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { LockServiceConfig } from './config.ts';
import type { Invalidate, LockServiceBody } from './messages.ts';

export const keepAliveTimer = 'keep-alive';
export const graceTimer = 'grace';
export const leaseTimer = 'lease-';

const keepAlivesPerLease = 5;

/** The size of the ring of lease timers, one per KeepAlive. It must exceed the number of KeepAlives per lease. */
const leaseTimers = 16;

/** An upper bound on the sessions and requests of one incarnation. */
const idsPerIncarnation = 10_000_000;

/** Submits a request to the cell on behalf of a client. Another node may also have submitted a relayed request. */
type Submit = (client: string, request: Request, isRelayed?: boolean) => void;

export class Library {
  readonly #id: string;
  /** The library's client id in the replicated log. */
  readonly name: string;
  readonly #config: LockServiceConfig;
  readonly #out: Outbox<LockServiceBody>;
  readonly #submit: Submit;
  /** The local lease, shortened so that it ends no later than the master's at the maximum tolerated drift. */
  readonly #leaseMs: number;
  #nowMs = 0;

  /** The current session number, or 0 before the first session. */
  session = 0;
  #isOpen = false;
  /** The epoch of the last master that replied. */
  #epoch = 0;
  #isInJeopardy = false;
  /**
   * The id of the last request, and the timer ticks left before it is abandoned. That count is 0 once it is answered.
   */
  #lastId = 0;
  #ticksUntilRetry = 0;

  // A lease starts when its KeepAlive is sent, because the reply can be delayed arbitrarily. Each KeepAlive therefore
  // has a timer.
  #lastSent = 0;
  /** The last KeepAlive of this session that was answered, and the last whose lease timer has fired. */
  #lastAnswered = 0;
  #lastExpired = 0;
  readonly #sentAtMs = new Float64Array(leaseTimers);

  /** The sequencer of each held lock. */
  readonly held = new Map<Scalar, number>();
  /** The number of locks acquired in this incarnation. */
  acquired = 0;
  readonly cache = new Map<Scalar, Reply>();
  /** The file that each client is reading, if the result may be cached. */
  readonly #reading = new Map<string, Scalar>();
  /** Each client's request that is blocked while the session is in jeopardy. */
  readonly #waiting = new Map<string, Request>();

  constructor(id: string, config: LockServiceConfig, out: Outbox<LockServiceBody>, submit: Submit) {
    this.#id = id;
    this.name = `client-${id}`;
    this.#config = config;
    this.#leaseMs = Math.floor((config.leaseMs * (100 - config.clockDriftPercent)) / 100);
    this.#out = out;
    this.#submit = submit;
  }

  set nowMs(nowMs: number) {
    this.#nowMs = nowMs;
  }

  start(incarnation: number): void {
    this.session = incarnation * idsPerIncarnation;
    this.#lastId = incarnation * idsPerIncarnation;
    this.#openSession();
  }

  // The session (§2.8).

  #request(request: Request): void {
    this.#ticksUntilRetry = keepAlivesPerLease;
    this.#submit(this.name, { ...request, node: this.#id, session: this.session, msg_id: ++this.#lastId });
  }

  /** Starts a new session, dropping the previous session's locks and cache. */
  #openSession(): void {
    this.session++;
    this.#isOpen = false;
    this.#isInJeopardy = false;
    this.#lastAnswered = 0;
    this.#lastExpired = this.#lastSent;
    this.held.clear();
    this.#flushCache();
    this.#out.clearTimer(graceTimer);
    this.#resumeWaiting();
    this.keepAlive();
  }

  #resumeWaiting(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const [client, request] of waiting) this.onRequest(client, request);
  }

  #flushCache(): void {
    this.cache.clear();
    this.#reading.clear();
  }

  /** Waits several ticks before replacing an in-flight request. Otherwise none would complete on a slow network. */
  keepAliveTimerFired(): void {
    if (--this.#ticksUntilRetry <= 0) this.keepAlive();
    else this.#setTimer();
  }

  #setTimer(): void {
    this.#out.setTimer(keepAliveTimer, Math.floor(this.#config.leaseMs / keepAlivesPerLease));
  }

  /** Renews the lease, or opens a session if there is none. */
  keepAlive(): void {
    this.#setTimer();
    if (!this.#isOpen) {
      this.#request({ type: 'open-session' });
      return;
    }
    if (this.#lastAnswered > 0 && !this.#isInJeopardy && !this.#hasValidLease()) this.#enterJeopardy();
    const slot = ++this.#lastSent % leaseTimers;
    this.#sentAtMs[slot] = this.#nowMs;
    this.#out.setTimer(`${leaseTimer}${slot}`, this.#leaseMs);
    this.#request({ type: 'keep-alive', epoch: this.#epoch });
  }

  leaseTimerFired(slot: number): void {
    const before = (this.#lastSent - slot) % leaseTimers;
    this.#lastExpired = Math.max(this.#lastExpired, this.#lastSent - before);
  }

  /** Whether the lease is valid. Also checks the wall clock, because a paused node may see its timers late. */
  #hasValidLease(): boolean {
    if (this.#config.bug === 'ignores-jeopardy') return this.#isOpen;
    if (!this.#isOpen || this.#lastAnswered <= this.#lastExpired) return false;
    return this.#nowMs - (this.#sentAtMs[this.#lastAnswered % leaseTimers] as number) < this.#leaseMs;
  }

  /** Flushes the cache, because the master may have ended the session. */
  #enterJeopardy(): void {
    this.#isInJeopardy = true;
    this.#out.cover('jeopardy');
    this.#flushCache();
  }

  graceTimerFired(): void {
    this.#out.cover('session-given-up');
    this.#openSession();
  }

  /** Handles the reply to one of the library's session requests. */
  onReply(reply: Reply): void {
    if (reply.in_reply_to !== this.#lastId) return;
    this.#ticksUntilRetry = 0;
    if (reply.type === 'open-session_ok') {
      this.#isOpen = true;
      this.keepAlive();
    } else if (reply.type === 'keep-alive_ok') this.#onLease(reply.epoch as number);
    else if (reply.code === errorCodes.keyDoesNotExist.code) {
      this.#out.cover('session-lost');
      this.#openSession();
    }
  }

  #onLease(epoch: number): void {
    const { leaseMs, graceMs, bug } = this.#config;
    this.#lastAnswered = this.#lastSent;
    this.#out.setTimer(graceTimer, leaseMs + graceMs);
    if (this.#isInJeopardy) this.#out.cover('safe');
    this.#isInJeopardy = false;
    this.#resumeWaiting();
    if (epoch === this.#epoch) return;
    // §2.9: after a failover, invalidations may have been missed. The new master waits for the next KeepAlive.
    this.#epoch = epoch;
    if (bug !== 'cache-outlives-master') this.#flushCache();
    this.keepAlive();
  }

  // Requests from the node's clients.

  onRequest(client: string, request: Request, isRelayed = false): void {
    const { type, key, msg_id: id } = request as Request & { readonly key: Scalar; readonly msg_id: number };
    this.#reading.delete(client);
    this.#waiting.delete(client);
    const reply = type === 'use' ? this.#use(request) : type === 'read' ? this.#readFromCache(key) : undefined;
    if (reply !== undefined) {
      this.#out.send(client, inReplyTo(id, reply));
    } else if (type === 'use') {
      this.#waiting.set(client, request);
    } else if (type === 'acquire') {
      this.#submit(client, { ...request, node: this.#id, session: this.session }, isRelayed);
    } else if (type === 'read' && !isRelayed && this.#config.leases === 'trusted' && this.#hasValidLease()) {
      // Relayed reads are not cached. A duplicate could arrive after an invalidation and get the original's reply.
      this.#reading.set(client, key);
      this.#submit(client, { ...request, node: this.#id }, isRelayed);
    } else {
      if (type === 'release' && this.held.get(key) === request.sequencer) this.held.delete(key);
      this.#submit(client, request, isRelayed);
    }
  }

  /** Observes a reply to one of the node's clients, to track locks and fill the cache. */
  onAnswer(client: string, reply: Reply): void {
    if (reply.type === 'acquire_ok' && reply.session === this.session) {
      this.held.set(reply.key as Scalar, reply.sequencer as number);
      this.acquired++;
      return;
    }
    const key = this.#reading.get(client);
    if (key === undefined) return;
    this.#reading.delete(client);
    if (reply.cachable === true) this.cache.set(key, { type: 'read_ok', value: reply.value! });
  }

  /** Decides whether a client may use a resource that does not check sequencers. Returns undefined in jeopardy. */
  #use({ key, sequencer }: Request): Reply | undefined {
    if (this.#config.leases === 'ignored') return errorReply('notSupported', 'leases are disabled');
    if (this.held.get(key as Scalar) !== sequencer) {
      return errorReply('preconditionFailed', `the lock ${key} is not held with sequencer ${sequencer}`);
    }
    return this.#hasValidLease() ? { type: 'use_ok' } : undefined;
  }

  #readFromCache(key: Scalar): Reply | undefined {
    const reply = this.cache.get(key);
    if (reply === undefined || !this.#hasValidLease()) return undefined;
    this.#out.cover('read-from-cache');
    return reply;
  }

  /** §2.7. Also makes in-flight reads of the file uncachable, because they may return the old contents. */
  onInvalidate(master: string, { key, change }: Invalidate): void {
    this.cache.delete(key);
    if (this.#config.bug !== 'caches-overtaken-read') {
      for (const [client, file] of this.#reading) if (file === key) this.#reading.delete(client);
    }
    this.#out.send(master, { type: 'invalidated', key, change });
  }
}
