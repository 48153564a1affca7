/** Finds the values that a later request may take from an exchange, and replaces them with those of another run. */

import {
  type HttpMessage,
  type HttpRequest,
  type HttpResponse,
  headerOf,
  jsonOf,
} from '../../application/http/http-messages.ts';
import { keyPatternOf } from '../../application/statements/redis-footprint.ts';
import { getOrInsert } from '../../checkers/group-by.ts';
import { urlDecoded } from '../../harness/secrets/named-values.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import type { Json } from '../../history/value.ts';
import type { Field } from './fields.ts';
import { inputsOf, linksOf, otherFieldsOf } from './page-values.ts';

/** A shorter value could appear in a request by chance. */
const lengths = { min: 6, max: 8192 };
const valuesMax = 2000;
const foundValuesMax = 20_000;
const depthMax = 32;

export interface FoundValue extends Field {
  /** Its place, such as `reply body.user.id`. A page may have several values at one path. */
  readonly path: string;
}

type Label = Omit<Field, 'value'>;

const pairOf = (field: string): Field => ({
  name: String(field.split('=', 1)),
  value: field.slice(field.indexOf('=') + 1),
});

class ValueFinder {
  readonly #onValue: (found: FoundValue) => void;

  constructor(onValue: (found: FoundValue) => void) {
    this.#onValue = onValue;
  }

  addMessage(side: 'request' | 'reply', message: HttpMessage): void {
    for (const [name, value] of message.headers) {
      if (/^cookie$/i.test(name)) this.addFields(`${side} cookie`, value.split(/; */).map(pairOf));
      else if (/^set-cookie$/i.test(name)) this.addFields(`${side} cookie`, value.split(';', 1).map(pairOf));
      else if (!/^(?:date|content-length)$/i.test(name))
        this.addText(`${side} header ${name.toLowerCase()}`, value.replace(/^(?:bearer|token) /i, ''), { name });
    }
    const type = headerOf(message, 'content-type') ?? '';
    if (type.includes('html')) this.addFields(`${side} page`, inputsOf(message.body));
    else if (type.includes('urlencoded')) this.#addQuery(`${side} form`, message.body);
    else this.addJson(`${side} body`, jsonOf(message.body) ?? message.body.trim());
  }

  /** A URL contributes its parts instead of itself. */
  addText(path: string, text: string, label: Label = { name: '' }): void {
    const [, location, query] = /^(?:https?:\/\/[^/]*)?(\/[^?\s]*)(?:\?(\S*))?$/.exec(text) ?? [];
    if (!path.endsWith(' url')) this.#onValue({ path, ...label, value: text });
    const segments = location?.split('/') ?? [];
    for (const [index, segment] of segments.entries())
      this.#onValue({ path: `${path}/${index}`, name: '', owner: segments[index - 1], value: urlDecoded(segment) });
    if (query !== undefined) this.#addQuery(`${path}?`, query);
  }

  addFields(path: string, fields: readonly Field[]): void {
    for (const field of fields) this.#onValue({ path: `${path} ${field.name}`, ...field });
  }

  #addQuery(path: string, query: string): void {
    this.addFields(path, query.split('&').map(urlDecoded).map(pairOf));
  }

  addJson(path: string, value: Json, label: Label = { name: 'id' }, depth = 0): void {
    if (typeof value !== 'object') this.addText(path, String(value), label);
    else if (depth < depthMax) {
      const owner = label.name === 'id' ? undefined : label.name;
      for (const [name, field] of Object.entries(value ?? {}))
        this.addJson(`${path}.${name}`, field, Array.isArray(value) ? label : { name, owner }, depth + 1);
    }
  }
}

function longValuesOf(find: (finder: ValueFinder) => void): Readonly<Record<string, string>> {
  const values = new Map<string, string>();
  const keep = ({ path, value }: FoundValue): void => {
    if (value.length >= lengths.min && value.length <= lengths.max && values.size < valuesMax) values.set(path, value);
  };
  find(new ValueFinder(keep));
  return Object.fromEntries(values);
}

/** Returns the values by paths such as `reply body.user.id` and `request cookie session`. */
export const valuesOf = (request: HttpRequest, response: HttpResponse | undefined): Readonly<Record<string, string>> =>
  longValuesOf((finder) => {
    finder.addText('request url', request.path);
    finder.addMessage('request', request);
    if (response !== undefined) finder.addMessage('reply', response);
  });

/** Like `valuesOf`, for the parsed body of a reply. */
export const valuesOfBody = (body: Json): Readonly<Record<string, string>> =>
  longValuesOf((finder) => finder.addJson('reply body', body));

/** Like `valuesOf`, but includes short values, and those in the links, choices, and scripts of a page. */
export function allValuesOf(response: HttpMessage): readonly FoundValue[] {
  const values: FoundValue[] = [];
  const finder = new ValueFinder((found) => {
    if (found.value !== '' && found.value.length <= lengths.max && values.length < foundValuesMax) values.push(found);
  });
  finder.addMessage('reply', response);
  if (!headerOf(response, 'content-type')?.includes('html')) return values;
  finder.addFields('reply page', otherFieldsOf(response.body));
  for (const link of linksOf(response.body)) {
    const pattern = link.split(/[?&=]/).map(keyPatternOf).join(' ');
    finder.addText(`reply link ${pattern} url`, link);
  }
  return values;
}

const spellingsOf = (value: string): readonly string[] => [
  value,
  orUndefined(() => encodeURIComponent(value)) ?? value,
  urlDecoded(value),
];

/** Finds which of many values a request contains, in time that is linear in its size. */
export class ValueIndex {
  /** Values often share their start, as times and sortable ids do, so they are indexed by their end. */
  readonly #byEnd = new Map<string, { readonly value: string; readonly spelling: string }[]>();

  constructor(values: Iterable<string> = []) {
    for (const value of values) this.add(value);
  }

  add(value: string): void {
    for (const spelling of new Set(spellingsOf(value)))
      getOrInsert(this.#byEnd, spelling.slice(-lengths.min), () => []).push({ value, spelling });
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
