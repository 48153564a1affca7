/** Facts that a caller states about a history, such as its initial value. */

import { isUnknown } from '../../checkers/models/initial-values.ts';
import type { ModelOptions } from '../../checkers/models/model.ts';
import { fixedPointOf } from '../../checkers/properties/numbers.ts';
import type { PropertyOptions } from '../../checkers/properties/property.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { parseEdn } from '../../history/formats/edn.ts';
import { parseJson } from '../../history/formats/json.ts';
import { MalformedHistory } from '../../history/malformed.ts';
import { isArray, Literal, type Value } from '../../history/value.ts';
import type { SuppliedFacts } from '../../history-check/history-checker.ts';
import type { Spelling } from '../../history-check/options.ts';
import type { GivenOptions } from '../options/table.ts';

type AllFacts = ModelOptions & SuppliedFacts['transactions'] & PropertyOptions;

export type Facts = { readonly [Field in keyof AllFacts]?: AllFacts[Field] | undefined };

/** Sorts the facts by the kind of checker that uses them. */
export function groupFacts(facts: Facts, spelling: Spelling): SuppliedFacts {
  const pick = (...fields: readonly (keyof Facts)[]): object =>
    Object.fromEntries(fields.filter((field) => facts[field] !== undefined).map((field) => [field, facts[field]]));
  return {
    objects: pick('initial', 'nilReadIsUnknown'),
    transactions: pick('sequentialKeys', 'linearizableKeys', 'writesFollowReads', 'inference'),
    properties: pick('total', 'accounts', 'negativeBalances', 'leaseNs', 'fenced'),
    spelling,
  };
}

/** Parses the facts among the options of `ftest check`. A flag with its default value counts as not given. */
export function factsOf(options: GivenOptions<'check'>): Facts {
  const { initial, total, accounts, leaseMs } = options;
  return {
    initial: initial === undefined ? undefined : readValue('--initial', initial),
    nilReadIsUnknown: options.nilIsUnknown || undefined,
    sequentialKeys: options.sequentialKeys || undefined,
    linearizableKeys: options.linearizableKeys || undefined,
    writesFollowReads: options.writesFollowReads || undefined,
    inference: options.inference === false ? false : undefined,
    total: total === undefined ? undefined : readTotal(total),
    accounts: accounts === undefined ? undefined : accountsIn(accounts),
    negativeBalances: options.negativeBalances === false ? false : undefined,
    leaseNs: leaseMs === undefined ? undefined : leaseMs * 1e6,
    fenced: options.fenced || undefined,
  };
}

function readTotal(text: string): Value {
  const total = readValue('--total', text);
  if (fixedPointOf(total) !== undefined) return total;
  throw BadInput.invalidValue(`--total expects a number, got ${JSON.stringify(text)}`);
}

/** Parses `[0, 1]` or `0,1`. */
function accountsIn(text: string): readonly Value[] {
  const accounts = readValue('--accounts', /^\s*[[(]/.test(text) ? text : `[${text}]`);
  return isArray(accounts) ? accounts : [accounts];
}

/**
 * Parses a value as JSON (in which `":a"` is a keyword, as in histories), or otherwise as EDN. Bare words other than
 * `unknown` are rejected, because the user probably meant a string.
 */
export function readValue(option: string, text: string): Value {
  const value = parsed(parseJson, text) ?? parsed(parseEdn, text);
  const isWord = value?.[0] instanceof Literal && !isUnknown(value[0]) && /^[^\d\\+-]/.test(value[0].text);
  if (value !== undefined && !isWord) return value[0];
  throw BadInput.invalidValue(
    `${option} expects a JSON or EDN value, such as 0, nil, "a", {"x": 0}, or unknown, got ${JSON.stringify(text)}`,
  );
}

/** Returns the value in a tuple, to distinguish a parsed null from a failure. */
const parsed = (parse: (text: string) => Value, text: string): readonly [Value] | undefined =>
  orUndefined(() => [parse(text)], MalformedHistory);
