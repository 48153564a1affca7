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

export type GroupMember = ReturnType<typeof createGroupMember>;

export function createGroupMember(context: BrokerContext) {
  const waiting: Job[] = [];
  let active: Transaction | undefined;
  let count = 0;
  /**
   * A suffix of the member id. It changes after a transaction with an unknown outcome, so that the new generation
   * fences a late commit.
   */
  let memberSuffix = 0;
  return { onRequest, submitAll, onProduceReply, onProcessReply, onTick };

  function onRequest(client: string, request: Request): void {
    const { msg_id: id, sends } = request;
    if (typeof id !== 'number') return;
    const isValid = Array.isArray(sends) && sends.every((send) => Array.isArray(send) && typeof send[0] === 'string');
    if (!isValid) {
      const reply = errorReply('malformedRequest', 'process needs sends, pairs of a key and a message');
      context.out.send(client, inReplyTo(id, reply));
      return;
    }
    waiting.push({ client, id, sends: sends as unknown as Job['sends'], age: 0 });
    if (active === undefined) beginNextJob();
  }

  function beginNextJob(): void {
    const job = waiting.shift();
    active = undefined;
    if (job === undefined) return;
    const { id, epoch, config } = context;
    const member = `${id}.${epoch}.${memberSuffix}`;
    const name = `${member}.${++count}`;
    active = {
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
    sendCommand({ does: 'begin', member, transaction: name, partitions }, 0);
  }

  /** Sends a command to the coordinator. `sequence` is 0 for a transaction's first command. */
  function sendCommand(command: Command, sequence: number): void {
    const { name } = active as Transaction;
    const record = { producer: `${name} coordinated`, sequence, key: '', value: command, transaction: null };
    produce(context.config.partitions, record);
  }

  function produce(partition: number, record: Omit<Record, 'epoch'>): void {
    sendRequest({ type: 'produce', client: '', id: nextId(), partition, record });
  }

  /** Returns an id that is unique across incarnations, because replies to an earlier one may arrive late. */
  function nextId(): number {
    return context.epoch * fetchesPerIncarnation + ++count;
  }

  function sendRequest(request: Messages['produce'] | Messages['process']): void {
    active?.requests.set(request.id, request);
    submit(request);
  }

  function submit(request: Messages['produce'] | Messages['process']): void {
    const { leader } = context.metadata.partition(request.partition);
    if (leader !== null) context.out.send(leader, request);
  }

  /** Resends all outstanding requests, after a possible leader change. */
  function submitAll(): void {
    for (const request of active?.requests.values() ?? []) submit(request);
  }

  function onProduceReply({ id, offset, result }: Messages['produce-reply']): void {
    const current = active;
    if (!current?.requests.delete(id)) return;
    if (current.stage === 'begin') poll(current, result as Assignment);
    else if (current.stage === 'send') {
      current.sent.push(offset);
      send(current);
    } else answer(current, result === true);
  }

  function poll(current: Transaction, { generation, offsets }: Assignment): void {
    current.stage = 'poll';
    current.generation = generation;
    for (const partition in offsets) {
      const offset = offsets[partition] as number;
      sendRequest({ type: 'process', id: nextId(), partition: Number(partition), offset });
    }
    if (current.requests.size === 0) send(current);
  }

  function onProcessReply({ id, partition, records, next }: Messages['process-reply']): void {
    const current = active;
    if (!current?.requests.delete(id)) return;
    current.offsets[partition] = next;
    for (const [offset, key, msg] of records) {
      current.polled[key] ??= [];
      current.polled[key].push([offset, msg]);
    }
    if (current.requests.size === 0) send(current);
  }

  /** Sends the next message, or commits. Sends are sequential, because a partition must receive them in order. */
  function send(current: Transaction): void {
    const { job, sent, name, generation, offsets } = current;
    const next = job.sends[sent.length];
    if (next === undefined) {
      current.stage = 'end';
      sendCommand({ does: 'end', transaction: name, commits: true, generation, offsets }, 1);
      return;
    }
    current.stage = 'send';
    const [key, value] = next;
    const partitionAt = (at: number): number => partitionOf(job.sends[at]?.[0] as string, context.config.partitions);
    const partition = partitionAt(sent.length);
    const sequence = sent.filter((_, at) => partitionAt(at) === partition).length;
    produce(partition, { producer: name, sequence, key, value, transaction: 'open' });
  }

  function answer({ job, polled, sent }: Transaction, isCommitted: boolean): void {
    if (!isCommitted) context.out.cover('transaction-aborted');
    reply(
      job,
      isCommitted
        ? { type: 'process_ok', polled, offsets: sent }
        : errorReply('abort', 'the group has other members now, or the transaction took too long'),
    );
    beginNextJob();
  }

  function reply({ client, id }: Job, reply: Reply): void {
    context.out.send(client, inReplyTo(id, reply));
  }

  function onTick(): void {
    const { unavailableTicks, forgottenTicks, retryTicks } = context.config;
    for (const job of waiting) job.age++;
    while ((waiting[0]?.age ?? 0) >= unavailableTicks) {
      const job = waiting.shift() as Job;
      reply(job, errorReply('temporarilyUnavailable', 'the transaction before it has not ended'));
    }
    const current = active;
    if (current === undefined) return;
    const age = ++current.job.age;
    if (current.stage !== 'end' && age >= 2 * unavailableTicks) {
      // Only this member can commit the transaction, so the coordinator will eventually abort it.
      answer(current, false);
    } else if (age >= forgottenTicks) {
      memberSuffix++;
      beginNextJob();
    } else if (age % retryTicks === 0) submitAll();
  }
}
