/** Matches requests against the routes in a target's `webhooks` and `notifications`. */

import { matcherOf } from './generated-values.ts';

interface Request {
  readonly method: string;
  readonly path: string;
}

const withoutFinalSlash = (path: string): string => path.replace(/\/$/, '');

function sourceOf(segment: string): string {
  if (segment.startsWith(':')) return '[^/]+';
  return segment.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '.*');
}

/**
 * A pattern is a path with an optional method before it. `:name` matches one segment, and `*` matches any text. The query and a
 * final slash are ignored.
 */
export function matchesRoute(pattern: string, request: Request): boolean {
  const pathAt = pattern.indexOf('/');
  const method = pattern.slice(0, pathAt).trim();
  if (method !== '' && method !== request.method) return false;
  const source = withoutFinalSlash(pattern.slice(pathAt)).split('/').map(sourceOf).join('/');
  return new RegExp(`^${source}/?$`).test(request.path.replace(/\?.*/s, ''));
}

/** Like `matchesRoute`, but a host precedes the path. A pattern without a path matches every path. */
export function matchesCall(pattern: string, call: Request & { readonly host: string }): boolean {
  const [, method = '', host = '', path] = /^([A-Z]+ )?([^/]*)(.*)$/s.exec(pattern)!;
  return matcherOf([host])(call.host) && matchesRoute(method + (path || '/*'), call);
}
