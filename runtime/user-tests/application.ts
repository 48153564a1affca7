/** Sends requests to the application's nodes, and classifies their replies. */

import { type IncomingMessage, request as startRequest } from 'node:http';
import { finished } from 'node:stream/promises';
import zlib from 'node:zlib';
import type { CredentialFinder } from '../../application/credentials/credential-finder.ts';
import {
  type HttpMessage,
  type HttpRequest,
  type HttpResponse,
  headerOf,
  type Reply,
} from '../../application/http/http-messages.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { type NamedNode, nodesNamed } from '../cluster/addresses.ts';
import { replyOf } from './replies.ts';
import type { TestClient } from './test-client.ts';

/** A request without a reply for this long has none. */
const replyMsMax = 60_000;

const bodyBytesMax = 64 * 2 ** 20;

/** These describe one connection, so they are not passed on. */
const connectionHeader = /^(?:connection|keep-alive|transfer-encoding|expect|upgrade|http2-settings)$/i;

/** @param onStart Gets a function that returns the part of the message that has arrived. */
export async function readMessage(
  message: IncomingMessage,
  onStart?: (received: () => HttpMessage) => void,
): Promise<HttpMessage> {
  const { rawHeaders } = message;
  const headers = rawHeaders.flatMap((name, i) =>
    i % 2 === 1 || connectionHeader.test(name) ? [] : [[name, rawHeaders[i + 1] as string] as const],
  );
  let body = '';
  message.setEncoding('latin1').on('data', (text) => {
    body += text;
    if (body.length > bodyBytesMax)
      message.destroy(new RangeError(`a body is larger than the limit of ${bodyBytesMax / 2 ** 20} MiB`));
  });
  onStart?.(() => ({ headers, body }));
  await finished(message);
  return { headers, body };
}

export function decompressed(response: HttpResponse): HttpResponse {
  const encoding = headerOf(response, 'content-encoding');
  if (encoding === undefined) return response;
  const decompress = encoding === 'br' ? zlib.brotliDecompressSync : zlib.unzipSync;
  const bytes = orUndefined(() => decompress(Buffer.from(response.body, 'latin1'), { maxOutputLength: bodyBytesMax }));
  return { ...response, body: bytes?.toString('latin1') ?? '' };
}

export class Application {
  readonly #system: Pick<ServerDefinition, 'isRefusal'>;
  readonly #nodes: readonly NamedNode[];
  readonly #credentials: CredentialFinder | undefined;

  constructor(
    system: Pick<ServerDefinition, 'isRefusal'>,
    nodes: readonly NamedNode[],
    credentials?: CredentialFinder,
  ) {
    this.#system = system;
    this.#nodes = nodes;
    this.#credentials = credentials;
  }

  nodeFor({ role }: Pick<HttpRequest, 'role'>, copy = 0): NamedNode {
    const copies = nodesNamed(this.#nodes, role);
    return copies[copy % copies.length] as NamedNode;
  }

  /**
   * Uses a new connection. Resolves with undefined if there is no complete response before `signal` aborts.
   *
   * @param client Gets a stream as it arrives, for as long as it lasts.
   */
  send(
    request: HttpRequest,
    { host, ports } = this.nodeFor(request),
    signal?: AbortSignal,
    client?: TestClient,
  ): Promise<HttpResponse | undefined> {
    const { method, path, body } = request;
    this.#credentials?.addHttpRequest(request);
    const hasLength = body !== '' || !['GET', 'HEAD'].includes(method);
    const headers = [
      ...request.headers.filter(([name]) => name.toLowerCase() !== 'content-length'),
      ...(hasLength ? [['Content-Length', String(body.length)]] : []),
    ].flat();
    return new Promise((resolve) => {
      const outgoing = startRequest({ host, port: ports[request.port], method, path, headers, agent: false, signal });
      const finish = (response?: HttpResponse): void => {
        clearTimeout(timer);
        outgoing.destroy();
        if (response !== undefined) this.#credentials?.addResponse(decompressed(response));
        resolve(response);
      };
      const timer = setTimeout(finish, replyMsMax);
      outgoing.on('error', () => finish());
      void client?.streaming.then(() => clearTimeout(timer));
      outgoing.on('response', (incoming) => {
        const status = incoming.statusCode as number;
        readMessage(incoming, (received) => client?.relayIfSlow(incoming, () => ({ ...received(), status }))).then(
          (message) => finish({ ...message, status }),
          () => finish(),
        );
      });
      outgoing.end(Buffer.from(body, 'latin1'));
    });
  }

  replyOf(request: HttpRequest, response: HttpResponse | undefined): Reply {
    return response === undefined ? { kind: 'error' } : replyOf(request, decompressed(response), this.#system);
  }
}
