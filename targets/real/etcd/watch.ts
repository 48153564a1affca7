/**
 * Watches, each on its own stream. Unlike etcd's client library, this client never resumes a watch by itself, so the
 * history shows exactly what one member sent.
 *
 * @see https://etcd.io/docs/v3.4/learning/api/#watch-api
 */
import type { ClientSetting, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import type { ChangeRequest, PollRequest, WatchRequest, WatchResponse } from '../../../node-contract/services/watch.ts';
import { clientFactory, type OpContext } from './client.ts';
import { decode, EtcdFailure, encode, type KeyValue, prefixEnd } from './gateway.ts';

const prefix = 'watch/';
const nameOf = (key: number): string => encode(`${prefix}${key}`);

interface WriteAnswer {
  readonly header: { readonly revision: string };
  readonly responses?: readonly { readonly response_delete_range?: { readonly deleted?: string } }[];
}

async function write({ changes }: ChangeRequest, { gateway, signal }: OpContext): Promise<Outcome> {
  const success = changes.map(([key, value]) =>
    value === null
      ? { request_delete_range: { key: nameOf(key) } }
      : { request_put: { key: nameOf(key), value: encode(String(value)) } },
  );
  const { header, responses = [] } = (await gateway.call('kv/txn', { success }, signal)) as WriteAnswer;
  const applied = changes.filter(
    ([, value], i) => value !== null || Number(responses[i]?.response_delete_range?.deleted) > 0,
  );
  return { type: 'ok', value: { revision: Number(header.revision), changes: applied } };
}

interface WatchAnswer {
  readonly header?: { readonly revision?: string };
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly cancel_reason?: string;
  readonly compact_revision?: string;
  readonly events?: readonly { readonly type?: 'PUT' | 'DELETE'; readonly kv: KeyValue }[];
}

/** One watch and the responses that have not been polled yet. */
class Stream {
  readonly #closing = new AbortController();
  readonly #responses: WatchResponse[] = [];
  /** The member's revision when it created the watch. */
  #created: number | undefined;
  /** The highest revision of an event. */
  #reached = 0;
  /** The reason why the stream has ended. */
  #ended: string | undefined;
  #onChange = (): void => {};

  constructor({ key, from }: WatchRequest, { gateway, options, closed }: OpContext) {
    const range = key === null ? { key: encode(prefix), range_end: encode(prefixEnd(prefix)) } : { key: nameOf(key) };
    const messages = [
      { create_request: { ...range, start_revision: String(from ?? 0) } },
      ...(options.progress === 'requested' ? [{ progress_request: {} }] : []),
    ];
    const signal = AbortSignal.any([closed, this.#closing.signal]);
    gateway
      .stream('watch', messages, (answer) => this.#receive(answer as WatchAnswer), signal)
      .then(
        () => this.close('the member ended the stream'),
        (error: Error) => this.close(error.message),
      );
  }

  /** Resolves with the member's revision once it has created the watch. */
  async created(signal: AbortSignal): Promise<number> {
    await this.#until(() => this.#created !== undefined, signal);
    if (this.#created === undefined) throw new EtcdFailure(this.#ended!, true);
    return this.#created;
  }

  async poll({ id, until = 0 }: PollRequest, signal: AbortSignal): Promise<Outcome> {
    await this.#until(() => this.#reached >= until, signal);
    if (signal.aborted) throw new EtcdFailure('timeout', true);
    const responses = this.#responses.splice(0);
    return { type: 'ok', value: { id, responses, ...(this.#ended !== undefined && { closed: true }) } };
  }

  close(reason: string): void {
    this.#ended ??= reason;
    this.#closing.abort();
    this.#onChange();
  }

  /** Waits for a condition or for the end of the stream. Aborting `signal` ends the stream. */
  async #until(condition: () => boolean, signal: AbortSignal): Promise<void> {
    const giveUp = (): void => this.close('timeout');
    signal.addEventListener('abort', giveUp);
    while (!condition() && this.#ended === undefined) {
      await new Promise<void>((resolve) => {
        this.#onChange = resolve;
      });
    }
    signal.removeEventListener('abort', giveUp);
  }

  #receive({ header, created, canceled, cancel_reason, compact_revision, events = [] }: WatchAnswer): void {
    if (this.#ended !== undefined) return;
    const revision = Number(header?.revision);
    if (canceled) {
      if (Number(compact_revision) > 0) this.#responses.push({ compacted: Number(compact_revision) });
      this.close(cancel_reason ?? 'the member cancelled the watch');
    } else if (created) this.#created = revision;
    else if (events.length === 0) {
      // A requested notification is addressed to the whole stream, and covers only the watches that the member has announced.
      if (this.#created !== undefined) this.#responses.push({ progress: revision });
    } else {
      const decoded = events.map(({ type, kv }) => {
        const value = type === 'DELETE' ? null : Number(decode(kv.value ?? ''));
        return [Number(kv.mod_revision), Number(decode(kv.key).slice(prefix.length)), value] as const;
      });
      this.#responses.push({ events: decoded });
      for (const [reached] of decoded) this.#reached = Math.max(this.#reached, reached);
    }
    this.#onChange();
  }
}

export function openWatch(setting: ClientSetting): SystemClient {
  const streams = new Map<number, Stream>();
  const execute = async ({ f, value }: ServiceOp, context: OpContext): Promise<Outcome> => {
    if (f === 'change') return write(value as ChangeRequest, context);
    const { id } = value as WatchRequest | PollRequest;
    const open = streams.get(id);
    if (f === 'poll')
      return open?.poll(value as PollRequest, context.signal) ?? { type: 'fail', value, error: 'no such watch' };
    if (f !== 'watch') throw new RangeError(`the watch service supports change, watch, and poll, not ${f}`);
    open?.close('replaced');
    const stream = new Stream(value as WatchRequest, context);
    streams.set(id, stream);
    return { type: 'ok', value: { ...(value as WatchRequest), revision: await stream.created(context.signal) } };
  };
  return clientFactory(execute)(setting);
}
