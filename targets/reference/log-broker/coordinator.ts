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

export type Coordinator = ReturnType<typeof createCoordinator>;

export function createCoordinator(context: BrokerContext, replica: Replica, leader: PartitionLeader) {
  /** The result of each command, indexed by offset. */
  const results: Json[] = [];
  /** Incremented on each membership change, which reassigns the partitions. */
  let groupGeneration = 0;
  /** The tick of each member's last transaction. */
  const memberTicks = new Map<string, number>();
  const groupOffsets = new Map<number, number>();
  const transactions = new Map<string, Transaction>();
  return { resultAt, onMarked, onTick };

  /** Applies commands up to `offset`, which must be committed, and returns that command's result. */
  function resultAt(offset: number): Json {
    while (results.length <= offset) {
      const command = replica.at(results.length)?.value as unknown as Command;
      results.push(apply(command));
    }
    return results[offset] as Json;
  }

  function apply(command: Command): Json {
    switch (command.does) {
      case 'begin': {
        const { member, transaction, partitions } = command;
        if (!memberTicks.has(member)) groupGeneration++;
        memberTicks.set(member, context.tick);
        const open = { partitions: new Set(partitions), commits: null, sinceTick: context.tick };
        transactions.set(transaction, open);
        return assignmentOf(member);
      }
      case 'end':
        return end(command);
      case 'leave':
        if (memberTicks.delete(command.member)) groupGeneration++;
        return null;
      case 'forget':
        transactions.delete(command.transaction);
        return null;
    }
  }

  function assignmentOf(member: string): Assignment {
    const members = [...memberTicks.keys()];
    const assigned = Array.from({ length: context.config.partitions }, (_, partition) => partition).filter(
      (partition) => members[partition % members.length] === member,
    );
    return {
      generation: groupGeneration,
      offsets: Object.fromEntries(assigned.map((partition) => [partition, groupOffsets.get(partition) ?? 0])),
    };
  }

  /**
   * Returns whether the transaction commits. A stale generation aborts it, because its partitions may have been
   * reassigned.
   */
  function end({ transaction: name, commits, generation, offsets }: Extract<Command, { does: 'end' }>): boolean {
    const transaction = transactions.get(name);
    if (transaction === undefined) return false;
    if (transaction.commits !== null) return transaction.commits;
    const isCurrent = generation === groupGeneration || context.config.bug === 'ignores-generation';
    transaction.commits = commits && isCurrent;
    if (transaction.commits || context.config.bug === 'keeps-aborted-offsets') {
      for (const partition in offsets) groupOffsets.set(Number(partition), offsets[partition] as number);
    }
    return transaction.commits;
  }

  /** Records that a partition has committed a transaction's marker. */
  function onMarked(name: string, partition: number): void {
    transactions.get(name)?.partitions.delete(partition);
  }

  /** Aborts timed-out transactions, removes idle members, and sends transaction markers. */
  function onTick(): void {
    const { config, tick } = context;
    if (replica.highWatermark > 0) resultAt(replica.highWatermark - 1);
    for (const [transaction, { commits, partitions, sinceTick }] of transactions) {
      if (commits !== null) {
        if (partitions.size === 0) decide({ does: 'forget', transaction });
        else sendMarkers(transaction, commits, partitions);
      } else if (tick - sinceTick > config.transactionTicks) {
        context.out.cover('transaction-timed-out');
        decide({ does: 'end', transaction, commits: false, generation: 0, offsets: {} });
      }
    }
    for (const [member, lastTick] of memberTicks)
      if (tick - lastTick > config.transactionTicks) decide({ does: 'leave', member });
  }

  function sendMarkers(transaction: string, commits: boolean, partitions: ReadonlySet<number>): void {
    for (const partition of partitions) {
      const { leader } = context.metadata.partition(partition);
      if (leader !== null) context.out.send(leader, { type: 'mark', partition, transaction, commits });
    }
  }

  /** Appends a decision at most once, even if it is repeated or made by several leaders. */
  function decide(command: Exclude<Command, { does: 'begin' }>): void {
    const subject = command.does === 'leave' ? `${command.member} ${groupGeneration}` : command.transaction;
    const producer = `${command.does} ${subject}`;
    if (leader.hasProducer(producer)) return;
    leader.onProduce(context.id, {
      type: 'produce',
      client: 'coordinator',
      id: 0,
      partition: replica.partition,
      record: { producer, sequence: 0, key: '', value: command, transaction: null },
    });
  }
}
