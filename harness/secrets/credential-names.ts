/** Decides by its name whether a variable, a field, or a column holds a credential. */

import { cachedByText } from '../support/text-cache.ts';
import { sharedByBundles } from './shared-state.ts';

/** Adjusts which values ftest masks. `apiKey`, `api-key`, and `API_KEY` are one name, and `*` stands for any text. */
export interface SecretNames {
  /** Further names of variables, headers, cookies, fields, and columns whose values are masked. */
  readonly mask?: readonly string[];
  /** Names whose values are shown although they suggest a credential. This takes precedence over `mask`. */
  readonly show?: readonly string[];
}

export type NameRule = (name: string) => boolean;

const credentialName =
  /password|passwd|passphrase|requirepass|masterauth|secret|credential|(?:api|access|private)_?key|token(?!s|i[sz])|(?:^|_)(?:pass|auth|authorization)(?:_|$)|_(?:key|pwd?)$/;
/** Names such as `TOKEN_FILE` and `AUTH_URL` hold a setting about a credential. */
const settingName = /_(?:file|path|dir|sock|url|uri|host|port|user|username|name|method|mode|type|ttl|timeout|header)$/;
/** Names such as `SORT_KEY` hold a key of data. */
const dataKeyName =
  /(?:sort|partition|routing|primary|foreign|cache|shard|idempotency|range|public|lock|queue|meta)_key$/;
/** Names such as `token_balance` and `password_changed_at` hold a quantity, a time, or a state, which is often the evidence. */
const factName =
  /_(?:balance|count|counter|amount|total|limit|quota|usage|used|spent|cost|price|budget|credits|remaining|left|attempts|version|at|date|time|expires|expiry|status|enabled|required)$/;
/** Second factors, the data of payment cards, and the encoded content of sessions. */
const sensitiveName =
  /(?:^|_)(?:[th]?otp|(?:[th]?otp|mfa|2fa|two_factor)_?(?:seed|code)|(?:recovery|backup)_codes?|seed_phrase|(?:card|cc)_?(?:number|num|no)|credit_card|cv[vc]2?|session_data|ssn|jwt|[cx]srf)$/;
/** Unlike `auth_provider`, `product_key`, and `season_pass`, these leave no doubt. */
const certainName =
  /(?:password(?:_(?:new|old|current|again|repeat|confirm(?:ation)?))?|passwd|passphrase|secret|token|authorization|(?:api|access|auth|private|secret)_?key|(?:^|_)pwd?|(?:^|(?:db|smtp|mail|ftp|ldap|proxy|user|admin|auth|login|new|old)_)pass)\d?$/;
const sessionName = /(?:^|_)(?:sid|sess)$|sess(?:ion)?_?id$|sessions?$/;

/**
 * A `likely` credential is masked next to its name. A `certain` one is also masked elsewhere. That applies to the others, and
 * to the id of a `session`, only if the value looks generated. `shown` is the user's choice.
 */
type Secrecy = 'certain' | 'likely' | 'session' | 'none' | 'shown';

const cached = { namesMax: 10_000, lengthMax: 100 };

const state = sharedByBundles('secret-names', () => ({ names: {} as SecretNames, cache: new Map<string, Secrecy>() }));

/** Applies to this thread from now on. */
export function setSecretNames(names: SecretNames): void {
  state.names = names;
  state.cache.clear();
}

export const secretNames = (): SecretNames => state.names;

/** Turns `apiKey` and `api-key` into `api_key`. */
export const normalizedName = cachedByText((name): string =>
  name
    .replace(/(?<=[a-z])(?=[A-Z])/g, '_')
    .replace(/[-.]/g, '_')
    .toLowerCase(),
);

function isListed(name: string, patterns: readonly string[] = []): boolean {
  const sourceOf = (pattern: string): string =>
    normalizedName(pattern)
      .replace(/[^\w*]/g, '\\$&')
      .replace(/\*+/g, '.*');
  return (
    name.length <= cached.lengthMax &&
    patterns.some((pattern) => new RegExp(`^${sourceOf(pattern)}$`).test(normalizedName(name)))
  );
}

/** The rule for the text that holds and sites match. Stored schedules depend on it, so it must not change. */
export function isMaskedInMatches(name: string): boolean {
  const normalized = normalizedName(name);
  return credentialName.test(normalized) && !settingName.test(normalized) && !dataKeyName.test(normalized);
}

function classify(name: string): Secrecy {
  const normalized = normalizedName(name);
  if (isListed(name, state.names.show)) return 'shown';
  if (isListed(name, state.names.mask) || sensitiveName.test(normalized)) return 'certain';
  if (isMaskedInMatches(name) && !factName.test(normalized)) return certainName.test(normalized) ? 'certain' : 'likely';
  return sessionName.test(normalized) ? 'session' : 'none';
}

export function secrecyOf(name: string): Secrecy {
  if (state.cache.size > cached.namesMax) state.cache.clear();
  const secrecy = state.cache.get(name) ?? classify(name);
  if (name.length <= cached.lengthMax) state.cache.set(name, secrecy);
  return secrecy;
}

/** Whether the name of a field or a column suggests that its value is a credential. */
export const isCredentialName: NameRule = (name) => ['certain', 'likely'].includes(secrecyOf(name));

/** Like `isCredentialName`, for a variable or a flag. Their values are masked in sites too, so only the user changes this rule. */
export const isSecretVariable: NameRule = (name) =>
  !isListed(name, state.names.show) && (isMaskedInMatches(name) || isListed(name, state.names.mask));
