/** Reads a pasted curl line. See https://curl.se/docs/manpage.html. */
import { parseArgs } from 'node:util';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { splitWords } from '../../../../harness/support/shell-syntax.ts';
import { inForeground } from '../shell-line.ts';

/** An HTTP request whose parts still have their placeholders. */
export interface HttpTemplate {
  readonly method: string;
  /** A path, or a URL whose host is ignored. */
  readonly url: string;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
}

export const formType = 'application/x-www-form-urlencoded';

const withValue = (short?: string) => ({ type: 'string', ...(short && { short }) }) as const;
const flag = (short?: string) => ({ type: 'boolean', ...(short && { short }) }) as const;

const dataOptions = ['data', 'data-raw', 'data-binary', 'data-ascii', 'data-urlencode', 'json'];

const options = {
  ...Object.fromEntries(dataOptions.map((name) => [name, withValue(name === 'data' ? 'd' : undefined)])),
  request: withValue('X'),
  header: withValue('H'),
  user: withValue('u'),
  url: withValue(),
  get: flag('G'),
  // The others concern output, timeouts, and redirects, which ftest handles itself.
  location: flag('L'),
  'location-trusted': flag(),
  post301: flag(),
  post302: flag(),
  silent: flag('s'),
  'show-error': flag('S'),
  verbose: flag('v'),
  include: flag('i'),
  fail: flag('f'),
  'fail-with-body': flag(),
  globoff: flag('g'),
  insecure: flag('k'),
  compressed: flag(),
  'http1.1': flag(),
  output: withValue('o'),
  'write-out': withValue('w'),
  'max-time': withValue('m'),
  'connect-timeout': withValue(),
};

export const isCurlLine = (line: string): boolean => /^(?:\$ +)?curl\s/.test(line);

const needsRealCurl = (part: string): SpecError =>
  SpecError.unsupported(
    `the HTTP client does not support ${part}: remove it, or run curl itself with "$ env curl … {ip}:{port}/…"`,
  );

/** Ignores a pipe and all that follows it. Throws a SpecError. */
export function parseCurl(line: string): HttpTemplate {
  const words = splitWords(inForeground(line));
  const args = words.slice(1, words.includes('|') ? words.indexOf('|') : undefined);
  const { tokens, positionals } = parseArgs({ args, options, strict: false, tokens: true });
  const given = tokens.filter((token) => token.kind === 'option');
  const unknown = given.find(({ name }) => !Object.hasOwn(options, name));
  if (unknown !== undefined) throw needsRealCurl(`the option ${unknown.rawName}`);
  const valuesOf = (name: string): readonly string[] =>
    given.flatMap((each) => (each.name === name ? (each.value ?? '') : []));
  const urls = [...positionals, ...valuesOf('url')];
  if (urls.length !== 1) throw SpecError.invalidValue(`expected one URL in the curl line, got ${urls.length}`);
  const url = urls[0]!;
  const parts = given
    .filter(({ name }) => dataOptions.includes(name))
    .map(({ name, value = '' }) => dataOf(name, value));
  const isQuery = valuesOf('get').length > 0;
  const body = isQuery || parts.length === 0 ? undefined : parts.join('&');
  const headers = [
    ...(body === undefined ? [] : [`content-type: ${valuesOf('json').length > 0 ? 'application/json' : formType}`]),
    ...valuesOf('user').map((user) => `authorization: Basic ${Buffer.from(user).toString('base64')}`),
    ...valuesOf('header'),
  ].map((header) => header.split(/: *(.*)/));
  return {
    method: valuesOf('request').at(-1) ?? (body === undefined ? 'GET' : 'POST'),
    url: isQuery && parts.length > 0 ? `${url}${url.includes('?') ? '&' : '?'}${parts.join('&')}` : url,
    headers: Object.fromEntries(headers.map(([name = '', value = '']) => [name.trim().toLowerCase(), value])),
    body,
  };
}

/** Only curl itself supports these. */
const credentialOptions = {
  cookie: withValue('b'),
  'proxy-user': withValue('U'),
  'proxy-header': withValue(),
  'oauth2-bearer': withValue(),
};

/** Returns the long name and the value of each option that has one. Unlike `parseCurl`, it skips unknown options. */
export function curlValuesOf(args: readonly string[]): readonly (readonly [option: string, value: string])[] {
  const known = { ...options, ...credentialOptions };
  const { tokens } = parseArgs({ args: [...args], options: known, strict: false, tokens: true });
  return tokens.flatMap((token) => (token.kind === 'option' && token.value ? [[token.name, token.value]] : []));
}

function dataOf(option: string, value: string): string {
  if (value.startsWith('@') && option !== 'data-raw') throw needsRealCurl(`data from a file (${value})`);
  if (option !== 'data-urlencode') return value;
  const start = value.indexOf('=') + 1;
  const content = value.slice(start).replace(/(\{[\w.:+-]+\})|./gsu, (text, name) => name ?? encodeURIComponent(text));
  return value.slice(0, start) + content;
}
