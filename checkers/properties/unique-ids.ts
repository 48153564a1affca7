import { isWithin } from '../../history/invoked-fs.ts';
import { formatValue, type Json, toJson } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { RETURNED } from '../models/calls.ts';
import { ValueNumbers } from '../models/value-numbers.ts';
import { Findings } from './findings.ts';
import { type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { expectCalls } from './uncheckable-ops.ts';

export interface UniqueIdsVerdict extends ObjectVerdict {
  /** Calls that did not fail. */
  readonly attemptedCount: number;
  readonly acknowledgedCount: number;
  /** Distinct ids that were returned more than once. */
  readonly duplicatedCount: number;
  /** The 48 most frequently duplicated ids. */
  readonly duplicated: readonly { readonly id: Json; readonly times: number }[];
  /** The lowest and highest id, if all ids are numbers or all are strings. */
  readonly range?: readonly [Json, Json];
}

/** Takes O(n log n) time. */
export const uniqueIds: Checker = objectChecker('unique-ids', check);

const headlines = { duplicated: { name: 'Duplicate ID issued', at: 'all' } } as const;

export const uniqueIdsProperty: Property = {
  name: 'unique-ids',
  summary: 'No two calls return the same id.',
  fs: ['generate'],
  recognizes: (fs) => isWithin(fs, uniqueIdsProperty.fs),
  checker: () => uniqueIds,
  timeless: true,
  checkedFor: 'duplicate ids',
  headlines,
  ifValid: ['all IDs unique', 'duplicatedCount'],
};

const duplicatedMax = 48;

function check({ history, calls }: ObjectCalls): UniqueIdsVerdict {
  expectCalls(calls, 'unique-ids', ['generate']);
  const { completion, invocation, output } = calls;
  const numbers = new ValueNumbers();
  const firstCall: number[] = [];
  const times: number[] = [];
  const findings = new Findings<typeof headlines>();
  let acknowledgedCount = 0;
  for (let call = 0; call < calls.length; call++) {
    if (calls.fate[call] !== RETURNED) continue;
    acknowledgedCount++;
    const id = numbers.of(output[call]!);
    if (id === times.length) {
      times.push(1);
      firstCall.push(call);
      continue;
    }
    times[id]!++;
    const first = firstCall[id]!;
    findings.add('duplicated', () => ({
      lines: [invocation[first]!, completion[first]!, invocation[call]!, completion[call]!],
      sentence: `${formatValue(output[call]!)} was returned to process ${calls.process[first]} ${formatWhen(history, completion[first]!)}, and to process ${calls.process[call]} ${formatWhen(history, completion[call]!)}.`,
    }));
  }
  const duplicated = [...times.keys()].filter((id) => times[id]! > 1).sort((a, b) => times[b]! - times[a]!);
  const idOf = (id: number) => output[firstCall[id]!]!;
  const range = rangeOf(firstCall.map((call) => output[call]!));
  return {
    ...verdictFrom(findings.reason(['duplicated'])),
    attemptedCount: calls.length,
    acknowledgedCount,
    duplicatedCount: duplicated.length,
    duplicated: duplicated.slice(0, duplicatedMax).map((id) => ({ id: toJson(idOf(id)), times: times[id]! })),
    ...(range === undefined ? {} : { range: [toJson(range[0]), toJson(range[1])] as const }),
    findings: findings.reported,
  };
}

/** Returns the minimum and maximum, or undefined if the ids are not comparable. */
function rangeOf<Item>(ids: readonly Item[]): readonly [Item, Item] | undefined {
  const isNumber = (id: Item): boolean => typeof id === 'bigint' || typeof id === 'number';
  if (ids.length === 0 || !(ids.every(isNumber) || ids.every((id) => typeof id === 'string'))) return undefined;
  let [min, max] = [ids[0] as Item, ids[0] as Item];
  for (const id of ids) {
    if (id < min) min = id;
    if (id > max) max = id;
  }
  return [min, max];
}
