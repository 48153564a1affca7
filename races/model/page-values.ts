/** Finds the values in an HTML page that a browser may send back. */

import type { Field } from './fields.ts';

const namedCharacters: Readonly<Record<string, string>> = { amp: '&', quot: '"', apos: "'", lt: '<', gt: '>' };

/** Templates escape the `+`, `/`, and `=` of tokens as numbers. */
function unescaped(text: string): string {
  return text.replace(/&(?:#x([\da-f]{1,4})|#(\d{1,4})|(\w+));/gi, (reference, hex, decimal, name) =>
    name === undefined
      ? String.fromCharCode(hex === undefined ? Number(decimal) : Number.parseInt(hex, 16))
      : (namedCharacters[name] ?? reference),
  );
}

function attributesOf(html: string): readonly Field[] {
  return Array.from(html.matchAll(/\s([\w:-]+)=(?:"([^"]*)"|'([^']*)'|([^\s"'<>]+))/g), ([, name, ...values]) => ({
    name: name!.toLowerCase(),
    value: unescaped(values.join('')),
  }));
}

const attributeOf = (tag: string, ...names: readonly string[]): string | undefined =>
  attributesOf(tag).find(({ name }) => names.includes(name))?.value;

/** Returns the values of `input` and `meta` elements. */
export function inputsOf(page: string): readonly Field[] {
  return [...page.matchAll(/<(?:input|meta)\s[^<>]*>/gi)].flatMap(([tag]) => {
    const [name, value] = [attributeOf(tag, 'name'), attributeOf(tag, 'value', 'content')];
    return name === undefined || value === undefined ? [] : { name, value };
  });
}

function choicesOf(page: string): readonly Field[] {
  const choices: Field[] = [];
  let list: string | undefined;
  for (const [tag] of page.matchAll(/<(?:select|option|button)\s[^<>]*>/gi)) {
    if (/^<select/i.test(tag)) list = attributeOf(tag, 'name');
    const [name, value] = [/^<option/i.test(tag) ? list : attributeOf(tag, 'name'), attributeOf(tag, 'value')];
    if (name !== undefined && value !== undefined) choices.push({ name, value });
  }
  return choices;
}

/** A constant in a script or in embedded JSON, as in `csrfToken: "…"`. */
const scriptConstant = /(?<![\w-])([\w-]{1,40})["']?(?:\s?:\s?|\s=\s?)["']([\w+/=.:|~-]{12,})["']/g;

/** Returns the values of options, buttons, `data-` attributes, and constants in scripts. */
export function otherFieldsOf(page: string): readonly Field[] {
  const data = attributesOf(page).flatMap(({ name, value }) =>
    name.startsWith('data-') ? { name: name.slice('data-'.length), value } : [],
  );
  const constants = Array.from(page.matchAll(scriptConstant), ([, name, value]) => ({ name: name!, value: value! }));
  return [...choicesOf(page), ...data, ...constants];
}

/** Returns the path and the query of each URL to which the page may send a request. */
export function linksOf(page: string): readonly string[] {
  const links = attributesOf(page).flatMap(({ name, value }) => {
    const isLink =
      /^(?:href|(?:form)?action)$/.test(name) || (/^(?:data|hx)-/.test(name) && /^(?:https?:)?\//.test(value));
    if (!isLink || !URL.canParse(value, 'http://page')) return [];
    const { pathname, search } = new URL(value, 'http://page');
    return pathname + search;
  });
  return [...new Set(links)];
}
