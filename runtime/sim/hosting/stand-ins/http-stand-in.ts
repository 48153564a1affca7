/** Passes HTTP requests to the function of a stand-in, and records them. */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { implicitTlsPorts, type StandIn, type StandInState } from '../../../../harness/systems/stand-ins.ts';
import { readMessage } from '../../../user-tests/application.ts';
import { idempotencyKeyOf, type KeyUse, keyUseOf, leavesKeyUnused, refusalOfReuse } from './idempotency.ts';

/** Public services keep idle connections for longer than their clients do. */
const keepAliveMs = 600_000;

/** A request may be held for hours while its sender is paused. */
const withoutTimeouts = { requestTimeout: 0, headersTimeout: 0, connectionsCheckingInterval: 86_400_000 };

const keptResponseBytes = 4096;

interface Answer {
  readonly status: number;
  readonly headers: readonly (readonly [string, string])[];
  readonly body: Buffer;
}

const answerOf = async (response: Response): Promise<Answer> => ({
  status: response.status,
  headers: [...response.headers],
  body: Buffer.from(await response.arrayBuffer()),
});

function parsed(text: string, contentType = ''): unknown {
  if (contentType.includes('x-www-form-urlencoded')) return Object.fromEntries(new URLSearchParams(text));
  return orUndefined(() => JSON.parse(text)) ?? text;
}

type Handler = Exclude<StandIn, string>;

export class HttpStandIn {
  readonly #state: StandInState;
  readonly #handler: Handler;
  readonly #onError: (error: unknown) => void;
  /** By idempotency key. */
  readonly #firstUses = new Map<string, { readonly use: KeyUse; readonly answer: Promise<Answer> }>();

  constructor(state: StandInState, handler: Handler, onError: (error: unknown) => void) {
    this.#state = state;
    this.#handler = handler;
    this.#onError = onError;
  }

  listen(port: number): void {
    const origin = `${implicitTlsPorts.includes(port) ? 'https' : 'http'}://${this.#state.host}`;
    createServer({ keepAliveTimeout: keepAliveMs, ...withoutTimeouts }, (incoming, outgoing) =>
      this.#serve(origin, incoming, outgoing).catch(this.#onError),
    ).listen(port);
  }

  async #serve(origin: string, incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    // A fault may break the connection in the middle of the request.
    const message = await readMessage(incoming).catch((error) =>
      error instanceof RangeError ? Promise.reject(error) : undefined,
    );
    if (message === undefined) return;
    const { method = 'GET', url = '/' } = incoming;
    const body = Buffer.from(message.body, 'latin1');
    const headers = message.headers.map(([name, value]) => [name, value] as [string, string]);
    const request = new Request(origin + url, { method, headers, ...(!['GET', 'HEAD'].includes(method) && { body }) });
    const answer = await this.#answer(request, body);
    outgoing.statusCode = answer.status;
    for (const [name, value] of answer.headers) outgoing.appendHeader(name, value);
    outgoing.end(answer.body);
  }

  /** A request with a known idempotency key gets the first answer again, or a refusal if it is another request. */
  async #answer(request: Request, body: Buffer): Promise<Answer> {
    const { refusal: status } = this.#state;
    if (status !== undefined) {
      const error = { message: `ftest injected the status ${status}` };
      return answerOf(Response.json({ error }, { status, headers: { 'retry-after': '1' } }));
    }
    const key = idempotencyKeyOf(request);
    if (key === undefined) return this.#execute(request, body.toString());
    const use = keyUseOf(request, body);
    const first = this.#firstUses.get(key);
    if (first !== undefined) {
      const refusal = refusalOfReuse(first.use, use);
      return refusal === undefined ? first.answer : answerOf(refusal);
    }
    const pending = this.#execute(request, body.toString());
    this.#firstUses.set(key, { use, answer: pending });
    const answer = await pending;
    if (leavesKeyUnused(answer.status)) this.#firstUses.delete(key);
    return answer;
  }

  async #execute(request: Request, text: string): Promise<Answer> {
    const { method, url } = request;
    const { pathname, search } = new URL(url);
    const headers = Object.fromEntries(request.headers);
    const response = await this.#handler(request);
    if (typeof response?.arrayBuffer !== 'function')
      throw new TypeError(`it returned no Response for ${method} ${pathname}`);
    const body = parsed(text, headers['content-type']);
    const call = { method, path: pathname + search, headers, body, status: response.status };
    this.#state.calls.push(call);
    const answer = await answerOf(response);
    this.#state.responses.set(call, `${answer.headers}\n${answer.body.subarray(0, keptResponseBytes)}`);
    return answer;
  }
}
