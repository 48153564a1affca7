/**
 * A look-aside cache in front of a store (Nishtala et al., Scaling Memcache at Facebook, 2013).
 *
 * The first node is the store, and each other node caches a share of the keys. A client can send a request to any node.
 * A read tries the cache first and fills it from the store on a miss. A write goes to the store, which then invalidates
 * the cache. Invalidations can be delayed, so reads can be stale, but by no more than the time to live (TTL).
 */

import { isClientId, type Json, type Message } from '../../../node-contract/message.ts';
import type { Boot, Description, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import { deliver, type Handlers } from '../../shared/handlers.ts';
import { errorReply, inReplyTo, type Request } from '../../shared/machines/machine.ts';
import { type Origin, OutstandingRequests } from '../../shared/outstanding-requests.ts';
import { digestOf } from '../../shared/replicated-log/state-digest.ts';
import { CacheServer } from './cache-server.ts';
import type { CacheConfig } from './config.ts';
import type { CacheBody, CacheMessage, Key, Messages, Row } from './messages.ts';
import { Store, storeLog } from './store.ts';

export interface CacheDescription extends Description {
  readonly role: 'store' | 'cache';
  /** The store's latest write. */
  readonly written: Store['last'];
  /** The cache server's latest lease, fill, and invalidation. */
  readonly granted: CacheServer['granted'];
  readonly filled: CacheServer['filled'];
  readonly invalidated: CacheServer['invalidated'];
}

export class Cache implements CacheDescription {
  readonly #id: string;
  readonly #config: CacheConfig;
  readonly #out = new Outbox<CacheBody>();
  readonly #storeId: string;
  readonly #serverIds: readonly string[];
  readonly #store: Store;
  readonly #server: CacheServer;
  readonly #outstanding: OutstandingRequests;
  #isTicking = false;

  constructor({ id, nodeIds, config }: Boot<CacheConfig>) {
    this.#id = id;
    this.#config = config;
    this.#storeId = nodeIds[0] as string;
    this.#serverIds = nodeIds.length === 1 ? nodeIds : nodeIds.slice(1);
    this.#store = new Store(config, this.#out, (key) => this.#serverOf(key));
    this.#server = new CacheServer(config, this.#out, this.#storeId);
    this.#outstanding = new OutstandingRequests(this.#out, {
      isQuery: ({ type }) => type === 'read',
      submit: (origin, request, age) => this.#submit(origin, request, age),
      unavailableAfter: config.unavailableAfterRetries,
      unavailableMessage: 'neither the cache nor the store replied',
      forgottenAfter: config.forgottenAfterRetries,
    });
  }

  // Observable state.

  get role(): 'store' | 'cache' {
    return this.primary ? 'store' : 'cache';
  }
  get primary(): boolean {
    return this.#id === this.#storeId;
  }
  readonly term = 0;
  get written(): Store['last'] {
    return this.#store.last;
  }
  get granted(): CacheServer['granted'] {
    return this.#server.granted;
  }
  get filled(): CacheServer['filled'] {
    return this.#server.filled;
  }
  get invalidated(): CacheServer['invalidated'] {
    return this.#server.invalidated;
  }

  step(event: Event<CacheBody>): readonly Effect<CacheBody>[] {
    this.#server.nowMs = event.nowMs;
    if (event.type === 'message') this.#receive(event.message);
    else if (event.type === 'start') this.#start(event);
    else this.#tick();
    if (!this.#isTicking && (this.#outstanding.size > 0 || this.#store.isWaiting)) {
      this.#isTicking = true;
      this.#out.setTimer('tick', this.#config.retryMs);
    }
    return this.#out.take();
  }

  #start({ incarnation, durable }: StartEvent): void {
    this.#server.start(incarnation);
    this.#store.restore(durable.logs.get(storeLog)?.entries ?? []);
  }

  #receive({ src, body }: Message<CacheBody>): void {
    if (isClientId(src)) this.#onRequest(src, body as Request);
    else deliver(this.#handlers, src, body);
  }

  readonly #handlers: Handlers<CacheMessage> = {
    get: (src, body) => this.#server.onGet(src, body),
    hit: (_, { origin, row }) => this.#answerRead(origin, row),
    miss: (_, body) => this.#onMiss(body),
    query: (src, body) => this.#store.onQuery(src, body),
    found: (_, body) => this.#onFound(body),
    fill: (_, body) => this.#server.onFill(body),
    store: (src, body) => this.#store.onWrite(src, body),
    stored: (_, { origin }) => this.#outstanding.answer(origin, { type: 'write_ok' }),
    invalidate: (src, body) => this.#server.onInvalidate(src, body),
    invalidated: (_, body) => this.#store.onInvalidated(body),
    renew: (src, body) => this.#store.onRenew(src, body),
    renewed: (_, body) => this.#server.onRenewed(body),
  };

  /** Returns the cache server that owns a key. */
  #serverOf(key: Key): string {
    const { length } = this.#serverIds;
    return this.#serverIds[(digestOf(key) >>> 0) % length] as string;
  }

  // Client requests.

  #onRequest(client: string, request: Request): void {
    const { msg_id: id, type, key } = request;
    if (typeof id !== 'number') return;
    const isKey = typeof key === 'string' || typeof key === 'number';
    if (type !== 'read' && type !== 'write') {
      this.#out.send(client, inReplyTo(id, errorReply('notSupported', `expected read or write, got ${type}`)));
    } else if (!isKey || (type === 'write' && request.value === undefined)) {
      const required = type === 'read' ? 'key' : 'key and value';
      this.#out.send(
        client,
        inReplyTo(id, errorReply('malformedRequest', `${type} needs ${required}; the key is a string or a number`)),
      );
    } else {
      this.#outstanding.submit({ client, id }, request);
    }
  }

  #submit(origin: Origin, request: Request, age: number): void {
    const key = request.key as Key;
    if (request.type === 'write') {
      if (this.#config.bug === 'invalidates-first') {
        this.#out.send(this.#serverOf(key), { type: 'invalidate', key, version: 0 });
      }
      this.#out.send(this.#storeId, { type: 'store', key, value: request.value as Json, origin });
    } else if (age === 0) {
      this.#out.send(this.#serverOf(key), { type: 'get', key, origin });
    } else {
      // The cache server may be down, so retries go straight to the store.
      this.#out.cover('cache-passed-over');
      this.#out.send(this.#storeId, { type: 'query', key, origin, lease: null });
    }
  }

  #onMiss({ key, origin, lease }: Messages['miss']): void {
    this.#out.send(this.#storeId, { type: 'query', key, origin, lease });
  }

  #onFound({ key, origin, lease, row }: Messages['found']): void {
    const shouldFill = lease !== null || this.#config.bug === 'fills-without-lease';
    if (shouldFill) this.#out.send(this.#serverOf(key), { type: 'fill', key, lease, row });
    this.#answerRead(origin, row);
  }

  #answerRead(origin: Origin, { version, value }: Row): void {
    this.#outstanding.answer(
      origin,
      version === 0 ? errorReply('keyDoesNotExist', 'the key was never written') : { type: 'read_ok', value },
    );
  }

  #tick(): void {
    this.#isTicking = false;
    this.#store.resendInvalidations();
    this.#outstanding.tick();
  }
}
