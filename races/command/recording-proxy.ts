/** Passes the requests of a person or a browser suite to the application, and keeps them for a HAR file. */

import { type HttpRequest, headerOf } from '../../application/http/http-messages.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { Application, decompressed } from '../../runtime/user-tests/application.ts';
import type { TestClient } from '../../runtime/user-tests/test-client.ts';
import { TestProxy } from '../../runtime/user-tests/test-proxy.ts';
import { endpointAt } from '../../runtime/user-tests/test-urls.ts';
import { isStaticFile, mayWrite } from '../model/har/selection.ts';
import { type Exchange, formatEntry } from '../model/har/write-har.ts';

interface Entry {
  readonly mayWrite: boolean;
  /** Undefined while the request is in flight, and if it is left out. */
  text?: string;
}

/** A cached page would be missing in the recording, and ftest cannot decode every compression. */
const droppedHeader = /^(?:if-none-match|if-modified-since|accept-encoding)$/i;

export class RecordingProxy {
  /** Resolves with a clause if the recording cannot go on. */
  readonly ended: Promise<string>;
  readonly #proxy: TestProxy;
  readonly #application = new Application({}, []);
  /** The address of each role's node, and that of the proxy in front of it. */
  readonly #origins = new Map<string, { readonly node: string; readonly proxy: string }>();
  /** In the order in which the requests arrived. */
  readonly #entries: Entry[] = [];
  readonly #inFlight = new Set<Promise<void>>();
  #bytesLeft: number;
  #end: (reason: string) => void = () => {};

  /** @param signal Closes the proxy. */
  constructor(bytesMax: number, signal: AbortSignal) {
    this.#bytesLeft = bytesMax;
    this.ended = new Promise((resolve) => (this.#end = resolve));
    // The handler does not wait, so that requests pass concurrently.
    this.#proxy = new TestProxy(async (request, _, client) => {
      const forwarded = this.#forward(request, client).catch((error: Error) => this.#end(error.message));
      this.#inFlight.add(forwarded);
      void forwarded.then(() => this.#inFlight.delete(forwarded));
    }, signal);
    this.#proxy.failure.catch((error: Error) => this.#end(error.message));
  }

  /** The entries of the completed requests, as `formatEntry` returns them. */
  get entries(): readonly string[] {
    return this.#entries.flatMap(({ text }) => text ?? []);
  }

  get writingRequests(): number {
    return this.#entries.filter((entry) => entry.mayWrite && entry.text !== undefined).length;
  }

  /** Resolves once the requests that are in flight now have ended. */
  async drain(): Promise<void> {
    await Promise.all(this.#inFlight);
  }

  /** Listens on 127.0.0.1 in place of a role's node, and resolves with the origin. Port 0 selects a free one. */
  async serve(role: string, nodeUrl: string, port: number): Promise<string> {
    const proxy = await this.#proxy.serve(role, endpointAt(nodeUrl, 0), 0, port).catch((error) => {
      throw BadInput.unavailable(`cannot listen on port ${port} (${error.code}): choose another with --port`, error);
    });
    this.#origins.set(role, { node: nodeUrl, proxy });
    return proxy;
  }

  async #forward(received: HttpRequest, client: TestClient): Promise<void> {
    const { node, proxy } = this.#origins.get(received.role)!;
    // A browser that takes this for a general proxy sends whole URLs.
    if (!received.path.startsWith('/')) return client.respond({ status: 400, headers: [], body: '' });
    const entry: Entry = { mayWrite: mayWrite(received) };
    const headers = entry.mayWrite
      ? received.headers.filter(([name]) => !/^accept-encoding$/i.test(name))
      : received.headers.filter(([name]) => !droppedHeader.test(name));
    const request = { ...received, headers };
    this.#entries.push(entry);
    const startMs = Date.now();
    const abandoned = entry.mayWrite ? undefined : client.abandoned;
    const response = await this.#application.send(request, endpointAt(node, 0), abandoned, client);
    // The browser may have used 127.0.0.1 or another name, which is then in its Origin headers too.
    const typed = `http://${headerOf(request, 'host')}`;
    const url = new URL(
      (headerOf(request, 'host') && URL.canParse(typed) ? new URL(typed).origin : proxy) + request.path,
    );
    const times = { startedAt: new Date(startMs).toISOString(), durationMs: Date.now() - startMs };
    this.#keep(entry, { url, request, response: response && decompressed(response), ...times });
    client.respond(response);
  }

  #keep(entry: Entry, exchange: Exchange): void {
    const { url, request, response } = exchange;
    if (response && isStaticFile({ url, method: request.method, response, resourceType: undefined })) return;
    const text = formatEntry(exchange);
    this.#bytesLeft -= Buffer.byteLength(text) + ',\n'.length;
    if (this.#bytesLeft >= 0) entry.text = text;
    else this.#end('the file has reached its size limit');
  }
}
