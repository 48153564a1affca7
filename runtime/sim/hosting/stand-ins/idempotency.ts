/** The rules of idempotency keys, which follow those of Stripe's first API. */

import { isDeepStrictEqual } from 'node:util';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';

const keyHeaders = ['idempotency-key', 'x-idempotency-key', 'paypal-request-id'];

/** Returns the request's key, if it has one. Each connected account of Stripe has keys of its own. */
export function idempotencyKeyOf({ method, headers }: Request): string | undefined {
  const [key] = keyHeaders.flatMap((name) => headers.get(name) || []);
  if (key === undefined || method === 'GET' || method === 'HEAD') return undefined;
  return `${headers.get('stripe-account') ?? ''} ${key}`;
}

/** The parts of a request that a retry must repeat. */
export interface KeyUse {
  readonly endpoint: string;
  readonly parameters: unknown;
}

export function keyUseOf({ method, url, headers }: Request, body: Buffer): KeyUse {
  const { pathname, search } = new URL(url);
  const content = contentOf(body.toString('latin1'), headers.get('content-type') ?? '');
  return { endpoint: `${method} ${pathname}`, parameters: [sortedFields(search), content] };
}

/** Leaves out the order of fields and a multipart boundary, which a client may choose again for a retry. */
function contentOf(text: string, contentType: string): unknown {
  if (contentType.includes('x-www-form-urlencoded')) return sortedFields(text);
  const boundary = /boundary="?([^";]+)/.exec(contentType)?.[1];
  if (boundary !== undefined) return text.split(`--${boundary}`);
  return orUndefined(() => JSON.parse(text)) ?? text;
}

function sortedFields(text: string): string {
  const fields = new URLSearchParams(text);
  fields.sort();
  return fields.toString();
}

/** Returns the refusal of a request that has the key of another request, or undefined if it is a retry. */
export function refusalOfReuse(first: KeyUse, later: KeyUse): Response | undefined {
  if (isDeepStrictEqual(first, later)) return undefined;
  const difference = first.endpoint === later.endpoint ? 'with other parameters' : `for ${first.endpoint}`;
  const message = `This idempotency key was first used ${difference}. Repeat that request exactly, or use a new key.`;
  return Response.json({ error: { type: 'idempotency_error', message } }, { status: 400 });
}

/** A response that asks for a retry is not kept. */
export const leavesKeyUnused = (status: number): boolean => status === 429 || status >= 500;
