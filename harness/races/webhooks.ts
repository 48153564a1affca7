/** Matches requests against the routes in a target's `webhooks`. */

import type { HttpRequest } from './http-messages.ts';

const withoutFinalSlash = (path: string): string => path.replace(/\/$/, '');

function sourceOf(segment: string): string {
  if (segment.startsWith(':')) return '[^/]+';
  return segment.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '.*');
}

/**
 * A pattern is a path with an optional method before it. `:name` matches one segment, and `*` matches any text. The query and a
 * final slash are ignored.
 */
export function matchesWebhook(pattern: string, request: HttpRequest): boolean {
  const pathAt = pattern.indexOf('/');
  const method = pattern.slice(0, pathAt).trim();
  if (method !== '' && method !== request.method) return false;
  const source = withoutFinalSlash(pattern.slice(pathAt)).split('/').map(sourceOf).join('/');
  return new RegExp(`^${source}/?$`).test(request.path.replace(/\?.*/s, ''));
}
