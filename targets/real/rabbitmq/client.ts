/**
 * Clients of one queue, by amqplib with none of its own retries. A message is enqueued when the publisher's confirm has come,
 * and dequeued when it has been delivered: with automatic acknowledgement nobody gets it again.
 *
 * @see https://www.rabbitmq.com/docs/confirms
 */
import type { ConfirmChannel } from 'amqplib';
import { SpecError } from '../../../harness/spec.ts';
import type { ClientSetting, SystemClient } from '../../../harness/systems/container-system.ts';
import { optionalPackage } from '../../../harness/systems/peer-packages.ts';
import type { Outcome, ServiceOp } from '../../../protocol/service.ts';

export const amqpPort = 5672;
export const queueName = 'ftest';

const connectTimeoutMs = 2000;

class QueueClient implements SystemClient {
  readonly #setting: ClientSetting;
  #channel: ConfirmChannel | undefined;
  #connection = new AbortController();

  constructor(setting: ClientSetting) {
    this.#setting = setting;
  }

  async invoke({ f, value }: ServiceOp, signal: AbortSignal): Promise<Outcome> {
    let channel: ConfirmChannel;
    try {
      channel = this.#channel ??= await this.#open();
      signal.throwIfAborted();
    } catch (error) {
      if (error instanceof SpecError) throw error;
      this.close();
      return { type: 'fail', error: (error as Error).message };
    }
    if (f === 'enqueue') return enqueue(channel, Buffer.from(JSON.stringify(value)));
    const message = await channel.get(queueName, { noAck: true });
    return { type: 'ok', value: message === false ? null : JSON.parse(message.content.toString()) };
  }

  /** At once: a server that is paused would not take part in a farewell. */
  close(): void {
    this.#channel = undefined;
    this.#connection.abort();
  }

  async #open(): Promise<ConfirmChannel> {
    const { connect } = await optionalPackage('amqplib', 'the clients of rabbitmq', () => import('amqplib'));
    const { host, ports, tls } = this.#setting.endpoint;
    const life = new AbortController();
    this.#connection = life;
    const socket = { timeout: connectTimeoutMs, noDelay: true, signal: life.signal, ...tls };
    const protocol = tls === undefined ? 'amqp' : 'amqps';
    const connection = await connect({ protocol, hostname: host, port: ports[amqpPort] as number }, socket);
    // Whoever waits for an answer hears of it.
    const leave = (): void => {
      if (this.#connection === life) this.close();
    };
    connection.on('error', leave).on('close', leave);
    const channel = await connection.createConfirmChannel();
    return channel.on('error', leave).on('close', leave);
  }
}

/**
 * A message that no queue takes comes back before it is confirmed. That a server takes no responsibility for one (nack) says
 * not that it is in no queue.
 */
function enqueue(channel: ConfirmChannel, content: Buffer): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    const returned = (): void => resolve({ type: 'fail', error: 'no queue takes it' });
    channel.once('return', returned);
    channel.sendToQueue(queueName, content, { persistent: true, mandatory: true }, (error) => {
      channel.off('return', returned);
      if (error === null) resolve({ type: 'ok' });
      else reject(error);
    });
  });
}

export const openQueue = (setting: ClientSetting): SystemClient => new QueueClient(setting);
