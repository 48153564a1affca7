/**
 * A transactional KafkaJS producer. It retries sends, which brokers deduplicate by sequence number, but never commits.
 * It is closed after any error. Its successor has a new epoch, so a delayed commit cannot end a later transaction.
 *
 * @see https://jepsen.io/analyses/bufstream-0.1.0 for the effects of delayed commits
 */
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import type { ISocketFactoryArgs, Kafka, Producer, Transaction } from 'kafkajs';
import { importPeer } from '../../../harness/systems/peer-packages.ts';
import type { ClientSetting } from '../../../harness/systems/server-definition.ts';
import { clientPort } from './client.ts';
import { group } from './group.ts';

/** The time after which the coordinator aborts a transaction. */
const transactionTimeoutMs = 10_000;
const retry = { retries: 5, initialRetryTime: 20, maxRetryTime: 200 };

/** Returns Kafka's name for an error, which KafkaJS may have wrapped. */
function typeOf(error: unknown): string | undefined {
  const { type, cause } = error as { readonly type?: string; readonly cause?: unknown };
  return type ?? (cause ? typeOf(cause) : undefined);
}

/**
 * Whether an error means that the transactional id has a newer epoch. If a commit was sent only once, this proves that
 * the transaction was aborted, because no epoch starts while a commit is in progress. After any other error, the commit
 * may be in the log.
 *
 * @see `endTransaction` and `prepareInitProducerIdTransit` in kafka.coordinator.transaction.TransactionCoordinator
 */
export const isFenced = (error: unknown): boolean => typeOf(error) === 'INVALID_PRODUCER_EPOCH';

export class TransactionalProducer {
  readonly #setting: ClientSetting;
  readonly #transactionalId: string;
  readonly #sockets = new Set<Socket>();
  #producer: Producer | undefined;
  #isClosed = false;

  constructor(setting: ClientSetting, transactionalId: string) {
    this.#setting = setting;
    this.#transactionalId = transactionalId;
  }

  /**
   * Begins a transaction. The first call fences the previous owner of the id and waits until its transaction has ended.
   */
  async begin(): Promise<Transaction> {
    if (this.#producer === undefined) {
      this.#producer = (await this.#kafka()).producer({
        transactionalId: this.#transactionalId,
        transactionTimeout: transactionTimeoutMs,
        createPartitioner: () => () => 0,
        retry,
      });
      await this.#producer.connect();
    }
    return this.#producer.transaction();
  }

  /** Destroys the sockets directly, because KafkaJS would wait for responses and reconnect. */
  close(): void {
    this.#isClosed = true;
    for (const socket of this.#sockets) socket.destroy(new Error('the client is closed'));
  }

  async #kafka(): Promise<Kafka> {
    const library = await importPeer<typeof import('kafkajs')>('kafkajs', 'transactions on logs');
    return new library.Kafka({
      clientId: 'ftest',
      brokers: this.#setting.endpoints.map(({ node }) => `${node}:${clientPort}`),
      socketFactory: (args) => this.#socketTo(args),
      retry,
      logLevel: library.logLevel.NOTHING,
    });
  }

  #socketTo({ host, port, onConnect }: ISocketFactoryArgs): Socket {
    if (this.#isClosed) throw new Error('the client is closed');
    const { tls, ...address } = this.#setting.reach(`${host}:${port}`);
    const socket = tls === undefined ? connect(address, onConnect) : connectTls({ ...address, ...tls }, onConnect);
    this.#sockets.add(socket);
    return socket.setNoDelay().once('close', () => this.#sockets.delete(socket));
  }
}

/** Adds the group's next offset to a transaction. */
export async function sendOffset(transaction: Transaction, topic: string, offset: number): Promise<void> {
  const topics = [{ topic, partitions: [{ partition: 0, offset: String(offset) }] }];
  for (let tries = 0; ; tries++) {
    try {
      return await transaction.sendOffsets({ consumerGroupId: group, topics });
    } catch (error) {
      // The previous transaction's markers are still being written. KafkaJS retries this error only for sends.
      if (typeOf(error) !== 'CONCURRENT_TRANSACTIONS' || tries === retry.retries) throw error;
      await sleep(retry.initialRetryTime << tries);
    }
  }
}
