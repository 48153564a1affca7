/** Finds the action of a request in APIs that have one path for many, such as JSON-RPC and `?action=pay`. */

import { type HttpRequest, headerOf, jsonOf } from '../../application/http/http-messages.ts';

type Field = readonly [name: string, value: unknown];

const actionField = /^(?:_?action|_method|act|op|operation|cmd|command|do|intent|wc-ajax|rest_route)$/i;
/** In a body, these usually hold data, such as a method of payment. */
const actionParameter = /^(?:method|task|route|controller|module|fn|func|function|wsfunction)$/i;
const actionHeaders = ['soapaction', 'x-amz-target', 'x-github-event', 'x-http-method-override', 'x-shopify-topic'];

/** A path that names no resource. */
const commonPath = /(?:^|rpc|\/(?:api|ajax|actions?|commands?|dispatch|v\d))(?:\.php)?\/?(?:\?|$)/i;

const isName = (value: unknown): value is string =>
  typeof value === 'string' && /^[a-z_/][\w./:#-]{0,79}$/i.test(value);

function actionsInJson(json: unknown, hasOnePath: boolean): readonly Field[] {
  const fields = Object(json);
  const isCall = ['jsonrpc', 'params', 'args', 'arguments'].some((name) => name in fields);
  // A webhook's event has a name such as invoice.paid.
  const isEvent = ([name, value]: Field): boolean =>
    /^(?:type|event(?:_?type)?)$/i.test(name) && isName(value) && value.includes('.');
  return Object.entries(fields).filter(
    (field) =>
      actionField.test(field[0]) ||
      (isCall && field[0] === 'method') ||
      (hasOnePath && /^(?:method|type)$/.test(field[0])) ||
      isEvent(field),
  );
}

function actionsInBody(request: HttpRequest): readonly Field[] {
  const { body } = request;
  if (/^\s*[[{]/.test(body))
    return [jsonOf(body)].flat().flatMap((json) => actionsInJson(json, commonPath.test(request.path)));
  if (/^\s*</.test(body)) return [['method', /<methodName>([^<]*)/.exec(body)?.[1]]];
  const fields: readonly Field[] = headerOf(request, 'content-type')?.includes('multipart')
    ? [...body.matchAll(/; name="([\w-]+)"\r\n\r\n([^\r]*)/g)].map(([, name = '', value]) => [name, value])
    : [...new URLSearchParams(body)];
  return fields.filter(([name]) => actionField.test(name));
}

/** Returns the names and the values of the fields that select the action. */
export function actionsOf(request: HttpRequest): readonly (readonly [name: string, value: string])[] {
  const query = new URLSearchParams(/\?.*/s.exec(request.path)?.[0]);
  const fields: readonly Field[] = [
    ...[...query].filter(([name]) => actionField.test(name) || actionParameter.test(name)),
    ...actionHeaders.map((name): Field => [name, headerOf(request, name)?.replaceAll('"', '')]),
    ...actionsInBody(request),
  ];
  return fields.flatMap(([name, value]) => (isName(value) ? [[name, value] as const] : []));
}
