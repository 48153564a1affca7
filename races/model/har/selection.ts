/** Chooses the requests of a recording that are sent to the application. */

import { headerOf } from '../../../application/http/http-messages.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { abridged } from '../gaps.ts';
import type { HarSource } from '../request-source.ts';
import type { HarEntry } from './read-har.ts';

type Origins = HarSource['origins'];

export interface Selection {
  readonly entries: readonly HarEntry[];
  /** The application's WebSockets, event streams, and long polls. */
  readonly streams: readonly HarEntry[];
  /** The origins that are left out although they got a request that may write. */
  readonly otherOrigins: readonly string[];
  /** The requests to which the application has redirected a write that the file lacks. */
  readonly afterLostWrites: readonly HarEntry[];
}

const longPollMsMin = 15_000;
const originsShownMax = 5;

const staticResource = /^(?:image|font|stylesheet|script|media|manifest|texttrack)$/;
const staticType = /^(?:image|font|audio|video)\/|css|javascript|ecmascript|font-|wasm|manifest/i;
const staticPath = /\.(?:[cm]?js|css|map|png|jpe?g|gif|svg|webp|avif|ico|woff2?|[ot]tf|eot|wasm|webmanifest)$/i;

export const mayWrite = ({ method }: Pick<HarEntry, 'method'>): boolean => !['GET', 'HEAD', 'OPTIONS'].includes(method);

/** A script may fetch a path such as `/files/logo.png` from an API. */
export function isStaticFile(entry: Pick<HarEntry, 'url' | 'method' | 'response' | 'resourceType'>): boolean {
  const { url, response, resourceType = '' } = entry;
  if (mayWrite(entry)) return false;
  const type = headerOf(response, 'content-type') ?? '';
  if (staticResource.test(resourceType) || (resourceType !== 'xhr' && staticType.test(type))) return true;
  return staticPath.test(url.pathname) && !(type.includes('json') && !url.pathname.endsWith('.map'));
}

const isStream = (entry: HarEntry): boolean =>
  entry.response.status === 101 ||
  entry.url.protocol.startsWith('ws') ||
  headerOf(entry.request, 'accept') === 'text/event-stream' ||
  (!mayWrite(entry) && entry.durationMs >= longPollMsMin);

/** Whether the entry is a preflight, a read that the browser has cancelled, or a redirect that the browser has made up. */
const isOfBrowser = (entry: HarEntry): boolean =>
  entry.method === 'OPTIONS' ||
  entry.method === 'CONNECT' ||
  (entry.response.status === 0 && !mayWrite(entry)) ||
  headerOf(entry.response, 'non-authoritative-reason') !== undefined;

const originOf = ({ url }: HarEntry): string => url.origin.replace(/^ws/, 'http');

/** Approximates the registrable domain. All loopback addresses are one site. */
function siteOf({ url: { hostname } }: HarEntry): string {
  if (/(?:^|\.)localhost$|^127\.|^\[::1\]$/.test(hostname)) return 'localhost';
  return /(?:[^.]+\.(?:com?|org|net|ac|gov)\.[a-z]{2}|[^.]+\.[a-z][^.]*)$/.exec(hostname)?.[0] ?? hostname;
}

function largestGroupOf(entries: readonly HarEntry[], keyOf: (entry: HarEntry) => string): readonly HarEntry[] {
  return [...groupBy(entries, keyOf).values()].sort((a, b) => b.length - a.length)[0] ?? [];
}

const isPage = (entry: HarEntry): boolean =>
  entry.response.status === 200 && headerOf(entry.response, 'content-type')?.includes('html') === true;

/** Returns the origin with the most writes. Analytics may get more, so those of the first page's site come first. */
function likeliestOriginOf(entries: readonly HarEntry[]): string {
  const page = entries.find(isPage);
  const writes = entries.filter(mayWrite);
  const ofSite = writes.filter((entry) => page !== undefined && siteOf(entry) === siteOf(page));
  const candidates = [ofSite, writes, entries].find(({ length }) => length > 0)!;
  return originOf(largestGroupOf(candidates, originOf)[0]!);
}

/** Parses an item of `--har-origin`, such as `https://shop.example` or `api=localhost:8000`. */
function namedOriginsOf(item: string, recorded: readonly string[], file: string): readonly [string, string][] {
  const [, role = '', address = ''] = /^(?:([\w-]+)=)?(.*)$/s.exec(item) ?? [];
  const urls = address.includes('://') ? [address] : [`https://${address}`, `http://${address}`];
  const origins = urls.flatMap((url) => (URL.canParse(url) ? new URL(url).origin : []));
  const found = origins.filter((origin) => recorded.includes(origin));
  if (found.length > 0) return found.map((origin) => [origin, role]);
  throw BadInput.invalidValue(
    `${file} has no request to ${address}: give --har-origin one of ${abridged(recorded, originsShownMax)}`,
  );
}

const isSendable = (entry: HarEntry): boolean =>
  entry.url.protocol.startsWith('http') && !isStaticFile(entry) && !isStream(entry) && !isOfBrowser(entry);

/**
 * Decides which origins are the application. Throws a BadInput if the recording has no request for it.
 *
 * @param named The items of `--har-origin`.
 */
export function originsOf(all: readonly HarEntry[], file: string, named?: readonly string[]): Origins {
  const entries = all.filter(isSendable);
  if (entries.length === 0) {
    const content = all.length === 0 ? 'no requests' : 'only static files, streams, and failed requests';
    throw BadInput.invalidValue(`${file} has ${content}: start the recording before you use the application`);
  }
  const recorded = [...new Set(entries.map(originOf))];
  if (named !== undefined) return Object.fromEntries(named.flatMap((item) => namedOriginsOf(item, recorded, file)));
  const withRoles = entries.flatMap((entry) => (entry.role === undefined ? [] : [[originOf(entry), entry.role]]));
  return withRoles.length > 0 ? Object.fromEntries(withRoles) : { [likeliestOriginOf(entries)]: '' };
}

export function select(all: readonly HarEntry[], origins: Origins): Selection {
  const isOwn = (entry: HarEntry): boolean => Object.hasOwn(origins, originOf(entry));
  const isFromOwnPage = ({ request }: HarEntry): boolean =>
    Object.keys(origins).some((origin) => headerOf(request, 'referer')?.startsWith(`${origin}/`));
  return {
    afterLostWrites: all.filter((entry) => entry.followsLostWrite && (isOwn(entry) || isFromOwnPage(entry))),
    entries: all.filter((entry) => isOwn(entry) && isSendable(entry)),
    streams: all.filter((entry) => isOwn(entry) && isStream(entry)),
    otherOrigins: [...new Set(all.filter((entry) => !isOwn(entry) && mayWrite(entry)).map(originOf))],
  };
}
