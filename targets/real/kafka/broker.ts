/**
 * Kafka's protocol, as far as the clients here need it, in versions that brokers from 0.11 to 4 speak. Libraries send
 * what failed again, and only consumers in groups poll with them: a test needs to know how each single request ended.
 *
 * @see https://kafka.apache.org/protocol.html
 */
import type { Reachable } from '../../../harness/systems/reach.ts';
import { int, long, type Reader, short, sized } from '../framed/big-endian.ts';
import { FramedConnection } from '../framed/connection.ts';
import { batchOf, type KafkaRecord, recordsIn } from './records.ts';

/** Each with the version that is spoken. */
const requests = {
  produce: [0, 7],
  fetch: [1, 4],
  metadata: [3, 4],
  offsetCommit: [8, 2],
  offsetFetch: [9, 1],
  findCoordinator: [10, 1],
} as const;

export const errors = {
  offsetOutOfRange: 1,
  unknownTopicOrPartition: 3,
  notLeaderOrFollower: 6,
  messageTooLarge: 10,
  notEnoughReplicas: 19,
} as const;

/** How long a leader waits for its followers. Longer than clients do. */
const acknowledgedWithinMs = 30_000;
const bytesMax = 1_000_000;
const onlyPartition = 0;

export interface Partition {
  readonly topic: string;
  /** Of the brokers' ids; -1 where there is none. */
  readonly leader: number;
  readonly replicas: readonly number[];
  /** Those of them that have all that was committed. */
  readonly inSync: readonly number[];
}

export interface Metadata {
  /** By id, `host:port` as brokers name each other. */
  readonly brokers: ReadonlyMap<number, string>;
  readonly partitions: readonly Partition[];
}

export interface Produced {
  /** 0 where all went well. */
  readonly error: number;
  /** -1 where the leader has not written the message into its log. */
  readonly offset: number;
}

export interface Fetched {
  readonly error: number;
  readonly records: readonly KafkaRecord[];
  /** At read_committed nothing behind its first message can be had. */
  readonly hasOpenTransaction: boolean;
}

const string = (text: string): Buffer => Buffer.concat([short(Buffer.byteLength(text)), Buffer.from(text)]);
const readString = (reader: Reader): string => reader.take(Math.max(0, reader.short())).toString();
const list = (...items: readonly Buffer[]): Buffer => Buffer.concat([int(items.length), ...items]);
const nothing = short(-1);

/** A connection to one broker. Where it ends before the answer, a request is rejected, and may have been carried out. */
export class Broker {
  readonly #connection: FramedConnection;
  #requests = 0;

  /** Rejects where nobody answers: nothing has been sent then. */
  static async open(place: Reachable): Promise<Broker> {
    return new Broker(await FramedConnection.open(place));
  }

  private constructor(connection: FramedConnection) {
    this.#connection = connection;
  }

  get isOpen(): boolean {
    return this.#connection.isOpen;
  }

  close(): void {
    this.#connection.close();
  }

  /** Of these topics, which are created where they are missing, or of all. */
  async metadata(topics?: readonly string[]): Promise<Metadata> {
    const asked = topics === undefined ? int(-1) : list(...topics.map(string));
    const answer = await this.#ask('metadata', asked, Buffer.from([1]));
    answer.int();
    const brokers = answer.list(() => {
      const id = answer.int();
      const address = `${readString(answer)}:${answer.int()}`;
      readString(answer);
      return [id, address] as const;
    });
    readString(answer);
    answer.int();
    const partitions = answer.list(() => {
      answer.short();
      const topic = readString(answer);
      answer.byte();
      return answer.list(() => {
        answer.take(2 + 4);
        const ids = (): readonly number[] => answer.list(() => answer.int());
        return { topic, leader: answer.int(), replicas: ids(), inSync: ids() };
      });
    });
    return { brokers: new Map(brokers), partitions: partitions.flat() };
  }

  /** @param acks how many replicas must have it: 1, or -1 for all that are in sync */
  async produce(topic: string, value: Buffer, acks: 1 | -1): Promise<Produced> {
    const ofPartition = Buffer.concat([int(onlyPartition), sized(batchOf(value))]);
    const ofTopic = Buffer.concat([string(topic), list(ofPartition)]);
    const answer = await this.#ask('produce', nothing, short(acks), int(acknowledgedWithinMs), list(ofTopic));
    skipToPartition(answer);
    return { error: answer.short(), offset: Number(answer.long()) };
  }

  /** What is replicated, from an offset on: as much as fits. */
  async fetch(topic: string, offset: number, isolation = 'read_committed'): Promise<Fetched> {
    const ofPartition = Buffer.concat([int(onlyPartition), long(BigInt(offset)), int(bytesMax)]);
    const ofTopic = Buffer.concat([string(topic), list(ofPartition)]);
    const level = Buffer.from([isolation === 'read_committed' ? 1 : 0]);
    // As a consumer, at once, however little there is.
    const answer = await this.#ask('fetch', int(-1), int(0), int(0), int(bytesMax), level, list(ofTopic));
    answer.int();
    skipToPartition(answer);
    const error = answer.short();
    const [replicated, stable] = [answer.long(), answer.long()];
    const aborted = answer.list(() => ({ producer: answer.long(), first: Number(answer.long()) }));
    const records = recordsIn(answer.sized(), aborted).filter((record) => record.offset >= offset);
    return { error, records, hasOpenTransaction: stable < replicated };
  }

  /** As a consumer that is no member. Rejects unless this broker coordinates the group, and has had it replicated. */
  async commitOffset(group: string, topic: string, offset: number): Promise<void> {
    // Brokers make the topic of all groups when they are first asked for a coordinator.
    await this.#ask('findCoordinator', string(group), Buffer.from([0]));
    const ofPartition = Buffer.concat([int(onlyPartition), long(BigInt(offset)), nothing]);
    const ofTopic = Buffer.concat([string(topic), list(ofPartition)]);
    const answer = await this.#ask('offsetCommit', string(group), int(-1), string(''), long(-1n), list(ofTopic));
    skipToPartition(answer);
    expectNoError(answer);
  }

  /** 0 where the group has committed none. */
  async committedOffset(group: string, topic: string): Promise<number> {
    const ofTopic = Buffer.concat([string(topic), list(int(onlyPartition))]);
    const answer = await this.#ask('offsetFetch', string(group), list(ofTopic));
    skipToPartition(answer);
    const offset = Number(answer.long());
    readString(answer);
    expectNoError(answer);
    return Math.max(0, offset);
  }

  async #ask(request: keyof typeof requests, ...fields: readonly Buffer[]): Promise<Reader> {
    const [key, version] = requests[request];
    this.#requests += 1;
    const id = this.#requests;
    const answer = await this.#connection.ask(short(key), short(version), int(id), string('ftest'), ...fields);
    const answered = answer.int();
    if (answered !== id) throw new Error(`request ${id} was answered as ${answered}`);
    return answer;
  }
}

/** In an answer about one partition of one topic. */
function skipToPartition(answer: Reader): void {
  answer.int();
  readString(answer);
  answer.take(4 + 4);
}

function expectNoError(answer: Reader): void {
  const error = answer.short();
  if (error !== 0) throw new Error(`Kafka's error ${error}`);
}
