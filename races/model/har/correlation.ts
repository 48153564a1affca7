/**
 * Learns which value of a replay stands for each generated value of the recording, by comparing the two replies to a request.
 * Two values are counterparts if they first appear at the same place.
 */

import type { HttpMessage, HttpRequest } from '../../../application/http/http-messages.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import { urlDecoded } from '../../../harness/secrets/named-values.ts';
import { isWords } from '../../serial/generated-values.ts';
import { type Field, withFields } from '../fields.ts';
import { allValuesOf, type FoundValue, ValueIndex, withValues } from '../values.ts';
import { collectionsOf, kindOf, namesId } from './id-kinds.ts';
import { mayWrite } from './selection.ts';

/** A token is recognized in any field. A long one is also recognized inside other text. */
const tokenLengths = { min: 6, long: 12 };

const antiForgeryName = /csrf|xsrf|authenticity|^_token$|verification_?token|wp-?nonce/i;

const isNumber = (value: string): boolean => /^\d+$/.test(value);

function isToken(value: string): boolean {
  if (value.length < tokenLengths.min || !/^[\w+/=.:|$%~*-]+$/.test(value)) return false;
  if (/^[\d.]+$/.test(value)) return isNumber(value) && value.length >= tokenLengths.long;
  return !/:\/\/|^\/[a-z_-]+\//.test(value) && !isWords(value.replaceAll('/', ' '));
}

const isAntiForgeryToken = ({ name, value }: Field): boolean => antiForgeryName.test(name) && isToken(value);

/** Gives the header `X-CSRF-Token`, the meta tag `csrf-token`, and the cookie `csrftoken` one name. */
const plainNameOf = ({ name }: Field): string => name.toLowerCase().replace(/^x-|[^a-z]/g, '');

interface ReplyValue extends FoundValue {
  /** A token itself, or the kind and the value of anything else. */
  readonly key: string;
}

const keyOf = (field: Field, path: string): string =>
  isToken(field.value) ? field.value : `${kindOf(field, path)} ${field.value}`;

/** Returns the distinct values at each place. All items of a list have the same place. */
function placesOf(values: readonly FoundValue[], requestPath: string): ReadonlyMap<string, readonly ReplyValue[]> {
  const keyed = values.map((found) => ({ ...found, key: keyOf(found, requestPath) }));
  const places = groupBy(keyed, ({ path }) => path.replace(/\.\d+\b/g, '.*'));
  const distinct = (all: readonly ReplyValue[]): readonly ReplyValue[] => [
    ...new Map(all.map((each) => [each.key, each])).values(),
  ];
  return new Map([...places].map(([place, all]) => [place, distinct(all)]));
}

type Pair = readonly [recorded: ReplyValue, current: ReplyValue];

/** Pairs the new values of one place. The recorded database may have had older rows, so numbers are paired from the highest. */
function pairsOf(recorded: readonly ReplyValue[], current: readonly ReplyValue[]): readonly Pair[] {
  const zip = (some: readonly ReplyValue[], others: readonly ReplyValue[]): readonly Pair[] =>
    others.map((other, index) => [some[index]!, other]);
  if (recorded.length >= current.length && [...recorded, ...current].every(({ value }) => isNumber(value))) {
    const descending = (a: ReplyValue, b: ReplyValue): number => Number(b.value) - Number(a.value);
    return zip(recorded.toSorted(descending), current.toSorted(descending));
  }
  const currentKeys = new Set(current.map(({ key }) => key));
  const shared = recorded.filter(({ key }) => currentKeys.has(key));
  const sharedKeys = new Set(shared.map(({ key }) => key));
  const isChanged = ({ key }: ReplyValue): boolean => !sharedKeys.has(key);
  const [before, after] = [recorded.filter(isChanged), current.filter(isChanged)];
  return [...zip(shared, shared), ...(before.length === after.length ? zip(before, after) : [])];
}

/** Excludes quantities and words, which a user may send by chance. */
function mayBeGenerated([recorded, current]: Pair): boolean {
  const { name, path, value } = recorded;
  if (isToken(value)) return true;
  if (isNumber(value)) return isNumber(current.value) && (namesId(recorded) || path.startsWith('reply page'));
  return namesId(recorded) && (name !== '' || /\d/.test(value));
}

export class Correlation {
  /** The current value for each recorded key. */
  readonly #counterparts = new Map<string, string>();
  readonly #longTokens = new ValueIndex();
  readonly #seen = { recorded: new Set<string>(), current: new Set<string>() };
  /** The counterparts of the short ids in the replies to writes, for fields such as `parent_id` that do not name their kind. */
  readonly #created = new Map<string, string>();
  readonly #knownKinds: Set<string>;
  /** The latest anti-forgery token with each name, and under the empty name the latest of all. */
  readonly #antiForgeryTokens = new Map<string, string>();

  /** @param paths The paths of all recorded requests. */
  constructor(paths: readonly string[]) {
    this.#knownKinds = new Set(paths.flatMap(collectionsOf));
  }

  /** Returns the counterpart of a token, or the value itself if it has none. */
  translate(value: string): string {
    return (isToken(value) ? this.#counterparts.get(value) : undefined) ?? value;
  }

  /** Replaces the recorded values in a request. */
  apply(request: HttpRequest): HttpRequest {
    const withShortValues = withFields(request, (field) => this.#counterpartOf(field, request.path));
    const tokens = this.#longTokens.valuesIn(request);
    return withValues(withShortValues, new Map(tokens.map((token) => [token, this.translate(token)])));
  }

  /** @param recorded The recorded reply, or undefined if it cannot be compared with the current one. */
  learn(request: HttpRequest, recorded: HttpMessage | undefined, current: HttpMessage): void {
    const values = allValuesOf(current);
    for (const found of values.filter(isAntiForgeryToken)) {
      const value = found.path.startsWith('reply cookie') ? urlDecoded(found.value) : found.value;
      this.#antiForgeryTokens.set(plainNameOf(found), value).set('', value);
    }
    if (recorded === undefined) return;
    const isComparable = ({ path }: FoundValue): boolean =>
      recorded.body !== '' || /^reply (?:header|cookie)/.test(path);
    const before = placesOf(allValuesOf(recorded), request.path);
    const after = placesOf(values.filter(isComparable), request.path);
    for (const [place, some] of before)
      for (const pair of this.#pairsAt(some, after.get(place) ?? []).filter(mayBeGenerated)) this.#note(pair, request);
    for (const { key } of [...before.values()].flat()) this.#seen.recorded.add(key);
    for (const { key } of [...after.values()].flat()) this.#seen.current.add(key);
  }

  #pairsAt(recorded: readonly ReplyValue[], current: readonly ReplyValue[]): readonly Pair[] {
    if (recorded.length === 1 && current.length === 1) return [[recorded[0]!, current[0]!]];
    return pairsOf(
      recorded.filter(({ key }) => !this.#seen.recorded.has(key)),
      current.filter(({ key }) => !this.#seen.current.has(key)),
    );
  }

  /** An id keeps its first counterpart, but the application may renew a token where the recorded one did not. */
  #note([recorded, { value }]: Pair, request: HttpRequest): void {
    const { key } = recorded;
    const isKnown = this.#counterparts.has(key);
    if (isKnown && !isAntiForgeryToken(recorded)) return;
    this.#counterparts.set(key, value);
    if (!isToken(recorded.value)) {
      this.#knownKinds.add(kindOf(recorded, request.path));
      if (mayWrite(request)) this.#created.set(recorded.value, value);
    } else if (!isKnown && key.length >= tokenLengths.long) this.#longTokens.add(key);
  }

  #counterpartOf(field: Field, path: string): string | undefined {
    const { value } = field;
    if (isToken(value)) {
      const known = this.#counterparts.get(value);
      if (known !== undefined) return value.length < tokenLengths.long ? known : undefined;
      // The file may lack the page or the cookie that had the token.
      if (!isAntiForgeryToken(field) || this.#counterparts.has(encodeURIComponent(value))) return undefined;
      return this.#antiForgeryTokens.get(plainNameOf(field)) ?? this.#antiForgeryTokens.get('');
    }
    const isOfUnknownKind = namesId(field) && isNumber(value) && !this.#knownKinds.has(kindOf(field, path));
    return isOfUnknownKind ? this.#created.get(value) : this.#counterparts.get(keyOf(field, path));
  }
}
