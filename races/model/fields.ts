/** Visits and replaces the whole values of a request's fields, and keeps all its other bytes. */

import { type HttpRequest, headerOf } from '../../application/http/http-messages.ts';
import { urlDecoded } from '../../harness/secrets/named-values.ts';

/** A value in a URL, a header, a form, JSON, or a page. */
export interface Field {
  /** Empty for a segment of a path. */
  readonly name: string;
  /** The name of the enclosing object, or the segment before it. */
  readonly owner?: string | undefined;
  readonly value: string;
}

/** Returns the new value, or undefined to keep the field. */
type Replacer = (field: Field) => string | undefined;

function replaceEncoded(field: Field, replace: Replacer): string {
  const value = replace({ ...field, value: urlDecoded(field.value) });
  return value === undefined ? field.value : encodeURIComponent(value);
}

const replaceInQuery = (query: string, replace: Replacer): string =>
  query.replace(
    /(?<=^|&)([^&=]*)=([^&]*)/g,
    (_, name, value) => `${name}=${replaceEncoded({ name: urlDecoded(name), value }, replace)}`,
  );

function replaceInUrl(url: string, replace: Replacer): string {
  const [, origin = '', path = '', query] = /^(https?:\/\/[^/?]*)?([^?]*)(?:\?(.*))?$/s.exec(url) ?? [];
  const segments = path.split('/');
  const replaced = segments.map((segment, index) => {
    const [, value = '', extension = ''] = /^(.*?)(\.[a-z]{2,4})?$/s.exec(segment) ?? [];
    return replaceEncoded({ name: '', owner: segments[index - 1], value }, replace) + extension;
  });
  return origin + replaced.join('/') + (query === undefined ? '' : `?${replaceInQuery(query, replace)}`);
}

const replaceInParts = (body: string, replace: Replacer): string =>
  body.replace(
    /(content-disposition: form-data; name="([^"]*)"\r\n\r\n)([^\r]*)(?=\r\n--)/gi,
    (_, head, name, value) => head + (replace({ name, value }) ?? value),
  );

const jsonToken = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?|-?\d[\d.eE+-]*|[{}]/g;

/** Works on the text, because parsing would round large numbers. */
function replaceInJson(json: string, replace: Replacer): string {
  /** The current key of each open object. */
  const keys: string[] = [];
  return json.replace(jsonToken, (token, quoted: string | undefined, colon: string | undefined) => {
    const text = quoted?.slice(1, -1) ?? token;
    if (token === '{') keys.push('');
    else if (token === '}') keys.pop();
    else if (colon !== undefined) keys.splice(-1, 1, text);
    else {
      const value = replace({ name: keys.at(-1) ?? 'id', owner: keys.at(-2), value: text });
      if (value !== undefined) return quoted === undefined && /^\d+$/.test(value) ? value : JSON.stringify(value);
    }
    return token;
  });
}

function replaceInBody(request: HttpRequest, replace: Replacer): string {
  const { body } = request;
  const type = headerOf(request, 'content-type') ?? '';
  if (type.includes('multipart')) return replaceInParts(body, replace);
  if (/^\s*[[{]/.test(body)) return replaceInJson(body, replace);
  return type.includes('urlencoded') ? replaceInQuery(body, replace) : body;
}

function replaceInHeader(name: string, value: string, replace: Replacer): string {
  if (/^referer$/i.test(name)) return replaceInUrl(value, replace);
  const [, scheme = '', rest = ''] = /^((?:bearer|token) )?(.*)$/is.exec(value) ?? [];
  return scheme + (replace({ name, value: rest }) ?? rest);
}

export function withFields(request: HttpRequest, replace: Replacer): HttpRequest {
  return {
    ...request,
    path: replaceInUrl(request.path, replace),
    headers: request.headers.map(([name, value]) => [name, replaceInHeader(name, value, replace)]),
    body: replaceInBody(request, replace),
  };
}

export function fieldsOf(request: HttpRequest): readonly Field[] {
  const fields: Field[] = [];
  withFields(request, (field) => void fields.push(field));
  return fields;
}
