/** The evidence about a harvested request that does not behave as in its test. */

import { type HttpResponse, headerOf, textOf } from '../../../application/http/http-messages.ts';
import type { Mask } from '../../../harness/secrets/encoded-values.ts';
import { truncate } from '../../../history/display.ts';

/** A harvested request that behaved differently in the simulator than in its test. */
export interface FailedReplay {
  /** The name of the request. */
  readonly request: string;
  /** The test that has sent it. */
  readonly test: string;
  /** A clause such as `got 500 instead of 201`. */
  readonly deviation: string;
  /** The last error that the server logged during the request. */
  readonly error?: string | undefined;
  /** The start of the reply's text, if its status differs. */
  readonly reply?: string | undefined;
  /** Up to 200 lines that the server logged during the request. */
  readonly log: readonly string[];
  /** A sentence for each outside host that this request was the first to look up. */
  readonly hints: readonly string[];
  /** The mocks that were active in its test. They need not be related to the failure. */
  readonly mocks: readonly string[];
  /** The names of the server's variables. @internal */
  readonly variables: readonly string[];
}

export type ReplayEvidence = Omit<FailedReplay, 'request' | 'test' | 'deviation'>;

/** The file in a stored search that has the logs. */
export const failedReplaysFile = 'not-replayed.log';

const quotedLengthMax = 300;
const searchedBytesMax = 2 ** 16;

const isIndented = (line = ''): boolean => /^\s/.test(line);

const isFrame = (line = ''): boolean => /^\s+at \S/.test(line);

/** Python prints an exception after its frames, and Node.js before them. Other logs have only a level or the name of a class. */
export function errorIn(log: readonly string[]): string | undefined {
  const traceback = log.findLastIndex((line) => line.endsWith('Traceback (most recent call last):'));
  const error =
    (traceback < 0 || isIndented(log[traceback])
      ? undefined
      : log.slice(traceback + 1).find((line) => /^\S/.test(line))) ??
    log.findLast((line, at) => /\w/.test(line) && !isFrame(line) && !isFrame(log[at - 1]) && isFrame(log[at + 1])) ??
    log.findLast((line) => /\w(?:Error|Exception)(?::| \()/.test(line)) ??
    log.findLast((line) => /\b(?:error|fatal|panic)\b/i.test(line) && !/ HTTP\/\d/.test(line));
  return error && truncate(error.trim(), quotedLengthMax);
}

/** Takes a response without compression. A page is reduced to its title, because a debugging page lists settings. */
export function quoteReply(response: HttpResponse, mask: Mask): string | undefined {
  const [location, type = 'text'] = ['location', 'content-type'].map((name) => headerOf(response, name));
  const body = /text|json|xml/.test(type) ? textOf(response.body.slice(0, searchedBytesMax)) : '';
  const isPage = /^\s*</.test(body) && type.includes('html');
  const text = location === undefined ? (isPage ? /<title>([^<]*)/i.exec(body)?.[1] : body) : `Location: ${location}`;
  return (
    truncate(
      mask(text ?? '')
        .replace(/\s+/g, ' ')
        .trim(),
      quotedLengthMax,
    ) || undefined
  );
}

/** Returns the server's own words as a sentence. */
export function quoteServer({ error, reply }: ReplayEvidence): string {
  if (error !== undefined) return `The server logged: ${error}`;
  return reply === undefined ? 'ftest found no error in the output of the server.' : `The server replied: ${reply}`;
}
