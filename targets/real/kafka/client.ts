/**
 * Clients of logs: a topic of one partition each. As Kafka's own clients they ask some broker who leads a partition, their
 * own node first, and stay with that leader until it refuses them or cannot be reached.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientSetting, SystemClient } from '../../../harness/systems/container-system.ts';
import { errorCodes, type Json } from '../../../protocol/message.ts';
import type { Outcome, ServiceOp } from '../../../protocol/service.ts';
import { Broker, errors, type Metadata } from './broker.ts';

export const clientPort = 9092;

/** A topic that has just been created gets its leader soon. */
const leaderTries = 10;
const leaderPauseMs = 100;
const metadataTimeoutMs = 1000;

/** Names of errors, by number. */
type Refusals = ReadonlyMap<number, string>;

/**
 * A leader that refuses with one of these has not written the message, if it names no offset either: else it was the leader
 * when it wrote it, and nobody knows whether its successor has it.
 *
 * @see https://github.com/apache/kafka/blob/3.9.0/core/src/main/scala/kafka/server/DelayedProduce.scala
 */
const refusalsOfKafka: Refusals = new Map(
  (['unknownTopicOrPartition', 'notLeaderOrFollower', 'messageTooLarge', 'notEnoughReplicas'] as const).map((name) => [
    errors[name] as number,
    name,
  ]),
);

export const topicOf = (key: string): string => `log-${key}`;

class LogClient implements SystemClient {
  readonly #setting: ClientSetting;
  /** By address, as brokers name each other. */
  readonly #brokers = new Map<string, Promise<Broker>>();
  /** By topic, the address of its leader. */
  readonly #leaders = new Map<string, string>();
  readonly #refusals: Refusals;
  #isClosed = false;

  constructor(setting: ClientSetting, refusals: Refusals) {
    this.#refusals = refusals;
    this.#setting = setting;
  }

  async invoke({ f, value }: ServiceOp): Promise<Outcome> {
    // What only the client itself knows.
    if (f === 'assign') return { type: 'ok' };
    const [microOp] = value as readonly (readonly unknown[])[];
    if (f === 'send') return this.#send(microOp as readonly ['send', string, Json]);
    const [, , offsets] = microOp as readonly ['poll', null, Readonly<Record<string, number>>];
    return this.#poll(Object.entries(offsets));
  }

  close(): void {
    this.#isClosed = true;
    for (const opened of this.#brokers.values())
      opened.then(
        (broker) => broker.close(),
        () => {},
      );
  }

  async #send([, key, message]: readonly ['send', string, Json]): Promise<Outcome> {
    const topic = topicOf(key);
    let leader: Broker;
    try {
      leader = await this.#leaderOf(topic);
    } catch (error) {
      return { type: 'fail', error: (error as Error).message };
    }
    const acks = this.#setting.options.acks === 'all' ? -1 : 1;
    const { error, offset } = await leader.produce(topic, Buffer.from(JSON.stringify(message)), acks);
    if (error === 0) return { type: 'ok', value: [['send', key, [offset, message]]] };
    this.#leaders.delete(topic);
    const refusal = offset === -1 ? this.#refusals.get(error) : undefined;
    return refusal === undefined ? { type: 'info', error: `Kafka's error ${error}` } : { type: 'fail', error: refusal };
  }

  /** What can be had of some logs is an answer. That there is nothing takes all their leaders. */
  async #poll(positions: readonly (readonly [key: string, offset: number])[]): Promise<Outcome> {
    const polls = positions.map(async ([key, offset]) => [key, await this.#fetch(topicOf(key), offset)] as const);
    const ended = await Promise.allSettled(polls);
    const found = ended.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    const failed = ended.find((each) => each.status === 'rejected');
    if (failed !== undefined && found.every(([, messages]) => messages.length === 0)) throw failed.reason;
    return { type: 'ok', value: [['poll', Object.fromEntries(found)]] };
  }

  async #fetch(topic: string, from: number): Promise<readonly Json[]> {
    const leader = await this.#leaderOf(topic);
    const { error, records } = await leader.fetch(topic, from, this.#setting.options['isolation.level']);
    // The log has become shorter: at that place there is nothing yet.
    if (error === errors.offsetOutOfRange) return [];
    if (error === 0) return records.map(({ offset, value }): Json => [offset, JSON.parse(value.toString())]);
    this.#leaders.delete(topic);
    throw new Error(`Kafka's error ${error}`);
  }

  /** Creates the topic where it is missing. */
  async #leaderOf(topic: string): Promise<Broker> {
    const known = this.#leaders.get(topic);
    if (known !== undefined) {
      try {
        return await this.#brokerAt(known);
      } catch {
        this.#leaders.delete(topic);
      }
    }
    for (let tries = 1; ; tries++) {
      const { brokers, partitions } = await this.#metadataOf(topic);
      const address = brokers.get(partitions[0]?.leader ?? -1);
      if (address !== undefined) {
        const leader = await this.#brokerAt(address);
        this.#leaders.set(topic, address);
        return leader;
      }
      if (tries === leaderTries) throw new Error(errorCodes.temporarilyUnavailable.name);
      await sleep(leaderPauseMs);
    }
  }

  /** Asks one node after the other: none that is paused may hold up an op. */
  async #metadataOf(topic: string): Promise<Metadata> {
    const { endpoint, endpoints } = this.#setting;
    const others = endpoints.filter(({ node }) => node !== endpoint.node);
    let reason: unknown;
    for (const { node } of [endpoint, ...others]) {
      try {
        const broker = await this.#brokerAt(`${node}:${clientPort}`);
        const timer = setTimeout(() => broker.close(), metadataTimeoutMs);
        return await broker.metadata([topic]).finally(() => clearTimeout(timer));
      } catch (error) {
        reason = error;
      }
    }
    throw reason;
  }

  async #brokerAt(address: string): Promise<Broker> {
    const there = this.#brokers.get(address);
    const broker = await there?.catch(() => undefined);
    if (broker?.isOpen) return broker;
    // An op has to do with several topics at once, and one of them may have opened another meanwhile.
    if (this.#brokers.get(address) !== there) return this.#brokerAt(address);
    if (this.#isClosed) throw new Error('nobody waits any more');
    const opened = Broker.open(this.#setting.reach(address));
    this.#brokers.set(address, opened);
    return opened;
  }
}

export const openLog = (setting: ClientSetting, refusals = refusalsOfKafka): SystemClient =>
  new LogClient(setting, refusals);
