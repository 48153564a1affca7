/** Finds the credentials in request lines, which messages and histories quote. */
import { isCredentialName, secrecyOf } from '../../../harness/secrets/credential-names.ts';
import { namedValuesIn, urlDecoded } from '../../../harness/secrets/named-values.ts';
import { couldBeSecret, registerCommand, registerSecret } from '../../../harness/secrets/secrets.ts';
import { openQuoteOf, splitWords } from '../../../harness/support/shell-syntax.ts';
import type { ClientSettings } from './settings.ts';
import { curlValuesOf } from './transports/curl.ts';

type Words = readonly string[];

const placeholder = /(?<!\$)\{[\w.:+-]+\}/g;
/** A shell's variable or substitution reveals nothing. */
const reference = /^\$(?:\w+$|[{(])/;
/** A line such as `sh -c "curl …"` has another inside one word. */
const nestingMax = 3;

/** Masks the password and the credentials in request lines from now on. The runtime does so for the nodes' commands and variables. */
export function registerRequestSecrets(settings: Partial<ClientSettings>): void {
  const { password = '', operations = {} } = settings;
  registerSecret(password);
  for (const line of [...Object.values(settings), ...Object.values(operations)].flat()) {
    if (typeof line !== 'string') continue;
    // A placeholder is not a secret, even after a flag such as --token.
    registerCommand(line.replace(placeholder, '*'));
    for (const part of credentialsIn(line.replace(/\\\n/g, ' ')).flatMap(literalPartsOf)) registerSecret(part);
  }
}

/** A plain word beside a placeholder, as in `client-{id}`, is a label that other text has too. */
function literalPartsOf(credential: string): Words {
  if (reference.test(credential)) return [];
  const parts = credential.split(placeholder);
  return parts.length === 1 ? parts : parts.filter((part) => !/^[\W_]*[a-z]{0,11}[\W_]*$/i.test(part));
}

function credentialsIn(line: string, depth = 0): Words {
  // The error for an unclosed quote shows the whole line.
  const words = splitWords(line + (openQuoteOf(line) === undefined ? '' : ` ${openQuoteOf(line)}`));
  const ofWords = words.flatMap((word, index) => {
    const rest = words.slice(index + 1);
    const end = rest.findIndex((each) => /^(?:[|;&]+|=>)$/.test(each));
    const args = end < 0 ? rest : rest.slice(0, end);
    const nested = depth < nestingMax && /\s/.test(word) ? credentialsIn(word, depth + 1) : [];
    return [...inUrl(word), ...inFields(word), ...afterFlag(word, args[0]), ...afterCommand(word, args), ...nested];
  });
  const ofLogin = depth === 0 && words[0] === 'auth' ? afterCommand('AUTH', words.slice(1)) : [];
  return [...ofWords, ...ofLogin, ...inFields(line), ...inSql(line)];
}

/** Takes `user:password`. Some services take a key as the user. A password that is too short to mask is masked with its user. */
function inLogin(login: string): Words {
  const [user = '', password = ''] = login.split(/:(.*)/s);
  if (password === '') return login.endsWith(':') ? [user] : [];
  if (reference.test(password) || password === user) return [];
  return [couldBeSecret(password) || password.includes('{') ? password : login];
}

/** curl accepts a URL without a scheme. */
function inUrl(word: string): Words {
  const [, login] = /^(?:\S*?\w:\/\/)?([^\s/:]*:[^\s/]*)@[\w.{}[\]-]+[:/]/.exec(word) ?? [];
  return login === undefined ? [] : [login, urlDecoded(login)].flatMap(inLogin);
}

const inFields = (text: string): Words =>
  [...namedValuesIn(text)].flatMap(([name, value]) => (isCredentialName(name) ? value : []));

const inSql = (line: string): Words =>
  [...line.matchAll(/\bidentified\s+(?:with\s+\w+\s+)?by\s+'([^']+)'/gi)].map(([, password]) => password!);

/** A value such as `strong` may be an ordinary word, so it is masked only together with its name. */
const inCookies = (cookies: string): Words =>
  cookies.split(';').flatMap((cookie) => {
    const [name = '', value = ''] = cookie.trim().split(/=(.*)/s);
    const secrecy = secrecyOf(name);
    if (secrecy === 'shown' || value === '') return [];
    return secrecy === 'none' && /^[a-z]+$/.test(value) ? cookie : value.replace(/^"(.*)"$/, '$1');
  });

function inHeader(header: string): Words {
  const [name = '', value = ''] = header.split(/:(.*)/s).map((part) => part.trim());
  const secrecy = secrecyOf(name);
  if (secrecy === 'shown') return [];
  if (/^cookie$/i.test(name)) return inCookies(value);
  if (secrecy === 'none' && !/(?:authentication|signature)$/i.test(name)) return [];
  const [, scheme = '', credentials = value] = /^([\w-]+) +(.+)$/s.exec(value) ?? [];
  const parameters = [...credentials.matchAll(/(?:response|signature|token|credential)="?([^\s",]+)/gi)];
  const decoded = /^basic$/i.test(scheme) ? Buffer.from(credentials, 'base64').toString() : '';
  return [credentials, ...parameters.map(([, each]) => each!), ...(/^[ -~]+$/.test(decoded) ? inLogin(decoded) : [])];
}

function inOption(name: string, value: string): Words {
  if (/^(?:H|(?:\w+-)?header|metadata)$/.test(name)) return inHeader(value);
  if (/^(?:(?:proxy-)?user|auth)$/.test(name) && value.includes(':')) return inLogin(value);
  if (name === 'cookie') return inCookies(value);
  return name === 'oauth2-bearer' || isCredentialName(name) ? [value] : [];
}

/** Programs in Go have long flags with one dash. */
function afterFlag(word: string, next = ''): Words {
  const [, name, value = next] = /^--?([\w-]+)(?:=(.*))?$/s.exec(word) ?? [];
  return name === undefined || value.startsWith('-') || name.startsWith('no-') ? [] : inOption(name, value);
}

/** Returns the values of a short flag, which may be attached to it. */
const valuesOf = (flag: string, args: Words): Words =>
  args.flatMap((word, index) => (word.startsWith(flag) ? word.slice(flag.length) || (args[index + 1] ?? []) : []));

/** The programs, and the commands of Redis, whose credentials have no name that suggests one. */
const commands: readonly (readonly [name: RegExp, credentialsIn: (args: Words) => Words])[] = [
  [/^curl(?:\.exe)?$/, (args) => curlValuesOf(args).flatMap(([name, value]) => inOption(name, value))],
  [/^(?:redis|valkey|keydb)-cli$/, (args) => valuesOf('-a', args)],
  // Without an attached value, these ask for the password.
  [/^(?:mysql|mysqladmin|mariadb|mariadb-admin)$/, (args) => args.flatMap((word) => /^-p(.+)/s.exec(word)?.[1] ?? [])],
  [/^(?:mongo|mongosh|cqlsh|cypher-shell|rabbitmqadmin|sshpass)$/, (args) => valuesOf('-p', args)],
  [/^(?:mosquitto_[a-z]+|sqlcmd)$/, (args) => valuesOf('-P', args)],
  [
    /^(?:https?|xh)$/,
    (args) => [
      ...valuesOf('-a', args).flatMap((auth) => (auth.includes(':') ? inLogin(auth) : auth)),
      ...args.flatMap(inHeader),
    ],
  ],
  [/^AUTH$/, (args) => args.slice(0, 2).slice(-1)],
  [/^(?:requirepass|masterauth|auth-pass)$/i, (args) => args.slice(0, 1)],
  [/^setuser$/i, (args) => args.flatMap((rule) => (rule.startsWith('>') ? rule.slice(1) : []))],
];

const afterCommand = (word: string, args: Words): Words =>
  commands.find(([name]) => name.test(word.replace(/^(?:\S*\/bin|\.|\{here\})\//, '')))?.[1](args) ?? [];
