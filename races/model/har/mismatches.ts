/** Decides whether a replayed request has behaved as recorded, and says what the file lacks if it has not. */

import { type HttpRequest, type HttpResponse, headerOf } from '../../../application/http/http-messages.ts';
import { keyPatternOf } from '../../../application/statements/redis-footprint.ts';
import { isCredentialName, secrecyOf } from '../../../harness/secrets/credential-names.ts';
import { fieldsOf } from '../fields.ts';
import { requestNameOf } from '../names.ts';
import { sentCookiesOf, setCookiesOf } from './cookies.ts';
import type { HarEntry } from './read-har.ts';

/** A recorded request with its place in the replay. */
export interface Step {
  readonly entry: HarEntry;
  readonly request: HttpRequest;
}

/** Returns the start of the path to which a response redirects, such as `/orders` or `/login`. */
function destinationOf(response: HttpResponse): string | undefined {
  const location = headerOf(response, 'location');
  if (location === undefined || response.status < 300 || !URL.canParse(location, 'http://app')) return undefined;
  const segments = new URL(location, 'http://app').pathname.split('/');
  const logIn = segments.find((segment) => /^(?:log|sign)[-_]?in$/i.test(segment));
  return `/${logIn ?? keyPatternOf(segments[1] ?? '')}`;
}

/** Returns a predicate such as `got 403 instead of 201`, or undefined if the response is like the recorded one. */
export function differenceOf(recorded: HttpResponse, response: HttpResponse | undefined): string | undefined {
  if (recorded.status === 0)
    return response !== undefined && response.status >= 400
      ? `got ${response.status}, and has no recorded reply`
      : undefined;
  // A replay has no cache, so it gets the content again.
  const expected = recorded.status === 304 ? 200 : recorded.status;
  if (response?.status !== expected) return `got ${response?.status ?? 'no reply'} instead of ${expected}`;
  const [before, after] = [destinationOf(recorded), destinationOf(response)];
  return before === after || before === undefined ? undefined : `was redirected to ${after} instead of ${before}`;
}

const redaction = /redacted|obfuscated|^\[?(?:removed|filtered)\]?$|^\*{3,}$/i;

const hasCredentials = ({ entry: { request, response } }: Step): boolean =>
  sentCookiesOf(request).size + setCookiesOf(response).size > 0 || headerOf(request, 'authorization') !== undefined;

/** Returns the name of a cookie or a header that authenticates the step, and whose value no earlier reply has. */
function unissuedCredentialOf({ request }: Step, earlier: readonly Step[]): string | undefined {
  const cookies = [...sentCookiesOf(request)].filter(([name]) => secrecyOf(name) !== 'none');
  const headers = request.headers.filter(([name, value]) => isCredentialName(name) && !/^basic /i.test(value));
  const isIssued = (value: string): boolean =>
    earlier.some(
      ({ entry: { response } }) => response.body.includes(value) || String(response.headers).includes(value),
    );
  const candidates = [...cookies, ...headers].filter(([name]) => !/[cx]srf/i.test(name));
  return candidates.find(([, value]) => !isIssued(value.replace(/^\w+ /, '')))?.[0];
}

function explainSanitizing(isFromChrome: boolean): string {
  const fact = 'the file has no cookies and no Authorization headers';
  return isFromChrome
    ? `${fact}, because Chrome's default export removes them (use "Export HAR (with sensitive data)")`
    : `${fact}, as if it had been sanitized`;
}

/**
 * Returns a clause about the file that can explain why a step has behaved differently, or undefined if there is none.
 *
 * @param status The status that the step got in the replay.
 */
export function explainMismatch(
  steps: readonly Step[],
  step: Step,
  status: number | undefined,
  isFromChrome: boolean,
): string | undefined {
  const earlier = steps.slice(0, steps.indexOf(step));
  const name = requestNameOf(step.request);
  const fields = fieldsOf(step.request);
  const redacted = fields.find(({ value }) => redaction.test(value));
  if (redacted !== undefined) return `a sanitizer has replaced ${redacted.name || 'the path'} in ${name}`;
  if (step.entry.lacksRequestBody) return `the file lacks the body of ${name}`;
  const isDenied = status !== undefined && ([401, 403, 419].includes(status) || (status >= 300 && status < 400));
  const sendsPassword = fields.some((field) => /pass(?:word|wd)/i.test(field.name));
  // A sign-up may conflict, and a missing CSRF token gets 403 or 419.
  const mayBeUnknownUser = status !== undefined && status < 500 && ![403, 409, 419].includes(status);
  if (sendsPassword && mayBeUnknownUser && !earlier.some(({ request }) => /pass(?:word|wd)/i.test(request.body)))
    return `${name} sends a password; if it logs in, the target's fresh databases need that user`;
  if (isDenied && !steps.some(hasCredentials)) return explainSanitizing(isFromChrome);
  const withoutBody = earlier.findLast(({ entry }) => entry.lacksResponseBody);
  const credential = isDenied ? unissuedCredentialOf(step, earlier) : undefined;
  if (credential !== undefined && (withoutBody === undefined || sentCookiesOf(step.request).has(credential)))
    return `no reply in the file issues the ${credential} that ${name} sends, so the recording lacks its log-in`;
  if (withoutBody === undefined) return undefined;
  return `the file lacks the body of the reply to ${requestNameOf(withoutBody.request)}, so its ids and tokens are unknown`;
}
