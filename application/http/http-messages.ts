/** HTTP messages as plain data. A body has one character for each byte. */

import { orUndefined } from '../../harness/support/or-undefined.ts';
import type { Json } from '../../history/value.ts';
import { parseJson } from '../values/exact-json.ts';

export interface HttpMessage {
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly body: string;
}

export interface HttpRequest extends HttpMessage {
  /** The role and the declared port that it is for. */
  readonly role: string;
  readonly port: number;
  readonly method: string;
  readonly path: string;
}

export interface HttpResponse extends HttpMessage {
  readonly status: number;
}

export const headerOf = ({ headers }: HttpMessage, lowerCaseName: string): string | undefined =>
  headers.find(([name]) => name.toLowerCase() === lowerCaseName)?.[1];

export const textOf = (body: string): string => Buffer.from(body, 'latin1').toString();

export const jsonOf = (body: string): Json | undefined => orUndefined(() => parseJson(textOf(body)));

/** Whether a header may say who sends a request. A harvest's context has the forced user. */
export const identifiesUser = (name: string): boolean =>
  /^(?:authorization|cookie|x-ftest-context)$|(?:auth|access|session)-token|api-?key|user(?:-id)?$/i.test(name);

/** `error` is a server error, or the lack of a reply. */
export type ReplyKind = 'ok' | 'refused' | 'error';

export interface Reply {
  readonly kind: ReplyKind;
  /** Absent if there was no reply. */
  readonly status?: number;
  /** Absent unless the body is JSON. */
  readonly body?: Json;
  /** The header `Location`, without the application's own origin. */
  readonly location?: string;
  /** The number of words and fields, such as `error`, with which a page or a body may report a refusal. It only adds a hint. @internal */
  readonly complaints?: number;
}

/**
 * The place of a request in a test: the number of requests up to it that may write, and the number of others since the last
 * of those. It stays the same if an earlier part of the test polls more often.
 */
export type Position = readonly [unsafe: number, safe: number];
