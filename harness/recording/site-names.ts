/** Names the I/O site of a request or a file operation by its whole text without its data. */

import { maskSecrets } from '../secrets/secrets.ts';
import { hashName } from '../support/random.ts';
import { cachedByText } from '../support/text-cache.ts';
import type { ProgramStep } from './program-steps.ts';

/** A site's name, followed by its other spellings. A trigger fires if any of them begins with its text. */
export type SiteNames = readonly [name: string, ...spellings: string[]];

/** Statements that differ only after this many characters are one site. */
const textLengthMax = 100_000;
/** A longer name keeps its start and its end, and gets a hash of the whole. */
const nameLengths = { max: 160, start: 90, end: 55 };
const shortNameLength = 60;

const script = /^evalsha(?:_ro)? ([\da-f]{8})|^eval(?:_ro)? .* \[script ([\da-f]{8})\]$/is;
const httpRequest = /^[A-Z]{3,7} \/(?!\*)\S*/;

const comment = /\/\*.*?\*\/|(?<!\S)--[^\n]*\n/;
/** Parameters, a body, or the contents of a file. */
const trailingData = /(?:(?<!array) \[| \{|: ).*/;
const quoted = /(?:'[^']*(?:'|$))+/;
const token = new RegExp(`(${comment.source}|${trailingData.source})|${quoted.source}|[\\w-]+`, 'gis');

const query = /^(?:select|insert|update|delete|replace|merge|with)$/i;
/** A table or a column such as `s3_objects`. Longer numbers, and the names of savepoints and keys, are usually generated. */
const numberedIdentifier = /^[a-z_]+\d{1,3}[a-z_]*$/i;

const withoutLiteral = (word: string): string => (/^'|\d/.test(word) ? '*' : word);
const onOneLine = (text: string): string => text.replace(/[\s\p{C}]+/gu, ' ');

export function siteNamesOf({ text, spellings }: Pick<ProgramStep, 'text' | 'spellings'>): SiteNames {
  if (spellings?.length) return [...siteNamesOf({ text }), ...spellings.flatMap((each) => siteNamesOf({ text: each }))];
  const [, called, sent] = script.exec(text) ?? [];
  const digest = called ?? sent;
  if (digest !== undefined) return [`lua ${digest.toLowerCase()}`, shortNameOf(text)];
  return [...longNamesOf(maskSecrets(text.slice(0, textLengthMax))), shortNameOf(text)];
}

const longNamesOf = cachedByText((masked): SiteNames => {
  const whole = withoutData(masked);
  return [abbreviated(withoutRepeats(whole)), whole];
});

export const matchesSite = (names: SiteNames, triggerText: string): boolean =>
  names.some((name) => name.startsWith(triggerText));

/** Drops comments, parameters, and bodies, and writes `*` for strings, the values of a URL's query, and words with digits. */
function withoutData(text: string): string {
  const head = httpRequest.exec(text)?.[0].replace(/=[^&]*/g, '=*') ?? text;
  let isQuery: boolean | undefined;
  const normalized = head.replace(token, (word, dropped?: string) => {
    if (dropped) return ' ';
    isQuery ??= query.test(word);
    return isQuery && numberedIdentifier.test(word) ? word : withoutLiteral(word);
  });
  return onOneLine(normalized).trim();
}

/** The length of a list of values or rows is data too. */
const withoutRepeats = (text: string): string =>
  text.replace(/(\$?\*)(?:(?:, ?| )\1)+/g, '$1').replace(/(\([^()]*\))(?:, ?\1)+/g, '$1');

function abbreviated(name: string): string {
  if (name.length <= nameLengths.max) return name;
  const hash = (hashName(name) >>> 0).toString(16).padStart(8, '0');
  return onOneLine(`${name.slice(0, nameLengths.start)} … ${name.slice(-nameLengths.end)} ~${hash}`);
}

/** Returns the name that earlier releases wrote into schedule files. It must not change. */
const shortNameOf = (text: string): string => shortNameOfStart(maskSecrets(text.slice(0, 10 * shortNameLength)));

const shortNameOfStart = cachedByText((masked): string => {
  const [head = ''] = masked.split(/ [[{]|: /);
  return onOneLine(head.replace(/'[^']*(?:'|$)|[\w-]+/g, withoutLiteral))
    .slice(0, shortNameLength)
    .trim();
});
