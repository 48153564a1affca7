/** Undoes the ways in which the entries of an exported file differ from the requests that the server got. */

import { headerOf } from '../../../application/http/http-messages.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import type { HarEntry } from './read-har.ts';
import { mayWrite } from './selection.ts';

/** A page and its service worker measure their times separately. */
const clockToleranceMs = 1000;

/** Returns 0 if the file has no times. */
const delayMsOf = (earlier: HarEntry, later: HarEntry): number =>
  Date.parse(later.startedAt) - Date.parse(earlier.startedAt) || 0;

/** Playwright identifies only the worker's entry, and Chrome only the page's. */
function mayForward(forwarded: HarEntry, ofPage: HarEntry): boolean {
  const hasSides =
    ofPage.serviceWorker === 'answered'
      ? forwarded.serviceWorker !== 'answered'
      : ofPage.serviceWorker === undefined && forwarded.serviceWorker === 'sent';
  if (!hasSides) return false;
  const delayMs = delayMsOf(ofPage, forwarded);
  return delayMs >= -clockToleranceMs && delayMs <= ofPage.durationMs + clockToleranceMs;
}

/** The worker's entry has the cookies, but may lack the bodies. */
function merged(forwarded: HarEntry, ofPage: HarEntry): HarEntry {
  const { request, response } = forwarded;
  const takesRequestBody = request.body === '' && ofPage.request.body !== '';
  const takesResponseBody = response.body === '' && response.status === ofPage.response.status;
  return {
    ...forwarded,
    resourceType: ofPage.resourceType,
    ...(takesRequestBody && { request: { ...request, body: ofPage.request.body }, lacksRequestBody: false }),
    ...(takesResponseBody && {
      response: { ...response, body: ofPage.response.body },
      lacksResponseBody: ofPage.lacksResponseBody,
    }),
  };
}

/** Merges the two entries of each request that a service worker has forwarded. */
export function withoutWorkerCopies(entries: readonly HarEntry[]): readonly HarEntry[] {
  const replacements = new Map<HarEntry, readonly HarEntry[]>();
  for (const group of groupBy(entries, ({ method, url }) => `${method} ${url}`).values()) {
    if (group.every(({ serviceWorker }) => serviceWorker === undefined)) continue;
    for (const [index, entry] of group.entries()) {
      const isCandidate = (each: HarEntry): boolean => !replacements.has(each) && mayForward(entry, each);
      const earlier = group.slice(0, index).filter(isCandidate);
      // A file that is sorted by time may have the worker's entry first. The nearest candidate is the last.
      const candidates = earlier.length > 0 ? earlier : group.slice(index).filter(isCandidate).reverse();
      const ofPage = candidates.findLast(({ request }) => request.body === entry.request.body) ?? candidates.at(-1);
      if (ofPage !== undefined) replacements.set(ofPage, []).set(entry, [merged(entry, ofPage)]);
    }
  }
  return entries.flatMap((entry) => replacements.get(entry) ?? entry);
}

/** A browser cannot send a GET with a body, and other clients describe such a body in their headers. */
function hasRemainsOfWrite(entry: HarEntry, isFromWebKit: boolean): boolean {
  const { request, response } = entry;
  if (mayWrite(entry)) return false;
  const type = headerOf(request, 'content-type');
  if (!isFromWebKit) return request.body !== '' && (type ?? headerOf(request, 'content-length')) === undefined;
  const isPage =
    /html/.test(headerOf(request, 'accept') ?? '') && /html/.test(headerOf(response, 'content-type') ?? '');
  return request.body !== '' || (isPage && /form-(?:urlencoded|data)/.test(type ?? ''));
}

const withoutFragment = ({ origin, pathname, search }: URL): string => origin + pathname + search;

function destinationOf({ url, response }: HarEntry): string | undefined {
  const location = headerOf(response, 'location');
  const redirects = response.status >= 300 && location !== undefined && URL.canParse(location, url.href);
  return redirects ? withoutFragment(new URL(location, url)) : undefined;
}

/**
 * Safari leaves the body of a redirected write on the GET that follows it. This returns the body to the write, or sets
 * `followsLostWrite` if the file has no entry for that, as in older versions.
 */
export function withRedirectedWrites(entries: readonly HarEntry[], isFromWebKit: boolean): readonly HarEntry[] {
  const repaired = [...entries];
  /** The index of the write whose redirects lead to each URL that has yet to be requested. */
  const pendingWrites = new Map<string, number>();
  for (const [index, entry] of entries.entries()) {
    const writeIndex = mayWrite(entry) ? index : pendingWrites.get(withoutFragment(entry.url));
    pendingWrites.delete(withoutFragment(entry.url));
    const destination = destinationOf(entry);
    if (destination !== undefined && writeIndex !== undefined) pendingWrites.set(destination, writeIndex);
    if (!hasRemainsOfWrite(entry, isFromWebKit)) continue;

    repaired[index] = { ...entry, request: { ...entry.request, body: '' }, followsLostWrite: writeIndex === undefined };
    if (writeIndex === undefined) continue;
    const write = repaired[writeIndex]!;
    const { body } = entry.request;
    if (write.request.body === '' && body !== '')
      repaired[writeIndex] = { ...write, request: { ...write.request, body }, lacksRequestBody: false };
  }
  return repaired;
}
