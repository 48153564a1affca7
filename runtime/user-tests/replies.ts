/** Extracts the parts of a response by which runs are compared. */

import { graphqlOperationOf, graphqlReplyKindOf } from '../../application/http/graphql.ts';
import {
  type HttpRequest,
  type HttpResponse,
  jsonOf,
  type Reply,
  type ReplyKind,
  textOf,
} from '../../application/http/http-messages.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import type { Json } from '../../history/value.ts';

/** With real processes, the port differs between runs. */
const ownOrigin = /(?:https?:\/\/|https?%3A%2F%2F)(?:localhost|127\.0\.0\.1)(?:(?::|%3A)\d+)?/gi;

const complaint = /error|invalid|conflict|danger|failed|denied|rejected|stale|try again|someone else|another user/gi;

function isComplaint([name, value]: readonly [string, unknown]): boolean {
  if (/^(?:ok|success|succeeded|saved|accepted|applied)$/.test(name)) return value === false;
  if (/^errors?$/.test(name)) return typeof value === 'object' ? Object.keys(value ?? {}).length > 0 : Boolean(value);
  return /^(?:status|result|message)$/.test(name) && typeof value === 'string' && value.search(complaint) >= 0;
}

const countComplaints = (body: string, json: Json | undefined): number =>
  json === undefined ? (body.match(complaint)?.length ?? 0) : Object.entries(Object(json)).filter(isComplaint).length;

/** @param response Its body must not be compressed. */
export function replyOf(
  request: HttpRequest,
  response: HttpResponse,
  system: Pick<ServerDefinition, 'isRefusal'>,
): Reply {
  const { method, path } = request;
  const { status, body } = response;
  const json = jsonOf(body);
  const headers = Object.fromEntries(response.headers.map(([name, value]) => [name.toLowerCase(), value]));
  const kindOf = (): ReplyKind => {
    if (system.isRefusal?.({ method, path, status, headers, text: textOf(body), json })) return 'refused';
    if (status >= 400) return status >= 500 ? 'error' : 'refused';
    return graphqlOperationOf(request) === undefined ? 'ok' : graphqlReplyKindOf(json);
  };
  const location = headers.location?.replace(ownOrigin, '');
  const complaints = countComplaints(`${location} ${body}`, json);
  return {
    kind: kindOf(),
    status,
    ...(json !== undefined && { body: json }),
    ...(location !== undefined && { location }),
    ...(complaints > 0 && { complaints }),
  };
}
