/** Finds the credentials in an application's traffic and data, so that they can be masked wherever they reappear. */

import type {
  DecodedRequest,
  ExactValue,
  HttpCall,
  RedisRequest,
  SqlRequest,
} from '../../harness/recording/decoded-request.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import { normalizedName, secrecyOf } from '../../harness/secrets/credential-names.ts';
import { registerCredentials } from '../../harness/secrets/known-credentials.ts';
import { fieldNameOf, namedValuesIn, urlDecoded } from '../../harness/secrets/named-values.ts';
import { couldBeSecret } from '../../harness/secrets/secrets.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { cachedByText } from '../../harness/support/text-cache.ts';
import { type HttpMessage, headerOf, textOf } from '../http/http-messages.ts';
import { contentOf, isString } from '../sql/sql-tokens.ts';
import { comparedValuesOf } from './compared-values.ts';
import { insertedTokensOf } from './inserted-values.ts';

const limits = { valueLength: 8192, bodyLength: 2 ** 20, depth: 32 };

/** The table of sessions or tokens often keeps its secret in a column with a plain name. */
const credentialTable = /token|session|verification|api_?key/i;
const plainColumn = /^(?:id|key|value|identifier)$/;

/** Each has a name, and then either a CDATA section or plain text. A member is a named value of XML-RPC. */
const xmlElement = /<(?:[\w-]+:)?([\w-]+)(?:\s[^<>]*)?>(?:<!\[CDATA\[([^\]]{1,8192})\]\]>|([^<]+))/g;
const xmlMember = /<name>([\w-]+)<\/name>\s*<value>(?:\s*<\w+>)?(?:<!\[CDATA\[([^\]]{1,8192})\]\]>|([^<]+))/g;

/** The fields that hold the value of their object, as in `{"password": {"first": …, "second": …}}`. */
const valueField = /^(?:value|first|second|new|old|current|confirm(?:ation)?|plain(?:text)?|raw)$/i;

const uuid = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
const base64Json = /^eyJ[\w+/=-]+$/;
const word = /^(?:(?=.*[aeiouy])(?!.*[^aeiouy]{5})[a-z]{1,14}\d{0,4}|\d*)$/i;

/** Whether a value is neither words, a number, a time, nor an address. */
function looksGenerated(value: string): boolean {
  if (!/^[\w+/=.:|$%~-]{12,}$/.test(value) || /^\d{4}-\d\d-\d\d|:\/\//.test(value)) return false;
  return value.split(/[\W_]+|(?<=[a-z])(?=[A-Z])/).some((part) => part.length > 18 || !word.test(part));
}

const distinctWordsOf = cachedByText((sql) => [...new Set(sql.match(/\w+/g))]);

const jsonIn = (text: string): unknown => (/^\s*[[{]/.test(text) ? orUndefined(() => JSON.parse(text)) : undefined);

/** @param isInCredentialTable Whether a plain name such as `key` may be that of a credential. */
function isCredential(name: string, value: string, isInCredentialTable = false): boolean {
  const secrecy = secrecyOf(name);
  if (secrecy === 'certain') return true;
  if (secrecy === 'likely') return looksGenerated(value) && !normalizedName(name).endsWith('_id');
  const mayBeCredential =
    secrecy === 'session' || (secrecy === 'none' && isInCredentialTable && plainColumn.test(name));
  // A UUID is more often the id of a row, which a finding should show.
  return mayBeCredential && looksGenerated(value) && (name === 'sid' || !uuid.test(value));
}

export class CredentialFinder {
  readonly #found = new Set<string>();

  get values(): readonly string[] {
    return [...this.#found];
  }

  addHttpRequest(request: HttpMessage & { readonly path: string }): void {
    this.#addQuery(request.path);
    this.#addMessage(request, true);
  }

  /** Takes a response without compression. */
  addResponse(response: HttpMessage): void {
    this.#addMessage(response, false);
  }

  addRequest(request: DecodedRequest | undefined): void {
    if (request?.protocol === 'http') this.#addCall(request);
    else if (request && 'command' in request) this.#addCommand(request);
    else if (request !== undefined) this.#addStatement(request);
  }

  /** Adds the values that a trace masks in a step. */
  addStep({ decoded, text, response, rows }: Partial<ProgramStep>): void {
    this.addRequest(decoded);
    for (const shown of [decoded ? undefined : text, response?.text]) this.#addData('', shown, { isSent: false });
    for (const row of rows?.values ?? [])
      for (const [i, value] of row.entries()) this.#addData(rows?.columns[i] ?? '', value, { isSent: false });
  }

  addRow(table: string, row: Readonly<Record<string, unknown>>): void {
    this.#addData('', row);
    for (const [column, value] of Object.entries(row)) {
      if (typeof value !== 'string') continue;
      const isKeyOfRedis = column === 'key' && value.includes(':');
      if (isKeyOfRedis) this.#addKey(value);
      else if (isCredential(column, value, credentialTable.test(table))) this.#add(value);
    }
  }

  #add(value: string): void {
    if (value.length <= limits.valueLength && couldBeSecret(value)) this.#found.add(value);
  }

  /** A token may join an id and a signature, as in `s:ID.SIGNATURE`, or be JSON in Base64. The database has only the id. */
  #addToken(token: string): void {
    if (this.#found.has(token)) return;
    const plain = urlDecoded(token).replace(/^"(.*)"$/, '$1');
    const [, signed = ''] = /^s:(.*)\./.exec(plain) ?? [];
    const parts = [...plain.split(/[.:|]/), ...plain.split('--')];
    for (const value of [token, plain, signed, ...parts.filter(looksGenerated)]) this.#add(value);
    for (const part of parts) if (part.startsWith('eyJ')) this.#addData('', Buffer.from(part, 'base64').toString());
  }

  #addMessage(message: HttpMessage, isSent: boolean): void {
    for (const [name, value] of message.headers) this.#addHeader(name.toLowerCase(), value);
    const type = headerOf(message, 'content-type') ?? '';
    // Pages and scripts have names without values, as in `password: "Enter your password"`.
    if (/html|script|css|^(?:image|font|audio|video)/.test(type)) return;
    const text = textOf(message.body.slice(0, limits.bodyLength));
    if (type.includes('urlencoded') && jsonIn(text) === undefined) this.#addQuery(`?${text}`);
    else this.#addData('', text, { isSent });
    if (!type.includes('xml')) return;
    for (const [, name = '', section, value = section] of [...text.matchAll(xmlElement), ...text.matchAll(xmlMember)])
      this.#addData(name, value, { isSent });
  }

  #addHeader(name: string, value: string): void {
    if (secrecyOf(name) === 'shown') return;
    if (name === 'cookie') for (const cookie of value.split(';')) this.#addCookie(cookie);
    else if (name === 'set-cookie') this.#addCookie(value.split(';', 1)[0]!, false);
    else if (name === 'location') this.#addQuery(value);
    else if (name.endsWith('authorization')) this.#addAuthorization(value);
    else if (isCredential(name, value) || (secrecyOf(name) === 'session' && looksGenerated(value)))
      this.#addToken(value.replace(/^bearer /i, ''));
  }

  #addAuthorization(value: string): void {
    const token = value.replace(/^\S+ +/, '');
    this.#addToken(token);
    this.#addData('', token);
    if (!/^basic /i.test(value)) return;
    const [user = '', ...password] = Buffer.from(token, 'base64').toString().split(':');
    // Some services take the key as the user.
    this.#add(password.join(':') || user);
  }

  /** A cookie such as `theme=default-dark` is not a credential, and a server ends a session with `sid=deleted`. */
  #addCookie(cookie: string, isSent = true): void {
    const [name = '', ...rest] = cookie.trim().split('=');
    const [value, secrecy] = [rest.join('='), secrecyOf(name)];
    const isNamed = isSent && secrecy !== 'none' && value !== 'deleted';
    if (secrecy !== 'shown' && (isNamed || looksGenerated(urlDecoded(value).replaceAll('"', ''))))
      this.#addToken(value);
  }

  #addQuery(url: string): void {
    if (!url.includes('?')) return;
    for (const [name, value] of new URLSearchParams(url.slice(url.indexOf('?') + 1).replace('#', '&'))) {
      this.#addData(fieldNameOf(name), value);
      if (name === 'key' && isCredential(name, value, true)) this.#add(value);
    }
  }

  /** A reply such as `{"password": "is too short"}` has no credential, so its values must not look like words. */
  #addData(name: string, data: unknown, { depth = 0, isSent = true } = {}): void {
    if (depth > limits.depth || data === null || data === undefined) return;
    const inner = { depth: depth + 1, isSent };
    if (Array.isArray(data)) for (const item of data) this.#addData(name, item, inner);
    else if (typeof data === 'object') {
      for (const [key, value] of Object.entries(data))
        this.#addData(valueField.test(key) && name !== '' ? name : fieldNameOf(key), value, inner);
      // A setting is often a pair of a name and a value.
      const { key, name: label = key, value } = data as Record<string, unknown>;
      if (typeof label === 'string' && typeof value === 'string' && isCredential(label, value)) this.#add(value);
    } else if (isCredential(name, String(data))) {
      if (isSent || looksGenerated(String(data)) || /^(?=\D*\d)\S+$/.test(String(data))) this.#add(String(data));
    } else if (typeof data === 'string' && base64Json.test(data)) {
      this.#addData('', Buffer.from(data, 'base64').toString(), inner);
    } else if (typeof data === 'string' && /[=:]/.test(data)) {
      const json = jsonIn(data);
      if (json !== undefined) this.#addData('', json, inner);
      else for (const [key, value] of namedValuesIn(data)) this.#addData(key, value, inner);
    }
  }

  #addCall({ path, head, body }: HttpCall): void {
    const headers = [...head.matchAll(/^([\w-]+): *(.*)/gm)].map(([, name, value]) => [name!, value!] as const);
    this.addHttpRequest({ path, headers, body });
  }

  /** In a key such as `sess:ID`, one part names the next. It may also be an ordinary id, as in `token:alice`. */
  #addKey(key: string): void {
    const parts = key.split(':');
    for (const [i, part] of parts.entries())
      if (looksGenerated(part) && isCredential(parts[i - 1] ?? '', part)) this.#add(part);
  }

  #addCommand({ parameters }: RedisRequest): void {
    const words = parameters.map((each) => (typeof each === 'string' ? each : ''));
    this.#addKey(words[0] ?? '');
    for (const [i, value] of words.entries()) {
      const name = /^[\w-]+$/.test(words[i - 1] ?? '') ? words[i - 1]! : '';
      if (i > 0) this.#addData(name, value, { isSent: false });
    }
  }

  #addStatement({ sql, parameters }: SqlRequest): void {
    const [, table = ''] = /\b(?:from|into|update)\s+([^\s(]+)/i.exec(sql) ?? [];
    const isInCredentialTable = credentialTable.test(table) && !/\bjoin\b/i.test(sql);
    const matters = (name: string): boolean => secrecyOf(name) !== 'none' || isInCredentialTable;
    if (!distinctWordsOf(sql).some(matters)) return;
    const inserted = [...insertedTokensOf(sql, matters)].map(({ text, column = '' }) => ({ text, columns: [column] }));
    for (const { text, columns } of [...inserted, ...comparedValuesOf(sql)]) {
      const value: ExactValue | undefined = /^\$\d/.test(text)
        ? parameters[Number(text.slice(1)) - 1]
        : isString(text)
          ? contentOf(text)
          : null;
      // An expression also has arguments such as 'sha256'.
      if (typeof value !== 'string' || word.test(value)) continue;
      if (columns.some((column) => isCredential(column, value, isInCredentialTable))) this.#add(value);
    }
  }
}

/** Masks the credentials in the steps of a trace from now on, and returns them. */
export function registerCredentialsOf(steps: readonly Partial<ProgramStep>[]): readonly string[] {
  const finder = new CredentialFinder();
  for (const step of steps) finder.addStep(step);
  registerCredentials(finder.values);
  return finder.values;
}
