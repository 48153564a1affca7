/** Finds and masks the values that follow a name in free text, in time that is linear in its length. */

import { orUndefined } from '../support/or-undefined.ts';
import { isCredentialName, isMaskedInMatches, type NameRule, secrecyOf } from './credential-names.ts';
import { secretMask } from './value-mask.ts';

/** The headers of a part of a multipart body, with its name, and its content up to the next boundary. */
const formPart =
  /(content-disposition: *form-data;[^\r\n]{0,500}?\bname="?([^"\r\n;]+)(?:[";][^\r\n]*)?\r?\n(?:[^\r\n]+\r?\n){0,10}\r?\n).*?(?=\r?\n--\S+\r?\ncontent-|\r?\n--\S+--\s*$|$)/gis;
/**
 * A field of a URL-encoded form or a query, such as `user%5Bpassword%5D=…`. Inside the lookbehind, the lookahead would run at
 * every position, which takes quadratic time.
 */
const formField = /(?:(?<=^|[?&"])|(?<=[\s'])(?=\w+(?:%5B|\[)))([\w.%+[\]-]+)=(?!["'])[^&\s"]+/g;

/** A name and its value in JSON, a query, a form, a header, SQL, or a hash of Ruby or PHP. */
const field =
  /(?<![\w-])([\w-]+)('\s*=>\s*|\\?["`]?\s*(?:=>|:=|[:=])\s*(?:Bearer |Basic )?|\s+(?='))('(?:[^']|'')*'?|"(?:\\.|[^"\\])*"?|\\"(?:\\{3}"|(?!\\").)*(?:\\")?|[^\s&;,'"{}[\]$]+)/g;

/** The start of an expression of SQL, whose values `statementText` masks. */
const expressionStart = /^(?:case|[a-z_]{3,20}\d{0,3}\(|\()$/i;

/** A value may contain further fields. One that is nested more deeply than this is masked entirely. */
const nestingMax = 50;

export const urlDecoded = (text: string): string => orUndefined(() => decodeURIComponent(text)) ?? text;

const partsOf = (name: string): readonly string[] => urlDecoded(name).split(/\W+/).filter(Boolean);

const shortPassword = /^pwd?$/i;

/** Returns the name that decides about a field such as `user[password]`. */
export function fieldNameOf(name: string): string {
  const parts = /\W/.test(name) ? partsOf(name) : [name];
  const [whole, last = ''] = [parts.join('_'), parts.at(-1)];
  const decisive = [last, whole].find((each) => ['shown', 'certain'].includes(secrecyOf(each)));
  return decisive ?? (shortPassword.test(name) ? 'password' : whole);
}

export const isCredentialField: NameRule = (name) => isCredentialName(fieldNameOf(name));

/** Masks fields of multipart and URL-encoded forms. The text may be cut off. */
const maskForms = (text: string, isSecret: NameRule): string =>
  text
    .replace(formPart, (part, headers, name) => (isSecret(name) ? `${headers}${secretMask}` : part))
    .replace(formField, (pair, name) => (isSecret(name) ? `${name}=${secretMask}` : pair));

/** Masks a body as holds match it. Stored schedules depend on the result. */
export const maskMatchedForms = (text: string): string =>
  maskForms(text, (name) => shortPassword.test(name) || isMaskedInMatches(partsOf(name).join('_')));

const maskFields = (text: string, depth: number): string =>
  text.replace(field, (whole, name, separator, value) => {
    if (separator.endsWith('= ') && expressionStart.test(value)) return whole;
    const isMasked = isCredentialName(name) || depth === nestingMax;
    return `${name}${separator}${isMasked ? secretMask : maskFields(value, depth + 1)}`;
  });

export const maskNamedValues = (text: string): string => maskFields(maskForms(text, isCredentialField), 0);

/** Yields the fields of forms and queries, and the credentials in quotes, such as arguments in GraphQL. */
export function* namedValuesIn(text: string): Generator<readonly [name: string, value: string]> {
  const parts = [...text.matchAll(formPart)];
  for (const [part, headers, name] of parts) yield [fieldNameOf(name!), part.slice(headers!.length)];
  if (parts.length > 0) return;
  for (const [pair, name] of text.matchAll(formField))
    yield [fieldNameOf(name!), urlDecoded(pair.slice(name!.length + 1))];
  for (const [, name, , value] of text.matchAll(field))
    if (/^(["']).*\1$/s.test(value!) && isCredentialName(name!)) yield [name!, value!.slice(1, -1)];
}
