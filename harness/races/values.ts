/** Finds the values that a later request may take from an exchange, and replaces them with those of another run. */

import { groupBy } from '../../checkers/group-by.ts';
import type { Json } from '../../checkers/serial/outcome.ts';
import { orUndefined } from '../support/or-undefined.ts';
import { type HttpMessage, type HttpRequest, type HttpResponse, headerOf, jsonOf } from './http-messages.ts';

/** A shorter value could appear in a request by chance. */
const lengths = { min: 6, max: 8192 };
const valuesMax = 2000;
const depthMax = 32;

const decoded = (text: string): string => orUndefined(() => decodeURIComponent(text)) ?? text;

class ValueCollector {
  readonly values = new Map<string, string>();

  addMessage(side: 'request' | 'reply', message: HttpMessage): void {
    for (const [name, value] of message.headers) {
      if (/^cookie$/i.test(name)) this.#addFields(`${side} cookie`, value.split(/; */));
      else if (/^set-cookie$/i.test(name)) this.#addFields(`${side} cookie`, value.split(';', 1));
      else if (!/^(?:date|content-length)$/i.test(name))
        this.addText(`${side} header ${name.toLowerCase()}`, value.replace(/^(?:bearer|token) /i, ''));
    }
    const type = headerOf(message, 'content-type') ?? '';
    if (type.includes('html')) this.#addHtml(`${side} page`, message.body);
    else if (type.includes('urlencoded')) this.#addFields(`${side} form`, message.body.split('&').map(decoded));
    else this.addJson(`${side} body`, jsonOf(message.body) ?? message.body.trim(), 0);
  }

  /** A URL contributes its parts instead of itself. */
  addText(path: string, text: string): void {
    const [, location, query = ''] = /^(?:https?:\/\/[^/]*)?(\/[^?\s]*)(?:\?(\S*))?$/.exec(text) ?? [];
    if (!path.endsWith(' url')) this.#add(path, text);
    for (const [index, segment] of location?.split('/').entries() ?? [])
      this.#add(`${path}/${index}`, decoded(segment));
    this.#addFields(`${path}?`, query.split('&').map(decoded));
  }

  #add(path: string, value: string): void {
    if (value.length >= lengths.min && value.length <= lengths.max && this.values.size < valuesMax)
      this.values.set(path, value);
  }

  #addFields(path: string, fields: readonly string[]): void {
    for (const field of fields) this.#add(`${path} ${field.split('=', 1)}`, field.slice(field.indexOf('=') + 1));
  }

  #addHtml(path: string, page: string): void {
    for (const [tag] of page.matchAll(/<(?:input|meta)\s[^<>]*>/gi)) {
      const [name, value] = [/\sname=["']([^"']*)/i, /\s(?:value|content)=["']([^"']*)/i].map(
        (each) => each.exec(tag)?.[1],
      );
      if (name !== undefined && value !== undefined) this.#add(`${path} ${name}`, value);
    }
  }

  addJson(path: string, value: Json, depth: number): void {
    if (typeof value !== 'object') this.addText(path, String(value));
    else if (depth < depthMax)
      for (const [name, field] of Object.entries(value ?? {})) this.addJson(`${path}.${name}`, field, depth + 1);
  }
}

/** Returns the values by paths such as `reply body.user.id` and `request cookie session`. */
export function valuesOf(request: HttpRequest, response: HttpResponse | undefined): Readonly<Record<string, string>> {
  const collector = new ValueCollector();
  collector.addText('request url', request.path);
  collector.addMessage('request', request);
  if (response !== undefined) collector.addMessage('reply', response);
  return Object.fromEntries(collector.values);
}

/** Like `valuesOf`, for the parsed body of a reply. */
export function valuesOfBody(body: Json): Readonly<Record<string, string>> {
  const collector = new ValueCollector();
  collector.addJson('reply body', body, 0);
  return Object.fromEntries(collector.values);
}

const spellingsOf = (value: string): readonly string[] => [
  value,
  orUndefined(() => encodeURIComponent(value)) ?? value,
  decoded(value),
];

/** Finds which of many values a request contains, in time that is linear in its size. */
export class ValueIndex {
  /** Values often share their start, as times and sortable ids do, so they are indexed by their end. */
  readonly #byEnd: ReadonlyMap<string, readonly { readonly value: string; readonly spelling: string }[]>;

  constructor(values: Iterable<string>) {
    const entries = [...values].flatMap((value) =>
      [...new Set(spellingsOf(value))].map((spelling) => ({ value, spelling })),
    );
    this.#byEnd = groupBy(entries, ({ spelling }) => spelling.slice(-lengths.min));
  }

  valuesIn({ path, headers, body }: HttpRequest): readonly string[] {
    const text = [path, ...headers.flat(), body].join('\n');
    const found = new Set<string>();
    for (let end = lengths.min; end <= text.length; end++) {
      for (const { value, spelling } of this.#byEnd.get(text.slice(end - lengths.min, end)) ?? [])
        if (text.endsWith(spelling, end)) found.add(value);
    }
    return [...found];
  }
}

/** Replaces each key with its value, also in the spelling of a URL. */
export function withValues<Request extends HttpMessage & Pick<HttpRequest, 'path'>>(
  request: Request,
  replacements: ReadonlyMap<string, string>,
): Request {
  const longestFirst = [...replacements].sort(([a], [b]) => b.length - a.length);
  const replace = (text: string, isEncoded: boolean): string =>
    longestFirst.reduce((result, [recorded, current]) => {
      const [from, to] = [spellingsOf(recorded), spellingsOf(current)];
      // Only the new value may have characters that need encoding.
      const spelling = (isEncoded ? [1, 0, 2] : [0, 1, 2]).find((index) => result.includes(from[index] as string));
      return spelling === undefined ? result : result.split(from[spelling] as string).join(to[spelling]);
    }, text);
  return {
    ...request,
    path: replace(request.path, true),
    headers: request.headers.map(([name, value]) => [name, replace(value, false)]),
    body: replace(request.body, headerOf(request, 'content-type')?.includes('urlencoded') === true),
  };
}
