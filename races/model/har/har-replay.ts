/** Sends the requests of a recording again, with the cookies, tokens, and ids that the application issues this time. */

import type { HttpRequest, HttpResponse } from '../../../application/http/http-messages.ts';
import { plural } from '../../../history/display.ts';
import type { Gaps } from '../gaps.ts';
import { requestNameOf } from '../names.ts';
import type { HarSource } from '../request-source.ts';
import { withValues } from '../values.ts';
import { ReplayCookies } from './cookies.ts';
import { Correlation } from './correlation.ts';
import { differenceOf, explainMismatch, type Step } from './mismatches.ts';
import type { Har, HarEntry } from './read-har.ts';
import { mayWrite, type Selection, select } from './selection.ts';

/** These describe the recorded connection, the proxies on its way, or the browser's cache. */
const droppedHeader =
  /^(?:host|connection|keep-alive|te|upgrade|expect|transfer-encoding|content-length|accept-encoding|forwarded|(?:proxy|x-forwarded)-.*)$/i;
const cacheHeader = /^if-(?:none-match|modified-since|range)$/i;

/** The application as a replay sees it. */
export interface ReplayTarget {
  /** Returns the origin at which a role gets requests, such as `http://localhost:3000`. */
  originOf(role: string): string;
  /** Resolves with a response that is not compressed, or with undefined if there is none. */
  send(request: HttpRequest): Promise<HttpResponse | undefined>;
  /** Aborts when no more requests may be sent. */
  readonly stopped: AbortSignal;
}

interface Mismatch {
  readonly step: Step;
  readonly status: number | undefined;
  readonly difference: string;
}

const describeMismatch = ({ step, difference }: Mismatch): string => `${requestNameOf(step.request)} ${difference}`;

export class HarReplay {
  readonly #har: Har;
  readonly #source: HarSource;
  readonly #target: ReplayTarget;
  readonly #selection: Selection;
  readonly #steps: readonly Step[];
  readonly #cookies: ReplayCookies;
  readonly #correlation: Correlation;
  readonly #mismatches: Mismatch[] = [];

  constructor(har: Har, source: HarSource, target: ReplayTarget) {
    this.#har = har;
    this.#source = source;
    this.#target = target;
    this.#selection = select(har.entries, source.origins);
    this.#steps = this.#selection.entries.map((entry) => ({ entry, request: this.#recordedRequestOf(entry) }));
    this.#cookies = new ReplayCookies(this.#steps.map(({ request }) => request));
    this.#correlation = new Correlation(this.#steps.map(({ request }) => request.path));
  }

  /** Adds what was left out or behaved differently to `gaps`. Resolves with a reason if that includes most writes. */
  async run(gaps: Gaps): Promise<string | undefined> {
    for (const step of this.#steps) {
      const response = await this.#target.send(this.#currentRequestOf(step));
      if (this.#target.stopped.aborted) return undefined;
      this.#learn(step, response);
    }
    const { streams, otherOrigins, afterLostWrites } = this.#selection;
    gaps.add('other-origins', otherOrigins);
    gaps.add(
      'stream',
      streams.map((entry) => requestNameOf(this.#recordedRequestOf(entry))),
    );
    gaps.add(
      'lost-write',
      afterLostWrites.map((entry) => `the POST before ${requestNameOf(this.#recordedRequestOf(entry))}`),
      `the recording ${this.#source.file} lacks a redirected POST, which ftest record would keep`,
    );
    return this.#reportMismatches(gaps);
  }

  #recordedRequestOf(entry: HarEntry): HttpRequest {
    const { url, method, request } = entry;
    const isDropped = (name: string): boolean =>
      droppedHeader.test(name) || (!mayWrite(entry) && cacheHeader.test(name));
    return {
      role: this.#source.origins[url.origin] ?? '',
      port: 0,
      method,
      path: url.pathname + url.search,
      headers: request.headers.filter(([name]) => !isDropped(name)),
      body: request.body,
    };
  }

  #currentRequestOf({ request: recorded }: Step): HttpRequest {
    const origins = Object.entries(this.#source.origins).map(
      ([origin, role]) => [origin, this.#target.originOf(role)] as const,
    );
    const withoutCookies = { ...recorded, headers: recorded.headers.filter(([name]) => !/^cookie$/i.test(name)) };
    const request = withValues(this.#correlation.apply(withoutCookies), new Map(origins));
    const cookie = this.#cookies.headerFor(recorded, (value) => this.#correlation.translate(value));
    const { host } = new URL(this.#target.originOf(recorded.role));
    return {
      ...request,
      headers: [['Host', host], ...request.headers, ...(cookie === '' ? [] : [['Cookie', cookie] as const])],
    };
  }

  #learn(step: Step, response: HttpResponse | undefined): void {
    const recorded = step.entry.response;
    const difference = differenceOf(recorded, response);
    if (difference !== undefined) this.#mismatches.push({ step, status: response?.status, difference });
    if (response === undefined) return;
    this.#cookies.learn(step.request, recorded, response);
    const isComparable = difference === undefined && recorded.status !== 0;
    this.#correlation.learn(step.request, isComparable ? recorded : undefined, response);
  }

  #reportMismatches(gaps: Gaps): string | undefined {
    const mismatches = this.#mismatches;
    if (mismatches.length === 0) return undefined;
    const isWrite = ({ entry }: Step): boolean => mayWrite(entry) && entry.response.status < 400;
    const failedWrites = mismatches.filter(({ step }) => isWrite(step));
    const first = failedWrites[0] ?? mismatches[0]!;
    const cause = explainMismatch(this.#steps, first.step, first.status, this.#har.isFromChrome);
    const reason = `requests of ${this.#source.file} did not get their recorded status`;
    gaps.add('recorded-status', mismatches.map(describeMismatch), cause ? `${cause}, and ${reason}` : reason);
    gaps.add(
      'lost-write',
      failedWrites.map(({ step }) => requestNameOf(step.request)),
    );
    const writes = this.#steps.filter(isWrite).length;
    if (2 * failedWrites.length <= writes) return undefined;
    return [
      `${failedWrites.length} of its ${plural(writes, 'writing request')} did not get the recorded status.`,
      `The first, ${describeMismatch(first)}${cause ? `: ${cause}` : ''}.`,
      'Record from the log-in on, with the same data as the target has. ftest record does that.',
    ].join('\n');
  }
}
