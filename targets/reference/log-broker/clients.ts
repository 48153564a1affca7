/**
 * The producers and consumers that a broker runs for its clients, in place of Kafka's client library. A producer has
 * one record in flight and retries until it gets a reply. The leader deduplicates by sequence number (KIP-98).
 */

import type { Body } from '../../../node-contract/message.ts';
import { logMachine } from '../../shared/machines/log.ts';
import { errorReply, inReplyTo, type Reply, type Request } from '../../shared/machines/machine.ts';
import { getOrInsert } from '../../shared/maps.ts';
import type { BrokerContext } from './broker-context.ts';
import type { Messages, Polled } from './messages.ts';

interface Producer {
  readonly name: string;
  /** The next sequence number for each partition. */
  readonly sequences: Map<number, number>;
}

/** A client request that has no reply yet. */
interface Outstanding {
  readonly id: number;
  /** The unanswered request to each partition. */
  readonly requests: Map<number, Messages['produce'] | Messages['consume']>;
  readonly isSend: boolean;
  msgs: Polled;
  /** In ticks. */
  age: number;
  /** Whether the request has been sent to a leader. */
  isSubmitted: boolean;
}

export class BrokerClients {
  readonly #context: BrokerContext;
  readonly #producers = new Map<string, Producer>();
  #producerCount = 0;
  readonly #outstanding = new Map<string, Outstanding>();

  constructor(context: BrokerContext) {
    this.#context = context;
  }

  onRequest(client: string, request: Request): void {
    const id = request.msg_id;
    if (typeof id !== 'number') return;
    const kind = logMachine.classify(request as Body);
    if (typeof kind === 'object') {
      this.#context.out.send(client, inReplyTo(id, kind));
      return;
    }
    // The abandoned send may still take effect, so switch to a new producer instead of reusing its sequence number.
    if (this.#outstanding.get(client)?.isSend) this.#producers.delete(client);
    const isSend = kind === 'command';
    const requests = isSend ? this.#produce(client, id, request) : this.#consume(client, id, request);
    const outstanding = { id, requests, isSend, msgs: {}, age: 0, isSubmitted: false };
    this.#outstanding.set(client, outstanding);
    if (requests.size === 0) this.#answer(client, outstanding, { type: 'poll_ok', msgs: {} });
    else this.#submit(outstanding);
  }

  #produce(client: string, id: number, { key, msg }: Request): Outstanding['requests'] {
    const { id: broker, epoch, config } = this.#context;
    const producer = getOrInsert(this.#producers, client, () => ({
      name: `${broker}.${epoch}.${++this.#producerCount}`,
      sequences: new Map(),
    }));
    const partition = partitionOf(key as string, config.partitions);
    const sequence = producer.sequences.get(partition) ?? 0;
    const record = {
      producer: producer.name,
      sequence,
      key: key as string,
      value: msg ?? null,
      transaction: null,
    } as const;
    return new Map([[partition, { type: 'produce', client, id, partition, record }]]);
  }

  #consume(client: string, id: number, request: Request): Outstanding['requests'] {
    const requests = new Map<number, Messages['consume']>();
    for (const [key, offset] of Object.entries(request.offsets as Messages['consume']['offsets'])) {
      const partition = partitionOf(key, this.#context.config.partitions);
      const offsets = { ...requests.get(partition)?.offsets, [key]: offset };
      requests.set(partition, { type: 'consume', client, id, partition, offsets });
    }
    return requests;
  }

  #submit(outstanding: Outstanding): void {
    for (const [partition, request] of outstanding.requests) {
      const leader = this.#context.metadata.partition(partition).leader;
      if (leader === null) continue;
      outstanding.isSubmitted = true;
      this.#context.out.send(leader, request);
    }
  }

  /** Resends all outstanding requests, after a possible leader change. */
  submitAll(): void {
    for (const outstanding of this.#outstanding.values()) this.#submit(outstanding);
  }

  onProduceReply({ client, id, offset }: Messages['produce-reply']): void {
    const outstanding = this.#outstanding.get(client);
    if (outstanding?.id !== id) return;
    for (const { partition, record } of outstanding.requests.values() as Iterable<Messages['produce']>)
      this.#producers.get(client)?.sequences.set(partition, record.sequence + 1);
    this.#answer(client, outstanding, { type: 'send_ok', offset });
  }

  onConsumeReply({ client, id, partition, msgs }: Messages['consume-reply']): void {
    const outstanding = this.#outstanding.get(client);
    if (outstanding?.id !== id || !outstanding.requests.delete(partition)) return;
    outstanding.msgs = { ...outstanding.msgs, ...msgs };
    if (outstanding.requests.size === 0) this.#answerPoll(client, outstanding);
  }

  #answerPoll(client: string, outstanding: Outstanding): void {
    this.#answer(client, outstanding, { type: 'poll_ok', msgs: outstanding.msgs });
  }

  #answer(client: string, { id }: Outstanding, reply: Reply): void {
    this.#outstanding.delete(client);
    this.#context.out.send(client, inReplyTo(id, reply));
  }

  onTick(): void {
    for (const [client, outstanding] of this.#outstanding) this.#checkTimeout(client, outstanding);
  }

  #checkTimeout(client: string, outstanding: Outstanding): void {
    const { unavailableTicks, forgottenTicks, retryTicks } = this.#context.config;
    const { isSend, isSubmitted, msgs } = outstanding;
    const age = ++outstanding.age;
    // A definite failure is safe only for a poll, or for a send that was never submitted to a leader.
    if (age >= unavailableTicks && !(isSend && isSubmitted)) {
      this.#context.out.cover('unavailable');
      // A poll can succeed with the results of only some partitions.
      if (Object.keys(msgs).length > 0) this.#answerPoll(client, outstanding);
      else this.#answer(client, outstanding, errorReply('temporarilyUnavailable', 'a partition has no leader'));
    } else if (age >= forgottenTicks) {
      this.#outstanding.delete(client);
      this.#producers.delete(client);
    } else if (age % retryTicks === 0) {
      this.#context.out.cover('request-retried');
      this.#submit(outstanding);
    }
  }
}

/** Assigns a key to a partition by its hash, as Kafka's partitioner does. */
export function partitionOf(key: string, partitions: number): number {
  let digest = 0;
  for (let i = 0; i < key.length; i++) digest = (Math.imul(digest, 31) + key.charCodeAt(i)) | 0;
  return (digest >>> 0) % partitions;
}
