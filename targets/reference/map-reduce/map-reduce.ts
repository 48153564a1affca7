/**
 * MapReduce (Dean and Ghemawat 2004), with multi-stage jobs as in Spark. The first node is the master and the others
 * are workers; a single node is both. Any node accepts client requests and forwards them to the master.
 */

import { isClientId, type Message } from '../../../node-contract/message.ts';
import type { Boot, Description, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import { deliver, type Handlers } from '../../shared/handlers.ts';
import { inReplyTo, type Request } from '../../shared/machines/machine.ts';
import { classifierOf, isScalar } from '../../shared/machines/requests.ts';
import { OutstandingRequests } from '../../shared/outstanding-requests.ts';
import type { MapReduceConfig } from './config.ts';
import { functionNames } from './functions.ts';
import { logName, Master } from './master.ts';
import type { MapReduceBody, MapReduceMessage } from './messages.ts';
import { Worker } from './worker.ts';

export interface MapReduceDescription extends Description {
  readonly role: 'master' | 'worker';
  /** Master only: the most recently committed output. */
  readonly committed: Master['committed'];
  /** The number of committed outputs. */
  readonly commits: number;
}

const isListOf = (isElement: (value: unknown) => boolean) => (value: unknown) =>
  Array.isArray(value) && value.every(isElement);

const classify = classifierOf({
  submit: {
    kind: 'command',
    fields: {
      key: isScalar,
      function: (value) => functionNames.includes(value as string),
      splits: isListOf(isListOf(isScalar)),
    },
    needs: `key, splits, which is a list of lists of words, and function: ${functionNames.join(', ')}`,
  },
  result: { kind: 'query', fields: { key: isScalar }, needs: 'key' },
});

export class MapReduce implements MapReduceDescription {
  readonly #config: MapReduceConfig;
  readonly #out = new Outbox<MapReduceBody>();
  readonly #masterId: string;
  readonly #master: Master;
  readonly #worker: Worker;
  readonly #outstanding: OutstandingRequests;
  #isTicking = false;

  readonly primary: boolean;
  readonly term = 0;

  constructor({ id, nodeIds, config }: Boot<MapReduceConfig>) {
    this.#config = config;
    this.#masterId = nodeIds[0] as string;
    this.primary = id === this.#masterId;
    this.#master = new Master(config, this.#out, nodeIds.length === 1 ? nodeIds : nodeIds.slice(1));
    this.#worker = new Worker(config, this.#out);
    this.#outstanding = new OutstandingRequests(this.#out, {
      isQuery: ({ type }) => type === 'result',
      submit: (origin, request) => this.#out.send(this.#masterId, { type: 'ask', origin, request }),
      unavailableAfter: config.unavailableTicks,
      unavailableMessage: 'the master did not respond',
      forgottenAfter: config.forgottenTicks,
    });
  }

  // The description.

  get role(): 'master' | 'worker' {
    return this.primary ? 'master' : 'worker';
  }
  get unfinished(): number {
    return this.#master.unfinished;
  }
  get commits(): number {
    return this.#master.commits;
  }
  get committed(): Master['committed'] {
    return this.#master.committed;
  }

  step(event: Event<MapReduceBody>): readonly Effect<MapReduceBody>[] {
    if (event.type === 'message') this.#receive(event.message);
    else if (event.type === 'start') this.#start(event);
    else if (event.name === 'work') this.#worker.work();
    else this.#tick();
    if (!this.#isTicking && (this.#outstanding.size > 0 || this.#master.unfinished > 0)) {
      this.#isTicking = true;
      this.#out.setTimer('tick', this.#config.tickMs);
    }
    return this.#out.take();
  }

  #start({ incarnation, durable }: StartEvent): void {
    this.#master.start(incarnation, durable.logs.get(logName)?.entries ?? []);
  }

  #receive({ src, body }: Message<MapReduceBody>): void {
    if (isClientId(src)) this.#onRequest(src, body as Request);
    else deliver(this.#handlers, src, body);
  }

  readonly #handlers: Handlers<MapReduceMessage> = {
    ask: (src, body) => this.#master.onAsk(src, body),
    answer: (_, { origin, reply }) => this.#outstanding.answer(origin, reply),
    assign: (src, body) => this.#worker.onAssign(src, body),
    fetch: (src, body) => this.#worker.onFetch(src, body),
    part: (_, body) => this.#worker.onPart(body),
    gone: (_, body) => this.#worker.onGone(body),
    ended: (_, body) => this.#worker.onEnded(body),
    ping: (src) => this.#out.send(src, { type: 'pong' }),
    completed: (src, body) => {
      this.#master.markAlive(src);
      this.#master.onCompleted(src, body);
    },
    unfetched: (src, body) => {
      this.#master.markAlive(src);
      this.#master.onUnfetched(body);
    },
    running: (src) => this.#master.markAlive(src),
    pong: (src) => this.#master.markAlive(src),
  };

  // Client requests.

  #onRequest(client: string, request: Request): void {
    const { msg_id: id } = request;
    if (typeof id !== 'number') return;
    const kind = classify(request);
    if (typeof kind === 'object') this.#out.send(client, inReplyTo(id, kind));
    else this.#outstanding.submit({ client, id }, request);
  }

  #tick(): void {
    this.#isTicking = false;
    this.#master.tick();
    this.#outstanding.tick();
  }
}
