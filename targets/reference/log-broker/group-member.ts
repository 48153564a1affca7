/**
 * The consumer group member that a broker runs for its clients. It executes one transaction at a time. A transaction
 * atomically commits the offsets that it polled and publishes the messages that it sent.
 */
import type { Json } from '../../../node-contract/message.ts';
import { errorReply, inReplyTo, type Reply, type Request } from '../../shared/machines/machine.ts';
import type { BrokerContext } from './broker-context.ts';
import { partitionOf } from './clients.ts';
import type { Assignment, Command } from './coordinator.ts';
import { fetchesPerIncarnation } from './follower.ts';
import type { Messages, Record } from './messages.ts';

type Stage = 'begin' | 'poll' | 'send' | 'end';

/** A client's `process` request. */
interface Job {
  readonly client: string;
  readonly id: number;
  readonly sends: readonly (readonly [key: string, msg: Json])[];
  /** In ticks. */
  age: number;
}

/** The transaction in progress. */
interface Transaction {
  readonly name: string;
  readonly job: Job;
  stage: Stage;
  generation: number;
  offsets: { [partition: string]: number };
  readonly polled: { [key: string]: (readonly [offset: number, msg: Json])[] };
  readonly sent: number[];
  /** The unanswered requests to leaders, keyed by id. */
  readonly requests: Map<number, Messages['produce'] | Messages['process']>;
}

export class GroupMember {
  readonly #context: BrokerContext;
  readonly #waiting: Job[] = [];
  #current: Transaction | undefined;
  #count = 0;
  /**
   * A suffix of the member id. It changes after a transaction with an unknown outcome, so that the new generation
   * fences a late commit.
   */
  #memberSuffix = 0;

  constructor(context: BrokerContext) {
    this.#context = context;
  }

  onRequest(client: string, request: Request): void {
    const { msg_id: id, sends } = request;
    if (typeof id !== 'number') return;
    const isValid = Array.isArray(sends) && sends.every((send) => Array.isArray(send) && typeof send[0] === 'string');
    if (!isValid) {
      const reply = errorReply('malformedRequest', 'process needs sends, pairs of a key and a message');
      this.#context.out.send(client, inReplyTo(id, reply));
      return;
    }
    this.#waiting.push({ client, id, sends: sends as unknown as Job['sends'], age: 0 });
    if (this.#current === undefined) this.#beginNextJob();
  }

  #beginNextJob(): void {
    const job = this.#waiting.shift();
    this.#current = undefined;
    if (job === undefined) return;
    const { id, epoch, config } = this.#context;
    const member = `${id}.${epoch}.${this.#memberSuffix}`;
    const name = `${member}.${++this.#count}`;
    this.#current = {
      name,
      job,
      stage: 'begin',
      generation: 0,
      offsets: {},
      polled: {},
      sent: [],
      requests: new Map(),
    };
    const partitions = [...new Set(job.sends.map(([key]) => partitionOf(key, config.partitions)))];
    this.#sendCommand({ does: 'begin', member, transaction: name, partitions }, 0);
  }

  /** Sends a command to the coordinator. `sequence` is 0 for a transaction's first command. */
  #sendCommand(command: Command, sequence: number): void {
    const { name } = this.#current as Transaction;
    const record = { producer: `${name} coordinated`, sequence, key: '', value: command, transaction: null };
    this.#produce(this.#context.config.partitions, record);
  }

  #produce(partition: number, record: Omit<Record, 'epoch'>): void {
    this.#sendRequest({ type: 'produce', client: '', id: this.#nextId(), partition, record });
  }

  /** Returns an id that is unique across incarnations, because replies to an earlier one may arrive late. */
  #nextId(): number {
    return this.#context.epoch * fetchesPerIncarnation + ++this.#count;
  }

  #sendRequest(request: Messages['produce'] | Messages['process']): void {
    this.#current?.requests.set(request.id, request);
    this.#submit(request);
  }

  #submit(request: Messages['produce'] | Messages['process']): void {
    const { leader } = this.#context.metadata.partition(request.partition);
    if (leader !== null) this.#context.out.send(leader, request);
  }

  /** Resends all outstanding requests, after a possible leader change. */
  submitAll(): void {
    for (const request of this.#current?.requests.values() ?? []) this.#submit(request);
  }

  onProduceReply({ id, offset, result }: Messages['produce-reply']): void {
    const current = this.#current;
    if (!current?.requests.delete(id)) return;
    if (current.stage === 'begin') this.#poll(current, result as Assignment);
    else if (current.stage === 'send') {
      current.sent.push(offset);
      this.#send(current);
    } else this.#answer(current, result === true);
  }

  #poll(current: Transaction, { generation, offsets }: Assignment): void {
    current.stage = 'poll';
    current.generation = generation;
    for (const partition in offsets) {
      const offset = offsets[partition] as number;
      this.#sendRequest({ type: 'process', id: this.#nextId(), partition: Number(partition), offset });
    }
    if (current.requests.size === 0) this.#send(current);
  }

  onProcessReply({ id, partition, records, next }: Messages['process-reply']): void {
    const current = this.#current;
    if (!current?.requests.delete(id)) return;
    current.offsets[partition] = next;
    for (const [offset, key, msg] of records) {
      current.polled[key] ??= [];
      current.polled[key].push([offset, msg]);
    }
    if (current.requests.size === 0) this.#send(current);
  }

  /** Sends the next message, or commits. Sends are sequential, because a partition must receive them in order. */
  #send(current: Transaction): void {
    const { job, sent, name, generation, offsets } = current;
    const next = job.sends[sent.length];
    if (next === undefined) {
      current.stage = 'end';
      this.#sendCommand({ does: 'end', transaction: name, commits: true, generation, offsets }, 1);
      return;
    }
    current.stage = 'send';
    const [key, value] = next;
    const partitionAt = (at: number): number =>
      partitionOf(job.sends[at]?.[0] as string, this.#context.config.partitions);
    const partition = partitionAt(sent.length);
    const sequence = sent.filter((_, at) => partitionAt(at) === partition).length;
    this.#produce(partition, { producer: name, sequence, key, value, transaction: 'open' });
  }

  #answer({ job, polled, sent }: Transaction, isCommitted: boolean): void {
    if (!isCommitted) this.#context.out.cover('transaction-aborted');
    this.#reply(
      job,
      isCommitted
        ? { type: 'process_ok', polled, offsets: sent }
        : errorReply('abort', 'the group has other members now, or the transaction took too long'),
    );
    this.#beginNextJob();
  }

  #reply({ client, id }: Job, reply: Reply): void {
    this.#context.out.send(client, inReplyTo(id, reply));
  }

  onTick(): void {
    const { unavailableTicks, forgottenTicks, retryTicks } = this.#context.config;
    for (const job of this.#waiting) job.age++;
    while ((this.#waiting[0]?.age ?? 0) >= unavailableTicks) {
      const job = this.#waiting.shift() as Job;
      this.#reply(job, errorReply('temporarilyUnavailable', 'the transaction before it has not ended'));
    }
    const current = this.#current;
    if (current === undefined) return;
    const age = ++current.job.age;
    if (current.stage !== 'end' && age >= 2 * unavailableTicks) {
      // Only this member can commit the transaction, so the coordinator will eventually abort it.
      this.#answer(current, false);
    } else if (age >= forgottenTicks) {
      this.#memberSuffix++;
      this.#beginNextJob();
    } else if (age % retryTicks === 0) this.submitAll();
  }
}
