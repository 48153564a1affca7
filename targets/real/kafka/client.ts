/**
 * Log clients. Each log is a topic with one partition. Like Kafka's own clients, they ask any broker for the
 * partition's leader, starting with their own node, and use that leader until it returns an error or is unreachable.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientSetting, SystemClient } from '../../../harness/systems/server-definition.ts';
import { errorCodes, type Json } from '../../../node-contract/message.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { ownNodeFirst, tryEach } from '../connections.ts';
import { Broker, errors, type Metadata } from './broker.ts';

export const clientPort = 9092;

/** Retries give a newly created topic time to get a leader. */
const leaderTries = 10;
const leaderPauseMs = 100;
const metadataTimeoutMs = 1000;

/** Error names by code. */
type Refusals = ReadonlyMap<number, string>;

/**
 * Errors that prove a message was not written, provided that the response has no offset. With an offset, the broker
 * appended the message while it was the leader, and its successor may have it.
 *
 * @see https://github.com/apache/kafka/blob/3.9.0/core/src/main/scala/kafka/server/DelayedProduce.scala
 */
const definiteKafkaErrors: Refusals = new Map(
  (['unknownTopicOrPartition', 'notLeaderOrFollower', 'messageTooLarge', 'notEnoughReplicas'] as const).map((name) => [
    errors[name] as number,
    name,
  ]),
);

export const topicOf = (key: string): string => `log-${key}`;

class LogClient implements SystemClient {
  readonly #setting: ClientSetting;
  /** Connections by advertised address. */
  readonly #brokers = new Map<string, Promise<Broker>>();
  /** The leader's address for each topic. */
  readonly #leaders = new Map<string, string>();
  readonly #refusals: Refusals;
  #isClosed = false;

  constructor(setting: ClientSetting, refusals: Refusals) {
    this.#refusals = refusals;
    this.#setting = setting;
  }

  async invoke({ f, value }: ServiceOp): Promise<Outcome> {
    // Assignment is local to the client.
    if (f === 'assign') return { type: 'ok' };
    const [microOp] = value as readonly (readonly unknown[])[];
    if (f === 'send') return this.#send(microOp as readonly ['send', string, Json]);
    const [, , offsets] = microOp as readonly ['poll', null, Readonly<Record<string, number>>];
    return this.#poll(Object.entries(offsets));
  }

  close(): void {
    this.#isClosed = true;
    for (const opened of this.#brokers.values()) opened.then((broker) => broker.close()).catch(() => {});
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

  /**
   * Polls several logs. A partial result is `ok` if it has any messages, but an empty result requires a response from
   * every leader.
   */
  async #poll(positions: readonly (readonly [key: string, offset: number])[]): Promise<Outcome> {
    const polls = positions.map(async ([key, offset]) => [key, await this.#fetch(topicOf(key), offset)] as const);
    const results = await Promise.allSettled(polls);
    const found = results.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    const failed = results.find((each) => each.status === 'rejected');
    if (failed !== undefined && found.every(([, messages]) => messages.length === 0)) throw failed.reason;
    return { type: 'ok', value: [['poll', Object.fromEntries(found)]] };
  }

  async #fetch(topic: string, from: number): Promise<readonly Json[]> {
    const leader = await this.#leaderOf(topic);
    const { error, records } = await leader.fetch(topic, from, this.#setting.options['isolation.level']);
    // The log was truncated, so nothing exists at this offset yet.
    if (error === errors.offsetOutOfRange) return [];
    if (error === 0) return records.map(({ offset, value }): Json => [offset, JSON.parse(value.toString())]);
    this.#leaders.delete(topic);
    throw new Error(`Kafka's error ${error}`);
  }

  /** Returns a connection to the topic's leader. Creates the topic if it is missing. */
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

  /** Tries each node in turn, with a timeout so that a paused node cannot block the op. */
  #metadataOf(topic: string): Promise<Metadata> {
    return tryEach(ownNodeFirst(this.#setting), 'the cluster has no brokers', async ({ node }) => {
      const broker = await this.#brokerAt(`${node}:${clientPort}`);
      const timer = setTimeout(() => broker.close(), metadataTimeoutMs);
      return broker.metadata([topic]).finally(() => clearTimeout(timer));
    });
  }

  async #brokerAt(address: string): Promise<Broker> {
    const existing = this.#brokers.get(address);
    const broker = await existing?.catch(() => undefined);
    if (broker?.isOpen) return broker;
    // An op uses several topics concurrently, so another one may have reconnected in the meantime.
    if (this.#brokers.get(address) !== existing) return this.#brokerAt(address);
    if (this.#isClosed) throw new Error('the client is closed');
    const opened = Broker.open(this.#setting.reach(address));
    this.#brokers.set(address, opened);
    return opened;
  }
}

export const openLog = (setting: ClientSetting, refusals = definiteKafkaErrors): SystemClient =>
  new LogClient(setting, refusals);
