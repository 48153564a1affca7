/**
 * The client of registers and queues. A change that was sent and not acknowledged is unknown unless it gets a declared refusal,
 * because even a redirect or a mismatch may come from a leader that has just been deposed, and whose write may still commit.
 */

import { maskSecrets } from '../../../harness/secrets/secrets.ts';
import { NoAnswer } from '../../../harness/systems/http-client.ts';
import type { Endpoint, SystemClient } from '../../../harness/systems/server-definition.ts';
import { truncate } from '../../../history/display.ts';
import { declaredRefusal, unexpectedReply } from '../../../history/refusal.ts';
import type { Value } from '../../../history/value.ts';
import type { ClientExchange, Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { type DataArguments, type DataKey, dataRequest } from './data-requests.ts';
import type { Fields } from './replies/fields.ts';
import { describeReply, type ReplyReader } from './replies/reply-reader.ts';
import { ownKeysFrom, wireKeyOf } from './replies/wire-values.ts';
import type { Link, Requests } from './requests.ts';
import type { ClientSettings } from './settings.ts';

/** A key that no workload uses. A node that returns its value is serving. */
export const control = { key: ownKeysFrom, value: -1 } as const;

const errorLengthMax = 200;
const unsupported: Outcome = { type: 'fail', error: 'not-supported' };

const errorOf = ({ reply }: Fields): string =>
  truncate(maskSecrets(describeReply(reply)).replace(/\s+/g, ' '), errorLengthMax);

const refusalOf = (fields: Fields): Outcome => ({ type: 'fail', error: declaredRefusal + errorOf(fields) });

export class DataClient implements SystemClient {
  readonly #settings: ClientSettings;
  readonly #link: Link;
  readonly #reader: ReplyReader;
  #hasDequeued = false;
  /** Those of the op in flight, without the ones for the control key. */
  #exchanges: ClientExchange[] = [];

  constructor(requests: Requests, reader: ReplyReader, endpoint: Endpoint) {
    this.#settings = requests.settings;
    this.#link = requests.open(endpoint, ({ values }, exchange) => {
      if (values?.key !== wireKeyOf(control.key)) this.#exchanges.push(exchange);
    });
    this.#reader = reader;
  }

  async invoke(op: ServiceOp, signal: AbortSignal): Promise<Outcome> {
    this.#exchanges = [];
    try {
      return { ...(await this.#perform(op, signal)), exchanges: this.#exchanges };
    } catch (error) {
      if (error instanceof NoAnswer && !error.sent) return { type: 'fail', error: error.message };
      throw error;
    }
  }

  close(): void {
    this.#link.close();
  }

  #perform(op: ServiceOp, signal: AbortSignal): Promise<Outcome> {
    const { f, key, value } = op as { readonly f: string; readonly key?: Value; readonly value: Value };
    if (f === 'read') return this.#read(key, signal);
    if (f === 'dequeue') return this.#dequeue(signal);
    if (f === 'enqueue') return this.#change(f, { value }, signal);
    if (value === null) return this.#change('delete', { key }, signal);
    if (f === 'write') return this.#change(f, { key, value }, signal);
    const [expected, next] = value as readonly [Value, Value];
    return this.#change('cas', { key, expected, value: next }, signal);
  }

  #send(name: DataKey, given: DataArguments, signal: AbortSignal): Promise<Fields> {
    if (given.value !== undefined) this.#reader.sent(given.value as number);
    return this.#link.send(dataRequest(this.#settings, name, given), signal);
  }

  async #change(
    name: Exclude<DataKey, 'read' | 'dequeue'>,
    given: DataArguments,
    signal: AbortSignal,
  ): Promise<Outcome> {
    if (this.#settings[name] === undefined) return unsupported;
    const isRepeatedValue = this.#reader.wasSent(given.value as number);
    const fields = await this.#send(name, given, signal);
    const resemblance = this.#reader.compare(name, fields);
    if (resemblance === 'same') return { type: 'ok' };
    if (this.#reader.means('refusal', fields)) return refusalOf(fields);
    // A delete of a missing key often has a reply of its own.
    const mayLackKey = name === 'delete' && fields.reply.kind !== 'error' && !this.#reader.isMereAcceptance(fields);
    if (mayLackKey || (name === 'cas' && this.#reader.means('mismatch', fields)))
      return { type: 'info', error: 'precondition-failed' };
    const canConfirm = resemblance === 'similar' && (name === 'write' || (name === 'cas' && !isRepeatedValue));
    if (canConfirm && (await this.#shows(given, signal))) {
      // Without linearizability, a node may show a write that it has refused for lack of a quorum.
      if (this.#settings.promise !== 'durable' || this.#reader.means(name, fields)) return { type: 'ok' };
    }
    const isDeclared = name === 'write' && this.#settings.ok !== undefined;
    const mayBeSuccess = fields.reply.kind === 'success' && !isDeclared;
    return { type: 'info', error: (mayBeSuccess ? unexpectedReply : '') + errorOf(fields) };
  }

  /** Whether the node returns this value. It never rejects, because a failure says nothing about an earlier request. */
  async #shows({ key, value }: DataArguments, signal: AbortSignal): Promise<boolean> {
    const fields = await this.#send('read', { key }, signal).catch(() => undefined);
    return fields !== undefined && this.#reader.valueIn(fields) === value;
  }

  /** The control key is written again if it is absent, because the node may have lost all data. */
  async #serves(signal: AbortSignal): Promise<boolean> {
    if (await this.#shows(control, signal)) return true;
    await this.#send('write', control, signal);
    return this.#shows(control, signal);
  }

  /** An ambiguous reply means "missing" only if the node gives it twice, and serves another read after each. */
  async #read(key: Value | undefined, signal: AbortSignal, isRepeated = false): Promise<Outcome> {
    const fields = await this.#send('read', { key }, signal);
    const value = this.#reader.valueIn(fields);
    if (value !== undefined) return { type: 'ok', value };
    if (this.#reader.means('refusal', fields)) return refusalOf(fields);
    const unexpected: Outcome = {
      type: 'fail',
      value: this.#reader.anyValueIn(fields) ?? null,
      error: unexpectedReply + errorOf(fields),
    };
    if (unexpected.value !== null) return unexpected;
    const refused: Outcome = { type: 'fail', error: errorOf(fields) };
    // The reply for the control key may show that the changed field is harmless.
    if (this.#reader.compare('missing', fields) === 'similar') await this.#serves(signal);
    if (!this.#reader.means('missing', fields)) {
      const text = this.#reader.textInPlaceOfValue(fields);
      if (text !== undefined && this.#reader.isPartOfValue(text)) return { type: 'ok', value: text };
      if (text !== undefined) return { ...unexpected, value: text || null };
      const { kind, text: whole } = fields.reply;
      return kind === 'success' && whole.trim() === '' ? unexpected : refused;
    }
    if (!this.#reader.isMissingAmbiguous) return { type: 'ok', value: null };
    if (!(await this.#serves(signal))) return refused;
    return isRepeated ? { type: 'ok', value: null } : this.#read(key, signal, true);
  }

  async #dequeue(signal: AbortSignal): Promise<Outcome> {
    // Each unknown dequeue could excuse a lost element, so a new client first tests its node with a write.
    if (!this.#hasDequeued && this.#settings.write !== undefined) {
      const outcome = await this.#change('write', control, signal);
      if (outcome.type !== 'ok') return { ...outcome, type: 'fail' };
    }
    this.#hasDequeued = true;
    const fields = await this.#send('dequeue', {}, signal);
    const value = this.#reader.valueIn(fields);
    if (value !== undefined) return { type: 'ok', value };
    if (this.#reader.means('refusal', fields)) return refusalOf(fields);
    return this.#reader.means('empty', fields) ? { type: 'ok', value: null } : { type: 'info', error: errorOf(fields) };
  }
}
