/**
 * Masks secret values in the text that ftest prints and stores. docs/reference/store.md states the rule for users.
 *
 * The known values belong to the thread rather than to a run, because errors and commands are printed outside any run.
 */

import { orUndefined } from '../support/or-undefined.ts';

/** The replacement for a secret. */
export const secretMask = '***';

const jsonWebToken = /(?<![\w-])eyJ[\w-]+\.[\w-]+\.[\w-]+/g;

/** A shorter value is masked only as the password of a URL, because it would also match ordinary text. */
const lengthMin = 6;
/** The oldest values are forgotten beyond this, because a target may generate new ones for each run. */
const valuesMax = 2000;

/** Default passwords and settings that also occur as ordinary words in logs. */
const commonWords = new Set(
  `admin basic bearer cassandra changeme compose database default development disabled docker elastic enabled example false guest
  localhost mariadb minioadmin mongo mongodb mysql none optional password postgres postgresql production rabbitmq redis
  required root secret test testing true trust undefined unknown`.split(/\s+/),
);

const credentialName =
  /password|passwd|passphrase|requirepass|masterauth|secret|credential|(?:api|access|private)_?key|token(?!s|i[sz])|(?:^|_)(?:pass|auth|authorization)(?:_|$)|_(?:key|pwd?)$/;
/** Names such as `TOKEN_FILE` and `AUTH_URL` hold a setting about a credential. */
const settingName = /_(?:file|path|dir|sock|url|uri|host|port|user|username|name|method|mode|type|ttl|timeout|header)$/;
/** Names such as `SORT_KEY` hold a key of data. */
const dataKeyName =
  /(?:sort|partition|routing|primary|foreign|cache|shard|idempotency|range|public|lock|queue|meta)_key$/;
/** The values of names such as `POSTGRES_USER` are in every log, even if a password repeats them. */
const identityName = /(?:^|_|pg)(?:user|username|db|database|host|hostname)$/;

/** The password of a URL, of its query, or of a MySQL address in Go's notation. The first group is the text before it. */
const passwordInUrl =
  /(:\/\/[^\s:/@"]*:(?!\d+[?#,])(?=[^\s/"]+@)|[?&](?:password|pwd)=|:(?=[^\s:/"]+@(?:tcp|unix)\())((?<!=)[^\s/"]+(?=@)|[^\s&;"']+)/gi;
/** `NAME=value`, `--name=value`, `--name value`, or `Authorization: Bearer value`. The value may be quoted. */
const namedValue =
  /(?<![\w-])(?:([\w-]+)=|--([\w-]+) +(?!-)|([\w-]+): +(?:Bearer +|Basic +)?)(?=(?:'([^']*)'|"([^"]*)"|([^\s&;'"]+)))/g;

/** curl's `-u user:password`. */
const login = /(?:^|\s)(?:-u|--user)[ =]+['"]?[^\s:'"]+:([^\s'"]+)/g;

// Each bundle has its own copy of this module, so the values are shared through a global.
const shared = globalThis as unknown as Record<symbol, Set<string> | undefined>;
const valuesKey = Symbol.for('ftest.secrets');
shared[valuesKey] ??= new Set();
const values = shared[valuesKey];

/** Turns `apiKey` and `api-key` into `api_key`. */
const normalized = (name: string): string =>
  name
    .replace(/(?<=[a-z])(?=[A-Z])/g, '_')
    .replace(/[-.]/g, '_')
    .toLowerCase();

/** Whether the name of a variable or flag suggests that its value is a credential. */
export const isCredentialName = (name: string): boolean =>
  credentialName.test(normalized(name)) && ![settingName, dataKeyName].some((other) => other.test(normalized(name)));

const isCommon = (value: string): boolean => commonWords.has(value.toLowerCase());

/** Whether a value is long enough for a secret, and is neither a small number nor a common word. */
export const couldBeSecret = (value: string): boolean =>
  value.length >= lengthMin && !isCommon(value) && !/^(?:[\d.]{1,9}|\*+|-----.*)$/.test(value);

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
  const passwords = [...text.matchAll(passwordInUrl)]
    .map(([, , password]) => password as string)
    // A password that is also the URL's user or database is an ordinary word of this project.
    .filter((password) => ![`//${password}:`, `/${password}`].some((name) => text.includes(name)));
  const named = [...text.matchAll(namedValue)].flatMap(([, variable, flag, header, ...forms]) =>
    isCredentialName((variable ?? flag ?? header) as string) ? (forms.find((form) => form !== undefined) ?? []) : [],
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
  const identities = variables.filter(([name]) => identityName.test(normalized(name))).map(([, value]) => value);
  for (const [name, value] of variables) {
    const secrets = [...(isCredentialName(name) ? [value] : []), ...secretsIn(value)];
    for (const secret of secrets) if (!identities.includes(secret)) registerSecret(secret);
  }
}

/** Replaces the registered values and the passwords of URLs. */
export function maskSecrets(text: string): string {
  if (text.length < lengthMin) return text;
  const present: string[] = [];
  for (const value of values) if (text.includes(value)) present.push(value);
  // One secret may contain another.
  for (const value of present.sort((a, b) => b.length - a.length)) text = text.replaceAll(value, secretMask);
  if (!/:\/\/|@(?:tcp|unix)\(/.test(text)) return text;
  return text.replace(passwordInUrl, (match, before, password) =>
    isCommon(password) || password.startsWith('$') ? match : `${before}${secretMask}`,
  );
}

/** The headers of a part of a multipart body, with its name, and its content up to the next boundary. */
const formPart =
  /(content-disposition: *form-data;[^\r\n]{0,500}?\bname="?([^"\r\n;]+)(?:[";][^\r\n]*)?\r?\n(?:[^\r\n]+\r?\n){0,10}\r?\n).*?(?=\r?\n--\S+\r?\ncontent-|\r?\n--\S+--\s*$|$)/gis;
/** A field of a URL-encoded form or a query, such as `user%5Bpassword%5D=…`. */
const formField = /(?<=^|[?&"]|[\s'](?=\w+(?:%5B|\[)))([\w.%+[\]-]+)=(?!["'])[^&\s"]+/g;

const isCredentialField = (name: string): boolean =>
  /^pwd?$/i.test(name) ||
  isCredentialName(convertOrKeep(decodeURIComponent, name).split(/\W+/).filter(Boolean).join('_'));

/** Masks the fields of multipart and URL-encoded forms whose names suggest a credential. The text may be cut off. */
export const maskForms = (text: string): string =>
  text
    .replace(formPart, (part, headers, name) => (isCredentialField(name) ? `${headers}${secretMask}` : part))
    .replace(formField, (pair, name) => (isCredentialField(name) ? `${name}=${secretMask}` : pair));

/** A name and its value in JSON, a query, a form, a header, SQL, or a hash of Ruby or PHP. */
const field =
  /(?<![\w-])([\w-]+)('\s*=>\s*|\\?["`]?\s*(?:=>|:=|[:=])\s*(?:Bearer |Basic )?|\s+(?='))('(?:[^']|'')*'?|"(?:\\.|[^"\\])*"?|\\"(?:\\{3}"|(?!\\").)*(?:\\")?|[^\s&;,'"{}[\]$]+)/g;

/** The password in MySQL's CREATE USER. */
const mysqlLogin = /(\bidentified\s+(?:with\s+\w+\s+)?by\s+)'(?:[^']|'')*'?/gi;

/** A value may contain further fields. One that is nested more deeply than this is masked entirely. */
const nestingMax = 50;

const maskFields = (text: string, depth: number): string =>
  text.replace(field, (_, name, separator, value) => {
    const isMasked = isCredentialName(name) || depth === nestingMax;
    return `${name}${separator}${isMasked ? secretMask : maskFields(value, depth + 1)}`;
  });

/** Like `maskSecrets`, but also masks each value that follows the name of a credential. It is meant for payloads. */
export const maskCredentials = (text: string): string =>
  maskFields(maskForms(maskSecrets(text).replace(jsonWebToken, secretMask).replace(mysqlLogin, `$1${secretMask}`)), 0);

/** Like `maskCredentials`, for parsed JSON such as a row. Nulls and booleans stay, because they are often the evidence. */
export function withCredentialsMasked(data: unknown, name = ''): unknown {
  if (data === null || typeof data === 'boolean') return data;
  if (isCredentialField(name)) return secretMask;
  if (typeof data === 'string') return maskCredentials(data);
  if (typeof data !== 'object') return data;
  if (Array.isArray(data)) return data.map((item) => withCredentialsMasked(item));
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, withCredentialsMasked(value, key)]));
}

/** Masks every string in arrays and plain objects. Returns the same value if it contains no secret. */
export function withSecretsMasked<Data>(data: Data): Data {
  if (typeof data === 'string') return maskSecrets(data) as Data;
  if (typeof data !== 'object' || data === null) return data;
  if (!Array.isArray(data) && Object.getPrototypeOf(data) !== Object.prototype) return data;
  let copy: Data | undefined;
  for (const key in data) {
    const masked = withSecretsMasked(data[key]);
    if (Object.is(masked, data[key])) continue;
    copy ??= (Array.isArray(data) ? [...data] : { ...data }) as Data;
    copy[key] = masked;
  }
  return copy ?? data;
}
