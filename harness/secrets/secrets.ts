/**
 * Masks secret values in the text that ftest prints and stores. docs/reference/store.md states the rule for users.
 *
 * The known values belong to the thread rather than to a run, because errors and commands are printed outside any run.
 */

import { orUndefined } from '../support/or-undefined.ts';
import { isSecretVariable, normalizedName } from './credential-names.ts';
import { type Mask, withEncodings } from './encoded-values.ts';
import { addSpellings, knowsCredentials, maskKnownCredentials } from './known-credentials.ts';
import { isCredentialField, maskNamedValues } from './named-values.ts';
import { sharedByBundles } from './shared-state.ts';
import { secretLengthMin, secretMask, ValueMask } from './value-mask.ts';

export { secretMask };

const jsonWebToken = /(?<![\w-])eyJ[\w-]+\.[\w-]+\.[\w-]+/g;

/** The oldest values are forgotten beyond this, because a target may generate new ones for each run. */
const valuesMax = 2000;

/** Default passwords and settings that also occur as ordinary words in logs. */
const commonWords = new Set(
  `admin apikey basic bearer cassandra changeme compose database default development digest disabled docker elastic enabled example
  false guest localhost mariadb minioadmin mongo mongodb mysql negotiate none optional password postgres postgresql production rabbitmq redis
  required root secret test testing true trust undefined unknown`.split(/\s+/),
);

/** The values of names such as `POSTGRES_USER` are in every log, even if a password repeats them. */
const identityName = /(?:^|_|pg)(?:user|username|db|database|host|hostname)$/;

/** The password of a URL, of its query, or of a MySQL address in Go's notation. The first group is the text before it. */
const passwordInUrl =
  /(:\/\/[^\s:/@"]*:(?!\d+[?#,])(?=[^\s/"]+@)|[?&](?:password|pwd)=|:(?=[^\s:/"]+@(?:tcp|unix)\())((?<!=)[^\s/"]+(?=@)|[^\s&;"']+)/gi;
/** `NAME=value`, `--name=value`, `--name value`, or `Authorization: Bearer value`. The value may be quoted. */
const namedValue =
  /(?<![\w-])(?:([\w-]+)=|--(?!no-)([\w-]+) +(?!-)|([\w-]+): +(?:Bearer +|Basic +)?)(?=(?:'([^']*)'|"([^"]*)"|([^\s&;'"]+)))/g;

/** curl's `-u user:password`. */
const login = /(?:^|\s)(?:-u|--user)[ =]+['"]?[^\s:'"]+:([^\s'"]+)/g;

const values = sharedByBundles('secrets', () => new Set<string>());

const isCommon = (value: string): boolean => commonWords.has(value.toLowerCase());

/** Whether a value is long enough for a secret, and is neither a small number nor a common word. */
export const couldBeSecret = (value: string): boolean =>
  value.length >= secretLengthMin && !isCommon(value) && !/^(?:[\d.]{1,9}|\*+|-----.*)$/.test(value);

/** Masks a value from now on, even if it is escaped for JSON or a URL. Each line of a longer text is masked alone. */
export function registerSecret(secret: string): void {
  for (const value of secret.split('\n').map((line) => line.trim())) {
    if (!couldBeSecret(value)) continue;
    for (const form of [value, JSON.stringify(value).slice(1, -1), convertOrKeep(encodeURIComponent, value)]) {
      values.delete(form);
      values.add(form);
    }
  }
  for (const oldest of values) {
    if (values.size <= valuesMax) break;
    values.delete(oldest);
  }
}

/** Returns the registered values, for another thread to register. */
export const registeredSecrets = (): readonly string[] => [...values];

const convertOrKeep = (convert: (text: string) => string, text: string): string =>
  orUndefined(() => convert(text)) ?? text;

/** Returns the passwords of URLs in a command or a connection string, and the values that follow a credential's name. */
function secretsIn(text: string): readonly string[] {
  if (!/[=\s@]/.test(text)) return [];
  const passwords = [...text.matchAll(passwordInUrl)]
    .map(([, , password]) => password as string)
    // A password that is also the URL's user or database is an ordinary word of this project.
    .filter((password) => ![`//${password}:`, `/${password}`].some((name) => text.includes(name)));
  const named = [...text.matchAll(namedValue)].flatMap(([, variable, flag, header, ...forms]) =>
    isSecretVariable((variable ?? flag ?? header) as string) ? (forms.find((form) => form !== undefined) ?? []) : [],
  );
  const logins = [...text.matchAll(login)].map(([, password]) => password as string);
  const found = [
    ...logins,
    ...passwords,
    ...passwords.map((password) => convertOrKeep(decodeURIComponent, password)),
    ...named,
  ];
  // A reference such as `$TOKEN` reveals nothing.
  return found.filter((value) => !/^\$\{?\w+\}?$/.test(value));
}

/** Registers the secrets in a command line, given as one string or as its words. */
export function registerCommand(command: string | readonly string[]): void {
  for (const value of secretsIn(typeof command === 'string' ? command : command.join(' '))) registerSecret(value);
}

/** Registers the variables whose names suggest a credential, and the secrets inside the values of all variables. */
export function registerEnvironment(environment: Readonly<Record<string, string | null | undefined>> = {}): void {
  const variables = Object.entries(environment).filter((entry): entry is [string, string] => Boolean(entry[1]));
  const identities = variables.filter(([name]) => identityName.test(normalizedName(name))).map(([, value]) => value);
  for (const [name, value] of variables) {
    const secrets = [...(isSecretVariable(name) ? [value] : []), ...secretsIn(value)];
    for (const secret of secrets) if (!identities.includes(secret)) registerSecret(secret);
  }
}

/** Replaces the registered values and the passwords of URLs. */
export function maskSecrets(text: string): string {
  if (text.length < secretLengthMin) return text;
  const present: string[] = [];
  for (const value of values) if (text.includes(value)) present.push(value);
  // One secret may contain another.
  for (const value of present.sort((a, b) => b.length - a.length)) text = text.replaceAll(value, secretMask);
  if (!/:\/\/|@(?:tcp|unix)\(/.test(text)) return text;
  return text.replace(passwordInUrl, (match, before, password) =>
    isCommon(password) || password.startsWith('$') ? match : `${before}${secretMask}`,
  );
}

/** The password in MySQL's CREATE USER. */
const mysqlLogin = /(\bidentified\s+(?:with\s+\w+\s+)?by\s+)'(?:[^']|'')*'?/gi;

const maskSecretsAndTokens: Mask = (text) => maskSecrets(text).replace(jsonWebToken, secretMask);
const maskAllKnown = withEncodings((text) => maskKnownCredentials(maskSecretsAndTokens(text)));

/**
 * Like `maskSecrets`, but also masks the credentials that were seen in traffic, and encoded values. It is only for text that is
 * printed or stored.
 */
export const maskOutput: Mask = (text) =>
  values.size > 0 || knowsCredentials() ? maskAllKnown(text) : maskSecretsAndTokens(text);

/** Like `maskOutput` with only the credentials of one run, so that the result does not depend on the thread's earlier runs. */
export function maskOfRun(credentials: readonly string[]): Mask {
  const own = new ValueMask();
  addSpellings(own, credentials);
  return withEncodings((text) => own.mask(maskSecretsAndTokens(text)));
}

/** Like `maskOutput`, but also masks each value that follows the name of a credential. It is meant for payloads. */
export const maskCredentials = (text: string): string =>
  maskNamedValues(maskOutput(text).replace(mysqlLogin, `$1${secretMask}`));

/** Like `maskCredentials`, for parsed JSON such as a row. Nulls and booleans stay, because they are often the evidence. */
export function withCredentialsMasked(data: unknown, name = ''): unknown {
  if (data === null || typeof data === 'boolean') return data;
  if (isCredentialField(name)) return secretMask;
  if (typeof data === 'string') return maskCredentials(data);
  if (typeof data === 'number' && maskKnownCredentials(String(data)) === secretMask) return secretMask;
  if (typeof data !== 'object') return data;
  if (Array.isArray(data)) return data.map((item) => withCredentialsMasked(item));
  const fields = new Map<string, unknown>();
  for (const [key, value] of Object.entries(data)) {
    // The fields of a hash may be tokens.
    const shown = /^[a-z]{1,15}$/.test(key) ? key : maskKnownCredentials(key);
    fields.set(fields.has(shown) ? `${shown} (${fields.size + 1})` : shown, withCredentialsMasked(value, key));
  }
  return Object.fromEntries(fields);
}

/** Replaces every string in arrays and plain objects. Returns the same value if none changes. */
function mapStrings<Data>(data: Data, replace: (text: string, field: string) => string, field = ''): Data {
  if (typeof data === 'string') return replace(data, field) as Data;
  if (typeof data !== 'object' || data === null) return data;
  if (!Array.isArray(data) && Object.getPrototypeOf(data) !== Object.prototype) return data;
  let copy: Data | undefined;
  for (const key in data) {
    const replaced = mapStrings(data[key], replace, Array.isArray(data) ? field : key);
    if (Object.is(replaced, data[key])) continue;
    copy ??= (Array.isArray(data) ? [...data] : { ...data }) as Data;
    copy[key] = replaced;
  }
  return copy ?? data;
}

/** Applies `maskSecrets` to every string. Returns the same value if it contains no secret. */
export const withSecretsMasked = <Data>(data: Data): Data => mapStrings(data, maskSecrets);

/** Programs read these fields, so they stay even if a test's password is a word such as `accepted`. */
const identifierFields = new Set(['kind', 'form', 'status', 'code', 'verb', 'ends', 'pattern', 'scenario', 'valid']);

/** These hold names, such as `server1`. */
const nameFields = new Set(['checker', 'node', 'nodes', 'sides', 'f', 'type']);

const isIdentifier = (text: string, field: string): boolean =>
  identifierFields.has(field) ? /^[a-z-]+$/.test(text) : nameFields.has(field) && /^[a-z-]+\d{0,2}$/.test(text);

/** Masks the strings of results that are about to be printed or stored. */
export const withOutputMasked = <Data>(results: Data, mask = maskOutput): Data =>
  mapStrings(results, (text, field) => (isIdentifier(text, field) ? text : mask(text)));
