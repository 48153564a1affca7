/**
 * Clients for one queue, using amqplib without retries. An enqueue succeeds when its publisher confirm arrives. A
 * dequeue uses automatic acknowledgement, so a delivered message is never redelivered.
 *
 * @see https://www.rabbitmq.com/docs/confirms
 */

import type { ConfirmChannel } from 'amqplib';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { importPeer } from '../../../harness/systems/peer-packages.ts';
import type { ClientSetting, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';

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

  /** Destroys the socket, because a paused server would not complete the closing handshake. */
  close(): void {
    this.#channel = undefined;
    this.#connection.abort();
  }

  async #open(): Promise<ConfirmChannel> {
    const { connect } = await importPeer<typeof import('amqplib')>('amqplib', 'the clients of rabbitmq');
    const { host, ports, tls } = this.#setting.endpoint;
    const closing = new AbortController();
    this.#connection = closing;
    const socket = { timeout: connectTimeoutMs, noDelay: true, signal: closing.signal, ...tls };
    const protocol = tls === undefined ? 'amqp' : 'amqps';
    const connection = await connect({ protocol, hostname: host, port: ports[amqpPort] as number }, socket);
    // Pending requests are rejected separately.
    const onClosed = (): void => {
      if (this.#connection === closing) this.close();
    };
    connection.on('error', onClosed).on('close', onClosed);
    const channel = await connection.createConfirmChannel();
    return channel.on('error', onClosed).on('close', onClosed);
  }
}

/**
 * Publishes a message. An unroutable message is returned before it is confirmed, which is a definite failure. A nack is
 * indeterminate, because the message may still be in the queue.
 */
function enqueue(channel: ConfirmChannel, content: Buffer): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    const returned = (): void => resolve({ type: 'fail', error: 'the message is unroutable' });
    channel.once('return', returned);
    channel.sendToQueue(queueName, content, { persistent: true, mandatory: true }, (error) => {
      channel.off('return', returned);
      if (error === null) resolve({ type: 'ok' });
      else reject(error);
    });
  });
}

export const openQueue = (setting: ClientSetting): SystemClient => new QueueClient(setting);
