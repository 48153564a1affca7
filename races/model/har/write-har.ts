/** Writes exchanges as HAR 1.2. */

import { isUtf8 } from 'node:buffer';
import {
  type HttpMessage,
  type HttpRequest,
  type HttpResponse,
  headerOf,
  textOf,
} from '../../../application/http/http-messages.ts';

export interface Exchange {
  readonly url: URL;
  readonly request: HttpRequest;
  /** Not compressed. Undefined if there was none. */
  readonly response: HttpResponse | undefined;
  /** A time in ISO 8601. */
  readonly startedAt: string;
  readonly durationMs: number;
}

const noResponse: HttpResponse = { status: 0, headers: [], body: '' };

function contentOf(message: HttpMessage): object {
  const bytes = Buffer.from(message.body, 'latin1');
  const text = isUtf8(bytes) ? { text: bytes.toString() } : { text: bytes.toString('base64'), encoding: 'base64' };
  return { mimeType: headerOf(message, 'content-type') ?? '', ...text };
}

const commonFieldsOf = ({ headers, body }: HttpMessage): object => ({
  httpVersion: 'HTTP/1.1',
  cookies: [],
  headers: headers.map(([name, value]) => ({ name, value: textOf(value) })),
  headersSize: -1,
  bodySize: body.length,
});

/** Returns one entry as a line of JSON. */
export function formatEntry({ url, request, response = noResponse, startedAt, durationMs }: Exchange): string {
  return JSON.stringify({
    startedDateTime: startedAt,
    time: durationMs,
    _role: request.role,
    request: {
      method: request.method,
      url: url.href,
      ...commonFieldsOf(request),
      queryString: [...url.searchParams].map(([name, value]) => ({ name, value })),
      ...(request.body !== '' && { postData: contentOf(request) }),
    },
    response: {
      status: response.status,
      statusText: '',
      ...commonFieldsOf(response),
      content: { size: response.body.length, ...contentOf(response) },
      redirectURL: headerOf(response, 'location') ?? '',
    },
    cache: {},
    timings: { send: 0, wait: durationMs, receive: 0 },
  });
}

/** @param entries Results of `formatEntry`. */
export function formatHar(entries: readonly string[], version: string): string {
  const creator = JSON.stringify({ name: 'ftest', version });
  return `{"log":{"version":"1.2","creator":${creator},"entries":[\n${entries.join(',\n')}\n]}}\n`;
}
