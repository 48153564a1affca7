/** The test's end of one request. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { type HttpResponse, headerOf } from '../../application/http/http-messages.ts';

/** A response that is still incomplete after this time is passed on as it arrives. */
const bufferingMs = { ofStreams: 50, ofOthers: 1000 };

const streamType = /event-stream|ndjson|jsonl|json-seq|x-mixed-replace/i;

export class TestClient {
  /** Aborts if the test closes the connection before it has the whole response. */
  readonly abandoned: AbortSignal;
  /** Resolves once the test has sent another request, or has ended. */
  readonly movedOn: Promise<void>;
  /** Resolves once the test gets the start of an incomplete response. */
  readonly streaming: Promise<void>;
  readonly #outgoing: ServerResponse;
  #onStreaming = (): void => {};

  constructor(outgoing: ServerResponse, movedOn: Promise<void>) {
    const abandoned = new AbortController();
    outgoing.on('close', () => outgoing.writableEnded || abandoned.abort());
    this.abandoned = abandoned.signal;
    this.movedOn = movedOn;
    this.streaming = new Promise((resolve) => (this.#onStreaming = resolve));
    this.#outgoing = outgoing;
  }

  /** Whether the test has closed a stream that it was reading. */
  get hasLeftStream(): boolean {
    return this.#outgoing.headersSent && this.abandoned.aborted;
  }

  /** Passes a response on if it turns out to be a stream. `received` returns its part so far. */
  relayIfSlow(incoming: IncomingMessage, received: () => HttpResponse): void {
    const begin = (): void => {
      const { status, headers, body } = received();
      this.#outgoing.writeHead(status, headers.flat()).flushHeaders();
      this.#outgoing.write(body, 'latin1');
      incoming.on('data', (text) => this.#outgoing.write(text, 'latin1'));
      this.#onStreaming();
    };
    const isStream = streamType.test(headerOf(received(), 'content-type') ?? '');
    const timer = setTimeout(begin, isStream ? bufferingMs.ofStreams : bufferingMs.ofOthers);
    incoming.once('close', () => clearTimeout(timer));
  }

  /** Completes the response. Without one, it resets the connection. */
  respond(response: HttpResponse | undefined): void {
    const outgoing = this.#outgoing;
    if (response === undefined) outgoing.destroy();
    else if (outgoing.headersSent) outgoing.end();
    else outgoing.writeHead(response.status, response.headers.flat()).end(Buffer.from(response.body, 'latin1'));
  }
}
