/** Sends the requests of the set-up, and describes those that went wrong. */
import { setTimeout as sleep } from 'node:timers/promises';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { SetUpFailed } from '../../../../harness/diagnostics/failures.ts';
import { maskSecrets } from '../../../../harness/secrets/secrets.ts';
import type { Endpoint } from '../../../../harness/systems/server-definition.ts';
import { displayText, truncate } from '../../../../history/display.ts';
import { type DataArguments, type DataKey, dataRequest } from '../data-requests.ts';
import { type Fields, fieldsOf } from '../replies/fields.ts';
import { describeReply } from '../replies/reply-reader.ts';
import { ownKeysFrom } from '../replies/wire-values.ts';
import type { Link, Request, Requests } from '../requests.ts';
import type { Key } from '../source.ts';
import { Participation } from './participation.ts';

/** Attempts begin for this long, which covers slow elections. */
const patienceMs = 30_000;
const firstPauseMs = 50;
const pauseMsMax = 1000;
const quotedLengthMax = 400;
const formingAdvice =
  ' If a set-up request came too early, append " => " and the text of its success, so that ftest repeats it.';
const noReply = 'no reply';

export interface Exchange {
  readonly endpoint: Endpoint;
  readonly request: Request;
  /** The reply, or an error that stands for its absence. */
  readonly fields: Fields;
}

export const succeeded = ({ fields }: Exchange): boolean => fields.reply.kind === 'success';

export const wasAnswered = ({ fields }: Exchange): boolean => fields.reply.status !== noReply;

export class Exchanges {
  readonly requests: Requests;
  /** The joins and other set-up requests, whose replies may have had an error in their text. */
  forming: readonly Exchange[] = [];
  readonly participation: Participation;
  readonly #links = new Map<Endpoint, Link>();
  readonly #startMs = performance.now();
  #count = 1;

  constructor(requests: Requests) {
    this.requests = requests;
    this.participation = new Participation(requests.endpoints);
  }

  /** Returns a key and a value that nothing else uses. */
  fresh(): { readonly key: number; readonly value: number } {
    this.#count++;
    return { key: ownKeysFrom + this.#count, value: -this.#count };
  }

  async send(endpoint: Endpoint, request: Request, timeoutMs: number): Promise<Exchange> {
    const link = getOrInsert(this.#links, endpoint, () => this.requests.open(endpoint));
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(), timeoutMs);
    try {
      return { endpoint, request, fields: await link.send(request, timeout.signal) };
    } catch (error) {
      if (error instanceof SpecError) throw error;
      const fields = fieldsOf({ status: noReply, kind: 'error', text: (error as Error).message }, undefined);
      return { endpoint, request, fields };
    } finally {
      clearTimeout(timer);
    }
  }

  async data(endpoint: Endpoint, name: DataKey, given: DataArguments = {}): Promise<Exchange> {
    // A slow cluster gets more time in later attempts.
    const timeoutMs =
      (this.requests.kind === 'command' ? 5000 : 2000) + Math.floor((performance.now() - this.#startMs) / 5);
    const exchange = await this.send(endpoint, dataRequest(this.requests.settings, name, given), timeoutMs);
    if (name === 'write' || name === 'enqueue') this.participation.changed();
    return exchange;
  }

  /** Names a key and its line. */
  name(key: Key): string {
    return this.requests.source.name(key);
  }

  /** Returns an error that shows the exchanges. The runtime adds the log of the first one's node. */
  failure(problem: string, shown: readonly Exchange[], advice: string): SetUpFailed {
    const quote = (text: string): string =>
      displayText(truncate(maskSecrets(text).replace(/(?<!\s)\s*\n\s*/g, ' | '), quotedLengthMax));
    const lines = [...this.forming, ...shown].flatMap(({ endpoint, request, fields }) => [
      `  to ${endpoint.node}:   ${quote(this.requests.describe(request, endpoint))}`,
      `  from ${endpoint.node}: ${quote(describeReply(fields.reply))}`,
    ]);
    const options = Object.entries(this.requests.options).map((pair) => pair.join('='));
    if (options.length > 0) lines.push(`  with ${options.join(', ')}`);
    return new SetUpFailed(
      [`${problem}:`, ...lines].join('\n'),
      shown[0]!.endpoint.node,
      advice + (this.forming.length > 0 ? formingAdvice : ''),
    );
  }

  close(): void {
    for (const link of this.#links.values()) link.close();
  }
}

/** Repeats an attempt while it throws a SetUpFailed, because the cluster may still be electing a leader or admitting nodes. */
export async function patiently<Result>(attempt: () => Promise<Result>, withinMs = patienceMs): Promise<Result> {
  const endMs = performance.now() + withinMs;
  for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof SetUpFailed) || performance.now() >= endMs) throw error;
    }
    await sleep(pauseMs);
  }
}

/** Repeats a request until `isDone` accepts it or the time is over, and returns the last exchange. */
export async function pollUntil(
  send: () => Promise<Exchange>,
  isDone: (exchange: Exchange) => boolean,
  withinMs: number,
): Promise<Exchange> {
  const endMs = performance.now() + withinMs;
  for (let pauseMs = 10; ; pauseMs *= 2) {
    const exchange = await send();
    const remainingMs = Math.floor(endMs - performance.now());
    if (isDone(exchange) || remainingMs <= 0) return exchange;
    await sleep(Math.min(pauseMs, remainingMs));
  }
}
