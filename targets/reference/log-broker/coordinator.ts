/**
 * The group and transaction coordinator. It leads a partition that stores each decision as a record, like the internal
 * topics of Kafka's coordinators. Its state is derived from the committed records, so the next leader can rebuild it.
 *
 * A transaction ends when its decision is committed. The same record commits the group's offsets. The partitions that
 * the transaction wrote to are notified afterwards (KIP-98).
 */
import type { Json } from '../../../node-contract/message.ts';
import type { BrokerContext } from './broker-context.ts';
import type { PartitionLeader } from './partition-leader.ts';
import type { Replica } from './replica.ts';

export type Command =
  /** Adds the member to the group if necessary, and begins a transaction that may write to `partitions`. */
  | {
      readonly does: 'begin';
      readonly member: string;
      readonly transaction: string;
      readonly partitions: readonly number[];
    }
  /** Ends a transaction. `offsets` are the member's new positions in its partitions. */
  | {
      readonly does: 'end';
      readonly transaction: string;
      readonly commits: boolean;
      readonly generation: number;
      readonly offsets: Offsets;
    }
  | { readonly does: 'leave'; readonly member: string }
  /** Drops a transaction once all of its partitions have the marker. */
  | { readonly does: 'forget'; readonly transaction: string };

/** The next offset to consume in each partition. */
export type Offsets = { readonly [partition: string]: number };

/** The result of `begin`: the member's partitions, and its position in each. */
export type Assignment = { readonly generation: number; readonly offsets: Offsets };

interface Transaction {
  /** The partitions that have not confirmed the marker yet. */
  readonly partitions: Set<number>;
  /** Null while the transaction is open. */
  commits: boolean | null;
  readonly sinceTick: number;
}

export class Coordinator {
  readonly #context: BrokerContext;
  readonly #replica: Replica;
  readonly #leader: PartitionLeader;
  /** The result of each command, indexed by offset. */
  readonly #results: Json[] = [];
  /** Incremented on each membership change, which reassigns the partitions. */
  #generation = 0;
  /** The tick of each member's last transaction. */
  readonly #members = new Map<string, number>();
  readonly #offsets = new Map<number, number>();
  readonly #transactions = new Map<string, Transaction>();

  constructor(context: BrokerContext, replica: Replica, leader: PartitionLeader) {
    this.#context = context;
    this.#replica = replica;
    this.#leader = leader;
  }

  /** Applies commands up to `offset`, which must be committed, and returns that command's result. */
  resultAt(offset: number): Json {
    while (this.#results.length <= offset) {
      const command = this.#replica.at(this.#results.length)?.value as unknown as Command;
      this.#results.push(this.#apply(command));
    }
    return this.#results[offset] as Json;
  }

  #apply(command: Command): Json {
    switch (command.does) {
      case 'begin': {
        const { member, transaction, partitions } = command;
        if (!this.#members.has(member)) this.#generation++;
        this.#members.set(member, this.#context.tick);
        const open = { partitions: new Set(partitions), commits: null, sinceTick: this.#context.tick };
        this.#transactions.set(transaction, open);
        return this.#assignmentOf(member);
      }
      case 'end':
        return this.#end(command);
      case 'leave':
        if (this.#members.delete(command.member)) this.#generation++;
        return null;
      case 'forget':
        this.#transactions.delete(command.transaction);
        return null;
    }
  }

  #assignmentOf(member: string): Assignment {
    const members = [...this.#members.keys()];
    const assigned = Array.from({ length: this.#context.config.partitions }, (_, partition) => partition).filter(
      (partition) => members[partition % members.length] === member,
    );
    return {
      generation: this.#generation,
      offsets: Object.fromEntries(assigned.map((partition) => [partition, this.#offsets.get(partition) ?? 0])),
    };
  }

  /**
   * Returns whether the transaction commits. A stale generation aborts it, because its partitions may have been
   * reassigned.
   */
  #end({ transaction: name, commits, generation, offsets }: Extract<Command, { does: 'end' }>): boolean {
    const transaction = this.#transactions.get(name);
    if (transaction === undefined) return false;
    if (transaction.commits !== null) return transaction.commits;
    const isCurrent = generation === this.#generation || this.#context.config.bug === 'ignores-generation';
    transaction.commits = commits && isCurrent;
    if (transaction.commits || this.#context.config.bug === 'keeps-aborted-offsets') {
      for (const partition in offsets) this.#offsets.set(Number(partition), offsets[partition] as number);
    }
    return transaction.commits;
  }

  /** Records that a partition has committed a transaction's marker. */
  onMarked(name: string, partition: number): void {
    this.#transactions.get(name)?.partitions.delete(partition);
  }

  /** Aborts timed-out transactions, removes idle members, and sends transaction markers. */
  onTick(): void {
    const { config, tick } = this.#context;
    if (this.#replica.highWatermark > 0) this.resultAt(this.#replica.highWatermark - 1);
    for (const [transaction, { commits, partitions, sinceTick }] of this.#transactions) {
      if (commits !== null) {
        if (partitions.size === 0) this.#decide({ does: 'forget', transaction });
        else this.#sendMarkers(transaction, commits, partitions);
      } else if (tick - sinceTick > config.transactionTicks) {
        this.#context.out.cover('transaction-timed-out');
        this.#decide({ does: 'end', transaction, commits: false, generation: 0, offsets: {} });
      }
    }
    for (const [member, lastTick] of this.#members)
      if (tick - lastTick > config.transactionTicks) this.#decide({ does: 'leave', member });
  }

  #sendMarkers(transaction: string, commits: boolean, partitions: ReadonlySet<number>): void {
    for (const partition of partitions) {
      const { leader } = this.#context.metadata.partition(partition);
      if (leader !== null) this.#context.out.send(leader, { type: 'mark', partition, transaction, commits });
    }
  }

  /** Appends a decision at most once, even if it is repeated or made by several leaders. */
  #decide(command: Exclude<Command, { does: 'begin' }>): void {
    const subject = command.does === 'leave' ? `${command.member} ${this.#generation}` : command.transaction;
    const producer = `${command.does} ${subject}`;
    if (this.#leader.hasProducer(producer)) return;
    this.#leader.onProduce(this.#context.id, {
      type: 'produce',
      client: 'coordinator',
      id: 0,
      partition: this.#replica.partition,
      record: { producer, sequence: 0, key: '', value: command, transaction: null },
    });
  }
}
