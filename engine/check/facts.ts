/** Facts that a caller states about a history, such as its initial value. */
import type { ModelOptions } from '../../checkers/models/model.ts';
import { fixedPointOf } from '../../checkers/properties/numbers.ts';
import type { PropertyOptions } from '../../checkers/properties/property.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { isArray, type Value } from '../../history/value.ts';
import type { SuppliedFacts } from '../../history-check/history-checker.ts';
import type { Spelling } from '../../history-check/options.ts';
import type { GivenOptions } from '../options/table.ts';
import { readValue } from './read-value.ts';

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
