/** Reads HAR 1.2 (http://www.softwareishard.com/blog/har-12-spec/), as Chrome, Firefox, Safari, and Playwright write it. */

import { type HttpMessage, type HttpResponse, headerOf } from '../../../application/http/http-messages.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { bytesOf, type ReadAttachment, requestBodyOf, storedBodyOf } from './bodies.ts';
import { setCookiesOf } from './cookies.ts';
import { HarValue } from './har-value.ts';
import { withoutWorkerCopies, withRedirectedWrites } from './repairs.ts';

export interface HarEntry {
  readonly url: URL;
  readonly method: string;
  readonly request: HttpMessage;
  /** The status is 0 if the browser got no response. */
  readonly response: HttpResponse;
  /** Set if the request had a body that the file does not have. */
  readonly lacksRequestBody: boolean;
  readonly lacksResponseBody: boolean;
  /** The browser's name for its purpose, such as `document`, `xhr`, or `image`. Firefox gives none. */
  readonly resourceType: string | undefined;
  /** A time in ISO 8601. */
  readonly startedAt: string;
  readonly durationMs: number;
  /** The role that got the request, if `ftest record` wrote the file. */
  readonly role: string | undefined;
  /** Set if the file says that a service worker has sent or answered the request. */
  readonly serviceWorker?: 'sent' | 'answered' | undefined;
  /** Set if a write that the file lacks was redirected to this request. */
  readonly followsLostWrite?: boolean;
}

export interface Har {
  readonly isFromChrome: boolean;
  readonly entries: readonly HarEntry[];
}

interface Exporter {
  readonly isFromChrome: boolean;
  readonly isFromWebKit: boolean;
}

type Headers = HttpMessage['headers'];

/** The characters of methods and header names, which exclude the pseudo-headers of HTTP/2 (RFC 9110, section 5.6.2). */
const token = /^[\w!#$%&'*+.^`|~-]+$/;

const pairsOf = (list: HarValue): Headers =>
  list.items().map((each) => [each.field('name').text(), each.field('value').optionalText() ?? '']);

/** Browsers join the values of a repeated header with line breaks. */
const headersOf = (message: HarValue): Headers =>
  pairsOf(message.field('headers'))
    .filter(([name]) => token.test(name))
    .flatMap(([name, value]) =>
      value.split(/\r?\n/).map((line) => [name, bytesOf(line.replace(/\p{Cc}/gu, ' '))] as const),
    );

const findHeader = (headers: Headers, name: string): string | undefined => headerOf({ headers, body: '' }, name);

/** Adds the headers for which some tools have only another field. */
const withFallbacks = (headers: Headers, fallbacks: Headers): Headers => [
  ...headers,
  ...fallbacks.filter(([name, value]) => value !== '' && findHeader(headers, name) === undefined),
];

const cookiesOf = (message: HarValue): readonly string[] =>
  pairsOf(message.field('cookies')).map((pair) => bytesOf(pair.join('=').replace(/\p{Cc}/gu, '')));

function requestOf(request: HarValue, isFromChrome: boolean, readAttachment: ReadAttachment): HttpMessage {
  const postData = request.field('postData');
  const headers = headersOf(request);
  const givenType = findHeader(headers, 'content-type') ?? postData.field('mimeType').optionalText() ?? '';
  const { body, type } = requestBodyOf(postData, givenType, isFromChrome, readAttachment);
  const fallbacks: Headers = [
    ['content-type', type.replace(/[^ -~]/g, '')],
    ['cookie', cookiesOf(request).join('; ')],
  ];
  const kept = type === givenType ? headers : headers.filter(([name]) => !/^content-type$/i.test(name));
  return { headers: withFallbacks(kept, fallbacks), body };
}

/** Safari joins cookies with commas. The comma in a date is not followed by a name, but that in a value may be. */
function splitCookies(header: string, isCookieName: (name: string) => boolean): readonly string[] {
  return header.replace(/, ?(?=([^\s=;,]+)=)/g, (comma, name) => (isCookieName(name) ? '\n' : comma)).split('\n');
}

function responseHeadersOf(response: HarValue, { isFromWebKit }: Exporter): Headers {
  const listed = cookiesOf(response);
  const headers = headersOf(response).flatMap(([name, value]) => {
    const isCookieName = (each: string): boolean =>
      listed.some((cookie) => cookie.startsWith(`${each}=`)) || (isFromWebKit && value.includes(`, ${each}=`));
    const values = /^set-cookie$/i.test(name) ? splitCookies(value, isCookieName) : [value];
    return values.map((each) => [name, each] as const);
  });
  const inHeaders = setCookiesOf({ headers, body: '' });
  const onlyListed = listed.filter((cookie) => !inHeaders.has(cookie.split('=', 1)[0]!));
  const fallbacks: Headers = [
    ['content-type', response.field('content').field('mimeType').optionalText() ?? ''],
    ['location', response.field('redirectURL').optionalText() ?? ''],
  ];
  return [...withFallbacks(headers, fallbacks), ...onlyListed.map((cookie) => ['set-cookie', cookie] as const)];
}

function serviceWorkerOf(entry: HarValue): HarEntry['serviceWorker'] {
  if (!entry.field('_serviceWorkerRef').isAbsent) return 'sent';
  return entry.field('response').field('_fetchedViaServiceWorker').isTrue ? 'answered' : undefined;
}

function entryOf(entry: HarValue, exporter: Exporter, readAttachment: ReadAttachment): HarEntry {
  const [given, response] = [entry.field('request'), entry.field('response')];
  const [url, method] = [given.field('url'), given.field('method')];
  if (!URL.canParse(url.text())) url.refuse('is not an absolute URL');
  if (!token.test(method.text())) method.refuse('is not an HTTP method');
  const request = requestOf(given, exporter.isFromChrome, readAttachment);
  const status = Math.max(0, response.field('status').optionalNumber() ?? 0);
  const content = response.field('content');
  const body = storedBodyOf(content, readAttachment) ?? '';
  return {
    url: new URL(url.text()),
    method: method.text().toUpperCase(),
    request,
    response: { status, headers: responseHeadersOf(response, exporter), body },
    lacksRequestBody: request.body === '' && Number(headerOf(request, 'content-length')) > 0,
    lacksResponseBody:
      body === '' && status >= 200 && status < 300 && status !== 204 && content.field('size').optionalNumber() !== 0,
    resourceType: entry.field('_resourceType').optionalText()?.toLowerCase(),
    startedAt: entry.field('startedDateTime').optionalText() ?? '',
    durationMs: entry.field('time').optionalNumber() ?? 0,
    role: entry.field('_role').optionalText(),
    serviceWorker: serviceWorkerOf(entry),
  };
}

/** The parser's own message may quote a credential, so only its position is used. */
function explainSyntaxError(text: string, { message }: Error): string {
  if (text.trim() === '') return 'is empty';
  if (!/^\s*[{[]/.test(text)) return 'is not a HAR file, because it does not start with {';
  const position = /at position (\d+)/.exec(message)?.[1];
  if (message.includes('end of JSON') || Number(position) >= text.trimEnd().length)
    return 'ends in the middle of its JSON, so it is incomplete';
  if (position === undefined) return 'is not valid JSON';
  const lines = text.slice(0, Number(position)).split('\n');
  return `is not valid JSON at line ${lines.length}, column ${lines.at(-1)!.length + 1}`;
}

function parse(text: string, file: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw BadInput.invalidValue(`${file} ${explainSyntaxError(text, error as Error)}: export the recording again`);
  }
}

function logOf(json: unknown, file: string): HarValue {
  const { log, info, item } = Object(json);
  if (log?.entries !== undefined) return new HarValue(log, file, 'log');
  throw BadInput.invalidValue(
    info !== undefined && item !== undefined
      ? `${file} is a Postman collection, not a HAR file: run it with newman in --test`
      : `${file} is not a HAR file, because it has no field log.entries: export one from the browser's network panel`,
  );
}

/** Throws a BadInput that names the file and the place. */
export function readHar(text: string, file: string, readAttachment: ReadAttachment = () => undefined): Har {
  const log = logOf(parse(text, file), file);
  const creator = log.field('creator').field('name').optionalText();
  const [isFromChrome, isFromWebKit] = [creator === 'WebInspector', creator === 'WebKit Web Inspector'];
  const items = log.field('entries').items();
  const entries = items.map((entry) => entryOf(entry, { isFromChrome, isFromWebKit }, readAttachment));
  return { isFromChrome, entries: withRedirectedWrites(withoutWorkerCopies(entries), isFromWebKit) };
}
